//! A live copy of the cluster's generations.

use crate::{Cluster, Generations, Table};
use ax_proto::cluster as wire;
use ax_store::Store;
use std::{sync::Arc, time::Duration};
use tokio::{sync::watch, time::sleep};

/// Object store polling interval. Bounds how long a node without coordination can miss a switch.
const READ_EVERY: Duration = Duration::from_secs(10);
/// While the watch works, the object store is read only once in this many intervals.
const INTERVALS_WHILE_WATCHED: u32 = 6;
/// Polling interval while the object store is unavailable.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// The newest generations record seen in either the coordination store or the object store. Cheap
/// to clone. The background task stops when the last clone is dropped.
#[derive(Debug, Clone)]
pub struct GenerationWatch(watch::Receiver<Seen>);

#[derive(Debug)]
struct Seen {
    generations: Arc<Generations>,
    /// False until the assumed value has been replaced by one from either store.
    is_confirmed: bool,
}

impl GenerationWatch {
    /// Creates a watch whose value never changes.
    pub fn fixed(generations: Generations) -> Self {
        Self(watch::channel(Seen { generations: Arc::new(generations), is_confirmed: true }).1)
    }

    /// Starts watching. The value is `assumed` until either store has been read.
    pub fn follow(cluster: Option<&Cluster>, store: Store, assumed: Generations) -> Self {
        let partitions = assumed.0.partitions;
        assumed.mount_in(&store);
        let (seen, receiver) =
            watch::channel(Seen { generations: Arc::new(assumed), is_confirmed: false });
        let table = cluster.map(Cluster::table);
        tokio::spawn(async move {
            let both = async {
                tokio::join!(
                    follow_store(&store, table.clone(), partitions, &seen),
                    follow_table(table, &store, &seen)
                )
            };
            tokio::select! {
                () = seen.closed() => {}
                _ = both => {}
            }
        });
        Self(receiver)
    }

    /// Returns the current generations.
    pub fn now(&self) -> Arc<Generations> {
        self.0.borrow().generations.clone()
    }

    /// Waits until the generations have been read from either store, and returns them.
    pub async fn confirmed(&mut self) -> Arc<Generations> {
        let _ = self.0.wait_for(|seen| seen.is_confirmed).await; // fails only at runtime shutdown
        self.now()
    }

    /// Waits until the generations have changed since the previous call on this clone.
    pub async fn changed(&mut self) {
        if self.0.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

async fn follow_store(
    store: &Store,
    table: Option<Table<wire::Generations>>,
    partitions: u32,
    seen: &watch::Sender<Seen>,
) {
    loop {
        match Generations::read(store, partitions).await {
            Ok(read) => {
                take(seen, read);
                for _ in 0..INTERVALS_WHILE_WATCHED {
                    sleep(READ_EVERY).await;
                    if !table.as_ref().is_some_and(Table::is_live) {
                        break;
                    }
                }
            }
            Err(error) => {
                tracing::debug!(%error, "cannot read the generations; retrying");
                sleep(RETRY_AFTER).await;
            }
        }
    }
}

async fn follow_table(
    table: Option<Table<wire::Generations>>,
    store: &Store,
    seen: &watch::Sender<Seen>,
) {
    let Some(mut table) = table else { return };
    loop {
        table.changed().await;
        for told in table.rows().values().cloned().map(Generations) {
            told.mount_in(store);
            take(seen, told);
        }
    }
}

fn take(seen: &watch::Sender<Seen>, told: Generations) {
    seen.send_if_modified(|seen| {
        let is_news = !seen.is_confirmed || told.0.number > seen.generations.0.number;
        if is_news {
            *seen = Seen { generations: Arc::new(told), is_confirmed: true };
        }
        is_news
    });
}
