//! `ax repos add --discover`, which adds each git repository below a directory.

use super::add;
use ax_api::repos::RegisterBody;
use ax_client::{ApiError, Client};
use ax_terminal::out::visible;
use std::{
    fs::DirEntry,
    path::{Path, PathBuf},
};

/// Adds the repositories below `template.source`, with the other settings of `template`. A failure
/// does not stop the remaining repositories.
pub async fn run(
    api: &Client,
    template: &RegisterBody,
    wait: bool,
    as_json: bool,
) -> Result<(), ApiError> {
    let root = Path::new(&template.source);
    let aborted = |reason: String| {
        let source = ax_model::without_secrets(&template.source);
        ApiError::Aborted(format!("{}: {reason}", visible(&source)))
    };
    let found = find(root).map_err(aborted)?;
    let mut num_failed = 0;
    for relative in &found {
        let name = name(template.name.as_deref(), relative);
        let source = root.join(relative).display().to_string();
        let body = RegisterBody { source, name: Some(name.clone()), ..template.clone() };
        if let Err(error) = add(api, &body, wait, as_json).await {
            eprintln!("ax: {}: {error}", visible(&name));
            num_failed += 1;
        }
    }
    match num_failed {
        0 => Ok(()),
        _ => Err(aborted(format!("failed to add {num_failed} of {} repositories", found.len()))),
    }
}

/// Returns the sorted relative paths of the repositories below `root`. Does not look inside
/// repositories. Follows a symbolic link only if its target is a repository outside `root`.
fn find(root: &Path) -> Result<Vec<PathBuf>, String> {
    if !root.is_dir() {
        return Err("`--discover` needs a directory on this machine".to_owned());
    }
    if ax_common::git::is_repository(root) {
        return Err("this is itself a git repository; add it without `--discover`".to_owned());
    }
    let real_root = root.canonicalize().map_err(|error| error.to_string())?;
    let (mut found, mut folders) = (Vec::new(), vec![PathBuf::new()]);
    while let Some(folder) = folders.pop() {
        let path = root.join(&folder);
        if ax_common::git::is_repository(&path) {
            found.push(folder);
            continue;
        }
        match std::fs::read_dir(&path) {
            Ok(entries) => folders.extend(
                entries
                    .flatten()
                    .filter(|entry| is_visited(entry, &real_root))
                    .map(|entry| folder.join(entry.file_name())),
            ),
            Err(error) => {
                eprintln!("ax: skipped {}: {error}", visible(&path.display().to_string()))
            }
        }
    }
    if found.is_empty() {
        return Err("no git repositories were found".to_owned());
    }
    found.sort();
    Ok(found)
}

/// Checks whether the search visits an entry. A link to a repository below the root is skipped,
/// because the search also finds its target.
fn is_visited(entry: &DirEntry, real_root: &Path) -> bool {
    let Ok(kind) = entry.file_type() else { return false };
    if !kind.is_symlink() {
        return kind.is_dir();
    }
    let Ok(target) = entry.path().canonicalize() else { return false };
    !target.starts_with(real_root) && ax_common::git::is_repository(&target)
}

/// Names a repository after its relative path, without the `.git` of a bare repository.
fn name(prefix: Option<&str>, relative: &Path) -> String {
    let path = relative.display().to_string();
    let path = path.strip_suffix(".git").unwrap_or(path.as_str());
    match prefix {
        Some(prefix) => format!("{}/{path}", prefix.trim_end_matches('/')),
        None => path.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_links_to_repositories_in_other_directories() {
        let top = tempfile::tempdir().unwrap();
        let root = top.path().join("all");
        for folder in ["shop/.git", "all/web/.git"] {
            std::fs::create_dir_all(top.path().join(folder)).unwrap();
        }
        for (link, target) in [("shop", "../shop"), ("same", "web"), ("up", ".."), ("gone", "x")] {
            std::os::unix::fs::symlink(target, root.join(link)).unwrap();
        }
        assert_eq!(find(&root).unwrap(), [PathBuf::from("shop"), PathBuf::from("web")]);
    }

    #[test]
    fn finds_checkouts_and_bare_repositories_but_not_their_contents() {
        let root = tempfile::tempdir().unwrap();
        assert!(find(root.path()).unwrap_err().contains("no git repositories"));
        for folder in ["acme/api.git/objects", "web/.git", "web/vendor/lib/.git", "notes"] {
            std::fs::create_dir_all(root.path().join(folder)).unwrap();
        }
        std::fs::write(root.path().join("acme/api.git/HEAD"), "").unwrap();
        let found = find(root.path()).unwrap();
        let names: Vec<String> = found.iter().map(|path| name(Some("old/"), path)).collect();
        assert_eq!(names, ["old/acme/api", "old/web"]);
        assert!(find(&root.path().join("web")).unwrap_err().contains("itself a git repository"));
    }
}
