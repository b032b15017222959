//! Finds source locations for go-to-definition queries. These queries take a cursor position, which
//! depends on the repositories that the server has indexed.

use super::error::PerfError;
use crate::perf::workload::{RequestMode, Source, Workload};
use ax_api::endpoints::FIND_REFERENCES;
use ax_client::Client;

/// Number of files to request references from. The last file is used, because the first usually
/// contains the definition.
const FILES: u32 = 10;

/// In go-to-definition classes, replaces each sampled word with the location of a reference to it,
/// as `REPO:PATH:LINE:COL`. Drops numbers, which are not identifiers, and words without references.
pub async fn find(
    url: &str,
    workload: &Workload,
    patterns: &mut [Vec<String>],
) -> Result<(), PerfError> {
    let api = Client::new(url)?;
    for (class, patterns) in workload.classes.iter().zip(patterns) {
        if class.ask != RequestMode::Definitions || !matches!(class.source, Source::Words { .. }) {
            continue;
        }
        let mut places = Vec::new();
        let is_name = |word: &&String| !word.starts_with(|first: char| first.is_ascii_digit());
        for word in patterns.iter().filter(is_name) {
            places.extend(place(&api, word).await?);
        }
        if places.is_empty() {
            let name = &class.name;
            let message =
                format!("class `{name}` has no queries: {url} found no references to its words");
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
