//! Loads the texts that crashed a parser on this node, and exchanges them with the other nodes.

use ax_cluster::{Cluster, ParserCrash};
use ax_config::Config;
use ax_coordination::Expect;
use ax_syntax::quarantine::{self, Fingerprint};
use futures::FutureExt as _;
use std::time::Duration;

/// Delay between attempts to write to the coordination store.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Quarantines the texts that crashed this node before, and starts recording crashes.
pub(crate) fn install(config: &Config) {
    let file = config.cluster.data.join("parser-crashes");
    if let Err(error) = quarantine::install(&file) {
        tracing::warn!(file = %file.display(), %error, "cannot load the list of parser crashes");
    }
    for fingerprint in quarantine::all() {
        tracing::warn!(
            %fingerprint,
            "a file crashed a parser, and is treated as plain text; see `ax repos show`"
        );
    }
}

/// Publishes this node's crashes and follows those of other nodes, in the background.
pub(crate) fn share(cluster: &Cluster) {
    tokio::spawn(publish(cluster.clone(), quarantine::all()).boxed());
    tokio::spawn(follow(cluster.clone()).boxed());
}

async fn publish(cluster: Cluster, fingerprints: Vec<Fingerprint>) {
    for fingerprint in fingerprints {
        let record = ParserCrash { fingerprint: fingerprint.to_string() };
        while let Err(error) = cluster.put(&record, Expect::Any, None).await {
            tracing::debug!(%error, "cannot publish a parser crash; retrying");
            tokio::time::sleep(RETRY_AFTER).await;
        }
    }
}

async fn follow(cluster: Cluster) {
    let mut table = cluster.table::<ParserCrash>();
    loop {
        table.rows().keys().filter_map(|id| Fingerprint::parse(id)).for_each(quarantine::add);
        table.changed().await;
    }
}
