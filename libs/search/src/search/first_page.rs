//! Sends the best files of a long structural search before the search has finished.
//!
//! Parsing all candidates can take a minute, whereas a page needs only the best of them. A stream
//! therefore searches for a page first, and then omits that page from the full result.

use crate::{root::ResolvedSearch, search::Searcher};
use ax_model::Code;
use ax_proto::search::{FileMatch, Missing, SearchOptions, SearchResponse, Summary};
use ax_query::{Mode, Sort};
use std::time::Instant;

const PAGE_FILES: u32 = 20;
/// A search for fewer files than this ends soon after its first page would.
const MIN_LIMIT: u32 = 10 * PAGE_FILES;
/// The page may take a tenth of the time limit, which the full search then lacks.
const TIME_DIVISOR: u32 = 10;

/// The result of the search for a page.
pub(crate) enum FirstPage {
    /// The page has all matches, so no further search is needed.
    Complete(Box<SearchResponse>),
    /// The files that can be sent early, if any.
    Best(Vec<FileMatch>),
}

impl Searcher<'_> {
    /// Searches for a page. A late or partial page is not used, because better files could follow it.
    pub(crate) async fn first_page(self, search: &ResolvedSearch) -> FirstPage {
        let SearchOptions { all, limit, count_only, max_lines, .. } = search.options;
        let is_long =
            search.query.shape.mode == Some(Mode::Structural) && (all || limit >= MIN_LIMIT);
        let is_plain = search.sort == Sort::Relevance
            && !count_only
            && max_lines == 0
            && !search.has_groups()
            && !search.may_read_git
            && search.plugins.num_ranked() == 0;
        if !is_long || !is_plain {
            return FirstPage::Best(Vec::new());
        }
        let now = Instant::now();
        let page = ResolvedSearch {
            options: SearchOptions { all: false, limit: PAGE_FILES, ..search.options },
            deadline: now + search.deadline.saturating_duration_since(now) / TIME_DIVISOR,
            ..search.clone()
        };
        let reservation = self.root.response_budget().reserve();
        let mut found = Box::pin(self.gather(&page, &reservation)).await.unwrap_or_default();
        match found.summary.as_ref().filter(|summary| !crate::root::is_degraded(summary)) {
            None => FirstPage::Best(Vec::new()),
            Some(summary) if !summary.more => FirstPage::Complete(Box::new(found)),
            Some(_) => {
                // Files with the last score may belong after others that were not read.
                let last = found.files.last().map_or(0.0, |file| file.score);
                found.files.retain(|file| file.score > last);
                FirstPage::Best(found.files)
            }
        }
    }
}

/// Removes the files that were sent early from the full result, and returns them. If a push has
/// replaced one in the meantime, it is not from the version in the summary (I7), so the response
/// becomes partial.
pub(crate) fn remove_sent(
    sent: &[FileMatch],
    files: &mut Vec<FileMatch>,
    summary: &mut Summary,
) -> Vec<FileMatch> {
    let is_same = |a: &FileMatch, b: &FileMatch| {
        (&a.blob, &a.path, &a.repo, &a.branches) == (&b.blob, &b.path, &b.repo, &b.branches)
    };
    let removed: Vec<_> =
        files.extract_if(.., |file| sent.iter().any(|other| is_same(other, file))).collect();
    for file in sent.iter().filter(|file| !removed.iter().any(|other| is_same(other, file))) {
        if !summary.missing.iter().any(|gap| gap.repo.is_empty() && gap.shard == file.shard) {
            let reason =
                format!("{}:{} changed during the search; search again", file.repo, file.path);
            summary.missing.push(Missing {
                shard: file.shard,
                code: Code::ResultChanged.to_string(),
                reason,
                repo: file.repo.clone(),
                path: file.path.clone(),
                ..Missing::default()
            });
            summary.partial = true;
        }
    }
    removed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_that_was_replaced_after_it_was_sent_makes_the_response_partial() {
        let file = |path: &str, blob: &str| FileMatch {
            path: path.into(),
            blob: blob.into(),
            ..Default::default()
        };
        for (blob, num_left, is_partial) in [("1", 1, false), ("2", 2, true)] {
            let (mut files, mut summary) =
                (vec![file("a", blob), file("b", "1")], Summary::default());
            remove_sent(&[file("a", "1")], &mut files, &mut summary);
            assert_eq!((files.len(), summary.partial), (num_left, is_partial));
        }
    }
}
