//! Shows the line that a pasted file location refers to, as in `src/main.rs:41`.

use super::{ResolvedSearch, Root};
use ax_model::RepoName;
use ax_proto::search::{Advice, FileMatch, Line, Span};
use ax_query::{Location, Select, Sort};
use futures::future::join_all;
use std::cmp::Reverse;

/// Maximum number of files to show the line for. Each requires a file read.
const SHOWN: usize = 10;
/// Maximum number of bytes to show per line.
const MAX_LINE_BYTES: usize = 4096;

/// Moves files from the repository and branch of a pasted URL to the front, and truncates the
/// list to the requested limit. Returns whether any files were removed.
pub(crate) async fn keep_closest(
    root: &Root,
    files: &mut Vec<FileMatch>,
    resolved: &ResolvedSearch,
) -> bool {
    if let Some(place) = resolved.place.as_ref().filter(|_| resolved.sort == Sort::Relevance) {
        let fit = |file: &FileMatch| place.fit(&file.repo, &file.path, &file.branches);
        files.sort_by_key(|file| Reverse(fit(file)));
        if let Some(branch) = branch_of_commit(root, place, files).await {
            let is_on = |file: &FileMatch| file.branches.contains(&branch);
            files.sort_by_key(|file| Reverse((fit(file), is_on(file))));
        }
    }
    let is_cut = files.len() > resolved.limit();
    files.truncate(resolved.limit());
    is_cut
}

/// If the first file has several versions, returns the branch at the URL's commit, falling back
/// to the default branch.
async fn branch_of_commit(root: &Root, place: &Location, files: &[FileMatch]) -> Option<String> {
    let [first, second, ..] = files else { return None };
    let commit = place.commit().filter(|_| is_same_file(first, second))?;
    let repo = root.repository(&RepoName::new(first.repo.as_str()).ok()?).await.ok()??;
    let of_commit = repo.branches.into_iter().find(|branch| branch.commit.starts_with(commit));
    Some(of_commit.map_or(repo.default_branch, |branch| branch.name))
}

/// Adds the requested line and its context to the top files. These files matched by path, so
/// they have no matched lines.
pub(crate) async fn add_line_of_place(
    root: &Root,
    files: &mut [FileMatch],
    resolved: &ResolvedSearch,
) {
    let line = resolved.place.as_ref().and_then(|place| place.line);
    let Some(line) = line.filter(|_| resolved.query.shape.select == Select::Match) else {
        return;
    };
    let context = resolved.options.context_lines as usize;
    let shown = files
        .iter_mut()
        .take(SHOWN)
        .filter(|file| file.lines.is_empty() && file.packed_lines.is_none());
    let read = shown.map(async |file| {
        let branch = file.branches.first().map_or("", String::as_str);
        let repo = RepoName::new(file.repo.as_str()).ok()?;
        let text = root.file(&repo, &file.path, branch, &resolved.request_id).await.ok()?;
        file.lines = lines_around(&text.text, line as usize, context);
        Some(())
    });
    // A file that cannot be read in time is listed without its line.
    let _ = tokio::time::timeout_at(resolved.deadline.into(), join_all(read)).await;
}

/// Returns a notice if the results belong to a different owner than the URL: a fork, a mirror, or
/// an unrelated repository with the same name.
pub(crate) fn about_owner(files: &[FileMatch], resolved: &ResolvedSearch) -> Option<Advice> {
    let (place, found) = (resolved.place.as_ref()?, &files.first()?.repo);
    let text = format!("That URL was not found in {}; showing {found} instead.", place.repo());
    let is_other = files.iter().all(|file| place.has_other_owner(&file.repo));
    is_other.then_some(Advice { text, query: String::new() })
}

/// Checks whether two results are versions of the same file.
pub fn is_same_file(a: &FileMatch, b: &FileMatch) -> bool {
    (&a.repo, &a.path) == (&b.repo, &b.path)
}

/// Returns line `number` (starting at 1), highlighted, with its context. Empty if the text has
/// fewer lines.
fn lines_around(text: &[u8], number: usize, context: usize) -> Vec<Line> {
    let text = text.strip_suffix(b"\n").unwrap_or(text);
    let first = number.saturating_sub(context).max(1);
    let lines = text.split(|byte| *byte == b'\n').enumerate().skip(first - 1);
    let lines: Vec<Line> =
        lines.take(number + context + 1 - first).map(|(at, line)| shown(at + 1, line)).collect();
    let marked = |mut line: Line| {
        if line.number == number as u64 {
            let start = line.text.len() - line.text.trim_start().len();
            line.ranges = vec![Span { start: start as u32, end: line.text.len() as u32 }];
        }
        line
    };
    match lines.iter().any(|line| line.number == number as u64) {
        true => lines.into_iter().map(marked).collect(),
        false => Vec::new(),
    }
}

fn shown(number: usize, line: &[u8]) -> Line {
    let mut text = String::from_utf8_lossy(&line[..line.len().min(MAX_LINE_BYTES)]).into_owned();
    let cut = line.len() > MAX_LINE_BYTES;
    if cut {
        text.truncate(text.trim_end_matches(char::REPLACEMENT_CHARACTER).len()); // drop a split character
    }
    Line { number: number as u64, text, ranges: Vec::new(), cut }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number and text of each line, with highlights between `<` and `>`.
    fn around(number: usize, context: usize) -> Vec<String> {
        let shown = |line: Line| match line.ranges.first() {
            None => format!("{} {}", line.number, line.text),
            Some(at) => {
                let (before, marked) = line.text.split_at(at.start as usize);
                assert_eq!(at.end as usize, line.text.len());
                format!("{} {before}<{marked}>", line.number)
            }
        };
        lines_around(b"one\n  two\nthree\n", number, context).into_iter().map(shown).collect()
    }

    #[test]
    fn line_of_a_file_location_is_highlighted() {
        assert_eq!(around(2, 0), ["2   <two>"]);
        assert_eq!(around(3, 1), ["2   two", "3 <three>"]);
        assert!(around(4, 2).is_empty(), "there is no such line");
        let long = [b"x".repeat(9_000), b"\n".to_vec()].concat();
        assert!(lines_around(&long, 1, 0)[0].cut);
    }
}
