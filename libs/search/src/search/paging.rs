//! Stateless pagination: a file order in which later pages continue earlier ones, on any node.
//!
//! A shard ranks a limited number of candidates per requested file, so the top 50 are not
//! necessarily a prefix of the top 300. Pages are therefore built from searches of fixed sizes: the
//! top 50, then the rest of the top 300, and so on.

use crate::{
    grouping::{group_files, retain_first_groups},
    query_parsing,
    search::Searcher,
};
use ax_model::CodedError;
use ax_proto::search::{FileMatch, SearchOptions, SearchRequest, SearchResponse, Summary};
use std::collections::HashSet;

/// Number of files in the first search.
const FIRST: u32 = 50;
/// Factor by which each subsequent search grows.
const TIMES: u32 = 6;
/// If a search of this size has too few groups, the shards leave out copies from then on.
const MAX_GROUPED: u32 = FIRST * TIMES * TIMES;

impl Searcher<'_> {
    /// Returns at least the first `num` files or groups in pagination order, if that many exist.
    /// The query must not contain `count:`.
    pub async fn first_files(
        self,
        request: SearchRequest,
        num: usize,
    ) -> Result<(Vec<FileMatch>, Summary), CodedError> {
        self.search_until(request, FIRST, num, false).await
    }

    /// Like [`Self::first_files`], but returns enough files for [`group_files`] to make `num` results.
    pub async fn first_files_to_group(
        self,
        request: SearchRequest,
        num: usize,
    ) -> Result<(Vec<FileMatch>, Summary), CodedError> {
        self.search_until(request, FIRST, num, true).await
    }

    /// Like [`Self::search`], but the limit counts each group of files once. A `count:` in the query counts files.
    pub async fn search_to_group(
        self,
        request: SearchRequest,
    ) -> Result<SearchResponse, CodedError> {
        let options = request.options.unwrap_or_default();
        let parsed = query_parsing::interpret(&request.query, self.root.deadline()).await;
        let is_page = parsed.is_ok_and(|parsed| parsed.query.shape.count.is_none())
            && !(options.all || options.count_only || options.max_lines > 0)
            && options.limit <= self.root.limits().max_limit;
        if !is_page {
            return self.search(request).await;
        }
        let limit =
            if options.limit == 0 { self.root.limits().default_limit } else { options.limit };
        let (mut files, mut summary) =
            self.search_until(request, limit, limit as usize, true).await?;
        summary.more |= retain_first_groups(&mut files, limit as usize);
        Ok(SearchResponse { files, summary: Some(summary) })
    }

    /// Runs ever larger searches, starting with `first` files, until there are `num` files or groups.
    async fn search_until(
        self,
        mut request: SearchRequest,
        first: u32,
        num: usize,
        is_grouped: bool,
    ) -> Result<(Vec<FileMatch>, Summary), CodedError> {
        let (query, most) = (request.query.clone(), self.root.limits().max_limit);
        let mut options = SearchOptions {
            limit: first.min(most),
            all: false,
            ..request.options.unwrap_or_default()
        };
        request.options = Some(options);
        let first = self.search(request).await?;
        let (mut files, mut summary) = (first.files, first.summary.unwrap_or_default());
        let mut is_cut = summary.more;
        while is_cut {
            let lacks_groups = is_grouped && !files.is_empty() && group_files(&files).len() < num;
            if lacks_groups && !options.skip_copies && options.limit >= MAX_GROUPED.min(most) {
                options.skip_copies = true;
            } else if options.limit < most && (lacks_groups || (options.limit as usize) < num) {
                options.limit = options.limit.saturating_mul(TIMES).min(most);
            } else {
                break;
            }
            let next = self.search_auxiliary(&query, options).await?;
            let has_room = options.skip_copies && next.files.len() < options.limit as usize;
            let key = |file: &FileMatch| {
                [&file.repo, &file.path, &file.blob, &file.commit].map(String::clone)
            };
            let known: HashSet<_> = files.iter().map(key).collect();
            files.extend(next.files.into_iter().filter(|file| !known.contains(&key(file))));
            summary = self.root.with_all_gaps(Summary {
                advice: summary.advice,
                ..next.summary.unwrap_or_default()
            });
            // Skipped copies also set `more`, but a larger search would not find other groups.
            is_cut = summary.more && !has_room;
        }
        Ok((files, summary))
    }
}
