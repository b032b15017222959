//! The build profiles in the workspace's `Cargo.toml`.

use crate::Complaints;
use toml::{Table, Value};

/// `cargo build --release`, `cargo install` and `make dist` optimise every crate fully. Lower levels
/// belong in the settings of the everyday build.
pub fn releases_optimise_every_crate(workspace_manifest: &str) -> Complaints {
    let manifest = match workspace_manifest.parse::<Table>() {
        Ok(manifest) => manifest,
        Err(error) => return vec![format!("Cargo.toml: {error}")],
    };
    let mut complaints = Complaints::new();
    for name in ["release", "dist"] {
        let Some(profile) = manifest.get("profile").and_then(|all| all.get(name)) else { continue };
        let packages = profile.get("package").and_then(Value::as_table).into_iter().flatten();
        let packages = packages.map(|(package, settings)| (package.as_str(), settings));
        for (owner, settings) in packages.chain([(name, profile)]) {
            if settings.get("opt-level").is_some_and(|level| *level != Value::Integer(3)) {
                complaints.push(format!(
                    "Cargo.toml: move the level of `{owner}` to tools/everyday.toml"
                ));
            }
        }
    }
    complaints
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn low_level_of_a_profile_or_a_package_is_reported() {
        let manifest = "[profile.release.package]\n\
            hot.opt-level = 3\nlow.opt-level = 1\nsplit.codegen-units = 16\n\
            [profile.dist]\nopt-level = 0\n";
        assert_eq!(
            releases_optimise_every_crate(manifest),
            [
                "Cargo.toml: move the level of `low` to tools/everyday.toml",
                "Cargo.toml: move the level of `dist` to tools/everyday.toml",
            ]
        );
    }
}
