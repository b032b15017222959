//! A single voter: Raft, its log and the resulting state. One task owns and drives it.

mod member_status;
mod members;
mod peers;
mod tick_rate;

pub(super) use member_status::MemberState;
pub(super) use members::Step;
pub(super) use peers::{Network, Outgoing};

use super::{
    EmbeddedConfig, LogError,
    history::History,
    lessor::Lessor,
    log_file::LogFile,
    log_store::LogStore,
    raft_log,
    state_machine::{Applied, State},
    wire::{Command, Op, RevokeCommand},
};
use crate::Revision;
use peers::Peers;
use prost::Message;
use raft::{
    Config, RaftState, RawNode, ReadState, Ready, StateRole,
    eraftpb::{Entry, EntryType},
};
use std::{
    collections::{BTreeMap, HashMap, VecDeque},
    time::{Duration, Instant},
};
use tick_rate::TickRate;
use tokio::sync::oneshot;

/// The member id of a log that started as a sole voter.
const VOTER: u64 = 1;

/// Election timeout in ticks.
pub(super) const ELECTION_TICKS: usize = 10;

/// Maximum number of entries before the snapshot that a quorum member retains.
const MAX_KEPT_ENTRIES: u64 = 256;

/// Proposals are rejected while more than this many bytes are uncommitted.
const MAX_UNCOMMITTED_BYTES: u64 = 64 << 20;

/// Maximum bytes of entries applied per batch. Bounds memory use when replaying a long log.
const MAX_APPLY_BYTES: u64 = 16 << 20;

/// Receives the outcome of a proposal. If it is dropped unused, the outcome is unknown.
pub(super) type Reply = oneshot::Sender<Applied>;

/// A read, which runs once the state is confirmed to be current.
pub(super) type Query = Box<dyn FnOnce(&mut View<'_>) + Send>;

/// The state that is visible to a read.
pub(super) struct View<'a> {
    pub(super) state: &'a State,
    pub(super) lessor: &'a mut Lessor,
    pub(super) now: Duration,
}

/// A voter.
pub(super) struct Node {
    raw: RawNode<LogStore>,
    state: State,
    lessor: Lessor,
    /// Index of the last entry in `state`.
    applied: u64,
    /// Term of the last entry that this node has applied.
    applied_term: u64,
    /// Bytes of the commands applied since the last snapshot.
    num_log_bytes: u64,
    /// Proposals by their index in the log.
    proposals: BTreeMap<u64, Proposal>,
    /// Reads that are waiting for leadership to be confirmed, keyed by sequence number.
    unconfirmed: HashMap<u64, Vec<Query>>,
    /// Reads that are waiting for an index to be applied, in order.
    confirmed: VecDeque<(u64, Vec<Query>)>,
    num_reads: u64,
    peers: Peers,
    pace: TickRate,
    /// Whether the membership has changed since the last snapshot.
    members_changed: bool,
    config: EmbeddedConfig,
}

/// Node state that is not in the log. It is carried over when recovering from a disk failure.
pub(super) struct VolatileState {
    lessor: Lessor,
    history: History,
}

struct Proposal {
    /// Term of the proposal. An entry at the same index with another term is a different proposal.
    term: u64,
    reply: Reply,
}

impl Node {
    /// Opens the log and applies all committed entries. A sole voter becomes leader. Any other
    /// member needs a `network`.
    pub(super) fn open(
        config: EmbeddedConfig,
        file: &mut LogFile,
        network: Option<Network>,
        now: Duration,
    ) -> Result<Self, LogError> {
        let store = match &network {
            Some(network) => LogStore::open_member(file, network.new_id)?,
            None => LogStore::open(file, VOTER, State::new(config.history()).encode())?,
        };
        let id = store.member().unwrap_or(VOTER);
        let (applied, data) = store.snapshot_data();
        let state = State::decode(data, config.history())?;
        let mut node = Self {
            raw: RawNode::new(&raft_config(id, applied), store, &raft_log::logger())?,
            state,
            lessor: Lessor::default(),
            applied,
            applied_term: 0,
            num_log_bytes: 0,
            proposals: BTreeMap::new(),
            unconfirmed: HashMap::new(),
            confirmed: VecDeque::new(),
            num_reads: 0,
            peers: Peers::new(network),
            pace: TickRate::default(),
            members_changed: false,
            config,
        };
        node.advance(now)?;
        if node.is_only_voter() {
            node.raw.campaign()?; // no other votes are needed
            node.advance(now)?;
        }
        node.check_network()?;
        Ok(node)
    }

    /// Closes the log and returns the volatile state. Pending proposals are dropped without a
    /// reply, because only reopening the log shows whether they were persisted.
    pub(super) fn into_volatile_state(self) -> VolatileState {
        VolatileState { lessor: self.lessor, history: self.state.into_history() }
    }

    /// Adopts the volatile state of the previous node, which stopped responding `outage` ago. That
    /// node applied only durable entries, so its history is a prefix of this node's.
    pub(super) fn resume(&mut self, volatile: VolatileState, outage: Duration) {
        self.lessor.resume(&volatile.lessor, outage);
        self.state.resume_history(volatile.history);
    }

    /// Returns the revision of the last applied change.
    pub(super) fn revision(&self) -> Revision {
        self.state.revision()
    }

    /// Returns the recent changes applied on this node.
    pub(super) fn history(&self) -> &History {
        self.state.history()
    }

    /// Proposes a command. If Raft rejects it, `reply` is dropped immediately.
    pub(super) fn propose(&mut self, command: Vec<u8>, reply: Reply) {
        if self.append(command) {
            let index = self.raw.raft.raft_log.last_index();
            let term = self.raw.raft.term;
            self.proposals.insert(index, Proposal { term, reply });
        }
    }

    /// Appends a command. Returns false if too much is uncommitted, or if this voter is not the
    /// leader, because a follower would forward the command and never see the outcome.
    fn append(&mut self, command: Vec<u8>) -> bool {
        self.leads() && self.raw.propose(Vec::new(), command).is_ok()
    }

    /// Starts a batch of reads, which share one leadership confirmation.
    pub(super) fn read(&mut self, queries: Vec<Query>) {
        if self.serves() && !queries.is_empty() {
            self.num_reads += 1;
            self.unconfirmed.insert(self.num_reads, queries);
            self.raw.read_index(self.num_reads.to_be_bytes().to_vec());
        }
    }

    /// Advances Raft's clock by one tick, and proposes revoking expired leases.
    pub(super) fn tick(&mut self, now: Duration) {
        self.tick_raft();
        if !self.serves() {
            return;
        }
        self.continue_changes();
        for id in self.lessor.take_due(now) {
            let command = Command { op: Some(Op::Revoke(RevokeCommand { id })) };
            if !self.append(command.encode_to_vec()) {
                self.lessor.retry_revoke(id);
            }
        }
    }

    /// Persists and applies all of Raft's ready work, and sends replies. After an error, the node
    /// must be dropped.
    pub(super) fn drive(&mut self, now: Duration) -> Result<(), LogError> {
        if self.peers.is_set_back {
            return Err(LogError::SetBack);
        }
        self.advance(now)?;
        self.compact_if_due()
    }

    /// Like [`drive`](Self::drive), but takes no snapshots, because opening a log must work without
    /// free disk space.
    fn advance(&mut self, now: Duration) -> Result<(), LogError> {
        while self.raw.has_ready() {
            let mut ready = self.raw.ready();
            self.note_role(&ready, now);
            if self.raw.store().durable_term() == self.raw.raft.term {
                // The term is already durable, so a leader can replicate entries while it writes
                // them.
                self.send(ready.take_messages());
            }
            self.persist(&ready, now)?;
            self.send(ready.take_messages());
            // Votes and acknowledgements promise durability, so they must be sent after `persist`.
            self.send(ready.take_persisted_messages());
            self.confirm(ready.take_read_states());
            // Apply these after `advance_append`, which panics if a leader has applied its own
            // removal.
            let committed = ready.take_committed_entries();
            let mut light = self.raw.advance_append(ready);
            self.send(light.take_messages());
            self.apply(committed, now)?;
            self.apply(light.take_committed_entries(), now)?;
            self.raw.advance_apply();
            self.answer(now);
            self.pin_election_timeout();
        }
        Ok(())
    }

    fn leads(&self) -> bool {
        self.raw.raft.state == StateRole::Leader
    }

    /// Checks whether this node is the leader and has applied everything that earlier leaders
    /// committed. Until then, Raft silently drops reads.
    fn serves(&self) -> bool {
        self.leads() && self.applied_term == self.raw.raft.term
    }

    fn note_role(&mut self, ready: &Ready, now: Duration) {
        let Some(soft_state) = ready.ss() else { return };
        if soft_state.raft_state == StateRole::Leader {
            self.refill_leases(now);
        } else {
            // Drop these without a reply. The next leader determines whether they commit.
            self.proposals.clear();
            self.unconfirmed.clear();
            self.confirmed.clear();
        }
    }

    fn refill_leases(&mut self, now: Duration) {
        self.lessor.clear();
        for (id, ttl) in self.state.leases() {
            self.lessor.add(id, ttl, now);
        }
    }

    /// Writes to disk before anything acts on the data. A change to the commit index alone needs no
    /// fsync, because it is rediscovered after a restart.
    fn persist(&mut self, ready: &Ready, now: Duration) -> Result<(), LogError> {
        if !ready.snapshot().is_empty() {
            self.install(ready, now)?;
        }
        if ready.must_sync() {
            let began = Instant::now();
            // Always include the commit index. A log that contains a membership change must also
            // record that the previous change is committed.
            let hard_state = self.raw.raft.hard_state();
            self.raw.mut_store().append(ready.entries(), Some(&hard_state))?;
            metrics::histogram!("ax_coordination_commit_seconds").record(began.elapsed());
            self.pace.note_commit(began.elapsed(), self.config.tick);
        }
        Ok(())
    }

    fn install(&mut self, ready: &Ready, now: Duration) -> Result<(), LogError> {
        let snapshot = ready.snapshot();
        let hard_state = self.raw.raft.hard_state();
        self.raw.mut_store().install(snapshot, hard_state)?;
        self.state = State::decode(&snapshot.data, self.config.history())?;
        self.applied = snapshot.get_metadata().index;
        self.refill_leases(now);
        Ok(())
    }

    fn apply(&mut self, entries: Vec<Entry>, now: Duration) -> Result<(), LogError> {
        for entry in entries {
            let outcome = self.apply_entry(&entry, now)?;
            (self.applied, self.applied_term) = (entry.index, entry.term);
            self.num_log_bytes += entry.data.len() as u64;
            let proposal = self.proposals.remove(&entry.index);
            let ours = proposal.filter(|proposal| proposal.term == entry.term);
            if let (Some(proposal), Some(outcome)) = (ours, outcome) {
                let _ = proposal.reply.send(outcome); // the caller may have given up
            }
        }
        Ok(())
    }

    fn apply_entry(&mut self, entry: &Entry, now: Duration) -> Result<Option<Applied>, LogError> {
        if entry.get_entry_type() != EntryType::EntryNormal {
            return self.apply_change(entry).map(Some);
        }
        if entry.data.is_empty() {
            return Ok(None); // marks the start of a leader's term
        }
        let outcome = self.state.apply(Command::decode(entry.data.as_slice())?)?;
        match outcome {
            Applied::Granted(id, ttl) => self.lessor.add(id.0, ttl, now),
            Applied::Revoked(id) => self.lessor.remove(id.0),
            _ => {}
        }
        Ok(Some(outcome))
    }

    fn confirm(&mut self, read_states: Vec<ReadState>) {
        for ReadState { index, request_ctx } in read_states {
            let number = request_ctx.try_into().map(u64::from_be_bytes);
            let queries = number.ok().and_then(|number| self.unconfirmed.remove(&number));
            self.confirmed.extend(queries.map(|queries| (index, queries)));
        }
    }

    fn answer(&mut self, now: Duration) {
        while self.confirmed.front().is_some_and(|(index, _)| *index <= self.applied) {
            let Some((_, queries)) = self.confirmed.pop_front() else { return };
            for query in queries {
                query(&mut View { state: &self.state, lessor: &mut self.lessor, now });
            }
        }
    }

    /// Compacts the log into a snapshot when one is due. A membership change also triggers this,
    /// because a new member accepts only a snapshot that lists it.
    fn compact_if_due(&mut self) -> Result<(), LogError> {
        let num_entries = self.applied - self.raw.store().snapshot_data().0;
        let is_due = std::mem::take(&mut self.members_changed)
            || num_entries >= self.config.snapshot_every
            || self.num_log_bytes >= self.config.snapshot_every_bytes;
        if !is_due {
            return Ok(());
        }
        self.num_log_bytes = 0;
        let (data, hard_state) = (self.state.encode(), self.raw.raft.hard_state());
        metrics::counter!("ax_coordination_snapshots_total").increment(1);
        tracing::debug!(
            index = self.applied,
            num_bytes = data.len(),
            "compacting the log into a snapshot"
        );
        let state = RaftState::new(hard_state, self.raw.raft.prs().conf().to_conf_state());
        let is_alone = self.state.members().len() < 2;
        let num_kept = if is_alone { 0 } else { MAX_KEPT_ENTRIES.min(self.config.snapshot_every) };
        self.raw.mut_store().compact(self.applied, data, state, num_kept)
    }
}

fn raft_config(id: u64, applied: u64) -> Config {
    Config {
        election_tick: ELECTION_TICKS,
        heartbeat_tick: 1,
        applied,
        max_size_per_msg: 1 << 20,
        max_inflight_msgs: 64,
        max_uncommitted_size: MAX_UNCOMMITTED_BYTES,
        max_committed_size_per_ready: MAX_APPLY_BYTES,
        pre_vote: true,
        check_quorum: true,
        ..Config::new(id)
    }
}

#[cfg(test)]
mod tests;
