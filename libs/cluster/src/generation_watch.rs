//! A live copy of the cluster's generations.

use crate::{Cluster, Generations, Table};
use ax_proto::cluster as wire;
use ax_store::Store;
use std::{sync::Arc, time::Duration};
use tokio::{sync::watch, time::sleep};

/// Time between two reads of the object store: the longest that a node without coordination misses a switch.
const READ_EVERY: Duration = Duration::from_secs(10);
/// The same while the store does not answer.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// The later of what coordination and the object store have said. Cheap to clone; ends with the last clone.
#[derive(Debug, Clone)]
pub struct GenerationWatch(watch::Receiver<Seen>);

#[derive(Debug)]
struct Seen {
    generations: Arc<Generations>,
    /// False while it is only assumed.
    is_confirmed: bool,
}

impl GenerationWatch {
    /// Generations that never change.
    pub fn fixed(generations: Generations) -> Self {
        Self(watch::channel(Seen { generations: Arc::new(generations), is_confirmed: true }).1)
    }

    /// Starts following. Until either place has told, the generations are `assumed`.
    pub fn follow(cluster: Option<&Cluster>, store: Store, assumed: Generations) -> Self {
        let partitions = assumed.0.partitions;
        assumed.mount_in(&store);
        let (seen, receiver) =
            watch::channel(Seen { generations: Arc::new(assumed), is_confirmed: false });
        let table = cluster.map(Cluster::table);
        tokio::spawn(async move {
            let both = async {
                tokio::join!(
                    follow_store(&store, partitions, &seen),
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

    /// The generations as of now.
    pub fn now(&self) -> Arc<Generations> {
        self.0.borrow().generations.clone()
    }

    /// The generations, once they are more than assumed.
    pub async fn confirmed(&mut self) -> Arc<Generations> {
        let _ = self.0.wait_for(|seen| seen.is_confirmed).await; // it fails only at the runtime's end
        self.now()
    }

    /// Returns after they changed since the previous call on this clone.
    pub async fn changed(&mut self) {
        if self.0.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

async fn follow_store(store: &Store, partitions: u32, seen: &watch::Sender<Seen>) {
    loop {
        match Generations::read(store, partitions).await {
            Ok(read) => {
                take(seen, read);
                sleep(READ_EVERY).await;
            }
            Err(error) => {
                tracing::debug!(%error, "the generations cannot be read; trying again");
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
