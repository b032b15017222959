//! Selects the files of a source by their paths. All patterns use the syntax of `.gitignore`.
//!
//! The first of these rules that has a matching pattern decides whether a path is left out:
//!
//! 1. The registration's exclude globs.
//! 2. `.axignore` in the root directory.
//! 3. In a plain directory, the ignore files that ripgrep reads (`directory/ignore.rs`).
//!
//! If the registration has include globs, a remaining file must also match one of them.

mod notes;
mod prune;
mod revisions;

pub(super) use notes::Notes;
pub(super) use prune::{has_ignore_file, prune};
pub use revisions::PathSelection;

use ax_model::decode_saved_text;
use ax_proto::cluster::PathRules;
use gix::{
    bstr::ByteSlice,
    glob::{Pattern, pattern::Case, wildmatch::Mode},
};

/// Name of the ignore file that applies to every kind of source.
pub(super) const IGNORE_FILE: &str = ".axignore";
/// Maximum size of an ignore file. Every line is matched against every path below the file.
pub(super) const MAX_IGNORE_BYTES: u64 = 1 << 20;

/// The decision of a rule about a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Verdict {
    /// A pattern that starts with `!` matches.
    Keep,
    /// The path is left out for this reason.
    Exclude(String),
}

/// A list of patterns, of which the last match decides.
#[derive(Debug, Default)]
pub(super) struct Patterns {
    /// Where the patterns come from, for reasons.
    origin: String,
    patterns: Vec<Pattern>,
}

impl Patterns {
    /// Parses the contents of an ignore file.
    pub(super) fn parse(origin: &str, bytes: &[u8]) -> Self {
        // Windows PowerShell's `>` writes UTF-16.
        let is_utf16 = matches!(bytes, [0xff, 0xfe, ..] | [0xfe, 0xff, ..]);
        let decoded = if is_utf16 { decode_saved_text(bytes.to_vec()).ok() } else { None };
        let bytes = decoded.as_ref().map_or(bytes, |text| text.as_bytes());
        // In a file with line feeds, a carriage return can be part of a pattern, as in macOS's
        // `Icon\r`. A final line feed does not count, because many tools append one.
        let converted = (!bytes.trim_ascii_end().contains(&b'\n') && !bytes.ends_with(b"\r\r\n"))
            .then(|| bytes.replace("\r", "\n"));
        let bytes = converted.as_deref().unwrap_or(bytes);
        let patterns = gix::ignore::parse(bytes, false).map(|(pattern, _, _)| pattern).collect();
        Self { origin: origin.to_owned(), patterns }
    }

    fn from_globs(origin: &str, globs: &[String]) -> Self {
        let parse = |glob: &String| {
            // Shells complete paths as `./src`, which means the same as `/src`.
            let anchored = glob.strip_prefix('.').filter(|rest| rest.starts_with('/'));
            Pattern::from_bytes(anchored.unwrap_or(glob.as_str()).as_bytes())
        };
        Self { origin: origin.to_owned(), patterns: globs.iter().filter_map(parse).collect() }
    }

    /// Decides about `path`, which is relative to the directory of the patterns. Returns `None` if
    /// no pattern matches.
    pub(super) fn verdict(&self, path: &[u8], is_dir: bool) -> Option<Verdict> {
        let pattern = self.last_match(path, is_dir)?;
        if pattern.is_negative() {
            return Some(Verdict::Keep);
        }
        Some(Verdict::Exclude(format!("{}: {pattern}", self.origin)))
    }

    fn last_match(&self, path: &[u8], is_dir: bool) -> Option<&Pattern> {
        let name_at = path.iter().rposition(|byte| *byte == b'/').map(|slash| slash + 1);
        let (case, mode) = (Case::Sensitive, Mode::NO_MATCH_SLASH_LITERAL);
        self.patterns.iter().rev().find(|pattern| {
            pattern.matches_repo_relative_path(path.as_bstr(), name_at, Some(is_dir), case, mode)
        })
    }
}

/// The parsed rules of a registration.
#[derive(Debug)]
pub(super) struct Selection {
    include: Patterns,
    exclude: Patterns,
    /// See [`PathRules::use_ignore_files`].
    pub(super) use_ignore_files: Option<bool>,
}

impl Selection {
    /// Parses the rules.
    pub(super) fn new(rules: &PathRules) -> Self {
        Self {
            include: Patterns::from_globs("include", &rules.include),
            exclude: Patterns::from_globs("exclude", &rules.exclude),
            use_ignore_files: rules.use_ignore_files,
        }
    }

    /// Checks whether there are any include or exclude globs.
    pub(super) fn has_globs(&self) -> bool {
        !self.include.patterns.is_empty() || !self.exclude.patterns.is_empty()
    }

    /// Applies the exclude globs, and then the source's own `.axignore`.
    pub(super) fn verdict(&self, own: &Patterns, path: &[u8], is_dir: bool) -> Option<Verdict> {
        self.exclude.verdict(path, is_dir).or_else(|| own.verdict(path, is_dir))
    }

    /// Checks whether the include globs match a file or one of its directories. Attributes files
    /// always match, because they set the language and encoding of the included files.
    pub(super) fn includes(&self, file: &[u8]) -> bool {
        let is_attributes = file == b".gitattributes" || file.ends_with(b"/.gitattributes");
        if self.include.patterns.is_empty() || is_attributes {
            return true;
        }
        let slashes = (0..file.len()).rev().filter(|at| file[*at] == b'/');
        let mut directories = slashes.map(|slash| &file[..slash]);
        let found = self.include.last_match(file, false);
        let found =
            found.or_else(|| directories.find_map(|dir| self.include.last_match(dir, true)));
        found.is_some_and(|pattern| !pattern.is_negative())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selection(include: &[&str], exclude: &[&str]) -> Selection {
        let owned = |globs: &[&str]| -> Vec<String> {
            globs.iter().map(|glob| (*glob).to_owned()).collect()
        };
        let (include, exclude) = (owned(include), owned(exclude));
        Selection::new(&PathRules { include, exclude, use_ignore_files: None })
    }

    #[test]
    fn include_globs_match_files_and_their_directories() {
        let selection = selection(&["./src", "*.md", "!*.snap"], &[]);
        for (file, is_included) in [
            ("src/deep/a.rs", true),
            ("docs/a.md", true),
            (".gitattributes", true),
            ("lib/src/a.rs", false),
            ("src/a.snap", false),
            ("a.rs", false),
        ] {
            assert_eq!(selection.includes(file.as_bytes()), is_included, "{file}");
        }
    }

    #[test]
    fn ignore_file_is_read_as_windows_saves_it() {
        let text = "\u{feff}é.pem\r\nbuild/\r\n";
        let little: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        for bytes in [text.as_bytes(), little.as_slice(), big.as_slice()] {
            let own = Patterns::parse(IGNORE_FILE, bytes);
            let excluded = |reason: &str| Some(Verdict::Exclude(reason.to_owned()));
            assert_eq!(own.verdict("é.pem".as_bytes(), false), excluded(".axignore: é.pem"));
            assert_eq!(own.verdict(b"build", true), excluded(".axignore: build/"));
            assert_eq!(own.verdict(b"a.rs", false), None);
        }
    }

    #[test]
    fn carriage_returns_end_lines_only_in_a_file_without_line_feeds() {
        let excludes = |text: &str, path: &str| {
            Patterns::parse(IGNORE_FILE, text.as_bytes()).verdict(path.as_bytes(), false).is_some()
        };
        for text in ["# keys\ra\rb\r", "a\rb", "a\rb\n"] {
            assert!(excludes(text, "a") && excludes(text, "b"), "{text:?}");
        }
        for text in ["Icon\r\r\n", "Icon\r\r\nb\n"] {
            assert!(excludes(text, "Icon\r") && !excludes(text, "Icon"), "{text:?}");
        }
    }

    #[test]
    fn exclude_globs_take_precedence_over_the_ignore_file() {
        let selection = selection(&[], &["*.pem"]);
        let own = Patterns::parse(IGNORE_FILE, b"# comment\nbuild/\n!key.pem\n");
        let excluded = |reason: &str| Some(Verdict::Exclude(reason.to_owned()));
        assert_eq!(selection.verdict(&own, b"a/key.pem", false), excluded("exclude: *.pem"));
        assert_eq!(selection.verdict(&own, b"a/build", true), excluded(".axignore: build/"));
        assert_eq!(selection.verdict(&own, b"a/build", false), None);
    }
}
