//! Finds pages and headings: the table of contents, old paths, and anchors.

use crate::{File, file, page};

/// One link in the table of contents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Entry {
    /// The part of the manual, such as `Guides`. It is empty for the introduction.
    pub part: &'static str,
    /// Whether the page is listed below another page.
    pub is_nested: bool,
    /// The text of the link.
    pub title: &'static str,
    /// Path relative to `docs/`.
    pub path: &'static str,
}

/// Returns the entries of `SUMMARY.md`, in reading order.
pub fn contents() -> Vec<Entry> {
    parse_contents(page("SUMMARY.md").unwrap_or_default())
}

/// Returns the file that a reader means by `path`. It also accepts the old path of a page that has
/// moved, a directory that has a `README.md`, and a page without its `.md`.
pub fn find(path: &str) -> Option<&'static File> {
    let path = path.trim_end_matches('/');
    let index = if path.is_empty() { "README.md".to_owned() } else { format!("{path}/README.md") };
    [path.to_owned(), format!("{path}.md"), index].iter().find_map(|candidate| {
        // Redirects come first, because an old path may hold a pointer page for the code host.
        let moved = redirects().find(|(old, _)| old == candidate);
        file(moved.map_or(candidate.as_str(), |(_, new)| new))
    })
}

/// Returns the anchor that GitHub gives to a heading with this text.
pub fn anchor(heading: &str) -> String {
    let lowercase = heading.trim().to_lowercase().replace(' ', "-");
    lowercase.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
}

/// Returns the old and the new path of each page that has moved.
fn redirects() -> impl Iterator<Item = (&'static str, &'static str)> {
    let table = file("redirects.txt").and_then(|file| std::str::from_utf8(file.bytes).ok());
    let rows = table.unwrap_or_default().lines().filter(|line| !line.starts_with('#'));
    rows.filter_map(|line| line.split_once(' '))
}

fn parse_contents(summary: &'static str) -> Vec<Entry> {
    let (mut entries, mut part) = (Vec::new(), "");
    // The first line is the title of the file, not of a part.
    for line in summary.lines().skip(1) {
        if let Some(heading) = line.strip_prefix("# ") {
            part = heading;
        }
        let link = line.split_once('[').and_then(|(_, link)| link.strip_suffix(')'));
        if let Some((title, path)) = link.and_then(|link| link.split_once("](")) {
            entries.push(Entry { part, is_nested: line.starts_with(' '), title, path });
        }
    }
    entries
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contents_have_parts_and_nested_pages() {
        let summary = "# Summary\n\n[Start](README.md)\n\n# Guides\n\n- [A](a.md)\n  - [B](b.md)\n";
        let entry = |part, is_nested, title, path| Entry { part, is_nested, title, path };
        assert_eq!(
            parse_contents(summary),
            [
                entry("", false, "Start", "README.md"),
                entry("Guides", false, "A", "a.md"),
                entry("Guides", true, "B", "b.md"),
            ]
        );
    }

    #[test]
    fn every_old_path_leads_to_its_new_page() {
        assert!(redirects().count() > 40);
        for (old, new) in redirects() {
            assert_eq!(find(old).map(|file| file.path), Some(new), "{old}");
        }
    }

    #[test]
    fn short_paths_are_completed() {
        let found = |path| find(path).map(|file| file.path);
        assert_eq!(found("errors"), Some("errors.md"));
        assert_eq!(found("runbooks/"), Some("runbooks/README.md"));
        assert_eq!(found("secure"), Some("guides/tls.md"));
        assert_eq!(found("missing"), None);
    }

    #[test]
    fn anchors_match_those_of_github() {
        assert_eq!(anchor("Callers, keys and grants"), "callers-keys-and-grants");
        assert_eq!(anchor("`ax x` & wait_for: Größe"), "ax-x--wait_for-größe");
    }
}
