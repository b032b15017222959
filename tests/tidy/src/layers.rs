//! Checks the dependencies between crates against the tables in ARCHITECTURE.md.

use crate::{Complaints, File, Manifest};
use std::collections::BTreeMap;

/// A crate that anyone's tests may use.
const HARNESS: &str = "ax-harness";
/// The generated messages come with gRPC stubs, which do not count as a use of the network.
const GENERATED: &str = "ax-proto";

/// Checks that each crate is named after its folder and belongs to a group, and that it depends
/// neither on an earlier group nor, even indirectly, on a banned crate.
pub fn dependencies_point_down(manifests: &[Manifest], architecture: &str) -> Complaints {
    let groups = section(architecture, "Crates").split("\n### ").enumerate();
    let groups: BTreeMap<_, _> = groups
        .flat_map(|(number, text)| {
            rows(text)
                .flat_map(|[folders, _]| folders)
                .map(move |folder| (package_name(folder), number))
        })
        .collect();
    let mut complaints = Complaints::new();
    for Manifest { path, name, dependencies, dev_dependencies, has_lints } in manifests {
        let expected = package_name(path.trim_end_matches("/Cargo.toml"));
        if *name != expected {
            complaints.push(format!("{path}: name the package {expected}, after its folder"));
        }
        if !has_lints {
            complaints.push(format!("{path}: add `[lints]` with `workspace = true`"));
        }
        let Some(own) = groups.get(&expected) else {
            complaints.push(format!("{path}: add the crate to a group in ARCHITECTURE.md"));
            continue;
        };
        let used =
            dependencies.iter().chain(dev_dependencies.iter().filter(|other| *other != HARNESS));
        for other in used.filter(|other| groups.get(*other).is_some_and(|group| group < own)) {
            complaints.push(format!(
                "{path}: {name} must not depend on {other}, which is in an earlier group"
            ));
        }
    }
    for [names, banned] in rows(section(architecture, "What must be absent")) {
        let ours = names.iter().chain(banned.iter().filter(|name| name.starts_with("ax-")));
        let unknown = ours.filter(|name| manifests.iter().all(|manifest| manifest.name != **name));
        complaints.extend(unknown.map(|name| format!("ARCHITECTURE.md: there is no crate {name}")));
        for name in names {
            let reached = reachable(manifests, name);
            let chains = banned.iter().filter_map(|other| reached.get(other));
            complaints.extend(
                chains.map(|chain| format!("ARCHITECTURE.md bans this dependency: {chain}")),
            );
        }
    }
    complaints
}

/// Checks that the code of each crate names all of its dependencies. A dependency that only enables
/// a feature needs a comment on its line.
pub fn dependencies_are_used(manifests: &[Manifest], files: &[File]) -> Complaints {
    let mut complaints = Complaints::new();
    for manifest in manifests {
        let folder = manifest.path.trim_end_matches("Cargo.toml");
        let own: Vec<_> = files.iter().filter(|file| file.path.starts_with(folder)).collect();
        for name in manifest.dependencies.iter().chain(&manifest.dev_dependencies) {
            let uses = ["::", " as "].map(|end| name.replace('-', "_") + end);
            let is_used = own.iter().any(|file| {
                file.ending() == "rs" && uses.iter().any(|text| file.text.contains(text))
                    || file.path == manifest.path
                        && file
                            .text
                            .lines()
                            .any(|line| line.starts_with(name) && line.contains(" # "))
            });
            if !is_used && *name != manifest.name {
                complaints
                    .push(format!("{}: remove {name}, or explain it in a comment", manifest.path));
            }
        }
    }
    complaints
}

fn package_name(folder: &str) -> String {
    match folder.rsplit('/').next().unwrap_or(folder) {
        "ax" => "ax".to_owned(),
        name => format!("ax-{name}"),
    }
}

fn section<'a>(text: &'a str, title: &str) -> &'a str {
    text.split("\n## ")
        .find(|section| section.starts_with(title))
        .expect("ARCHITECTURE.md has the section")
}

/// Returns the code spans in the first two cells of each table row.
fn rows(text: &str) -> impl Iterator<Item = [Vec<&str>; 2]> {
    let rows = text.lines().filter(|line| line.starts_with("| `"));
    rows.map(|row| {
        [1, 2].map(|cell| {
            row.split('|').nth(cell).unwrap_or_default().split('`').skip(1).step_by(2).collect()
        })
    })
}

/// Returns each crate that `name` reaches through our crates, with the chain that leads to it.
fn reachable<'a>(manifests: &'a [Manifest], name: &'a str) -> BTreeMap<&'a str, String> {
    let (mut found, mut next) = (BTreeMap::new(), vec![(name, name.to_owned())]);
    while let Some((name, chain)) = next.pop() {
        let manifest = manifests.iter().find(|manifest| manifest.name == name);
        for other in manifest.iter().flat_map(|manifest| &manifest.dependencies) {
            let is_stub = name == GENERATED && other == "tonic";
            if !is_stub && !found.contains_key(other.as_str()) {
                let chain = format!("{chain} → {other}");
                found.insert(other.as_str(), chain.clone());
                next.push((other, chain));
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    const ARCHITECTURE: &str = "\n## Crates\n### Top\n| `libs/a` | x |\n### Base\n| `libs/b` | y |\n\
        ## What must be absent\n| `ax-a` | `raft` |";

    fn manifest(folder: &str, dependency: &str) -> Manifest {
        let (path, name) = (format!("libs/{folder}/Cargo.toml"), package_name(folder));
        Manifest {
            path,
            name,
            dependencies: vec![dependency.to_owned()],
            has_lints: true,
            ..Default::default()
        }
    }

    #[test]
    fn each_kind_of_violation_is_reported() {
        let check = |second| {
            dependencies_point_down(&[manifest("a", "ax-b"), second], ARCHITECTURE).concat()
        };
        assert_eq!(check(manifest("b", "regex")), "");
        assert!(check(manifest("b", "raft")).ends_with("ax-a → ax-b → raft"));
        assert!(check(manifest("b", "ax-a")).ends_with("earlier group"));
        assert!(check(manifest("c", "regex")).contains("add the crate to a group"));
        assert!(
            check(Manifest { name: "other".into(), ..manifest("b", "regex") })
                .ends_with("after its folder")
        );
        assert!(check(Manifest { has_lints: false, ..manifest("b", "regex") }).contains("[lints]"));
    }

    #[test]
    fn unused_dependency_is_reported() {
        let check = |code| {
            dependencies_are_used(&[manifest("a", "ax-b")], &[File::new("libs/a/src/lib.rs", code)])
                .len()
        };
        assert_eq!([check("use ax_b::B;"), check("")], [0, 1]);
    }
}
