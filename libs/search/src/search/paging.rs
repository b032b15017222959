//! Stateless pagination: a file order in which later pages continue earlier ones, on any node.
//!
//! A shard ranks a limited number of candidates per requested file, so the top 50 are not
//! necessarily a prefix of the top 300. Pages are therefore built from searches of fixed sizes: the
//! top 50, then the rest of the top 300, and so on.

use crate::{grouping::group_files, search::Searcher};
use ax_model::CodedError;
use ax_proto::search::{FileMatch, SearchOptions, SearchRequest, Summary};
use std::collections::HashSet;

/// Number of files in the first search.
const FIRST: u32 = 50;
/// Factor by which each subsequent search grows.
const TIMES: u32 = 6;
/// Size of the largest search that is run only because grouping left too few results.
const MAX_GROUPED: u32 = FIRST * TIMES * TIMES;

impl Searcher<'_> {
    /// Returns at least the first `num` files or groups in pagination order, if that many exist.
    /// The query must not contain `count:`.
    pub async fn first_files(
        self,
        request: SearchRequest,
        num: usize,
    ) -> Result<(Vec<FileMatch>, Summary), CodedError> {
        self.search_while(request, move |limit, _| (limit as usize) < num).await
    }

    /// Like [`Self::first_files`], but returns enough files for [`group_files`] to make `num`
    /// results, unless there are very many copies.
    pub async fn first_files_to_group(
        self,
        request: SearchRequest,
        num: usize,
    ) -> Result<(Vec<FileMatch>, Summary), CodedError> {
        self.search_while(request, move |limit, files| {
            let may_grow = limit < MAX_GROUPED && !files.is_empty();
            (limit as usize) < num || (may_grow && group_files(files).len() < num)
        })
        .await
    }

    /// Runs ever larger searches while `needs_more` is true for the last limit and the files so far.
    async fn search_while(
        self,
        mut request: SearchRequest,
        needs_more: impl Fn(u32, &[FileMatch]) -> bool,
    ) -> Result<(Vec<FileMatch>, Summary), CodedError> {
        let (query, most) = (request.query.clone(), self.root.limits().max_limit);
        let mut options = SearchOptions {
            limit: FIRST.min(most),
            all: false,
            ..request.options.unwrap_or_default()
        };
        request.options = Some(options);
        let first = self.search(request).await?;
        let (mut files, mut summary) = (first.files, first.summary.unwrap_or_default());
        while summary.more && options.limit < most && needs_more(options.limit, &files) {
            options.limit = options.limit.saturating_mul(TIMES).min(most);
            let next = self.search_auxiliary(&query, options).await?;
            let key = |file: &FileMatch| {
                [&file.repo, &file.path, &file.blob, &file.commit].map(String::clone)
            };
            let known: HashSet<_> = files.iter().map(key).collect();
            files.extend(next.files.into_iter().filter(|file| !known.contains(&key(file))));
            summary = self.root.with_all_gaps(Summary {
                advice: summary.advice,
                ..next.summary.unwrap_or_default()
            });
        }
        Ok((files, summary))
    }
}
