//! Detects whether etcd's history has diverged from the one that a watch was following.
//!
//! Revision numbers are meaningful only within one history. A store that was restored from a backup
//! or recreated has a different history: its revisions start lower, and the same numbers later
//! refer to different changes. A watch that resumed by number alone would wait for changes that
//! have already happened, or miss those that differ.

use super::{EtcdStore, call, read};
use crate::{Entry, Event, Revision};
use etcd_client::{Error, GetOptions, GetResponse};

/// Checks whether the history contains this event, and therefore all earlier ones. Returns false if
/// etcd has compacted that revision, because it can no longer be verified.
pub(super) async fn has(store: &EtcdStore, event: &Event) -> Result<bool, Error> {
    let (key, at) = (event.key(), event.revision());
    let after = find(store, key, at).await?;
    Ok(match event {
        Event::Put(entry) => after.is_some_and(|found| found.as_ref() == Some(entry)),
        // Only this event can make the key exist just before this revision but not at it.
        Event::Deleted { .. } => {
            let before = find(store, key, Revision(at.0.saturating_sub(1))).await?;
            after == Some(None) && matches!(before, Some(Some(_)))
        }
    })
}

/// Checks whether the history has reached `revision`. The read is linearizable, so a lagging member
/// cannot make it look shorter. Does not retry, because a different store may respond after a
/// failure.
pub(super) async fn reaches(store: &EtcdStore, revision: Revision) -> Result<bool, Error> {
    let (mut client, any_key) = (store.client.kv_client(), store.key("connected"));
    let answer = client.get(any_key, None);
    let late = |_| Error::WatchError("the request timed out".to_owned());
    let answer = tokio::time::timeout(store.request_timeout, answer).await.map_err(late)??;
    let now = answer.header().map_or(0, etcd_client::ResponseHeader::revision);
    Ok(read::revision(now) >= revision)
}

/// Reads a key at a revision. Returns `None` if the revision is in the future or was compacted.
async fn find(store: &EtcdStore, key: &str, at: Revision) -> Result<Option<Option<Entry>>, Error> {
    match get(store, key, i64::try_from(at.0).unwrap_or(i64::MAX)).await {
        Ok(answer) => {
            let entry = answer.kvs().first().map(|kv| read::entry(&store.namespace, kv));
            Ok(entry.transpose().ok())
        }
        Err(error) if call::is_compacted(&error) => Ok(None),
        Err(error) => Err(error),
    }
}

async fn get(store: &EtcdStore, key: &str, at: i64) -> Result<GetResponse, Error> {
    let (key, options) = (store.key(key), GetOptions::new().with_revision(at));
    call::idempotent(store.request_timeout, || {
        let (mut client, key, options) = (store.client.kv_client(), key.clone(), options.clone());
        async move { client.get(key, Some(options)).await }
    })
    .await
}
