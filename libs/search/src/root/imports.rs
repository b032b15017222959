//! Says that an empty answer may be too early: a repository that it is about is not, or not wholly, in the index.

use super::{Root, branches::may_search};
use ax_cluster::IngestProgress;
use ax_model::{RepoName, Sharding, VersionToken};
use ax_proto::search::Advice;
use ax_query::Query;
use futures::future::join_all;

/// Repositories that are looked up in the index, to tell a first import from a later look for changes.
const MOST_LOOKED_UP: usize = 16;

impl Root {
    /// A sentence about the repositories of `query` of which the version `read` lacks something.
    pub async fn about_imports(&self, query: &Query, read: &str) -> Option<Advice> {
        let cluster = self.inner.cluster.as_ref()?;
        let read: VersionToken = read.parse().ok().or_else(|| self.opened(read))?;
        let (registrations, progress) = (cluster.registrations.rows(), cluster.progress.rows());
        let (mut behind, mut unsure) = (Vec::new(), Vec::new());
        for (name, _) in registrations.iter().filter(|(_, it)| !it.removed) {
            let list = match progress.get(name) {
                Some(progress) if is_ahead(progress, self.sharding(), &read) => &mut behind,
                Some(progress) if progress.phase == "done" => continue,
                _ => &mut unsure,
            };
            // Last, since it takes longest and few come so far.
            if list.len() < MOST_LOOKED_UP && may_search(&query.expr, name) && self.may_read(name) {
                list.push(name);
            }
        }
        let absent = unsure.into_iter().map(|name| self.if_absent(name));
        let absent: Vec<_> = join_all(absent).await.into_iter().flatten().collect();
        let first = absent.first().copied().or(behind.first().map(|name| name.as_str()))?;
        let state = match progress.get(first) {
            Some(progress) if !progress.failure.is_empty() => "could not be imported",
            _ => "is still being indexed",
        };
        let others =
            if absent.len() + behind.len() > 1 { ", and others are not complete" } else { "" };
        let text = format!("The repository {first} {state}{others}: `ax repos` tells more.");
        Some(Advice { text, query: String::new() })
    }

    async fn if_absent<'a>(&self, name: &'a str) -> Option<&'a str> {
        self.repository(&RepoName::new(name).ok()?).await.ok()?.is_none().then_some(name)
    }
}

/// Whether ingest has emitted, or is emitting, what the version `read` does not have.
fn is_ahead(progress: &IngestProgress, sharding: Sharding, read: &VersionToken) -> bool {
    let is_unread = |emitted: VersionToken| {
        let at = |shard| read.positions.get(shard).map_or(0, |offset| offset.0);
        sharding.translate(emitted).positions.iter().any(|(shard, offset)| offset.0 > at(shard))
    };
    progress.phase == "emitting" || progress.version.parse().is_ok_and(is_unread)
}
