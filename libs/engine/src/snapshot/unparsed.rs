//! Finds the files in which a symbol search is blind, because they could not be parsed.

use super::Snapshot;
use crate::{Result, SearchOptions, Stop, segment::docs::flag, util::bit_set::BitSet};
use ax_query::Query;
use std::sync::Arc;

/// Maximum number of files to report.
const MAX_LISTED: usize = 5;

impl Snapshot {
    /// Lists some unparsed files, as `REPO:PATH`, whose text has a name that `query` looks for with `sym:`.
    ///
    /// # Errors
    /// Fails as [`Self::search`] does.
    pub fn unparsed_with_symbol(&self, query: &Query, stop: &Stop) -> Result<Vec<String>> {
        let Some(as_text) = query.with_symbols_as_text() else { return Ok(Vec::new()) };
        let mut restricted = self.clone();
        for part in &mut restricted.parts {
            let docs = &part.segment.docs;
            let unparsed = part.segment.docs_without_symbols.get_or_init(|| {
                (0..docs.num())
                    .filter(|doc| docs.prior_facts(*doc).0 & flag::NO_SYMBOLS != 0)
                    .collect()
            });
            let mut live = BitSet::none(part.live.len());
            unparsed.iter().filter(|doc| part.live.has(**doc)).for_each(|doc| live.insert(*doc));
            part.live = Arc::new(live);
        }
        if restricted.parts.iter().all(|part| part.live.is_empty()) {
            return Ok(Vec::new());
        }
        let options = SearchOptions {
            limit: MAX_LISTED,
            max_lines_per_file: 0,
            no_cache: true,
            ..SearchOptions::default()
        };
        let found = restricted.search(&as_text, &options, stop)?.files;
        Ok(found.iter().map(|file| format!("{}:{}", file.key.repo, file.key.path)).collect())
    }
}
