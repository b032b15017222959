//! Index generations and their state transitions. This module does no I/O.
//!
//! ```text
//!   start ─────────────────────▶ following ──┐
//!                             ┌──▶    ▲      ├─ drop, unless served ─▶ dropped
//!   restore ──▶ restoring ────┴─▶ frozen ────┘
//! ```
//!
//! Queries are served by one generation, which is either following or frozen. Every transition is
//! idempotent, because a leader may crash before it records that it has finished.

use crate::{GenerationEntry, GenerationState as State, Schema};
use ax_model::{Code, CodedError, Generation, ShardId, Sharding, Tokenizer};
use ax_proto::cluster::{self as wire, Switch};

/// Maximum number of generations that have not been dropped. Each takes up space on every node.
const MAX_ALIVE: usize = 3;
/// Maximum number of shards in a generation.
const MAX_SHARDS: u32 = 4096;
/// Maximum number of switches retained in the history.
const MAX_SWITCHES: usize = 1000;

/// All generations of a cluster.
#[derive(Debug, Clone, PartialEq)]
pub struct Generations(pub(crate) wire::Generations);

impl Generations {
    /// Returns the generations of a new cluster.
    pub fn first(partitions: u32) -> Self {
        let first = GenerationEntry {
            generation: Generation::FIRST.0,
            shards: partitions,
            state: State::Following.into(),
            ..Default::default()
        };
        Self::only(partitions, first)
    }

    /// Returns the generations of a cluster whose only generation is `entry`.
    pub fn only(partitions: u32, entry: GenerationEntry) -> Self {
        let switches = vec![Switch { generation: entry.generation, at_ms: 0 }];
        Self(wire::Generations { number: 0, partitions, entries: vec![entry], switches })
    }

    /// Returns all generations, including dropped ones, oldest first.
    pub fn entries(&self) -> &[GenerationEntry] {
        &self.0.entries
    }

    /// Looks up a generation.
    pub fn entry(&self, generation: Generation) -> Option<&GenerationEntry> {
        self.entries().iter().find(|entry| entry.generation == generation.0)
    }

    /// Returns a generation's shard layout.
    pub fn sharding(&self, entry: &GenerationEntry) -> Sharding {
        Sharding {
            generation: Generation(entry.generation),
            shards: entry.shards,
            partitions: self.0.partitions,
        }
    }

    /// Returns the generations that indexers update.
    pub fn following(&self) -> Vec<Sharding> {
        self.in_states(&[State::Following])
    }

    /// Returns the generations that query nodes keep open.
    pub fn searchable(&self) -> Vec<Sharding> {
        self.in_states(&[State::Following, State::Frozen])
    }

    /// Returns the generations that have been dropped.
    pub fn dropped(&self) -> Vec<Generation> {
        self.in_states(&[State::Dropped]).into_iter().map(|it| it.generation).collect()
    }

    /// Returns the generation that serves queries.
    pub fn served(&self) -> Sharding {
        self.served_at(i64::MAX).unwrap_or(Sharding::first(self.0.partitions))
    }

    /// Returns the store of the served generation, or an empty string for the cluster's own store.
    pub fn served_store(&self) -> String {
        self.entry(self.served().generation).map(|entry| entry.store.clone()).unwrap_or_default()
    }

    /// Returns a generation's segment format and tokenizer.
    pub fn schema(&self, generation: Generation) -> Schema {
        let named = self.entry(generation).and_then(|entry| entry.schema.clone());
        named.unwrap_or_else(|| Schema { format: 1, tokenizer: Tokenizer::Code.to_string() })
    }

    /// Returns the shard in another generation whose segments seed `shard`. Returns `None` if
    /// `shard` starts empty, including when the source generation has since been dropped.
    pub fn seed_shard(&self, of: Sharding, shard: ShardId) -> Option<(Generation, ShardId)> {
        let source = self.servable(Generation(self.entry(of.generation)?.source)).ok()?;
        let source = self.sharding(source);
        Some((source.generation, of.parent_in(source, shard)?))
    }

    /// Returns the generation that was being served at `at_ms` (Unix time in milliseconds).
    pub fn served_at(&self, at_ms: i64) -> Option<Sharding> {
        let switch = self.0.switches.iter().rfind(|switch| switch.at_ms <= at_ms)?;
        Some(self.sharding(self.entry(Generation(switch.generation))?))
    }

    /// Returns the generation that was being served before the last switch.
    pub fn previous(&self) -> Option<Generation> {
        self.0.switches.iter().nth_back(1).map(|switch| Generation(switch.generation))
    }

    /// Returns the point in time that a frozen generation reflects (Unix time in milliseconds), or
    /// `None` if it is not frozen.
    pub fn frozen_as_of_ms(&self, generation: Generation) -> Option<i64> {
        self.entry(generation)
            .filter(|it| it.state() == State::Frozen)
            .map(|it| it.restored_as_of_ms)
    }

    /// Adds a generation with the next number, unless the same job has already added one.
    pub fn add(&mut self, new: GenerationEntry) -> Result<Sharding, CodedError> {
        if let Some(made) = self.entries().iter().find(|entry| entry.job == new.job) {
            return Ok(self.sharding(made));
        }
        let partitions = self.0.partitions;
        if !(1..=MAX_SHARDS).contains(&new.shards) || !new.shards.is_multiple_of(partitions) {
            let message = format!("a generation cannot have {} shards", new.shards);
            let hint = format!(
                "use a multiple of the stream's partition count ({partitions}), up to {MAX_SHARDS}"
            );
            return Err(refused(message).in_field("shards").hint(hint));
        }
        if let Some(source) = self.entry(Generation(new.source))
            && !new.shards.is_multiple_of(source.shards)
        {
            let (shards, old) = (new.shards, source.shards);
            let message = format!("cannot build {shards} shards from the segments of {old} shards");
            let hint = format!("use a multiple of {old}, or build the shards from the stream");
            return Err(refused(message).in_field("shards").hint(hint));
        }
        if self.entries().iter().filter(|it| it.state() != State::Dropped).count() >= MAX_ALIVE {
            return Err(refused(format!("there are already {MAX_ALIVE} generations"))
                .hint("drop one with `ax generation drop`"));
        }
        let generation = self.entries().last().map_or(0, |last| last.generation) + 1;
        let entry = GenerationEntry { generation, ..new };
        let sharding = self.sharding(&entry);
        self.0.entries.push(entry);
        Ok(sharding)
    }

    /// Returns a generation's entry. Fails if the generation cannot be served.
    pub fn servable(&self, generation: Generation) -> Result<&GenerationEntry, CodedError> {
        let entry = self.entry(generation).ok_or_else(|| unknown(generation))?;
        match entry.state() {
            State::Following | State::Frozen => Ok(entry),
            _ => Err(in_other_state(entry)),
        }
    }

    /// Makes `to` the served generation.
    pub fn switch(&mut self, to: Generation, now_ms: i64) -> Result<(), CodedError> {
        self.servable(to)?;
        if self.served().generation != to {
            let switches = &mut self.0.switches;
            switches.push(Switch { generation: to.0, at_ms: now_ms });
            switches.drain(..switches.len().saturating_sub(MAX_SWITCHES));
        }
        Ok(())
    }

    /// Moves a generation to the state `to`, if it is in one of the states in `from`.
    pub fn set_state(
        &mut self,
        generation: Generation,
        from: &[State],
        to: State,
        now_ms: i64,
    ) -> Result<(), CodedError> {
        if to == State::Dropped && self.served().generation == generation {
            return Err(refused(format!("generation {generation} is being served"))
                .hint("switch to another generation first"));
        }
        let entry = self.0.entries.iter_mut().find(|entry| entry.generation == generation.0);
        let entry = entry.ok_or_else(|| unknown(generation))?;
        if from.contains(&entry.state()) {
            (entry.state, entry.since_ms) = (to.into(), now_ms);
        }
        if entry.state() == to { Ok(()) } else { Err(in_other_state(entry)) }
    }

    fn in_states(&self, states: &[State]) -> Vec<Sharding> {
        let entries = self.entries().iter().filter(|entry| states.contains(&entry.state()));
        entries.map(|entry| self.sharding(entry)).collect()
    }
}

/// Returns the display name of a generation's state.
pub fn state_name(entry: &GenerationEntry) -> String {
    entry.state().as_str_name().trim_start_matches("GENERATION_STATE_").to_lowercase()
}

fn refused(message: String) -> CodedError {
    CodedError::new(Code::GenerationRefused, message)
        .hint("run `ax generation status` to list generations")
}

fn unknown(generation: Generation) -> CodedError {
    refused(format!("generation {generation} does not exist"))
}

fn in_other_state(entry: &GenerationEntry) -> CodedError {
    refused(format!("generation {} is {}", entry.generation, state_name(entry)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn add(all: &mut Generations, job: &str, shards: u32, state: State) -> Result<u32, CodedError> {
        let new =
            GenerationEntry { shards, state: state.into(), job: job.into(), ..Default::default() };
        all.add(new).map(|sharding| sharding.generation.0)
    }

    #[test]
    fn a_repeated_job_adds_one_generation_and_no_number_comes_twice() {
        let all = &mut Generations::first(4);
        for shards in [0, 2, 6, 4100] {
            assert_eq!(add(all, "a", shards, State::Following).unwrap_err().field, "shards");
        }
        assert_eq!(add(all, "a", 8, State::Following), Ok(2));
        assert_eq!(add(all, "a", 8, State::Following), Ok(2));
        assert_eq!(add(all, "b", 4, State::Restoring), Ok(3));
        assert!(add(all, "c", 4, State::Following).is_err());
        all.set_state(Generation(3), &[State::Restoring], State::Dropped, 1).unwrap();
        assert_eq!(add(all, "c", 4, State::Following), Ok(4));
    }

    #[test]
    fn shards_begin_with_segments_only_while_one_shard_has_all_their_keys() {
        let all = &mut Generations::first(2);
        add(all, "a", 4, State::Following).unwrap();
        let state = State::Following.into();
        let of = |shards| GenerationEntry {
            shards,
            state,
            source: 2,
            job: "b".into(),
            ..Default::default()
        };
        assert_eq!(all.add(of(6)).unwrap_err().field, "shards");
        let third = all.add(of(8)).unwrap();
        assert_eq!(all.seed_shard(third, ShardId(7)), Some((Generation(2), ShardId(3))));
        assert_eq!(all.seed_shard(all.served(), ShardId(0)), None);
        all.set_state(Generation(2), &[State::Following], State::Dropped, 1).unwrap();
        assert_eq!(all.seed_shard(third, ShardId(7)), None);
    }

    #[test]
    fn what_is_served_is_whole_and_stays() {
        let all = &mut Generations::first(4);
        let second = Generation(add(all, "a", 8, State::Restoring).unwrap());
        assert!(all.switch(second, 10).is_err());
        all.set_state(second, &[State::Restoring], State::Frozen, 10).unwrap();
        all.switch(second, 20).unwrap();
        all.switch(second, 30).unwrap();
        assert_eq!(all.previous(), Some(Generation::FIRST));
        assert_eq!([19, 20].map(|at| all.served_at(at).unwrap().shards), [4, 8]);
        assert!(all.set_state(second, &[State::Frozen], State::Dropped, 40).is_err());
        all.set_state(Generation::FIRST, &[State::Following], State::Dropped, 40).unwrap();
        assert!(all.switch(Generation::FIRST, 50).is_err());
    }
}
