//! Groups the files of a response, so that a file's other versions and its copies are one result.
//!
//! Grouping only rearranges the files that a search returned. It looks nothing up, so it cannot
//! reveal a repository that the caller may not read.

use ax_proto::search::FileMatch;
use std::collections::{HashMap, HashSet};

/// A file, and the lower-ranked files that are shown with it. All are in the order of the response.
#[derive(Debug)]
pub struct FileGroup<'a> {
    /// The highest-ranked file of the group.
    pub file: &'a FileMatch,
    /// Versions with different content, at the path of `file` or of one of its copies.
    pub other_versions: Vec<&'a FileMatch>,
    /// Files with the same name and content in other repositories or directories.
    pub copies: Vec<&'a FileMatch>,
}

/// Groups `files`, which are in ranked order. Appending files never reorders the groups, so later
/// pages continue earlier ones.
pub fn group_files(files: &[FileMatch]) -> Vec<FileGroup<'_>> {
    let mut groups: Vec<FileGroup<'_>> = Vec::new();
    let mut by_path: HashMap<(&str, &str), usize> = HashMap::new();
    let mut by_content: HashMap<(&str, &str), usize> = HashMap::new();
    for file in files {
        let (path, content) = ((file.repo.as_str(), file.path.as_str()), content_key(file));
        let known = by_path.get(&path).or_else(|| by_content.get(&content?)).copied();
        let known = known.filter(|_| file.history.is_none()); // commits are never grouped
        let Some(place) = known else {
            by_path.insert(path, groups.len());
            by_content.extend(content.map(|key| (key, groups.len())));
            groups.push(FileGroup { file, other_versions: Vec::new(), copies: Vec::new() });
            continue;
        };
        by_path.insert(path, place);
        let group = &mut groups[place];
        if file.blob == group.file.blob {
            group.copies.push(file);
        } else {
            group.other_versions.push(file);
        }
    }
    groups
}

/// Removes the files that are not in the first `num` groups. Returns whether there were any.
pub(crate) fn retain_first_groups(files: &mut Vec<FileMatch>, num: usize) -> bool {
    let members = |group: FileGroup<'_>| -> Vec<*const FileMatch> {
        [vec![group.file], group.other_versions, group.copies]
            .into_iter()
            .flatten()
            .map(std::ptr::from_ref)
            .collect()
    };
    let later: HashSet<_> = group_files(files).into_iter().skip(num).flat_map(members).collect();
    let mut is_kept = files
        .iter()
        .map(|file| !later.contains(&std::ptr::from_ref(file)))
        .collect::<Vec<_>>()
        .into_iter();
    files.retain(|_| is_kept.next().unwrap_or(true));
    !later.is_empty()
}

/// Returns the file name and blob ID, which copies share. Returns `None` if only the path matched,
/// because a search for paths, such as `file:__init__.py`, should list each of them.
fn content_key(file: &FileMatch) -> Option<(&str, &str)> {
    let name = file.path.rsplit('/').next()?;
    (file.num_matched_lines > 0).then_some((name, file.blob.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Groups files that are written as `repo:path:blob`. In the result, `~` marks another version
    /// and `=` marks a copy.
    fn grouped(files: &str, num_matched_lines: u64) -> Vec<String> {
        let parse = |text: &str| {
            let parts: Vec<&str> = text.split(':').collect();
            let (repo, path, blob) = (parts[0].into(), parts[1].into(), parts[2].into());
            FileMatch { repo, path, blob, num_matched_lines, ..FileMatch::default() }
        };
        let files: Vec<FileMatch> = files.split(' ').map(parse).collect();
        let name = |file: &FileMatch| format!("{}:{}:{}", file.repo, file.path, file.blob);
        let mut found = Vec::new();
        for group in group_files(&files) {
            let mut words = vec![name(group.file)];
            words.extend(group.other_versions.iter().map(|file| format!("~{}", name(file))));
            words.extend(group.copies.iter().map(|file| format!("={}", name(file))));
            found.push(words.join(" "));
        }
        found
    }

    #[test]
    fn versions_of_a_path_join_the_first_version() {
        assert_eq!(grouped("r:a:1 r:b:2 r:a:3 r:a:4", 1), ["r:a:1 ~r:a:3 ~r:a:4", "r:b:2"]);
    }

    #[test]
    fn copies_have_the_same_name_and_content() {
        assert_eq!(
            grouped("r:a:1 fork:a:1 s:vendor/r/a:1 r:b:1 edited:a:2 fork:a:3", 1),
            ["r:a:1 ~fork:a:3 =fork:a:1 =s:vendor/r/a:1", "r:b:1", "edited:a:2"]
        );
    }

    #[test]
    fn copy_of_a_version_that_is_not_shown_is_a_result_of_its_own() {
        assert_eq!(grouped("r:a:1 r:a:2 fork:a:2", 1), ["r:a:1 ~r:a:2", "fork:a:2"]);
    }

    #[test]
    fn search_for_paths_lists_every_path() {
        assert_eq!(grouped("r:x/a:1 r:y/a:1 r:x/a:2", 0), ["r:x/a:1 ~r:x/a:2", "r:y/a:1"]);
    }
}
