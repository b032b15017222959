//! The size of a page of results, and the link of each result.

use crate::html::file_address;
use ax_proto::search::FileMatch;

/// Number of files on the first page, and number that "Show more files" adds.
pub(crate) const PAGE: usize = 25;

/// Maximum length of a query that is repeated in each line's link.
pub(crate) const MAX_LINKED_BYTES: usize = 1024;

/// Returns the file's URL. It includes the blob ID, so that a shared link keeps its line numbers.
pub(crate) fn result_url(found: &FileMatch, query: &str) -> String {
    let branch = found.branches.first().map_or("", String::as_str);
    let query = if query.len() <= MAX_LINKED_BYTES { query } else { "" };
    file_address(
        "/file",
        [&found.repo, &found.path, branch],
        &[("commit", &found.commit), ("blob", &found.blob), ("q", query)],
    )
}
