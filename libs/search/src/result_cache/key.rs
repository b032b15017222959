//! The key of a cached answer.

use crate::shards::ViewId;
use ax_access::Digest;
use ax_proto::search::SearchOptions;
use ax_query::Query;
use prost::Message;

/// Everything that shapes an answer of one shard.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ResultKey {
    view: ViewId,
    /// The set of repositories; `None` for all.
    readable: Option<Digest>,
    ranking: RankingInputs,
    query: Box<str>,
    options: Box<[u8]>,
}

/// What the order of files depends on beside the query.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct RankingInputs {
    /// Version of the ranking's parameters.
    pub ranking: u64,
    /// The day from which the age of files counts, in days since 1970.
    pub today: u32,
}

impl ResultKey {
    /// The key of `query` with `options` in a view. All options count but the timeout and whether the
    /// cache may be used.
    pub fn new(
        view: ViewId,
        readable: Option<Digest>,
        ranking: RankingInputs,
        query: &Query,
        options: &SearchOptions,
    ) -> Self {
        let options = SearchOptions { timeout_ms: 0, no_cache: false, ..*options };
        let view = if ax_planted::bug("results-outlive") {
            ViewId { version: Default::default(), opening: 0, ..view }
        } else {
            view
        };
        Self {
            view,
            readable,
            ranking,
            query: query.to_string().into(),
            options: options.encode_to_vec().into(),
        }
    }

    /// The same search in another view.
    pub fn in_view(&self, view: ViewId) -> Self {
        Self { view, ..self.clone() }
    }

    /// The view that was searched.
    pub fn view(&self) -> ViewId {
        self.view
    }

    /// Its bytes in memory.
    pub(super) fn weight(&self) -> u64 {
        (size_of::<Self>() + self.query.len() + self.options.len()) as u64
    }
}
