//! Builds the response of `/api/v1/status`: the cluster status as seen from this node.

use crate::{
    quarantine::{QuarantineCache, QuarantinedChanges},
    readiness::Readiness,
};
use ax_api::status::{
    CoordinationBody, HereBody, ImportBody, MemberBody, NodeBody, PublishedBody, QuarantinedBody,
    RebuildBody, ShardStatusBody, StandbyBody, StatusBody, StoreBody, UsageBody,
};
use ax_cluster::{
    ELECTION_KEY, SCHEDULED_JOB, role_name, shard_key,
    standby::{PROMOTING, StandbyWatch, copied_until_ms},
};
use ax_model::{Code, CodedError, Offset, ShardId, now_ms};
use ax_search::{cluster_view::ClusterView, peers::Peers, root::Root};
use ax_shard_cache::shards::Shards;
use ax_store::Quarantined;
use std::{sync::Arc, time::Duration};

/// Timeout for looking up the leader. The status must also work during a coordination outage.
const LEADER_WITHIN: Duration = Duration::from_millis(250);

/// A brief status still lists all repositories if there are at most this many.
const MAX_ALWAYS_LISTED: usize = 20;

/// The repositories that a status lists.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Listed {
    All,
    /// Omits the repositories that are imported and have no failure.
    Brief,
    Nothing,
}

/// The sources from which the status report is built.
pub struct Status {
    /// This node's ID.
    pub node_id: String,
    /// The search root, which identifies the generation.
    pub root: Root,
    /// The shards that this node has open.
    pub shards: Arc<Shards>,
    /// Query nodes and shard placement.
    pub peers: Arc<Peers>,
    /// The last known coordination state.
    pub cluster: Option<Arc<ClusterView>>,
    /// This node's readiness.
    pub readiness: Arc<Readiness>,
    /// The cached list of quarantined changes.
    pub quarantine: QuarantineCache,
}

/// Returns the message shown while the coordination store is unavailable.
fn away_now(fault: CodedError) -> String {
    format!(
        "{fault}: searches still work, but pushes and new registrations are delayed (docs/guides/etcd.md)"
    )
}

/// Returns the message shown while the object store is unavailable.
fn store_away(fault: CodedError) -> String {
    format!(
        "{fault}: searches still work from the query nodes' local disks, but pushes are not \
         being indexed"
    )
}

/// Returns the message shown when etcd is full. It does not suggest compaction, because the
/// coordinators already do that.
fn full() -> String {
    let meaning = Code::CoordinationFull.meaning();
    let fault = CodedError::new(Code::CoordinationFull, meaning.trim_end_matches('.'));
    format!(
        "{fault}: searching and indexing still work, but new repositories and restarted \
         processes are blocked. Free up space with `etcdctl defrag --cluster`, then run `etcdctl \
         alarm disarm` (docs/guides/etcd.md)"
    )
}

impl Status {
    /// Returns the current status, without the healthy repositories if there are many.
    pub async fn brief_report(&self) -> StatusBody {
        self.report_with(Listed::Brief).await
    }

    /// Returns the current status. This never fails: unknown fields are left empty.
    pub(crate) async fn report_with(&self, listed: Listed) -> StatusBody {
        let why_not = self.readiness.why_not();
        let QuarantinedChanges { changes, total, unknown, failure, .. } =
            self.quarantine.list(&self.shards).await;
        let generation = self.root.sharding().generation;
        let (repositories, num_omitted) = self.repositories(listed);
        StatusBody {
            node: NodeBody {
                id: self.node_id.clone(),
                version: ax_common::version::current().to_owned(),
                ready: why_not.is_none(),
                why_not: why_not.map(|fault| fault.message).unwrap_or_default(),
            },
            coordination: coordination_body(self.cluster.as_deref()),
            store: StoreBody { failure: failure.map(store_away).unwrap_or_default() },
            generation: generation.0,
            frozen_as_of_ms: self.root.generations().frozen_as_of_ms(generation),
            snapshot_failure: self.snapshot_failure().unwrap_or_default(),
            standby: self.cluster.as_ref().and_then(|view| standby_body(&view.standby)),
            leader: self.leader().await.unwrap_or_default(),
            members: self.members(),
            shards: (0..self.shards.len()).map(|shard| self.shard(ShardId(shard))).collect(),
            repositories,
            num_omitted,
            quarantined: changes.iter().map(quarantined_body).collect(),
            num_quarantined: total,
            quarantine_unknown: unknown,
            unregistered: self
                .cluster
                .iter()
                .flat_map(|view| view.sources.unregistered())
                .collect(),
        }
    }

    fn snapshot_failure(&self) -> Option<String> {
        let failure = self.cluster.as_ref()?.jobs.rows().get(SCHEDULED_JOB)?.failure.clone()?;
        Some(format!("{}: {}", failure.code, failure.message))
    }

    async fn leader(&self) -> Option<String> {
        let view = self.cluster.as_ref().filter(|view| view.usage.failure().is_none())?;
        let read = tokio::time::timeout(LEADER_WITHIN, view.cluster.store().get(ELECTION_KEY));
        let entry = read.await.ok()?.ok()??;
        Some(String::from_utf8_lossy(&entry.value).into_owned())
    }

    fn members(&self) -> Vec<MemberBody> {
        let Some(cluster) = &self.cluster else { return Vec::new() };
        let rows = cluster.members.rows();
        let member = |member: &ax_cluster::Member| MemberBody {
            id: member.id.clone(),
            role: role_name(member.role()).to_owned(),
            grpc: member.grpc.clone(),
            http: member.http.clone(),
            version: member.version.clone(),
            started_at_ms: member.started_at_ms,
            weight: member.weight,
            draining: member.draining,
            level: member.level,
            failure: member.failure.clone(),
        };
        rows.values().map(member).collect()
    }

    fn shard(&self, shard: ShardId) -> ShardStatusBody {
        let key = shard_key(shard.0);
        let cluster = self.cluster.as_ref();
        let assigned = cluster.and_then(|cluster| cluster.assignments.rows().get(&key).cloned());
        let published = cluster.and_then(|cluster| cluster.published.rows().get(&key).cloned());
        let assigned = assigned.unwrap_or_default();
        ShardStatusBody {
            shard: shard.0,
            indexer: assigned.indexer,
            assigned_epoch: assigned.epoch,
            term: assigned.term,
            published: published.map(|hint| PublishedBody {
                manifest_version: hint.version,
                position: hint.position,
                epoch: hint.epoch,
                lag: hint.lag,
                failure: hint.failure,
                warning: hint.warning,
                damaged_segments: hint.damaged_segments,
                outdated_bytes: hint.outdated_bytes,
                rebuilt: hint.rebuilt,
                rebuild: hint.rebuild.map(rebuild_body),
            }),
            here: self.here(shard),
            load_failure: self
                .shards
                .load_fault(shard)
                .map(|error| error.to_string())
                .unwrap_or_default(),
            replicas: self.peers.candidates(shard).into_iter().map(|peer| peer.id).collect(),
        }
    }

    fn here(&self, shard: ShardId) -> Option<HereBody> {
        let view = self.shards.open_views().into_iter().find(|view| view.shard() == shard)?;
        let stats = view.snapshot().stats();
        let manifest = view.head().map(|link| &link.manifest);
        let (num_unparsed, unparsed_bytes) = view.unparsed();
        Some(HereBody {
            manifest_version: view.version().0,
            position: view.position().0,
            epoch: view.epoch().0,
            num_segments: stats.num_segments,
            live_docs: stats.live_docs,
            dead_docs: stats.dead_docs,
            text_bytes: stats.text_bytes,
            index_bytes: stats.index_bytes,
            num_unparsed,
            unparsed_bytes,
            committed_at_ms: manifest.map_or(0, |manifest| manifest.committed_at_ms),
            published_at_ms: manifest.map_or(0, |manifest| manifest.created_at_ms),
        })
    }

    /// Returns the listed repositories, and the number that [`Listed::Brief`] has omitted.
    fn repositories(&self, listed: Listed) -> (Vec<ImportBody>, usize) {
        let cluster = self.cluster.as_ref().filter(|_| listed != Listed::Nothing);
        let Some(cluster) = cluster else { return (Vec::new(), 0) };
        let (registrations, progress) = (cluster.registrations.rows(), cluster.progress.rows());
        let is_brief = listed == Listed::Brief && registrations.len() > MAX_ALWAYS_LISTED;
        let is_imported = |name: &str| {
            progress
                .get(name)
                .is_some_and(|progress| progress.phase == "done" && progress.failure.is_empty())
        };
        let import = |(name, registration): (&String, &ax_cluster::Registration)| {
            let progress = progress.get(name).cloned().unwrap_or_default();
            ImportBody {
                name: registration.name.clone(),
                source: ax_model::without_secrets(&registration.source),
                removing: registration.removed,
                phase: progress.phase,
                files_done: progress.files_done,
                files_total: progress.files_total,
                bytes_done: progress.bytes_done,
                remaining_ms: progress.remaining_ms,
                failure: progress.failure,
                version: progress.version,
            }
        };
        let wanted = registrations
            .iter()
            .filter(|(name, registration)| !is_brief || registration.removed || !is_imported(name));
        let repositories: Vec<ImportBody> = wanted.map(import).collect();
        let num_omitted = registrations.len() - repositories.len();
        (repositories, num_omitted)
    }
}

fn coordination_body(cluster: Option<&ClusterView>) -> CoordinationBody {
    let usage = cluster.and_then(|cluster| cluster.usage.last());
    let away = cluster.and_then(|cluster| cluster.usage.failure());
    let failure = match away {
        Some(error) => away_now(CodedError::new(error.code(), error.to_string())),
        None if usage.is_some_and(|usage| usage.is_full) => full(),
        None => String::new(),
    };
    let kept = cluster.and_then(|cluster| cluster.kept.rows().values().next().copied());
    let kept = kept.unwrap_or_default();
    CoordinationBody {
        configured: cluster.is_some(),
        seen: cluster.is_some_and(|cluster| cluster.members.is_loaded()),
        usage: usage.map(|usage| UsageBody {
            bytes: usage.num_bytes,
            used_bytes: usage.used_bytes,
            quota_bytes: usage.quota_bytes,
        }),
        failure,
        missing: kept.missing,
        restored: kept.restored,
        restored_at_ms: kept.restored_at_ms,
    }
}

fn standby_body(watch: &StandbyWatch) -> Option<StandbyBody> {
    let state = watch.state()?;
    Some(StandbyBody {
        lag_ms: copied_until_ms(&state).map(|at_ms| (now_ms() - at_ms).max(0)),
        index_as_of_ms: state.index_as_of_ms,
        permissions_as_of_ms: state.permissions_as_of_ms,
        refusal: watch.check_fresh().err().map(|fault| fault.to_string()).unwrap_or_default(),
        failure: state.failure,
        bytes_done: state.bytes_done,
        bytes_total: state.bytes_total,
        promoting: state.number == PROMOTING,
    })
}

fn rebuild_body(progress: ax_cluster::RebuildProgress) -> RebuildBody {
    RebuildBody {
        number: progress.number,
        position: progress.position,
        target: progress.target,
        percent: ax_model::percent(Offset(progress.position), Offset(progress.target)),
        began_at_ms: progress.began_at_ms,
        reason: progress.reason,
    }
}

fn quarantined_body(change: &Quarantined) -> QuarantinedBody {
    QuarantinedBody {
        shard: change.shard.0,
        offset: change.offset.0,
        code: change.code.clone(),
        reason: change.reason.clone(),
        key: String::from_utf8_lossy(&change.key).replace('\0', ":"),
        at_ms: change.at_ms,
    }
}
