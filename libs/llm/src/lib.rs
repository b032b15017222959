//! Clients for the optional embedding and chat endpoints that an operator configures.
//!
//! [`Models`] holds the settings, the connections and the cache of embeddings. No model is linked
//! into the binary. Prompts, tools and permissions are left to the callers.

mod anthropic;
mod chat;
mod conversation;
mod embeddings;
mod http;
mod openai;
mod settings;

pub use conversation::{Chat, Message, Reply, ToolCall, ToolSpec};
pub use embeddings::Comparison;
pub use settings::{ChatApi, ModelSettings};

use ax_query::Matcher;
use quick_cache::sync::Cache;
use std::sync::Arc;
use tokio::sync::{OnceCell, OwnedSemaphorePermit, Semaphore};

/// With 1,536 dimensions, the cache takes 60 MB.
const CACHED_VECTORS: usize = 10_000;

/// The configured models. The default has none.
pub struct Models {
    /// The configuration.
    pub settings: ModelSettings,
    excluded: Option<Matcher>,
    client: OnceCell<reqwest::Client>,
    vectors: Cache<blake3::Hash, Arc<[f32]>>,
    embedding_slots: Arc<Semaphore>,
    chat_slots: Arc<Semaphore>,
}

impl Models {
    /// Creates the clients, which connect on first use.
    pub fn new(settings: ModelSettings) -> Self {
        let slots = || Arc::new(Semaphore::new(settings.max_concurrent as usize));
        Self {
            excluded: Matcher::any_glob(&settings.exclude),
            client: OnceCell::new(),
            vectors: Cache::new(CACHED_VECTORS),
            embedding_slots: slots(),
            chat_slots: slots(),
            settings,
        }
    }

    /// Checks whether an embeddings endpoint is configured.
    pub fn can_embed(&self) -> bool {
        !self.settings.embeddings_url.is_empty()
    }

    /// Checks whether a chat endpoint is configured.
    pub fn can_chat(&self) -> bool {
        !self.settings.chat_url.is_empty()
    }

    /// Checks whether a repository's content may be sent to a model.
    pub fn allows(&self, repo: &str) -> bool {
        self.settings.exclude.is_empty()
            || self.excluded.as_ref().is_some_and(|globs| !globs.is_match(repo.as_bytes()))
    }

    /// Reserves room for one conversation, unless the node already has too many.
    pub fn chat_slot(&self) -> Option<OwnedSemaphorePermit> {
        self.chat_slots.clone().try_acquire_owned().ok()
    }
}

impl Default for Models {
    fn default() -> Self {
        Self::new(ModelSettings::default())
    }
}

impl std::fmt::Debug for Models {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Models") // the settings contain keys
    }
}
