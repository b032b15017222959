//! Runs in every ingest process. Starts and stops followers, backs up connection records, and
//! cleans up removed connections.

use super::{Connections, LastFailure, TICK, follower, lock_name};
use crate::IngestHandle;
use ax_cluster::{Lock, Rows};
use ax_coordination::Expect;
use ax_hosts::Client;
use ax_model::{Code, CodedError, now_ms};
use ax_proto::connections::{Connection, ConnectionEvents, ConnectionSettings, ConnectionState};
use std::{collections::BTreeMap, sync::Arc};
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

/// Number of lease periods after which a declared connection with no follower is removed. This is
/// one minute by default.
const UNDECLARED_LEASES: u32 = 20;

struct Supervisor {
    connections: Arc<Connections>,
    ingest: IngestHandle,
    started_at_ms: u64,
    followers: BTreeMap<String, (Arc<Client>, AbortOnDropHandle<()>)>,
    /// The records at their last comparison with the object store.
    compared: Option<Rows<Connection>>,
    /// When each connection that is not declared here was first seen without a follower.
    abandoned: BTreeMap<String, Instant>,
    failures: BTreeMap<String, LastFailure>,
}

pub(super) async fn run(connections: Arc<Connections>, ingest: IngestHandle) {
    let started_at_ms = now_ms().cast_unsigned();
    let mut table = connections.cluster().table::<Connection>();
    let (followers, abandoned, failures) = Default::default();
    let mut supervisor = Supervisor {
        connections,
        ingest,
        started_at_ms,
        followers,
        abandoned,
        failures,
        compared: None,
    };
    loop {
        supervisor.turn(table.loaded().await).await;
        tokio::select! {
            () = table.changed() => {}
            () = sleep(TICK) => {}
        }
    }
}

impl Supervisor {
    async fn turn(&mut self, rows: Rows<Connection>) {
        if self.compared.as_ref() != Some(&rows) {
            let result = self.compare().await;
            self.compared = result.is_ok().then(|| rows.clone());
            self.failures.entry(String::new()).or_default().note("all", result);
        }
        self.abandoned.retain(|name, _| rows.get(name).is_some_and(|it| it.declared));
        for (name, record) in rows.iter() {
            if !self.connections.config.declared.contains_key(name) {
                let result = self.attend(record).await;
                self.failures.entry(name.clone()).or_default().note(name, result);
            }
        }
        *self.connections.abandoned.lock() = self.abandoned.keys().cloned().collect();
        let clients = self.connections.clients.lock().clone();
        for (name, client) in clients {
            if self
                .followers
                .get(&name)
                .is_none_or(|(known, task)| !Arc::ptr_eq(known, &client) || task.is_finished())
            {
                let work = follower::run(
                    self.connections.clone(),
                    name.clone(),
                    client.clone(),
                    self.ingest.clone(),
                );
                self.followers.insert(name, (client, AbortOnDropHandle::new(tokio::spawn(work))));
            }
        }
    }

    /// Backs up records to the object store, and restores any that the coordination store has lost.
    /// The leader deletes old versions.
    async fn compare(&self) -> Result<(), CodedError> {
        let records = &self.connections.records;
        Ok(records.reconcile(records.differences::<Connection>(false, i64::MIN).await?).await?)
    }

    /// Handles a connection that this process does not declare.
    async fn attend(&mut self, record: &Connection) -> Result<(), CodedError> {
        if !record.removed && !record.declared {
            let settings = record.settings.clone().unwrap_or_default();
            return self
                .connections
                .open(&record.name, &ConnectionSettings { token_file: String::new(), ..settings });
        }
        self.connections.clients.lock().remove(&record.name);
        self.followers.remove(&record.name);
        if record.removed {
            self.clear_away(record).await
        } else {
            self.remove_if_abandoned(record).await
        }
    }

    async fn remove_if_abandoned(&mut self, record: &Connection) -> Result<(), CodedError> {
        let (name, cluster) = (&record.name, self.connections.cluster());
        // Remove the entry first, so that an error resets the timer. No process can hold the lock
        // while the coordination store is unavailable.
        let since = self.abandoned.remove(name);
        if Lock::is_held(cluster, &lock_name(name)).await? {
            return Ok(());
        }
        if record.number > self.started_at_ms {
            // This process's configuration predates the record, so it is no evidence of a removal.
            let message = "the process that declared this connection has exited; its \
                           repositories are retained until that process returns or this process \
                           restarts";
            return Err(CodedError::new(Code::ConnectionDeclared, message));
        }
        let grace = self.connections.config.lease_ttl * UNDECLARED_LEASES;
        if since.is_none() {
            tracing::warn!(
                connection = name,
                "the connection is no longer in any configuration; it will be removed with its \
                 repositories in {grace:?}"
            );
        }
        let since =
            *self.abandoned.entry(name.clone()).or_insert(since.unwrap_or_else(Instant::now));
        if since.elapsed() < grace {
            return Ok(());
        }
        let removed = Connection { name: name.clone(), removed: true, ..Connection::default() };
        cluster.put_connection(removed, |there| Ok(there == record)).await
    }

    async fn clear_away(&self, record: &Connection) -> Result<(), CodedError> {
        let (left, cluster) =
            (self.ingest.registered(|it| it.connection == record.name), self.connections.cluster());
        // Until it is compared with the object store, the record could be from an old coordination
        // backup.
        if left.is_empty() || self.compared.is_none() {
            return Ok(());
        }
        for registration in &left {
            if cluster.get::<Connection>(&record.name).await?.is_none_or(|now| !now.value.removed) {
                return Ok(());
            }
            self.connections.remove(registration, "the connection was removed").await?;
        }
        cluster.delete::<ConnectionState>(&record.name, Expect::Any).await?;
        cluster.delete::<ConnectionEvents>(&record.name, Expect::Any).await?;
        Ok(())
    }
}
