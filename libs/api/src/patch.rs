//! Formats a diff as text, in git's unified format.

use crate::history::{DiffBody, DiffHunk, FileDiff};

/// Returns the lines that describe the commit, like the start of `git show`.
pub fn commit_header(DiffBody { commit, message, .. }: &DiffBody) -> Vec<String> {
    let mut lines = vec![format!("commit {}", commit.id)];
    if commit.parents.len() > 1 {
        lines.push(format!("Merge: {}", commit.parents.join(" ")));
    }
    lines.push(format!("Author: {} <{}>", commit.author, commit.email));
    lines.extend([format!("Date:   {}", commit.date), String::new()]);
    lines.extend(message.lines().map(|line| format!("    {line}")));
    lines.push(String::new());
    lines
}

/// Returns the lines that precede a file's hunks.
pub fn file_header(file: &FileDiff) -> Vec<String> {
    let FileDiff { old_path, new_path, old_mode, new_mode, .. } = file;
    let mut old = quote(&format!("a/{}", if old_path.is_empty() { new_path } else { old_path }));
    let mut new = quote(&format!("b/{}", path(file)));
    let mut lines = vec![format!("diff --git {old} {new}")];
    if old_path.is_empty() {
        lines.push(format!("new file mode {new_mode}"));
        old = "/dev/null".to_owned();
    } else if new_path.is_empty() {
        lines.push(format!("deleted file mode {old_mode}"));
        new = "/dev/null".to_owned();
    } else {
        if old_mode != new_mode {
            lines.extend([format!("old mode {old_mode}"), format!("new mode {new_mode}")]);
        }
        if old_path != new_path {
            lines.push(format!("rename from {}", quote(old_path)));
            lines.push(format!("rename to {}", quote(new_path)));
        }
    }
    if !file.omitted.is_empty() {
        // With this line, `git apply` rejects the patch instead of skipping the file.
        lines.push(format!("Files {old} and {new} differ"));
        lines.push(format!("The diff is not shown: {}.", file.omitted));
    } else if !file.hunks.is_empty() {
        lines.extend([format!("--- {old}"), format!("+++ {new}")]);
    }
    lines
}

/// Returns the line that precedes a hunk.
pub fn hunk_header(hunk: &DiffHunk) -> String {
    let DiffHunk { old_start, old_lines, new_start, new_lines, .. } = hunk;
    format!("@@ -{old_start},{old_lines} +{new_start},{new_lines} @@")
}

/// Returns the new path, or the old path of a deleted file.
pub fn path(file: &FileDiff) -> &str {
    if file.new_path.is_empty() { &file.old_path } else { &file.new_path }
}

/// Quotes a path with C escapes if necessary, so that it cannot break the line that it is in. Restores
/// the bytes that are not UTF-8, which the index stores as U+FFFD and two hex digits.
fn quote(path: &str) -> String {
    let (mut escaped, mut chars) = (String::new(), path.chars());
    while let Some(c) = chars.next() {
        if c == char::REPLACEMENT_CHARACTER
            && let Some((digits, rest)) = chars.as_str().split_at_checked(2)
            && let Ok(byte) = u8::from_str_radix(digits, 16)
        {
            escaped += &format!("\\{byte:03o}");
            chars = rest.chars();
        } else if c.is_ascii_control() || matches!(c, '"' | '\\') {
            escaped += &format!("\\{:03o}", c as u32);
        } else {
            escaped.push(c);
        }
    }
    if escaped == path { escaped } else { format!("\"{escaped}\"") }
}

#[cfg(test)]
mod tests {
    use super::quote;

    #[test]
    fn path_is_quoted_with_the_bytes_that_git_stores() {
        assert_eq!(quote("a/café 1"), "a/café 1");
        assert_eq!(quote("a/caf\u{fffd}e9\t1"), r#""a/caf\351\0111""#);
    }
}
