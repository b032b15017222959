//! Sends Raft messages, using one stream per member and a separate connection for each snapshot.
//! Messages to a slow or unreachable member are dropped, so it blocks no other member. Raft
//! retransmits as needed.

use super::Shared;
use crate::embedded::{
    node::Outgoing,
    quorum::{access::reason, proto::Envelope},
};
use std::{collections::HashMap, sync::Arc, time::Duration};
use tokio::{
    sync::mpsc,
    time::{sleep, timeout},
};
use tokio_stream::{Stream, wrappers::ReceiverStream};
use tonic::Status;

/// Queue capacity per member. Larger than Raft's limit on in-flight messages.
const QUEUE: usize = 256;
/// Delay after a stream breaks. Shorter than an election timeout, so that a starting member hears
/// from the leader in time.
const PAUSE: Duration = Duration::from_millis(50);
/// Timeout for a snapshot transfer. Keep-alive pings abort it sooner if the receiver is gone.
const SNAPSHOT_WITHIN: Duration = Duration::from_secs(300);

/// Routes messages to their links until the driver stops.
pub(super) async fn route(shared: Arc<Shared>, mut outgoing: mpsc::Receiver<Outgoing>) {
    let mut links: HashMap<u64, Link> = HashMap::new();
    while let Some(next) = outgoing.recv().await {
        let (to, address) = (next.message.to, next.address.clone());
        if next.message.snapshot.is_some() {
            tokio::spawn(send_snapshot(shared.clone(), next));
            continue;
        }
        links.retain(|_, link| !link.task.is_finished());
        let link = links.entry(to).or_insert_with(|| Link::open(shared.clone(), to, address));
        let _ = link.queue.try_send(Envelope::new(&shared.config.address, next));
    }
}

/// One stream to a member, including the delay after it closes.
struct Link {
    queue: mpsc::Sender<Envelope>,
    task: tokio::task::JoinHandle<()>,
}

impl Link {
    fn open(shared: Arc<Shared>, to: u64, address: String) -> Self {
        let (queue, envelopes) = mpsc::channel(QUEUE);
        let task = tokio::spawn(async move {
            if let Err(status) = deliver(&shared, &address, ReceiverStream::new(envelopes)).await {
                tracing::debug!(address, reason = reason(&status), "a member is unreachable");
                metrics::counter!("ax_quorum_link_failures_total", "member" => address)
                    .increment(1);
            }
            shared.handle.submit(move |node| node.report_unreachable(to)).await;
            sleep(PAUSE).await;
        });
        Self { queue, task }
    }
}

async fn send_snapshot(shared: Arc<Shared>, outgoing: Outgoing) {
    let (to, address) = (outgoing.message.to, outgoing.address.clone());
    let envelope = tokio_stream::once(Envelope::new(&shared.config.address, outgoing));
    let sent = timeout(SNAPSHOT_WITHIN, deliver(&shared, &address, envelope)).await;
    let sent = sent.unwrap_or_else(|_| Err(Status::deadline_exceeded("the transfer timed out")));
    match &sent {
        Ok(()) => metrics::counter!("ax_quorum_snapshots_sent_total").increment(1),
        Err(status) => {
            tracing::warn!(address, reason = reason(status), "cannot send a snapshot to a member");
            sleep(10 * PAUSE).await;
        }
    }
    shared.handle.submit(move |node| node.report_snapshot(to, sent.is_ok())).await;
}

async fn deliver(
    shared: &Shared,
    address: &str,
    envelopes: impl Stream<Item = Envelope> + Send + 'static,
) -> Result<(), Status> {
    let access = &shared.config.access;
    access.connect(address)?.deliver(access.request(envelopes)).await.map(drop)
}
