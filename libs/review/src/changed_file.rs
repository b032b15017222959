//! One file of the change under review.

use super::{
    definitions::{Declared, declared},
    exports::exports,
};
use ax_api::history::FileDiff;
use ax_proto::search::{GapKind, Missing, OmissionReason};
use ax_syntax::OutlineError;

#[derive(Default)]
pub(super) struct ChangedFile {
    pub diff: FileDiff,
    /// The definitions before and after the change, without those in tests.
    pub old: Vec<Declared>,
    pub new: Vec<Declared>,
    /// The re-exports before and after the change.
    pub old_exports: Vec<Declared>,
    pub new_exports: Vec<Declared>,
    /// The number of the first line of the tests at the end of a Rust file, and their text.
    pub inline_tests: (u64, String),
}

/// An added or removed line.
pub(super) struct ChangedLine<'a> {
    pub is_removed: bool,
    /// The line's number in each version. In the version that lacks it, that of the next line.
    pub old: u32,
    pub new: u32,
    pub text: &'a str,
}

impl ChangedFile {
    /// Parses both versions. The new one is computed from the diff, which saves a request.
    pub fn parse(diff: FileDiff, old_text: &str) -> Result<Self, OutlineError> {
        let new_text = apply(&diff, old_text);
        let ((old, _), (new, tests)) = (split_tests(old_text), split_tests(&new_text));
        let inline_tests = (new.lines().count() as u64 + 1, tests.to_owned());
        Ok(Self {
            old: declared(&diff.old_path, old)?,
            new: declared(&diff.new_path, new)?,
            old_exports: exports(&diff.old_path, old)?,
            new_exports: exports(&diff.new_path, new)?,
            inline_tests,
            diff,
        })
    }

    pub fn path(&self) -> &str {
        ax_api::patch::path(&self.diff)
    }

    /// Checks whether either version can have definitions that other repositories use.
    pub fn is_source(&self) -> bool {
        [&self.diff.old_path, &self.diff.new_path].into_iter().any(|path| {
            // Helpers in a test directory can be shared, so only the file's name counts.
            let name = path.rsplit('/').next().unwrap_or(path);
            ax_syntax::detect(path, b"").is_some_and(|language| language.has_definitions())
                && !is_test(&format!("/{name}"))
        })
    }

    /// Checks whether `gap` is in this file, and can hide neither a secret nor a change of a definition.
    /// Ingest reports the secrets in filtered text.
    pub fn is_checked_despite(&self, gap: &Missing) -> bool {
        let has_no_callers = self.diff.old_path.is_empty() || !self.is_source();
        gap.path == self.path()
            && match (gap.kind(), self.diff.omission()) {
                (GapKind::Withheld, OmissionReason::Redacted) => true,
                (GapKind::Withheld, OmissionReason::Filtered) | (GapKind::Unparsed, _) => {
                    has_no_callers
                }
                _ => false,
            }
    }

    pub fn lines(&self) -> impl Iterator<Item = ChangedLine<'_>> {
        self.diff.hunks.iter().flat_map(|hunk| {
            let (mut old, mut new) = (hunk.old_start, hunk.new_start);
            hunk.lines.iter().filter_map(move |line| {
                let (sign, text) = line.split_at_checked(1)?;
                let changed = ChangedLine { is_removed: sign == "-", old, new, text };
                old += u32::from(matches!(sign, " " | "-"));
                new += u32::from(matches!(sign, " " | "+"));
                matches!(sign, "+" | "-").then_some(changed)
            })
        })
    }
}

/// Checks whether a path is a test. A module called `testing`, `test.py` or `spec` is often part of a library.
pub(super) fn is_test(path: &str) -> bool {
    let mut plain = path.replace("testing", "_").replace("/test.py", "/_.py");
    if !path.ends_with("_spec.rb") && !path.contains(".spec.") {
        plain = plain.replace("spec", "_");
    }
    ax_engine::is_test_path(&plain)
}

fn apply(diff: &FileDiff, old: &str) -> String {
    let (mut rest, mut new, mut done) = (old.lines(), Vec::new(), 0);
    for hunk in &diff.hunks {
        let start = hunk.old_start.saturating_sub(1);
        new.extend(rest.by_ref().take(start.saturating_sub(done) as usize));
        rest.by_ref().take(hunk.old_lines as usize).for_each(drop);
        new.extend(hunk.lines.iter().filter_map(|line| line.strip_prefix([' ', '+'])));
        done = start + hunk.old_lines;
    }
    new.into_iter().chain(rest).flat_map(|line| [line, "\n"]).collect()
}

fn split_tests(text: &str) -> (&str, &str) {
    let is_last_item = |at: &usize| {
        text[*at..].trim_end().matches("\n}").count() == 1
            && text[*at..].lines().nth(1).is_some_and(|line| line.ends_with('{'))
    };
    text.split_at(text.rfind("#[cfg(test)]\nmod ").filter(is_last_item).unwrap_or(text.len()))
}
