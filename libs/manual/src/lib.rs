//! The manual, embedded in the binary so that it always matches the program's version. [`files`]
//! lists the contents of `docs/`, and [`page`] returns the Markdown of one page. Rendering is left
//! to the web UI and the CLI.
//!
//! The binary embeds the files and passes them to [`install`], so editing a page recompiles no
//! library. With the `test-support` feature, a program that installs nothing reads the checkout.

#![forbid(unsafe_code)]

mod checkout;
mod navigation;

use std::sync::OnceLock;

pub use checkout::source_paths;
pub use navigation::{Entry, anchor, contents, find};

/// A page, picture or other file of the manual.
#[derive(Debug, Clone, Copy)]
pub struct File {
    /// Path relative to `docs/`, such as `tutorials/regex.md`. The paths of the few documents outside
    /// that directory start with `../`.
    pub path: &'static str,
    /// The file's contents.
    pub bytes: &'static [u8],
}

static FILES: OnceLock<&[File]> = OnceLock::new();

/// Sets the manual of this process. `files` must be sorted by path. Only the first call has an effect.
pub fn install(files: &'static [File]) {
    FILES.get_or_init(|| files);
}

/// Returns all files, sorted by path. There are none before [`install`].
pub fn files() -> &'static [File] {
    #[cfg(any(test, feature = "test-support"))]
    FILES.get_or_init(checkout::read);
    FILES.get().copied().unwrap_or_default()
}

/// Returns the file at `path`, which is relative to `docs/`.
pub fn file(path: &str) -> Option<&'static File> {
    files().get(files().binary_search_by(|file| file.path.cmp(path)).ok()?)
}

/// Returns the Markdown of the page at `path`, such as `errors.md`. Other kinds of file are not pages.
pub fn page(path: &str) -> Option<&'static str> {
    let file = file(path).filter(|file| file.path.ends_with(".md"))?;
    std::str::from_utf8(file.bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_sorted_and_include_pictures() {
        assert!(files().is_sorted_by(|a, b| a.path < b.path));
        assert!(files().iter().any(|file| file.path.starts_with("pictures/")));
    }

    #[test]
    fn only_markdown_files_are_pages() {
        assert!(page("errors.md").unwrap().contains("AX-S004"));
        assert!(page("../ARCHITECTURE.md").is_some());
        assert!(file("runbooks/alertmanager.yaml").is_some());
        for path in ["runbooks/alertmanager.yaml", "missing.md", "../Cargo.toml", ""] {
            assert_eq!(page(path), None, "{path}");
        }
    }

    #[test]
    fn the_manual_adds_at_most_4_mb_to_the_binary() {
        assert!(files().iter().map(|file| file.bytes.len()).sum::<usize>() <= 4_000_000);
    }
}
