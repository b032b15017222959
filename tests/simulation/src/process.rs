//! Machines, and the processes that run on them one after another. A process is a thread with a runtime of its own.

use crate::{
    kernel::{self, ThreadId},
    mirrors::HistoryServer,
    random, roles,
    scenario::Settings,
    trace,
    world::world,
};
use ax_cluster::Role;
use ax_query_node::QueryNode;
use std::{
    path::PathBuf,
    sync::{Arc, Weak},
    time::Duration,
};
use tokio::runtime::{Builder, Handle, Runtime};
use tokio_util::sync::CancellationToken;

/// Who makes a call.
#[derive(Debug, Clone)]
pub struct Process {
    /// Its id as a member, as in `indexer2.1`: role, machine and start.
    pub id: Arc<str>,
    /// `None` for the operator, whom no fault hits.
    pub machine: Option<usize>,
}

/// Runs one role, starts it again when it has ended, and keeps its disk.
pub struct Machine {
    pub role: Role,
    number: usize,
    num_starts: u32,
    thread: Option<ThreadId>,
    start_at: Duration,
    shutdown: CancellationToken,
    pub disk_full_until: Duration,
    /// Of a query node, for other roots.
    pub node: Option<(Handle, Weak<QueryNode>)>,
    /// Of an ingest process that has mirrors, for query nodes.
    pub history: Option<HistoryServer>,
    pub host_unreachable_until: Duration,
    num_lost_disks: u32,
}

impl Machine {
    pub fn new(number: usize, role: Role) -> Self {
        let (start_at, shutdown) = (random::millis(0..=500), CancellationToken::new());
        let (thread, node, disk_full_until) = Default::default();
        Self {
            role,
            number,
            num_starts: 0,
            thread,
            start_at,
            shutdown,
            disk_full_until,
            node,
            history: None,
            host_unreachable_until: Duration::ZERO,
            num_lost_disks: 0,
        }
    }

    pub fn disk(&self) -> PathBuf {
        match self.num_lost_disks {
            0 => format!("disk{}", self.number).into(),
            count => format!("disk{}-{count}", self.number).into(),
        }
    }

    /// Kills the process, and gives the next one an empty disk.
    pub fn replace_disk(&mut self) {
        self.kill();
        self.num_lost_disks += 1;
    }

    /// The id of its last process.
    pub fn id(&self) -> String {
        format!("{:?}{}.{}", self.role, self.number, self.num_starts).to_lowercase()
    }

    pub fn runs(&self, id: &str) -> bool {
        self.thread.is_some() && self.id() == id
    }

    /// Whether it has a process that is neither stalled nor shutting down.
    pub fn is_up(&self) -> bool {
        self.thread.is_some_and(|it| !kernel::is_stopped(it)) && !self.shutdown.is_cancelled()
    }

    pub fn start_if_due(&mut self, settings: Settings) {
        if self.thread.is_some() || self.start_at > kernel::now() {
            return;
        }
        self.num_starts += 1;
        self.shutdown = CancellationToken::new();
        let (id, role, number) = (self.id(), self.role, self.number);
        let process = Process { id: id.as_str().into(), machine: Some(number) };
        let host =
            roles::Host { process, settings, disk: self.disk(), shutdown: self.shutdown.clone() };
        self.thread = Some(kernel::spawn(&self.id(), move || {
            runtime(&id).block_on(async {
                trace::note("starts");
                let ended = host.run(role).await;
                trace::note(format_args!("ends: {:?}", ended.map_err(|error| error.to_string())));
                world().machines[number].kill();
                std::future::pending().await
            })
        }));
    }

    /// SIGKILL: no destructor runs, and no lease is given back.
    pub fn kill(&mut self) {
        let Some(thread) = self.thread.take() else { return };
        trace::note(format_args!("{} is gone", self.id()));
        kernel::stop(thread, Duration::MAX);
        (self.node, self.history) = (None, None);
        self.start_at = kernel::now() + random::millis(100..=6_000);
    }

    /// SIGTERM.
    pub fn terminate(&self) {
        trace::note(format_args!("{} is told to end", self.id()));
        self.shutdown.cancel();
    }

    /// SIGSTOP, and SIGCONT after `time`.
    pub fn stall(&self, time: Duration) {
        let Some(thread) = self.thread else { return };
        trace::note(format_args!("{} stalls for {time:?}", self.id()));
        kernel::stop(thread, kernel::now() + time);
    }

    pub fn skew_clock(&self, skew_ms: i64) {
        let Some(thread) = self.thread else { return };
        trace::note(format_args!("the clock of {} is off by {skew_ms} ms", self.id()));
        kernel::skew_clock(thread, skew_ms);
    }
}

/// A runtime without sockets, which waits only in ways that the kernel simulates.
pub fn runtime(name: &str) -> Runtime {
    let built = Builder::new_current_thread().enable_time().thread_name(name).build();
    built.expect("such a runtime needs nothing from the system")
}
