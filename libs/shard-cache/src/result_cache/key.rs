//! The result cache key.

use crate::shards::ViewId;
use ax_access::Digest;
use ax_proto::search::SearchOptions;
use ax_query::Query;
use prost::Message;

/// All inputs that determine the results of one shard.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ResultKey {
    view: ViewId,
    /// Digest of the readable set, or `None` if access is unrestricted.
    readable: Option<Digest>,
    ranking: RankingInputs,
    query: Box<str>,
    options: Box<[u8]>,
    /// Digest of the CODEOWNERS rules. They can change in another shard, without changing `view`.
    owners: Option<[u8; 32]>,
}

/// The inputs to ranking other than the query.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct RankingInputs {
    /// Version of the ranking parameters.
    pub ranking: u64,
    /// The reference date for file recency, in days since the Unix epoch.
    pub today: u32,
}

impl ResultKey {
    /// Creates the key for a search of `view`. All options are part of the key, except `timeout_ms`
    /// and `no_cache`.
    pub fn new(
        view: ViewId,
        readable: Option<Digest>,
        ranking: RankingInputs,
        query: &Query,
        options: &SearchOptions,
    ) -> Self {
        let options = SearchOptions { timeout_ms: 0, no_cache: false, ..*options };
        Self {
            view,
            readable,
            ranking,
            query: query.to_string().into(),
            options: options.encode_to_vec().into(),
            owners: None,
        }
    }

    /// Adds the encoded CODEOWNERS rules of a query with `owner:`.
    pub fn with_owners(self, encoded: Option<&[u8]>) -> Self {
        Self { owners: encoded.map(|bytes| *blake3::hash(bytes).as_bytes()), ..self }
    }

    /// Returns the key for the same search in another view.
    pub fn in_view(&self, view: ViewId) -> Self {
        Self { view, ..self.clone() }
    }

    /// Returns the view that was searched.
    pub fn view(&self) -> ViewId {
        self.view
    }

    /// Returns the key's size in memory, in bytes.
    pub(super) fn weight(&self) -> u64 {
        (size_of::<Self>() + self.query.len() + self.options.len()) as u64
    }
}
