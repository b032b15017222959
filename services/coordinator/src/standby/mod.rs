//! The leader's work for a standby region. Neither region writes to the other.
//!
//! 1. The primary's leader writes a [`feed`] to its own object store: the records that a standby
//!    needs, and the time up to which they are complete.
//! 2. The standby's leader copies those [`records`] and the [`index`] in two loops, so that a large
//!    copy does not delay a revocation. It assigns no shards, and ingest waits.
//! 3. A [`promotion`] stops the copying, and moves the index to the standby's own change stream.

mod feed;
mod index;
mod promotion;
mod publisher;
mod records;
mod state;

pub(crate) use publisher::publish;

use crate::jobs::Jobs;
use ax_cluster::{
    Generations, LEVEL, PurgeOrder, Registration,
    standby::{FOLLOWING, PROMOTED, PROMOTING, StandbyFeed},
};
use ax_model::{Code, CodedError};
use ax_snapshots::Progress;
use ax_store::Store;
use index::IndexCopier;
use records::RecordCopier;
use state::{State, Step};
use std::{collections::BTreeMap, time::Duration};
use tokio::{sync::Mutex, time::sleep};

/// A coordinator's settings for a standby region. The default neither publishes nor follows.
#[derive(Debug, Clone, Default)]
pub struct StandbyConfig {
    /// Whether a primary writes the feed.
    pub publishes: bool,
    /// The store of the primary to follow.
    pub primary: Option<Store>,
    /// Interval between writes of the feed, and between copies.
    pub interval: Duration,
}

/// Follows the primary during one leader term.
pub(crate) struct Follower {
    primary: Store,
    interval: Duration,
    state: State,
    progress: Progress,
    /// Locked while the copying runs, so that a promotion can wait for its end.
    copiers: Mutex<(RecordCopier, IndexCopier)>,
}

impl Follower {
    /// Returns `None` if no primary is configured.
    pub fn new(config: &StandbyConfig) -> Option<Self> {
        Some(Self {
            primary: config.primary.clone()?,
            interval: config.interval,
            state: State::default(),
            progress: Progress::default(),
            copiers: Mutex::default(),
        })
    }

    /// Copies and reports the lag. Returns once this cluster is a primary.
    pub async fn run(&self, jobs: &Jobs) {
        self.state.load(jobs).await;
        let copying = async {
            let mut copiers = self.copiers.lock().await;
            tokio::select! {
                biased;
                () = self.state.reached(PROMOTING) => {}
                () = self.follow(jobs, &mut copiers) => {}
            }
            *copiers = Default::default();
        };
        let reporting = async {
            tokio::select! {
                biased;
                () = self.state.reached(PROMOTED) => {}
                () = self.state.report(jobs, &self.progress) => {}
            }
        };
        tokio::join!(copying, reporting);
    }

    /// Fails unless this cluster has been promoted.
    pub async fn check_promoted(&self) -> Result<(), CodedError> {
        if self.state.loaded().await.number < PROMOTED {
            return Err(refused("this standby region is read-only"));
        }
        Ok(())
    }

    async fn follow(&self, jobs: &Jobs, (records, index): &mut (RecordCopier, IndexCopier)) {
        // A promotion relies on this order: a standby that serves an index also has its records.
        while !self.state.note(Step::Records, records.copy(self, jobs).await) {
            sleep(self.interval).await;
        }
        let copy_records = async {
            loop {
                sleep(self.interval).await;
                self.state.note(Step::Records, records.copy(self, jobs).await);
            }
        };
        let copy_index = async {
            loop {
                self.state.note(Step::Index, index.copy(self, jobs).await);
                sleep(self.interval).await;
            }
        };
        tokio::join!(copy_records, copy_index);
    }

    /// Reads the newest feed, and checks that this cluster may follow its writer.
    async fn read_feed(&self, jobs: &Jobs) -> Result<StandbyFeed, CodedError> {
        let feed = feed::read(&self.primary).await?.ok_or_else(|| {
            refused("the store in `standby.follow` has no feed")
                .hint("check the URL, and set `standby.publish = true` in the primary")
        })?;
        if feed.level > LEVEL {
            return Err(CodedError::new(Code::OlderRelease, "the primary runs a newer release")
                .hint("upgrade the standby"));
        }
        if feed.partitions != jobs.partitions {
            return Err(refused("the primary has another number of shards").hint(format!(
                "create the standby again, with `cluster.shards = {}`",
                feed.partitions
            )));
        }
        let known = self.state.loaded().await;
        if known.number < FOLLOWING {
            check_empty(jobs, &feed).await?;
            self.state.advance(jobs, FOLLOWING, &feed.cluster).await?;
        } else if known.primary != feed.cluster {
            return Err(refused("the store in `standby.follow` now belongs to another cluster")
                .hint("correct the URL, or create the standby again"));
        }
        Ok(feed)
    }
}

/// Refuses to overwrite a cluster that has its own data.
async fn check_empty(jobs: &Jobs, feed: &StandbyFeed) -> Result<(), CodedError> {
    let (cluster, store) = (jobs.cluster(), &jobs.backups.store);
    let is_primary = cluster.shape().await?.is_some_and(|shape| shape.id == feed.cluster);
    let is_used = !cluster.ids::<Registration>().await?.is_empty()
        || Generations::read(store, jobs.partitions).await? != Generations::first(jobs.partitions);
    if is_primary || is_used {
        return Err(refused("this cluster has its own data, so it cannot become a standby").hint(
            "remove `standby.follow`, or use an empty store, coordination store and change stream",
        ));
    }
    Ok(())
}

/// Returns the primary's purges whose content this cluster has not erased yet.
async fn pending_purges(jobs: &Jobs, feed: &StandbyFeed) -> Result<Vec<PurgeOrder>, CodedError> {
    if feed.purges.is_empty() {
        return Ok(Vec::new());
    }
    let orders = jobs.cluster().list::<PurgeOrder>().await?.into_iter();
    let done: BTreeMap<_, _> = orders.map(|row| (row.value.repository, row.value.number)).collect();
    let is_pending = |order: &&PurgeOrder| done.get(&order.repository) != Some(&order.number);
    Ok(feed.purges.iter().filter(is_pending).cloned().collect())
}

fn refused(message: &str) -> CodedError {
    CodedError::new(Code::StandbyRefused, message)
}
