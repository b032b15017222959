//! Finds places where words are used, for queries that ask for definitions. Such a query has the place of an
//! editor's caret, which depends on the server's repositories.

use super::error::PerfError;
use crate::perf::workload::{Ask, Source, Workload};
use ax_api::endpoints::FIND_REFERENCES;
use ax_client::Client;

/// Files with references that are asked for. The last one is taken: the first is as a rule where the word is
/// defined.
const FILES: u32 = 10;

/// Replaces each word by a place where it is used, as `REPO:PATH:LINE:COL`, in classes that ask for
/// definitions. Leaves out numbers, which name nothing, and words that the server finds nowhere.
pub async fn find(
    url: &str,
    workload: &Workload,
    patterns: &mut [Vec<String>],
) -> Result<(), PerfError> {
    let api = Client::new(url)?;
    for (class, patterns) in workload.classes.iter().zip(patterns) {
        if class.ask != Ask::Definitions || !matches!(class.source, Source::Words { .. }) {
            continue;
        }
        let mut places = Vec::new();
        let is_name = |word: &&String| !word.starts_with(|first: char| first.is_ascii_digit());
        for word in patterns.iter().filter(is_name) {
            places.extend(place(&api, word).await?);
        }
        if places.is_empty() {
            let name = &class.name;
            let message = format!("class `{name}` has no queries: {url} knows no use of its words");
            return Err(PerfError::Other(message));
        }
        *patterns = places;
    }
    Ok(())
}

async fn place(api: &Client, word: &str) -> Result<Option<String>, PerfError> {
    let references = api.call(FIND_REFERENCES, []).query("symbol", word).query("limit", FILES);
    let references = references.query("lines", 1).send().await?;
    Ok(references.files.last().and_then(|file| {
        let first = file.occurrences.first()?;
        Some(format!("{}:{}:{}:{}", file.repo, file.path, first.line, first.col))
    }))
}
