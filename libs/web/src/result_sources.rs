//! Parses the whole files of those search results for which the index cannot tell code from text, so that a snippet
//! from the middle of a heredoc or of markup is not highlighted as code.
//!
//! Parsing takes longer than the search, so each page has a budget. The remaining snippets are parsed on their own.

use crate::{Visit, parsed_file::ParsedFile, result_links::PAGE};
use ax_model::RepoName;
use ax_proto::search::{FileMatch, Line};
use ax_syntax::Token;
use ax_telemetry::blocking;
use futures::future::join_all;
use std::{collections::HashMap, sync::Arc, time::Duration};

/// Maximum size of the files that one page parses.
const MAX_BYTES: u64 = 300 << 10;
/// Time limit for reading a file, which may have to come from the object store.
const READING_TIME: Duration = Duration::from_secs(1);

/// The parsed files of one page, by blob ID and language.
#[derive(Default)]
pub(super) struct ResultSources(HashMap<(String, String), Source>);

/// The text of a file and its tokens.
pub(super) struct Source {
    text: String,
    line_starts: Vec<usize>,
    parsed: Arc<ParsedFile>,
}

impl ResultSources {
    /// Reads and parses as many of `files` as need it and the budget allows, in order.
    pub(super) async fn read(visit: &Visit, files: Vec<&FileMatch>) -> Self {
        let (mut reads, mut bytes_left) = (Vec::new(), MAX_BYTES);
        for found in files {
            // JavaScript has a lexer, which does not know markup.
            let is_needed = (found.prose.is_none() || found.path.ends_with(".jsx"))
                && !found.lines.is_empty()
                && ax_syntax::find_language(&found.language)
                    .is_some_and(|language| language.has_grammar());
            if is_needed && found.num_bytes <= bytes_left && reads.len() < PAGE {
                bytes_left -= found.num_bytes;
                reads.push(read_text(visit, found));
            }
        }
        if reads.is_empty() {
            return Self::default();
        }
        let texts = join_all(reads).await.into_iter().flatten();
        let parse =
            |(key, text): ((String, String), String)| (key.clone(), Source::new(&key.1, text));
        blocking(move || Self(texts.map(parse).collect())).await.unwrap_or_default()
    }

    pub(super) fn get(&self, found: &FileMatch) -> Option<&Source> {
        self.0.get(&cache_key(found))
    }
}

impl Source {
    fn new(language: &str, text: String) -> Self {
        let line_ends = memchr::memchr_iter(b'\n', text.as_bytes());
        let line_starts = std::iter::once(0).chain(line_ends.map(|at| at + 1)).collect();
        Self { line_starts, parsed: ParsedFile::of(language, text.as_bytes()), text }
    }

    /// Returns the file's tokens, and the offset of each line in the file.
    pub(super) fn locate(&self, lines: &[Line]) -> Option<(&[Token], Vec<usize>)> {
        Some((
            &self.parsed.tokens,
            lines.iter().map(|line| self.offset(line)).collect::<Option<_>>()?,
        ))
    }

    /// Returns the offset in the file at which `line` begins. A truncated line has `…` at its ends.
    fn offset(&self, line: &Line) -> Option<usize> {
        let start = *self.line_starts.get((line.number as usize).checked_sub(1)?)?;
        let whole = self.text[start..].split('\n').next()?;
        let part = line.text.trim_start_matches('…');
        let at = start + whole.find(part.trim_end_matches('…'))?;
        at.checked_sub(line.text.len() - part.len())
    }
}

fn cache_key(found: &FileMatch) -> (String, String) {
    (found.blob.clone(), found.language.clone())
}

/// Returns `None` if the file cannot be read in time, or has changed since the search.
async fn read_text(visit: &Visit, found: &FileMatch) -> Option<((String, String), String)> {
    let repo = RepoName::new(found.repo.as_str()).ok()?;
    let branch = found.branches.first().map_or("", String::as_str);
    let read = visit.state.root.file(&repo, &found.path, branch, &visit.id.0);
    let file = tokio::time::timeout(READING_TIME, read).await.ok()?.ok()?;
    let text = String::from_utf8_lossy(&file.text).into_owned();
    (file.blob == found.blob).then(|| (cache_key(found), text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_and_truncated_lines_are_located() {
        let file = Source::new("Text", "one\nthe second line\n".to_owned());
        let offset = |number, text: &str| {
            file.offset(&Line { number, text: text.into(), ..Line::default() })
        };
        assert_eq!(offset(1, "one"), Some(0));
        assert_eq!(offset(2, "the second…"), Some(4));
        assert_eq!(offset(2, "…second…"), Some(8 - '…'.len_utf8()));
        assert_eq!([offset(1, "line"), offset(0, "one"), offset(9, "one")], [None; 3]);
    }
}
