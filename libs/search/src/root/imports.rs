//! Warns that a result may be empty because a searched repository is not fully indexed yet.

use super::{Root, branches::may_search};
use ax_cluster::IngestProgress;
use ax_model::{RepoName, Sharding, VersionToken};
use ax_proto::search::Advice;
use ax_query::Query;
use futures::future::join_all;

/// Maximum number of repositories to look up in the index, to distinguish a first import from a
/// routine update.
const MOST_LOOKED_UP: usize = 16;

impl Root {
    /// Returns a notice if a repository that `query` searches is incomplete at version `read`.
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
            // Checked last, because it is the slowest test and few repositories get this far.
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
        let others = if absent.len() + behind.len() > 1 {
            ", and other repositories are also incomplete"
        } else {
            ""
        };
        let text = format!("The repository {first} {state}{others}. Run `ax repos` for details.");
        Some(Advice { text, query: String::new() })
    }

    async fn if_absent<'a>(&self, name: &'a str) -> Option<&'a str> {
        self.repository(&RepoName::new(name).ok()?).await.ok()?.is_none().then_some(name)
    }
}

/// Checks whether ingest has emitted, or is emitting, changes that version `read` does not include.
fn is_ahead(progress: &IngestProgress, sharding: Sharding, read: &VersionToken) -> bool {
    let is_unread = |emitted: VersionToken| {
        let at = |shard| read.positions.get(shard).map_or(0, |offset| offset.0);
        sharding.translate(emitted).positions.iter().any(|(shard, offset)| offset.0 > at(shard))
    };
    progress.phase == "emitting" || progress.version.parse().is_ok_and(is_unread)
}
