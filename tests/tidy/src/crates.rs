//! The crates of the workspace, as their manifests describe them.

use anyhow::Context as _;
use toml::{Table, Value};

use crate::File;

/// A crate's parsed `Cargo.toml`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Manifest {
    /// Path of the manifest.
    pub path: String,
    /// Name of the crate.
    pub name: String,
    /// Crates it needs to build, for any target, build scripts included.
    pub dependencies: Vec<String>,
    /// Crates that only its tests need.
    pub dev_dependencies: Vec<String>,
    /// Whether the crate inherits the workspace's lints.
    pub has_lints: bool,
}

impl Manifest {
    /// Reads every crate's manifest.
    pub fn read_all(files: &[File]) -> anyhow::Result<Vec<Self>> {
        let manifests = files.iter().filter(|file| file.path.ends_with("/Cargo.toml"));
        manifests.filter(|file| !file.has_folder("testdata")).map(Self::read).collect()
    }

    fn read(file: &File) -> anyhow::Result<Self> {
        let table: Table = file.text.parse().with_context(|| file.path.clone())?;
        let name =
            table.get("package").and_then(|package| package.get("name")).and_then(Value::as_str);
        let lints = table.get("lints").and_then(|lints| lints.get("workspace"));
        let targets = table.get("target").and_then(Value::as_table);
        let tables: Vec<&Table> = std::iter::once(&table)
            .chain(targets.into_iter().flat_map(Table::values).filter_map(Value::as_table))
            .collect();
        let names = |kind: &str| {
            let of_kind = tables.iter().filter_map(|table| table.get(kind)?.as_table());
            of_kind.flat_map(|table| table.keys().cloned()).collect::<Vec<_>>()
        };
        Ok(Self {
            path: file.path.clone(),
            name: name.with_context(|| format!("{}: no name", file.path))?.to_owned(),
            dependencies: [names("dependencies"), names("build-dependencies")].concat(),
            dev_dependencies: names("dev-dependencies"),
            has_lints: lints.and_then(Value::as_bool).unwrap_or_default(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_manifest_is_read() {
        let text = "[package]\nname = 'ax-a'\n[dependencies]\nb.workspace = true\nc = '1'\n\
                    [build-dependencies]\nd = '1'\n[dev-dependencies]\ne = '1'\n\
                    [target.'cfg(unix)'.dependencies]\nf = '1'\n[lints]\nworkspace = true\n";
        let manifests = Manifest::read_all(&[File::new("libs/a/Cargo.toml", text)]).unwrap();
        let manifest = &manifests[0];
        assert_eq!((manifest.name.as_str(), manifest.has_lints), ("ax-a", true));
        assert_eq!(manifest.dependencies, ["b", "c", "f", "d"]);
        assert_eq!(manifest.dev_dependencies, ["e"]);
    }
}
