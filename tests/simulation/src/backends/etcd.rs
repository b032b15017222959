//! A coordination store with etcd's rules: revisions, conditional writes, leases and watches.

use crate::{
    kernel,
    network::{self, Service},
    process::Process,
    random,
    world::{World, pause, world},
};
use ax_coordination::{
    CasOutcome, Coordination, CoordinationError, Entry, Event, Expect, LeaseId, Listing, Revision,
    Watch, Write, WriteOp,
};
use std::{collections::BTreeMap, time::Duration};
use tokio::sync::mpsc;

type Result<T> = std::result::Result<T, CoordinationError>;

#[derive(Default)]
pub struct Etcd {
    data: Data,
    backup: Data,
    /// The changes after revision `compacted`.
    history: Vec<Event>,
    compacted: Revision,
    watches: Vec<(String, mpsc::UnboundedSender<Vec<Event>>)>,
    /// Ids of leases are never used again, even after a loss.
    last_lease: i64,
    /// How often it lost data.
    pub num_losses: u32,
}

#[derive(Default, Clone)]
struct Data {
    revision: Revision,
    entries: BTreeMap<String, Entry>,
    leases: BTreeMap<i64, Lease>,
}

#[derive(Clone)]
struct Lease {
    ttl: Duration,
    renewed_at: Duration,
}

impl Etcd {
    pub fn get(&self, key: &str) -> Option<&Entry> {
        self.data.entries.get(key)
    }

    pub fn expire_leases(&mut self) {
        let now = kernel::now();
        while let Some((&id, _)) =
            self.data.leases.iter().find(|(_, lease)| lease.renewed_at + lease.ttl < now)
        {
            self.revoke(LeaseId(id));
        }
    }

    /// Drops the history, and breaks all watches.
    pub fn compact(&mut self) {
        self.compacted = self.data.revision;
        self.history.clear();
        self.watches.clear();
    }

    pub fn back_up(&mut self) {
        self.backup = self.data.clone();
    }

    /// Goes back to the last backup, whose leases begin anew.
    pub fn restore(&mut self) {
        self.data = self.backup.clone();
        self.data.leases.values_mut().for_each(|lease| lease.renewed_at = kernel::now());
        self.num_losses += 1;
        self.compact();
    }

    pub fn wipe(&mut self) {
        self.backup = Data::default();
        self.restore();
    }

    fn write(&mut self, Write { key, op, expect, guard }: Write) -> Result<CasOutcome> {
        if let Some(guard) = guard
            && !self.get(&guard.key).is_some_and(|entry| guard.holds(entry))
        {
            return Err(CoordinationError::GuardLost { key: guard.key });
        }
        let found = self.get(&key).cloned();
        let is_expected = match expect {
            Expect::Any => true,
            Expect::Absent => found.is_none(),
            Expect::At(at) => found.as_ref().map_or(Revision(0), |entry| entry.modified) == at,
        };
        let revision = Revision(self.data.revision.0 + 1);
        match op {
            _ if !is_expected => return Ok(CasOutcome::Conflict(found)),
            WriteOp::Put { lease: Some(id), .. } if !self.data.leases.contains_key(&id.0) => {
                return Err(CoordinationError::LeaseGone(id));
            }
            WriteOp::Put { value, lease } => {
                let created = found.map_or(revision, |entry| entry.created);
                let entry = Entry { key, value, created, modified: revision, lease };
                self.apply(vec![Event::Put(entry)]);
            }
            WriteOp::Delete if found.is_none() => {}
            WriteOp::Delete => self.apply(vec![Event::Deleted { key, revision }]),
        }
        Ok(CasOutcome::Done(self.data.revision))
    }

    fn revoke(&mut self, id: LeaseId) {
        self.data.leases.remove(&id.0);
        let revision = Revision(self.data.revision.0 + 1);
        let tied = self.data.entries.values().filter(|entry| entry.lease == Some(id));
        self.apply(tied.map(|entry| Event::Deleted { key: entry.key.clone(), revision }).collect());
    }

    fn apply(&mut self, events: Vec<Event>) {
        for event in &events {
            self.data.revision = event.revision();
            match event {
                Event::Put(entry) => self.data.entries.insert(entry.key.clone(), entry.clone()),
                Event::Deleted { key, .. } => self.data.entries.remove(key),
            };
        }
        self.watches.retain(|(prefix, watch)| send(watch, prefix, &events));
        self.history.extend(events);
    }

    /// The channel is closed when the watch cannot go on.
    fn watch(&mut self, prefix: &str, from: Revision) -> mpsc::UnboundedReceiver<Vec<Event>> {
        let (sender, receiver) = mpsc::unbounded_channel(); // a run is short
        if from > self.compacted && from.0 <= self.data.revision.0 + 1 {
            let first = self.history.partition_point(|event| event.revision() < from);
            send(&sender, prefix, &self.history[first..]);
            self.watches.push((prefix.to_owned(), sender));
        }
        receiver
    }
}

/// False when the watch is gone.
fn send(watch: &mpsc::UnboundedSender<Vec<Event>>, prefix: &str, events: &[Event]) -> bool {
    let wanted: Vec<_> = events.iter().filter(|it| it.key().starts_with(prefix)).cloned().collect();
    wanted.is_empty() || watch.send(wanted).is_ok()
}

pub struct EtcdClient(pub Process);

impl EtcdClient {
    async fn call<T>(
        &self,
        what: String,
        effect: impl Fn(&mut World) -> T + Send + 'static,
    ) -> Result<T> {
        let reply = network::call(&self.0, Service::Etcd, what, move |world, _| effect(world));
        reply.await.map_err(|_| CoordinationError::Unavailable("no answer".to_owned()))
    }
}

#[async_trait::async_trait]
impl Coordination for EtcdClient {
    async fn get(&self, key: &str) -> Result<Option<Entry>> {
        let key = key.to_owned();
        self.call(format!("get {key}"), move |world| world.etcd.get(&key).cloned()).await
    }

    async fn list(&self, prefix: &str) -> Result<Listing> {
        let (what, prefix) = (format!("list {prefix}"), prefix.to_owned());
        let list = move |world: &mut World| {
            let Data { revision, entries, .. } = &world.etcd.data;
            let below = entries.values().filter(|entry| entry.key.starts_with(&prefix));
            Listing { entries: below.cloned().collect(), revision: *revision }
        };
        self.call(what, list).await
    }

    async fn write(&self, write: Write) -> Result<CasOutcome> {
        let verb = if write.op == WriteOp::Delete { "delete" } else { "write" };
        let what = format!("{verb} {}", write.key);
        let process = self.0.clone();
        let apply = move |world: &mut World| {
            if write.op != WriteOp::Delete && world.network.is_full(&process, Service::Etcd) {
                return Err(CoordinationError::Full);
            }
            let outcome = world.etcd.write(write.clone())?;
            if let CasOutcome::Done(_) = outcome {
                world.checker.check_record(&world.etcd, &write.key);
                world.mirrors.check_record(&world.etcd, &write.key);
            }
            Ok(outcome)
        };
        self.call(what, apply).await?
    }

    async fn grant(&self, ttl: Duration) -> Result<LeaseId> {
        let grant = move |World { etcd, .. }: &mut World| {
            etcd.last_lease += 1;
            etcd.data.leases.insert(etcd.last_lease, Lease { ttl, renewed_at: kernel::now() });
            LeaseId(etcd.last_lease)
        };
        self.call("grant".to_owned(), grant).await
    }

    async fn renew(&self, id: LeaseId) -> Result<Duration> {
        let renew = move |world: &mut World| {
            let lease = world.etcd.data.leases.get_mut(&id.0)?;
            lease.renewed_at = kernel::now();
            Some(lease.ttl)
        };
        self.call(format!("renew {}", id.0), renew).await?.ok_or(CoordinationError::LeaseGone(id))
    }

    async fn revoke(&self, id: LeaseId) -> Result<()> {
        self.call(format!("revoke {}", id.0), move |world| world.etcd.revoke(id)).await
    }

    async fn watch(&self, prefix: &str, from: Revision) -> Result<Box<dyn Watch>> {
        let (what, prefix) = (format!("watch {prefix}"), prefix.to_owned());
        let events = self.call(what, move |world| world.etcd.watch(&prefix, from)).await?;
        Ok(Box::new(EtcdWatch { process: self.0.clone(), events, pending: Vec::new(), from }))
    }
}

struct EtcdWatch {
    process: Process,
    events: mpsc::UnboundedReceiver<Vec<Event>>,
    /// Held up by the network.
    pending: Vec<Event>,
    from: Revision,
}

#[async_trait::async_trait]
impl Watch for EtcdWatch {
    async fn next(&mut self) -> Result<Vec<Event>> {
        if self.pending.is_empty() {
            let events = self.events.recv().await;
            self.pending = events.ok_or(CoordinationError::Interrupted { next: self.from })?;
        }
        while world().network.mishap(&self.process, Service::Etcd).is_some() {
            pause(random::millis(100..=2_000)).await;
        }
        Ok(std::mem::take(&mut self.pending))
    }
}
