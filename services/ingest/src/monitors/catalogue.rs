//! Keeps the monitors' queries parsed.

use crate::IngestError;
use ax_cluster::{
    Cluster, Rows, Table,
    monitors::{Event, Monitor},
    replication::{Replicated, read_all},
};
use ax_engine::CommitPrefilter;
use ax_proto::access::RepositorySet;
use ax_query::{Limits, Matcher, Query};
use ax_store::Store;
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::sync::Mutex;

/// The monitors that are not paused. Cheap to clone.
#[derive(Clone, Default)]
pub struct ActiveMonitors(pub(super) Arc<BTreeMap<String, Arc<ParsedMonitor>>>);

pub(super) struct ParsedMonitor {
    pub record: Monitor,
    /// The query, in which sets are replaced by their members.
    pub query: Query,
    pub prefilter: CommitPrefilter,
}

/// The monitors of a cluster.
pub(crate) struct MonitorCatalogue {
    cluster: Cluster,
    store: Store,
    state: Mutex<State>,
}

struct State {
    monitors: Newest<Monitor>,
    sets: Newest<RepositorySet>,
    active: ActiveMonitors,
}

impl MonitorCatalogue {
    pub fn new(cluster: Cluster, store: Store) -> Self {
        let state = State {
            monitors: Newest::new(&cluster),
            sets: Newest::new(&cluster),
            active: ActiveMonitors::default(),
        };
        Self { cluster, store, state: Mutex::new(state) }
    }

    pub async fn active(&self) -> Result<ActiveMonitors, IngestError> {
        let State { monitors, sets, active } = &mut *self.state.lock().await;
        monitors.update(&self.cluster, &self.store).await?;
        sets.update(&self.cluster, &self.store).await?;
        if monitors.has_changed || sets.has_changed {
            let reusable =
                if sets.has_changed { ActiveMonitors::default() } else { active.clone() };
            let records = (monitors.records.clone(), sets.records.clone());
            *active =
                ax_telemetry::blocking(move || parse_all(records.0, &records.1, &reusable)).await?;
            (monitors.has_changed, sets.has_changed) = (false, false);
        }
        Ok(active.clone())
    }

    pub async fn submit(&self, events: &[Event]) -> Result<(), IngestError> {
        let submitted = self.cluster.submit_events(&self.store, events).await;
        submitted
            .map_err(|error| IngestError::Coordination { code: error.code, reason: error.message })
    }
}

/// The newest version of each record that either store has had. A removal leaves a tombstone, so a
/// record that disappears was lost, and must still apply while it is being restored.
struct Newest<R: Replicated> {
    table: Table<R>,
    /// The rows that were merged last.
    rows: Option<Rows<R>>,
    records: BTreeMap<String, R>,
    has_changed: bool,
}

impl<R: Replicated> Newest<R> {
    fn new(cluster: &Cluster) -> Self {
        Self { table: cluster.table(), rows: None, records: BTreeMap::new(), has_changed: false }
    }

    async fn update(&mut self, cluster: &Cluster, store: &Store) -> Result<(), IngestError> {
        if self.rows.is_none() {
            self.merge(&read_all(store, u64::MAX).await?);
        }
        if self.table.lost_for() != Some(Duration::ZERO) {
            self.merge(cluster.list::<R>().await?.iter().map(|stored| &stored.value));
        }
        let rows = self.table.rows();
        if self.rows.replace(rows.clone()).is_none_or(|old| !Arc::ptr_eq(&old, &rows)) {
            self.merge(rows.values());
        }
        Ok(())
    }

    fn merge<'a>(&mut self, found: impl IntoIterator<Item = &'a R>) {
        for record in found {
            if self.records.get(&record.id()).is_none_or(|known| known.number() < record.number()) {
                self.records.insert(record.id(), record.clone());
                self.has_changed = true;
            }
        }
    }
}

fn parse_all(
    monitors: BTreeMap<String, Monitor>,
    sets: &BTreeMap<String, RepositorySet>,
    reusable: &ActiveMonitors,
) -> ActiveMonitors {
    let active = monitors.into_iter().filter(|(_, monitor)| !monitor.removed && !monitor.paused);
    let parsed = active.filter_map(|(id, record)| {
        let known = reusable.0.get(&id).filter(|known| known.record == record).cloned();
        Some((id, known.or_else(|| parse(record, sets).map(Arc::new))?))
    });
    ActiveMonitors(Arc::new(parsed.collect()))
}

/// Returns `None` if a set in the query was removed. The API reports that to the monitor's owner.
fn parse(record: Monitor, sets: &BTreeMap<String, RepositorySet>) -> Option<ParsedMonitor> {
    let written = ax_query::parse(&record.query, &Limits::default()).ok()?;
    let query = written.set_names().into_iter().try_fold(written.clone(), |query, name| {
        Some(query.with_set(name, &Matcher::any_glob(&sets.get(name)?.repositories)?))
    })?;
    Some(ParsedMonitor { record, prefilter: CommitPrefilter::new(&query), query })
}
