//! Caches the provider's signing keys, so that a request with an access token does not contact it.
//!
//! | cached key set | fetch | the request |
//! |---|---|---|
//! | has the key, and is younger than `REFRESH_AFTER` | no | uses the set |
//! | has the key, and is younger than `MAX_AGE` | yes | uses the set without waiting |
//! | any other case | yes | waits for the fetch |
//!
//! Anyone can send a token with an unknown key id, so fetches are at least `FETCH_PAUSE` apart.

use crate::oauth::failed;
use ax_model::CodedError;
use parking_lot::Mutex;
use serde_json::Value;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

const FETCH_PAUSE: Duration = Duration::from_secs(10);
const REFRESH_AFTER: Duration = Duration::from_secs(300);
/// How long keys remain in use while the provider is unreachable.
const MAX_AGE: Duration = Duration::from_secs(3600);

/// A provider's signing keys.
pub(super) struct KeySet {
    /// The issuer, exactly as the provider's discovery document spells it.
    pub issuer: String,
    /// The JSON Web Key Set.
    pub keys: Value,
    pub fetched_at: Instant,
}

#[derive(Default)]
pub(super) struct KeyCache {
    known: Mutex<Option<Arc<KeySet>>>,
    /// Locked during a fetch, so that concurrent requests share it.
    last_fetch: tokio::sync::Mutex<Option<Attempt>>,
}

struct Attempt {
    ended_at: Instant,
    outcome: Result<Arc<KeySet>, CodedError>,
}

impl KeySet {
    fn has(&self, key_id: Option<&str>) -> bool {
        let mut keys = self.keys["keys"].as_array().into_iter().flatten();
        key_id.is_none_or(|id| keys.any(|key| key["kid"] == id))
    }
}

impl KeyCache {
    /// Returns the keys for a token with the given key id. Runs `fetch` only if necessary.
    pub async fn get(
        self: &Arc<Self>,
        key_id: Option<&str>,
        fetch: impl Future<Output = Result<KeySet, CodedError>> + Send + 'static,
    ) -> Result<Arc<KeySet>, CodedError> {
        let known = self.known.lock().clone();
        let usable = known.filter(|set| set.has(key_id) && set.fetched_at.elapsed() < MAX_AGE);
        if let Some(set) = usable.as_ref().filter(|set| set.fetched_at.elapsed() < REFRESH_AFTER) {
            return Ok(set.clone());
        }
        // In a task, so that a client that disconnects cannot cancel the fetch for everyone.
        let refresh = tokio::spawn(self.clone().refresh(fetch));
        match usable {
            Some(set) => Ok(set),
            None => refresh.await.map_err(failed)?,
        }
    }

    async fn refresh(
        self: Arc<Self>,
        fetch: impl Future<Output = Result<KeySet, CodedError>>,
    ) -> Result<Arc<KeySet>, CodedError> {
        let mut last = self.last_fetch.lock().await;
        if let Some(recent) = last.as_ref().filter(|it| it.ended_at.elapsed() < FETCH_PAUSE) {
            return recent.outcome.clone();
        }
        let outcome = fetch.await.map(Arc::new);
        match &outcome {
            Ok(set) => *self.known.lock() = Some(set.clone()),
            Err(fault) => tracing::warn!(%fault, "cannot fetch the provider's signing keys"),
        }
        *last = Some(Attempt { ended_at: Instant::now(), outcome: outcome.clone() });
        outcome
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::future::ready;

    /// Checks whether the cache yields the key `wanted` while the provider publishes `published`.
    async fn finds(cache: &Arc<KeyCache>, wanted: &str, published: Option<&str>) -> bool {
        let set = published.map(|id| KeySet {
            issuer: String::new(),
            keys: json!({"keys": [{"kid": id}]}),
            fetched_at: Instant::now(),
        });
        let fetch = ready(set.ok_or_else(|| failed("unreachable")));
        cache.get(Some(wanted), fetch).await.is_ok_and(|set| set.has(Some(wanted)))
    }

    async fn end_pause(cache: &KeyCache) {
        *cache.last_fetch.lock().await = None;
    }

    #[tokio::test]
    async fn unknown_key_is_fetched_only_after_the_pause() {
        let cache = Arc::new(KeyCache::default());
        assert!(finds(&cache, "old", Some("old")).await);
        assert!(!finds(&cache, "new", Some("new")).await);
        end_pause(&cache).await;
        assert!(finds(&cache, "old", Some("new")).await, "a known key needs no fetch");
        assert!(finds(&cache, "new", Some("new")).await);
        assert!(!finds(&cache, "old", Some("new")).await);
    }

    #[tokio::test]
    async fn failed_fetch_keeps_the_keys_and_starts_a_pause() {
        let cache = Arc::new(KeyCache::default());
        assert!(finds(&cache, "old", Some("old")).await);
        end_pause(&cache).await;
        assert!(!finds(&cache, "new", None).await);
        assert!(!finds(&cache, "new", Some("new")).await);
        assert!(finds(&cache, "old", None).await);
    }
}
