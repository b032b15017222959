//! The thread that owns the [`Node`].
//!
//! It has a thread and a small runtime of its own, because an fsync blocks: on the caller's runtime it would
//! stall everything else. Requests that arrive while the disk is busy form a batch, and share one fsync.
//!
//! When the disk fails, the node is dropped. Nobody may act on a command that is not durable, and only the log
//! tells which ones are. So the log is opened again and replayed, and an only voter becomes leader in a new
//! term. While the disk keeps failing, this is tried ever less often. Meanwhile each request fails at once with
//! [`CoordinationError::Unavailable`], whose outcome is unknown, and watches wait.

use super::{
    EmbeddedConfig, LogError,
    handle::{Handle, Request},
    health::{Backoff, Health},
    log_file::LogFile,
    node::{Network, Node, Standing, VolatileState},
};
use crate::{CoordinationError, Revision};
use std::{sync::Arc, thread, time::Duration};
use tokio::{
    runtime,
    sync::{mpsc, oneshot, watch},
    time::{MissedTickBehavior, interval, sleep},
};
use tokio_util::sync::CancellationToken;

/// Length of the queue of requests. When it is full, further callers wait.
const QUEUE: usize = 1_024;

/// Most requests, and most bytes of commands, that share one fsync. This bounds the wait of the first request.
const MAX_BATCH: usize = 512;
const MAX_BATCH_BYTES: usize = 4 << 20;

/// First and longest pause before a log whose disk failed is opened again.
const PAUSES: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(2));

/// The log file and the pauses after failures. Tests bring their own.
pub(super) struct Disk {
    pub(super) file: LogFile,
    pub(super) pauses: (Duration, Duration),
}

impl Disk {
    /// The real one.
    pub(super) fn of(config: &EmbeddedConfig) -> Self {
        Self { file: LogFile::new(&config.dir), pauses: PAUSES }
    }
}

/// The driver's handle and its end. Dropping it stops the thread.
pub(super) struct Driver {
    pub(super) handle: Handle,
    stop: CancellationToken,
    ended: watch::Receiver<()>,
}

impl Driver {
    /// Starts the thread; returns once the log is open and applied.
    pub(super) async fn start(
        config: EmbeddedConfig,
        disk: Disk,
        network: Option<Network>,
    ) -> Result<Self, CoordinationError> {
        let (requests_tx, requests) = mpsc::channel(QUEUE);
        let (revision_tx, revision) = watch::channel(Revision::default());
        let (health_tx, health) = watch::channel(Health::Healthy);
        let (standing_tx, standing) = watch::channel(Standing::default());
        let (ended_tx, ended) = watch::channel(());
        let (opened_tx, opened) = oneshot::channel();
        let stop = CancellationToken::new();
        let (dir, timeout) = (config.dir.clone(), config.timeout);
        let driver = DriverThread {
            requests,
            revision: revision_tx,
            standing: standing_tx,
            network,
            health: Arc::new(health_tx),
            stop: stop.clone(),
            answered_at: config.clock.now(),
            file: disk.file,
            backoff: Backoff::new(disk.pauses),
            config,
        };
        spawn(move || {
            driver.run(opened_tx);
            drop(ended_tx); // after the node is: the log file is closed now
        })?;
        let died = || CoordinationError::Broken("the driver died while it opened the log".into());
        let outcome = opened.await.map_err(|_| died())?;
        outcome.map_err(|error| error.into_coordination(&dir))?;
        let handle = Handle { requests: requests_tx, revision, health, standing, timeout };
        Ok(Self { handle, stop, ended })
    }

    /// Stops, and returns when the log file is closed.
    pub(super) async fn close(&self) {
        self.stop.cancel();
        let _ = self.ended.clone().changed().await; // never changes: ends when its sender does
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

fn spawn(run: impl FnOnce() + Send + 'static) -> Result<(), CoordinationError> {
    let spawned = thread::Builder::new().name("ax-coordination".to_owned()).spawn(run);
    spawned.map(drop).map_err(|error| CoordinationError::Broken(format!("no thread: {error}")))
}

/// The state of the thread.
struct DriverThread {
    requests: mpsc::Receiver<Request>,
    revision: watch::Sender<Revision>,
    standing: watch::Sender<Standing>,
    network: Option<Network>,
    health: Arc<watch::Sender<Health>>,
    stop: CancellationToken,
    config: EmbeddedConfig,
    file: LogFile,
    backoff: Backoff,
    /// When the node last began to answer requests. Leases lose no time after that.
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

    /// Serves until asked to stop, with a new node after each failure of the disk.
    async fn serve_and_recover(&mut self, mut node: Node) {
        // Dropped before the node, so that callers whose replies go with it find it set.
        let _end = EndGuard(self.health.clone());
        while let Err(error) = self.serve(&mut node).await {
            self.standing.send_modify(Standing::withdraw);
            if !error.is_of_disk() {
                return self.give_up(&error);
            }
            let failure = self.failure(&error);
            tracing::error!(%failure, "the embedded coordination store stops until its disk works");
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

    /// Tells watches the revision that the node has reached, and the quorum's service how it stands.
    fn publish(&self, node: &Node) {
        if self.network.is_some() {
            self.standing.send_if_modified(|known| known.update(node.standing()));
        }
        let revision = node.revision();
        self.revision.send_if_modified(|known| {
            let moved = *known != revision;
            *known = revision;
            moved
        });
    }

    /// Opens the log again until that works; `None` when asked to stop, or when it can never work.
    async fn recover(&mut self, volatile: VolatileState) -> Option<Node> {
        loop {
            let pause = self.backoff.next();
            if !self.refuse_for(pause).await {
                return None;
            }
            match self.open() {
                Ok(node) => return Some(self.resume(node, volatile)),
                Err(error) if error.is_of_disk() => {
                    let failure = self.failure(&error);
                    tracing::warn!(%failure, ?pause, "the disk still fails");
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
        tracing::info!(silence = ?outage, "the embedded coordination store goes on");
        self.health.send_replace(Health::Healthy);
        self.publish(&node);
        node
    }

    /// Drops all requests for the time of `pause`, so that each caller gets an error. False when asked to stop.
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

    /// Ends the store, because opening the log again cannot help: it is damaged, gone, or not ours.
    fn give_up(&self, error: &LogError) {
        let failure = self.failure(error);
        tracing::error!(%failure, "the embedded coordination store stops for good");
        self.health.send_replace(Health::Failed(failure));
    }

    fn failure(&self, error: &LogError) -> String {
        format!("{}: {error}", self.config.dir.display())
    }
}

/// Publishes that the thread has ended. Raft panics when its invariants are broken, and callers have to learn
/// why nothing answers any more.
struct EndGuard(Arc<watch::Sender<Health>>);

impl Drop for EndGuard {
    fn drop(&mut self) {
        let panicking = thread::panicking();
        self.0.send_if_modified(|health| {
            let is_news = !matches!(health, Health::Failed(_));
            if is_news {
                *health = match panicking {
                    true => Health::Failed("the driver of the embedded store panicked".to_owned()),
                    false => Health::Closed,
                };
            }
            is_news
        });
    }
}
