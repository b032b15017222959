//! Performs each role's part of a purge: watches the leader's purge orders and cleans the local
//! disk.

use super::backends;
use ax_cluster::{Cluster, PurgeOrder, PurgeReceipt};
use ax_config::Config;
use ax_coordination::Expect;
use ax_ingest::IngestHandle;
use ax_model::{Code, CodedError, SegmentId};
use ax_query_node::QueryNode;
use ax_telemetry::blocking;
use futures::FutureExt as _;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs, io,
    path::{Path, PathBuf},
    time::Duration,
};
use tokio::sync::watch;

/// Delay before a retry.
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// Name of the file in a role's directory that stores the number of the last completed order.
const MARKER: &str = "last-purge";

/// Starts a task that deletes mirrors after each purge. It runs until the process exits.
pub fn start_for_ingest(config: &Config, cluster: &Cluster, member: &str, ingest: IngestHandle) {
    let data_dir = super::ingest_settings::settings(config).data_dir;
    let follower = Follower::new(cluster, member, Some(data_dir.join(MARKER)));
    tokio::spawn(
        follower
            .run(move |order| {
                let (ingest, data_dir) = (ingest.clone(), data_dir.clone());
                async move { ax_ingest::purge::clean(&ingest, &data_dir, order).await }
            })
            .boxed(),
    );
}

/// Starts a task that cleans the segment cache after each purge.
pub fn start_for_query(config: &Config, cluster: &Cluster, member: &str, node: &QueryNode) {
    let marker = backends::cache_folder(config).join(MARKER);
    let clean = node.cleaner();
    let follower = Follower::new(cluster, member, Some(marker));
    tokio::spawn(follower.run(move |_| clean().map(|result| result.map(|()| Vec::new()))).boxed());
}

/// Starts a task that cleans the scratch directory after each purge. Returns a channel with the
/// segments that the indexer must rewrite.
pub fn start_for_indexer(
    config: &Config,
    cluster: &Cluster,
    member: &str,
) -> watch::Receiver<BTreeSet<SegmentId>> {
    let scratch = backends::scratch_folder(config);
    // An indexer empties its scratch directory at startup, so it needs no marker.
    tokio::spawn(
        Follower::new(cluster, member, None)
            .run(move |order| {
                let scratch = scratch.clone();
                let names = order.segments.iter().map(|id| format!("{id}.seg")).collect();
                async move {
                    let deleted = blocking(move || delete_files(&scratch, &names)).await?;
                    deleted.map_err(|error| {
                        CodedError::new(Code::DataFolderUnusable, error.to_string())
                    })?;
                    Ok(Vec::new())
                }
            })
            .boxed(),
    );
    let (sender, segments) = watch::channel(BTreeSet::new());
    let mut orders = cluster.table::<PurgeOrder>();
    tokio::spawn(async move {
        loop {
            orders.changed().await;
            let rows = orders.rows();
            let ids = rows.values().flat_map(|order| order.segments.iter().cloned());
            sender.send_replace(ids.map(SegmentId).collect());
        }
    });
    segments
}

/// Recursively deletes the files in `folder` that have one of `names`. Tolerates the indexer
/// deleting files and directories concurrently.
fn delete_files(folder: &Path, names: &BTreeSet<String>) -> io::Result<()> {
    let unless_gone = |result: io::Result<()>| match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    };
    let delete = |entry: fs::DirEntry| match entry.file_type()?.is_dir() {
        true => delete_files(&entry.path(), names),
        false if names.contains(&*entry.file_name().to_string_lossy()) => {
            fs::remove_file(entry.path())
        }
        false => Ok(()),
    };
    let entries = fs::read_dir(folder);
    unless_gone(entries.and_then(|mut all| all.try_for_each(|it| unless_gone(it.and_then(delete)))))
}

/// A task that executes the purge orders for one role.
struct Follower {
    cluster: Cluster,
    member: String,
    marker: Option<PathBuf>,
    /// The number of the last order that this process has completed, by repository.
    done: BTreeMap<String, u64>,
}

impl Follower {
    fn new(cluster: &Cluster, member: &str, marker: Option<PathBuf>) -> Self {
        Self { cluster: cluster.clone(), member: member.to_owned(), marker, done: BTreeMap::new() }
    }

    /// Calls `clean` for each new order, retrying until it succeeds. `clean` returns messages about
    /// any copies that it cannot erase.
    async fn run<F>(mut self, clean: impl Fn(PurgeOrder) -> F)
    where
        F: Future<Output = Result<Vec<String>, CodedError>>,
    {
        let text = self.marker.as_ref().and_then(|marker| fs::read_to_string(marker).ok());
        let before_start: u64 = text.and_then(|text| text.parse().ok()).unwrap_or(0);
        let mut orders = self.cluster.table::<PurgeOrder>();
        let mut last_failure = String::new();
        loop {
            let rows = orders.loaded().await;
            let is_due = |order: &&PurgeOrder| {
                (order.wants_receipts || order.number > before_start)
                    && self.done.get(&order.repository) != Some(&order.number)
            };
            let Some(order) = rows.values().filter(is_due).min_by_key(|order| order.number) else {
                orders.changed().await;
                continue;
            };
            let cleaned = clean(order.clone()).await;
            match self.send_receipt(order, &cleaned).await.and(cleaned) {
                Ok(_) => self.mark_done(order),
                Err(fault) => {
                    if last_failure != fault.message {
                        tracing::warn!(repo = order.repository, %fault, "cannot clean the disk after a purge; retrying");
                    }
                    last_failure = fault.message;
                    tokio::time::sleep(RETRY_AFTER).await;
                }
            }
        }
    }

    async fn send_receipt(
        &self,
        order: &PurgeOrder,
        cleaned: &Result<Vec<String>, CodedError>,
    ) -> Result<(), CodedError> {
        if order.wants_receipts {
            let receipt = PurgeReceipt {
                member: self.member.clone(),
                number: order.number,
                failure: cleaned.as_ref().err().map(CodedError::to_string).unwrap_or_default(),
                remaining: cleaned.clone().unwrap_or_default(),
            };
            self.cluster.put(&receipt, Expect::Any, None).await?;
        }
        Ok(())
    }

    fn mark_done(&mut self, order: &PurgeOrder) {
        self.done.insert(order.repository.clone(), order.number);
        let Some(marker) = &self.marker else { return };
        tracing::info!(
            repo = order.repository,
            member = self.member,
            "cleaned the disk after a purge"
        );
        // If the write fails, the next start just repeats the work.
        _ = fs::write(marker, order.number.to_string());
    }
}
