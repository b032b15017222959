//! The build profiles in the workspace's `Cargo.toml`.

use crate::Complaints;
use toml::{Table, Value};

/// The `dist` profile inherits the package overrides of `release`. A level that was chosen to shorten the everyday build
/// would therefore slow down the published binary, unless `dist` overrides it again.
pub fn dist_optimises_every_crate(workspace_manifest: &str) -> Complaints {
    let manifest = match workspace_manifest.parse::<Table>() {
        Ok(manifest) => manifest,
        Err(error) => return vec![format!("Cargo.toml: {error}")],
    };
    let overrides = |profile| manifest.get("profile")?.get(profile)?.get("package")?.as_table();
    let level = |profile, name: &str| overrides(profile)?.get(name)?.get("opt-level");
    let names = overrides("release").into_iter().flat_map(Table::keys);
    names
        .filter(|name| {
            let in_dist = level("dist", name).or_else(|| level("release", name));
            in_dist.is_some_and(|level| *level != Value::Integer(3))
        })
        .map(|name| format!("Cargo.toml: add `{name}.opt-level = 3` to [profile.dist.package]"))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inherited_low_level_is_reported() {
        let manifest = "[profile.release.package]\n\
            hot.opt-level = 3\nraised.opt-level = 1\nforgotten.opt-level = 1\nsplit.codegen-units = 16\n\
            [profile.dist.package]\nraised.opt-level = 3\n";
        assert_eq!(
            dist_optimises_every_crate(manifest),
            ["Cargo.toml: add `forgotten.opt-level = 3` to [profile.dist.package]"]
        );
    }
}
