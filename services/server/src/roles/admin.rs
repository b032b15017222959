//! Administrative operations of a query node: registering and removing repositories, replaying
//! changes and rebuilding shards.

use async_trait::async_trait;
use ax_changes::{ChangeLog, NewRecord};
use ax_cluster::{
    Cluster, Published, PutOutcome, RebuildRequest, Registration, facts_from_proto, facts_to_proto,
    replication::Replicator, shard_key,
};
use ax_coordination::Expect;
use ax_http_api::admin::{Admin, NewRepository, PathChanges, RequestedRebuild};
use ax_model::{
    Code, CodedError, Generation, Manifest, Offset, RebuildNumber, RepoName, ShardId, Sharding,
    VersionToken, without_secrets,
};
use ax_proto::cluster::PathRules;
use ax_store::{Store, StoreError};
use std::{future::Future, pin::Pin, sync::Arc};
use tokio::sync::OnceCell;

/// A function that connects to the change stream. It is called on first use, so that a query node
/// can start and serve searches without the stream.
pub type ChangeLogOpener = Box<
    dyn Fn() -> Pin<Box<dyn Future<Output = Result<Arc<dyn ChangeLog>, CodedError>> + Send>>
        + Send
        + Sync,
>;

/// An `Admin` implementation that writes to the cluster's records and the change stream.
pub struct ClusterAdmin {
    cluster: Cluster,
    keeper: Replicator,
    store: Store,
    open_log: ChangeLogOpener,
    log: OnceCell<Arc<dyn ChangeLog>>,
}

impl ClusterAdmin {
    /// Creates the admin interface for `cluster`.
    pub fn new(cluster: Cluster, store: Store, open_log: ChangeLogOpener) -> Self {
        let keeper = Replicator::new(cluster.clone(), store.clone());
        Self { cluster, keeper, store, open_log, log: OnceCell::new() }
    }

    async fn log(&self) -> Result<&Arc<dyn ChangeLog>, CodedError> {
        self.log.get_or_try_init(|| (self.open_log)()).await
    }

    /// Requests a rebuild, unless one is pending and the shard is not stalled. Returns the
    /// rebuild's number, and whether it was already pending.
    async fn request_rebuild(
        &self,
        of: Generation,
        shard: ShardId,
    ) -> Result<(RebuildNumber, bool), CodedError> {
        let (id, cluster) = (shard_key(shard.0), self.cluster.for_generation(of));
        loop {
            let there = cluster.get::<RebuildRequest>(&id).await?;
            let hint = cluster.get::<Published>(&id).await?;
            let head = self.store.shard(of, shard).head().await?;
            let requested = RebuildNumber(there.as_ref().map_or(0, |there| there.value.number));
            let last = last_rebuild(head.as_deref().map(|link| &link.manifest), requested);
            let stands_still = hint.is_some_and(|hint| !hint.value.failure.is_empty());
            if last.is_on_its_way && !stands_still {
                return Ok((last.number, true));
            }
            let number = RebuildNumber(last.number.0.saturating_add(1));
            let at_ms = ax_model::now_ms();
            let request =
                RebuildRequest { shard: shard.0, number: number.0, at_ms, reason: String::new() };
            let expect = there.map_or(Expect::Absent, |there| Expect::At(there.revision));
            if let PutOutcome::Done(_) = cluster.put(&request, expect, None).await? {
                return Ok((number, false));
            }
        }
    }

    /// Returns the number of stream positions for a shard, or `None` if the stream is unreachable.
    /// The value is only informational, so an error must not prevent the rebuild.
    async fn stream_positions(&self, shard: ShardId) -> Option<u64> {
        let bounds = self.log().await.ok()?.bounds(shard).await.ok()?;
        Some(bounds.end.0.saturating_sub(bounds.start.0))
    }
}

/// The most recent rebuild that was started or requested.
struct LastRebuild {
    number: RebuildNumber,
    is_on_its_way: bool,
}

fn last_rebuild(manifest: Option<&Manifest>, requested: RebuildNumber) -> LastRebuild {
    let done = manifest.map_or(RebuildNumber(0), |manifest| manifest.rebuilt);
    let begun = manifest.map_or(RebuildNumber(0), Manifest::last_rebuild);
    let number = begun.max(requested);
    LastRebuild { number, is_on_its_way: number > done }
}

/// Registers a repository, unless its name is taken by another source. An invalid source is
/// rejected here, so that the user sees the error.
pub(crate) async fn register(
    keeper: &Replicator,
    wanted: NewRepository,
) -> Result<Registration, CodedError> {
    let name = match wanted.name {
        Some(name) => name,
        None => name_from_source(&wanted.source)?,
    };
    if !wanted.within.is_empty() && !ax_access::Globs::new(&wanted.within)?.is_match(name.as_str())
    {
        return Err(CodedError::new(
            Code::OutOfScope,
            format!("`{name}` does not match the API key's `repositories` patterns"),
        ));
    }
    // Only new registrations get this default, so that an upgrade removes no files from the index.
    let use_ignore_files = wanted.source.starts_with('/').then_some(true);
    let paths = changed_rules(PathRules { use_ignore_files, ..Default::default() }, &wanted.paths);
    let registration = Registration {
        name: name.to_string(),
        paths,
        source: wanted.source,
        branches: wanted.branches,
        facts: facts_to_proto(wanted.facts),
        declared: wanted.declared,
        history_depth: wanted.history.unwrap_or_default().0,
        removals_allowed_at_ms: if wanted.allow_removals { ax_model::now_ms() } else { 0 },
        ..Default::default()
    };
    ax_ingest::check_registration(&registration)?;
    loop {
        let found = keeper.find_registration(name.as_str()).await?;
        let mut registration = registration.clone();
        if let Some(there) =
            found.value.as_ref().filter(|there| !there.removed && wanted.history.is_none())
        {
            registration.history_depth = there.history_depth;
        }
        let registration = match &found.value {
            None => registration,
            Some(there) if source_shown(there) != source_shown(&registration) => {
                return Err(already_registered(&name, &source_shown(there)));
            }
            // The same source with a different password or token updates the registration.
            Some(there) => match with_changed_rules(renewed(there, &registration), &wanted.paths) {
                renewed if renewed == *there && !found.is_lost() => return Ok(renewed),
                renewed => renewed,
            },
        };
        let put = keeper.put_registration(&found, registration).await;
        if let Some(registration) = put? {
            return Ok(registration);
        }
    }
}

/// Merges `wanted` into the existing registration of the same source. Metadata that `wanted` does
/// not specify is preserved; otherwise, restarting with the same `--repo` would erase it.
fn renewed(there: &Registration, wanted: &Registration) -> Registration {
    if there.removed {
        return wanted.clone();
    }
    let facts = facts_from_proto(wanted.facts.as_ref()).or(facts_from_proto(there.facts.as_ref()));
    let (heard, number, host_id) = (there.heard, there.number, there.host_id.clone());
    let declared = there.declared || wanted.declared;
    Registration {
        facts: facts_to_proto(facts),
        heard,
        number,
        host_id,
        declared,
        connection: there.connection.clone(),
        in_doubt: there.in_doubt,
        is_closed: there.is_closed,
        purged: there.purged.clone(),
        paths: there.paths.clone(),
        removals_allowed_at_ms: there.removals_allowed_at_ms.max(wanted.removals_allowed_at_ms),
        ..wanted.clone()
    }
}

/// Applies `changes` to a registration. New rules may remove most files on purpose, so they also
/// confirm the removals.
fn with_changed_rules(registration: Registration, changes: &PathChanges) -> Registration {
    let paths = changed_rules(registration.paths.clone().unwrap_or_default(), changes);
    if paths == registration.paths {
        return registration;
    }
    Registration { paths, removals_allowed_at_ms: ax_model::now_ms(), ..registration }
}

/// Applies `changes` to `rules`. Returns `None` if no rule remains.
fn changed_rules(rules: PathRules, changes: &PathChanges) -> Option<PathRules> {
    let rules = PathRules {
        include: changes.include.clone().unwrap_or(rules.include),
        exclude: changes.exclude.clone().unwrap_or(rules.exclude),
        use_ignore_files: changes.use_ignore_files.or(rules.use_ignore_files),
    };
    (rules != PathRules::default()).then_some(rules)
}

fn source_shown(registration: &Registration) -> String {
    without_secrets(&registration.source)
}

fn already_registered(name: &RepoName, source: &str) -> CodedError {
    CodedError::new(
        Code::RepositoryExists,
        format!("`{name}` is already registered with the source {source}"),
    )
    .in_field("name")
    .hint("choose a different name with --name, or remove the existing repository first")
}

/// Derives a repository name from its source: the host and path of a URL, or the last component of
/// a local path.
pub fn name_from_source(source: &str) -> Result<RepoName, CodedError> {
    let shown = without_secrets(source);
    let bare = shown.trim_end_matches('/');
    let bare = bare.strip_suffix(".git").unwrap_or(bare).trim_end_matches('/');
    match bare.split_once("://") {
        Some(("file", path)) => repo_name(last_folder(path)),
        Some((_, rest)) => {
            let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
            let host = host.rsplit_once('@').map_or(host, |(_, host)| host); // drop the ssh user
            repo_name(&format!("{host}/{path}"))
        }
        None if bare.is_empty() && shown.starts_with('/') => repo_name("root"),
        // The scp-like ssh syntax: git@host:path.
        None => match bare.split_once('@').and_then(|(_, rest)| rest.split_once(':')) {
            Some((host, path)) => repo_name(&format!("{host}/{path}")),
            None => repo_name(last_folder(bare)),
        },
    }
}

fn last_folder(path: &str) -> &str {
    path.rsplit('/').find(|part| !part.is_empty()).unwrap_or(path)
}

/// Converts `name` to a repository name, collapsing repeated slashes.
fn repo_name(name: &str) -> Result<RepoName, CodedError> {
    let parts: Vec<&str> = name.split('/').filter(|part| !part.is_empty()).collect();
    RepoName::new(parts.join("/")).map_err(|error| {
        CodedError::new(
            Code::BadRequest,
            format!("cannot derive a repository name from the source: {error}"),
        )
        .in_field("source")
        .hint("specify a name with --name or the `name` field")
    })
}

#[async_trait]
impl Admin for ClusterAdmin {
    async fn register(&self, wanted: NewRepository) -> Result<Registration, CodedError> {
        register(&self.keeper, wanted).await
    }

    async fn remove(&self, name: &RepoName) -> Result<Registration, CodedError> {
        loop {
            let found = self.keeper.find_registration(name.as_str()).await?;
            let Some(there) = found.value.clone() else {
                let message = format!("repository `{name}` is not registered");
                return Err(CodedError::new(Code::UnknownRepository, message).in_field("name"));
            };
            let removed = Registration { removed: true, ..there };
            let put = self.keeper.put_registration(&found, removed).await;
            if let Some(removed) = put? {
                return Ok(removed);
            }
        }
    }

    async fn remove_unregistered(
        &self,
        name: &RepoName,
        spread: u32,
    ) -> Result<Registration, CodedError> {
        loop {
            let found = self.keeper.find_registration(name.as_str()).await?;
            let unregistered =
                || Registration { name: name.to_string(), spread, ..Default::default() };
            let known = found.value.clone().unwrap_or_else(unregistered);
            let removed = Registration { removed: true, ..known };
            if let Some(removed) = self.keeper.put_registration(&found, removed).await? {
                return Ok(removed);
            }
        }
    }

    async fn replay(
        &self,
        of: Sharding,
        shard: ShardId,
        offset: Offset,
    ) -> Result<VersionToken, CodedError> {
        let store = self.store.shard(of.generation, shard);
        let Some(change) = store.quarantined(offset).await? else {
            let message = format!("shard {shard} has no quarantined change at offset {offset}");
            return Err(CodedError::new(Code::BadRequest, message)
                .hint("run `ax status` to list the quarantined changes"));
        };
        let value = (!change.value.is_empty()).then_some(change.value);
        let record = NewRecord {
            partition: of.partition_for_shard(shard),
            key: change.key,
            value,
            headers: Vec::new(),
        };
        let of_log = |error: ax_changes::LogError| CodedError::new(error.code(), error.to_string());
        let appended = self.log().await?.append(vec![record]).await.map_err(of_log)?;
        let mut token = VersionToken::new(Generation::FIRST);
        for appended in appended {
            token.raise(appended.partition, Offset(appended.offset.0 + 1));
        }
        // Append before removing: a crash in between may quarantine the change twice, but loses
        // nothing.
        match store.remove_quarantined(offset).await {
            // Query nodes may lack delete permission. The change stays listed, and replaying it
            // again is harmless.
            Err(error @ StoreError::Refused { .. }) => {
                tracing::warn!(%shard, %offset, %error, "replayed a change, but cannot remove it from quarantine");
            }
            removed => removed?,
        }
        Ok(token)
    }

    async fn rebuild(&self, of: Sharding, shard: ShardId) -> Result<RequestedRebuild, CodedError> {
        let stream_positions = self.stream_positions(of.partition_for_shard(shard)).await;
        let (number, already) = self.request_rebuild(of.generation, shard).await?;
        Ok(RequestedRebuild { shard, number, already, stream_positions })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_model::PartialFacts;

    #[test]
    fn renewed_registration_preserves_unspecified_metadata() {
        let said = |facts: PartialFacts| facts_to_proto(facts);
        let none = PartialFacts::default();
        let there = Registration {
            source: "https://u:old@h/a".into(),
            facts: said(PartialFacts { archived: Some(true), rank: Some(3), ..none }),
            heard: said(PartialFacts { fork: Some(true), ..none }),
            ..Default::default()
        };
        let wanted = Registration {
            source: "https://u:new@h/a".into(),
            facts: said(PartialFacts { archived: Some(false), ..none }),
            ..Default::default()
        };
        let now = renewed(&there, &wanted);
        let facts = said(PartialFacts { archived: Some(false), rank: Some(3), ..none });
        assert_eq!((now.source.as_str(), now.facts), ("https://u:new@h/a", facts));
        assert_eq!(now.heard, there.heard);
        let plain = Registration { source: there.source.clone(), ..Default::default() };
        assert_eq!(renewed(&there, &plain), there, "a restart should change nothing");
        let removed = Registration { removed: true, ..there };
        assert_eq!(renewed(&removed, &plain), plain);
    }

    #[test]
    fn path_rules_change_only_on_request() {
        let old = Registration { source: "/srv/a".into(), ..Default::default() };
        let paths = Some(PathRules { use_ignore_files: Some(true), ..Default::default() });
        let wanted = Registration { paths, ..old.clone() };
        let add_again = |there: &Registration, changes: &PathChanges| {
            with_changed_rules(renewed(there, &wanted), changes)
        };
        let none = PathChanges::default();
        assert_eq!(add_again(&old, &none), old, "an older registration keeps its files");
        let exclude = vec!["*.pem".to_owned()];
        let changed =
            add_again(&old, &PathChanges { exclude: Some(exclude.clone()), ..Default::default() });
        assert_eq!(changed.paths, Some(PathRules { exclude, ..Default::default() }));
        assert!(changed.removals_allowed_at_ms > 0);
        assert_eq!(add_again(&changed, &none), changed, "a restart should change nothing");
    }

    #[test]
    fn names_from_sources() {
        for (source, name) in [
            ("https://github.com/acme/api.git", "github.com/acme/api"),
            ("https://user:pass@host.example/x/", "host.example/x"),
            ("ssh://git@host.example:22/a/b", "host.example:22/a/b"),
            ("git@github.com:acme/api.git", "github.com/acme/api"),
            ("file:///srv/git/api.git", "api"),
            ("/home/me/src/api/", "api"),
            ("api", "api"),
            ("https://user:pa@ss@host.example//a//b", "host.example/a/b"),
            ("https://host.example/a@b", "host.example/a@b"),
            ("/", "root"),
        ] {
            assert_eq!(name_from_source(source).unwrap().as_str(), name, "{source}");
        }
        for bad in ["", "https://host/../x", "/srv/.."] {
            assert_eq!(name_from_source(bad).unwrap_err().code, Code::BadRequest, "{bad}");
        }
    }
}
