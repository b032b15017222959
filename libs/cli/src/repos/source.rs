//! Converts the path that a user typed to the source of a registration.

use ax_client::Client;
use std::{
    collections::BTreeMap,
    path::{Component, Path, PathBuf},
};

/// Makes a path absolute. Symbolic links are preserved, so that ingest follows a link when it
/// moves. Returns URLs unchanged.
pub fn absolute_source(source: &str) -> String {
    let Some(path) =
        ax_common::git::is_local_path(source).then(|| std::path::PathBuf::from(source))
    else {
        return source.to_owned();
    };
    let Ok(absolute) = std::path::absolute(path) else { return source.to_owned() };
    let mut full = PathBuf::new();
    for component in absolute.components() {
        full.push(component);
        // The parent of a link is the parent of its target, so `..` needs the file system.
        if component == Component::ParentDir
            && let Ok(real) = full.canonicalize()
        {
            full = real;
        }
    }
    full.display().to_string()
}

/// Returns the target of the absolute `source` if only that target is registered, and otherwise
/// `source`. Earlier releases registered the targets of links, and the same command must still
/// refer to the same repository. `registered` maps names to sources.
pub fn registered_source(
    source: String,
    name: Option<&str>,
    registered: &BTreeMap<String, String>,
) -> String {
    let is_registered = |path: &String| match name {
        Some(name) => registered.get(name) == Some(path),
        None => registered.values().any(|known| known == path),
    };
    match link_target(&source) {
        Some(target) if is_registered(&target) && !is_registered(&source) => target,
        _ => source,
    }
}

/// Returns the source to register for a path or URL from the command line.
pub(super) async fn to_register(api: &Client, typed: &str, name: Option<&str>) -> String {
    let source = absolute_source(typed);
    if link_target(&source).is_none() {
        return source;
    }
    // If the server is unusable, the registration itself reports that.
    let known = super::list::all(api).await.unwrap_or_default();
    let registered = known.into_iter().map(|repo| (repo.body.name, repo.body.source)).collect();
    registered_source(source, name, &registered)
}

/// Resolves an absolute path. Returns `None` unless it leads through a symbolic link.
fn link_target(source: &str) -> Option<String> {
    let path = Some(Path::new(source)).filter(|path| path.is_absolute())?;
    let real = path.canonicalize().ok()?;
    (real != path).then(|| real.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Creates `releases/1` and a link `shop` to it. Also returns the real path of the folder.
    fn folder_with_link() -> (tempfile::TempDir, String) {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().canonicalize().unwrap();
        std::fs::create_dir_all(root.join("releases/1")).unwrap();
        std::os::unix::fs::symlink("releases/1", root.join("shop")).unwrap();
        (folder, root.display().to_string())
    }

    #[test]
    fn links_are_preserved_and_dots_are_resolved() {
        let (_folder, root) = folder_with_link();
        for (typed, expected) in [
            ("shop", "shop"),
            ("./shop/", "shop"),
            ("releases/../shop", "shop"),
            ("shop/..", "releases"),
            ("missing", "missing"),
        ] {
            assert_eq!(absolute_source(&format!("{root}/{typed}")), format!("{root}/{expected}"));
        }
        assert_eq!(absolute_source("https://host/a/../b"), "https://host/a/../b");
    }

    #[test]
    fn link_refers_to_its_target_if_only_the_target_is_registered() {
        let (_folder, root) = folder_with_link();
        let (link, target) = (format!("{root}/shop"), format!("{root}/releases/1"));
        let mut registered = BTreeMap::new();
        assert_eq!(registered_source(link.clone(), None, &registered), link);
        registered.insert("1".to_owned(), target.clone());
        assert_eq!(registered_source(link.clone(), None, &registered), target);
        assert_eq!(registered_source(link.clone(), Some("1"), &registered), target);
        assert_eq!(registered_source(link.clone(), Some("shop"), &registered), link);
        registered.insert("shop".to_owned(), link.clone());
        assert_eq!(registered_source(link.clone(), None, &registered), link);
    }
}
