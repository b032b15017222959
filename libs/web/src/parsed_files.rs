//! Parses the whole files of search results, so that a snippet from the middle of a long string or
//! comment is not highlighted as code.
//!
//! Reading and parsing files takes longer than the search, so each page has a budget. The snippets
//! of the remaining files are parsed on their own.

use crate::{
    Visit,
    code::{Colours, ParsedFile},
    result_links::PAGE,
};
use ax_model::RepoName;
use ax_proto::search::FileMatch;
use ax_telemetry::blocking;
use futures::future::join_all;
use std::{collections::HashMap, sync::Arc, time::Duration};

/// Maximum estimated time for parsing the files of one page, which is about 300 KB of code.
const PARSING_TIME: Duration = Duration::from_millis(40);
/// Time limit for reading a file, which may have to come from the object store.
const READING_TIME: Duration = Duration::from_millis(150);

/// The parsed files of one page, by blob ID and language.
#[derive(Default)]
pub(super) struct ParsedFiles(HashMap<(String, String), Arc<ParsedFile>>);

impl ParsedFiles {
    /// Reads and parses as many of `files` as the budget allows, in order.
    pub(super) async fn read(visit: &Visit, files: Vec<&FileMatch>) -> Self {
        let (mut reads, mut time_left) = (Vec::new(), PARSING_TIME);
        for found in files {
            let language = ax_syntax::find_language(&found.language);
            let time = language.map(|language| language.parsing_time(found.num_bytes as usize));
            let time = time.unwrap_or_default();
            let is_needed = !time.is_zero() && !found.lines.is_empty();
            if is_needed && time <= time_left && reads.len() < PAGE {
                time_left -= time;
                reads.push(read_text(visit, found));
            }
        }
        if reads.is_empty() {
            return Self::default();
        }
        let texts = join_all(reads).await;
        let parse = move || {
            let (colours, mut parsed) = (Colours::for_results(), HashMap::new());
            for (key, text) in texts.into_iter().flatten() {
                let tokens = colours.tokenise_file(&key.1, &text);
                if !tokens.is_empty() {
                    parsed.insert(key, Arc::new(ParsedFile::new(text, tokens)));
                }
            }
            Self(parsed)
        };
        blocking(parse).await.unwrap_or_default()
    }

    pub(super) fn get(&self, found: &FileMatch) -> Option<Arc<ParsedFile>> {
        self.0.get(&cache_key(found)).cloned()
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
    use ax_proto::search::Line;

    #[test]
    fn whole_and_truncated_lines_are_located() {
        let file = ParsedFile::new("one\nthe second line\n".to_owned(), Vec::new());
        let offset = |number, text: &str| {
            file.offset(&Line { number, text: text.into(), ..Line::default() })
        };
        assert_eq!(offset(1, "one"), Some(0));
        assert_eq!(offset(2, "the second…"), Some(4));
        assert_eq!(offset(2, "…second…"), Some(8 - '…'.len_utf8()));
        assert_eq!([offset(1, "line"), offset(0, "one"), offset(9, "one")], [None; 3]);
    }
}
