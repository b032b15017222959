//! The thread that owns the [`Node`].
//!
//! It has its own thread and a small runtime, because fsync blocks and would stall the caller's
//! runtime. Requests that arrive while the disk is busy are batched and share one fsync.
//!
//! If the disk fails, the node is dropped: nothing may act on a command that is not durable, and
//! only the log shows which commands are. The log is then reopened and replayed, and a sole voter
//! becomes leader in a new term. Attempts back off while the disk keeps failing. In the meantime,
//! watches wait, and each request fails immediately with [`CoordinationError::Unavailable`], which
//! means that its outcome is unknown.

use super::{
    EmbeddedConfig, LogError,
    handle::{Handle, Request},
    health::{Health, ReopenBackoff},
    log_file::LogFile,
    node::{MemberState, Network, Node, VolatileState},
};
use crate::{CoordinationError, Revision};
use std::{sync::Arc, thread, time::Duration};
use tokio::{
    runtime,
    sync::{mpsc, oneshot, watch},
    time::{MissedTickBehavior, interval, sleep},
};
use tokio_util::sync::CancellationToken;

/// Capacity of the request queue. Callers wait when it is full.
const QUEUE: usize = 1_024;

/// Maximum requests and command bytes per fsync. This bounds the latency of the first request.
const MAX_BATCH: usize = 512;
const MAX_BATCH_BYTES: usize = 4 << 20;

/// Initial and maximum backoff before reopening the log after a disk failure.
const PAUSES: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(2));

/// The log file and the backoff range after failures. Tests substitute their own.
pub(super) struct Disk {
    pub(super) file: LogFile,
    pub(super) pauses: (Duration, Duration),
}

impl Disk {
    /// Returns the production settings.
    pub(super) fn of(config: &EmbeddedConfig) -> Self {
        Self { file: LogFile::new(&config.dir), pauses: PAUSES }
    }
}

/// Owner of the driver thread and its handle. Dropping it stops the thread.
pub(super) struct Driver {
    pub(super) handle: Handle,
    stop: CancellationToken,
    ended: watch::Receiver<()>,
}

impl Driver {
    /// Starts the thread, and waits until the log has been opened and replayed.
    pub(super) async fn start(
        config: EmbeddedConfig,
        disk: Disk,
        network: Option<Network>,
    ) -> Result<Self, CoordinationError> {
        let (requests_tx, requests) = mpsc::channel(QUEUE);
        let (revision_tx, revision) = watch::channel(Revision::default());
        let (health_tx, health) = watch::channel(Health::Healthy);
        let (standing_tx, member_state) = watch::channel(MemberState::default());
        let (ended_tx, ended) = watch::channel(());
        let (opened_tx, opened) = oneshot::channel();
        let stop = CancellationToken::new();
        let (dir, timeout) = (config.dir.clone(), config.timeout);
        let driver = DriverThread {
            requests,
            revision: revision_tx,
            member_state: standing_tx,
            network,
            health: Arc::new(health_tx),
            stop: stop.clone(),
            answered_at: config.clock.now(),
            file: disk.file,
            backoff: ReopenBackoff::new(disk.pauses),
            config,
        };
        spawn(move || {
            driver.run(opened_tx);
            drop(ended_tx); // the node is already dropped, so the log file is closed
        })?;
        let died =
            || CoordinationError::Broken("the driver thread died while opening the log".into());
        let outcome = opened.await.map_err(|_| died())?;
        outcome.map_err(|error| error.into_coordination(&dir))?;
        let handle = Handle { requests: requests_tx, revision, health, member_state, timeout };
        Ok(Self { handle, stop, ended })
    }

    /// Stops the thread, and waits until the log file is closed.
    pub(super) async fn close(&self) {
        self.stop.cancel();
        let _ = self.ended.clone().changed().await; // never changes; returns when the sender drops
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

fn spawn(run: impl FnOnce() + Send + 'static) -> Result<(), CoordinationError> {
    let spawned = thread::Builder::new().name("ax-coordination".to_owned()).spawn(run);
    spawned
        .map(drop)
        .map_err(|error| CoordinationError::Broken(format!("cannot spawn thread: {error}")))
}

/// The driver thread's state.
struct DriverThread {
    requests: mpsc::Receiver<Request>,
    revision: watch::Sender<Revision>,
    member_state: watch::Sender<MemberState>,
    network: Option<Network>,
    health: Arc<watch::Sender<Health>>,
    stop: CancellationToken,
    config: EmbeddedConfig,
    file: LogFile,
    backoff: ReopenBackoff,
    /// When the node last started handling requests. Later downtime is not charged to leases.
    answered_at: Duration,
}

impl DriverThread {
    fn run(mut self, opened: oneshot::Sender<Result<(), LogError>>) {
        let opening = runtime::Builder::new_current_thread().enable_time().build();
        let opening = opening
            .map_err(LogError::Io)
            .and_then(|runtime| self.open().map(|node| (runtime, node)));
        match opening {
            Err(error) => drop(opened.send(Err(error))),
            Ok((runtime, node)) => {
                self.publish(&node);
                if opened.send(Ok(())).is_ok() {
                    runtime.block_on(self.serve_and_recover(node));
                }
            }
        }
    }

    fn open(&mut self) -> Result<Node, LogError> {
        Node::open(
            self.config.clone(),
            &mut self.file,
            self.network.clone(),
            self.config.clock.now(),
        )
    }

    /// Serves until stopped, creating a new node after each disk failure.
    async fn serve_and_recover(&mut self, mut node: Node) {
        // Dropped before the node, so that callers see the final health when their replies are
        // dropped.
        let _end = EndGuard(self.health.clone());
        while let Err(error) = self.serve(&mut node).await {
            self.member_state.send_modify(MemberState::withdraw);
            if !error.is_disk_failure() {
                return self.give_up(&error);
            }
            let failure = self.failure(&error);
            tracing::error!(%failure, "the embedded coordination store is unavailable until its disk recovers");
            self.health.send_replace(Health::Recovering(failure)); // before replies are dropped
            match self.recover(node.into_volatile_state()).await {
                Some(recovered) => node = recovered,
                None => return,
            }
        }
    }

    async fn serve(&mut self, node: &mut Node) -> Result<(), LogError> {
        let mut ticks = interval(self.config.tick);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                () = self.stop.cancelled() => return Ok(()),
                request = self.requests.recv() => match request {
                    Some(request) => self.take_batch(request, node),
                    None => return Ok(()),
                },
                _ = ticks.tick() => node.tick(self.config.clock.now()),
            }
            self.answered_at = self.config.clock.now();
            node.drive(self.answered_at)?;
            self.publish(node);
        }
    }

    fn take_batch(&mut self, first: Request, node: &mut Node) {
        let mut queries = Vec::new();
        let (mut num_requests, mut num_bytes) = (0, 0);
        let mut next = Some(first);
        while let Some(request) = next {
            match request {
                Request::Propose(command, reply) => {
                    num_bytes += command.len();
                    node.propose(command, reply);
                }
                Request::Read(query) => queries.push(query),
                Request::Run(work) => work(node),
            }
            num_requests += 1;
            let full = num_requests >= MAX_BATCH || num_bytes >= MAX_BATCH_BYTES;
            next = if full { None } else { self.requests.try_recv().ok() };
        }
        node.read(queries);
    }

    /// Publishes the node's revision to watches, and its status to the quorum service.
    fn publish(&self, node: &Node) {
        if self.network.is_some() {
            self.member_state.send_if_modified(|known| known.update(node.member_state()));
        }
        let revision = node.revision();
        self.revision.send_if_modified(|known| {
            let moved = *known != revision;
            *known = revision;
            moved
        });
    }

    /// Retries opening the log until it succeeds. Returns `None` on shutdown or a permanent error.
    async fn recover(&mut self, volatile: VolatileState) -> Option<Node> {
        loop {
            let pause = self.backoff.next();
            if !self.refuse_for(pause).await {
                return None;
            }
            match self.open() {
                Ok(node) => return Some(self.resume(node, volatile)),
                Err(error) if error.is_disk_failure() => {
                    let failure = self.failure(&error);
                    tracing::warn!(%failure, ?pause, "the disk is still failing");
                    self.health.send_replace(Health::Recovering(failure));
                }
                Err(error) => {
                    self.give_up(&error);
                    return None;
                }
            }
        }
    }

    fn resume(&self, mut node: Node, volatile: VolatileState) -> Node {
        let outage = self.config.clock.now().saturating_sub(self.answered_at);
        node.resume(volatile, outage);
        metrics::counter!("ax_coordination_recoveries_total").increment(1);
        tracing::info!(silence = ?outage, "the embedded coordination store has recovered");
        self.health.send_replace(Health::Healthy);
        self.publish(&node);
        node
    }

    /// Drops all requests for `pause`, so that each caller gets an error. Returns false on
    /// shutdown.
    async fn refuse_for(&mut self, pause: Duration) -> bool {
        let over = sleep(pause);
        tokio::pin!(over);
        loop {
            tokio::select! {
                () = self.stop.cancelled() => return false,
                () = &mut over => return true,
                request = self.requests.recv() => if request.is_none() { return false },
            }
        }
    }

    /// Fails the store permanently, because the log is corrupt, missing or not ours.
    fn give_up(&self, error: &LogError) {
        let failure = self.failure(error);
        tracing::error!(%failure, "the embedded coordination store has failed permanently");
        self.health.send_replace(Health::Failed(failure));
    }

    fn failure(&self, error: &LogError) -> String {
        format!("{}: {error}", self.config.dir.display())
    }
}

/// Publishes that the thread has exited. Raft panics if its invariants are violated, and callers
/// need to see why the store stopped responding.
struct EndGuard(Arc<watch::Sender<Health>>);

impl Drop for EndGuard {
    fn drop(&mut self) {
        let panicking = thread::panicking();
        self.0.send_if_modified(|health| {
            let is_news = !matches!(health, Health::Failed(_));
            if is_news {
                *health = match panicking {
                    true => {
                        Health::Failed("the embedded store's driver thread panicked".to_owned())
                    }
                    false => Health::Closed,
                };
            }
            is_news
        });
    }
}
