//! An order of files in which later pages continue earlier ones, on any node and without state.
//!
//! A shard ranks only so many candidates for each file that is asked for, so that the best 50 need not be the first of
//! the best 300. Pages therefore come from searches of fixed sizes: the best 50, then the others of the best 300, and
//! so on.

use super::Root;
use ax_model::Fault;
use ax_proto::search::{FileMatch, SearchOptions, SearchRequest, Summary};
use std::collections::HashSet;

/// Files of the first search.
const FIRST: u32 = 50;
/// Each further search has so many times as many.
const TIMES: u32 = 6;

impl Root {
    /// At least the first `num` files of that order, or groups, as far as there are any. The query must have no
    /// `count:`.
    pub async fn first_files(
        &self,
        mut request: SearchRequest,
        num: usize,
    ) -> Result<(Vec<FileMatch>, Summary), Fault> {
        let (query, most) = (request.query.clone(), self.limits().max_limit);
        let mut options = SearchOptions {
            limit: FIRST.min(most),
            all: false,
            ..request.options.unwrap_or_default()
        };
        request.options = Some(options);
        let first = self.search(request).await?;
        let (mut files, mut summary) = (first.files, first.summary.unwrap_or_default());
        while summary.more && options.limit < most && (options.limit as usize) < num {
            options.limit = options.limit.saturating_mul(TIMES).min(most);
            let next = self.search_aside(&query, options).await?;
            let key = |file: &FileMatch| (file.repo.clone(), file.path.clone(), file.blob.clone());
            let known: HashSet<_> = files.iter().map(key).collect();
            files.extend(next.files.into_iter().filter(|file| !known.contains(&key(file))));
            summary = Summary { advice: summary.advice, ..next.summary.unwrap_or_default() };
        }
        Ok((files, summary))
    }
}
