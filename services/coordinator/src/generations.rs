//! Jobs that manage generations. Each finishes with one conditional write of the generations
//! record.

use crate::jobs::Jobs;
use ax_cluster::{
    GenerationEntry, GenerationState as State, Generations, Member, Published, Role, Rows, Schema,
    jobs::{Outcome, StartGeneration, SwitchGeneration},
    shard_key,
};
use ax_model::{
    Code, CodedError, Generation, SEGMENT_FORMAT, ShardId, Sharding, Tokenizer, now_ms,
};
use std::time::Duration;

/// How long a switch waits for in-flight changes.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(3);

impl Jobs {
    pub(crate) async fn start_generation(
        &self,
        start: &StartGeneration,
        job: &str,
    ) -> Result<Outcome, CodedError> {
        let tokenizer = match start.tokenizer.as_str() {
            "" => None,
            name => Some(name.parse::<Tokenizer>()?.to_string()),
        };
        let store = match start.store.as_str() {
            "" => None,
            "own" => Some(String::new()),
            url => Some(self.own_folder_in(url).await?),
        };
        let add = |all: &mut Generations| {
            let served = all.served().generation;
            let tokenizer = tokenizer.clone().unwrap_or_else(|| all.schema(served).tokenizer);
            all.add(GenerationEntry {
                schema: Some(Schema { format: SEGMENT_FORMAT, tokenizer }),
                source: if start.from_segments { served.0 } else { 0 },
                shards: if start.shards == 0 { all.served().shards } else { start.shards },
                store: store.clone().unwrap_or_else(|| all.served_store()),
                state: State::Following.into(),
                since_ms: now_ms(),
                job: job.to_owned(),
                ..GenerationEntry::default()
            })
        };
        let Sharding { generation, shards, .. } = self.update_generations(add).await?;
        let shards = ax_common::plural(shards, "shard");
        Ok(outcome(generation.0, &format!("is being built with {shards}")))
    }

    pub(crate) async fn switch_generation(
        &self,
        switch: &SwitchGeneration,
    ) -> Result<Outcome, CodedError> {
        let to = Generation(switch.generation);
        let all = Generations::read(&self.backups.store, self.partitions).await?;
        if !switch.force && all.served().generation != to {
            self.check_ready(&all, all.servable(to)?).await?;
        }
        self.update_generations(|all| all.switch(to, now_ms())).await?;
        Ok(outcome(to.0, "is now being served"))
    }

    pub(crate) async fn resume_generation(&self, generation: u32) -> Result<Outcome, CodedError> {
        self.update_generations(|all| {
            all.set_state(Generation(generation), &[State::Frozen], State::Following, now_ms())
        })
        .await?;
        Ok(outcome(generation, "is now following the change stream"))
    }

    pub(crate) async fn drop_generation(&self, generation: u32) -> Result<Outcome, CodedError> {
        let alive = [State::Following, State::Restoring, State::Frozen];
        self.update_generations(|all| {
            all.set_state(Generation(generation), &alive, State::Dropped, now_ms())
        })
        .await?;
        Ok(outcome(
            generation,
            "was dropped; its segments will be deleted once the retention period has passed and \
             no snapshot needs them",
        ))
    }

    /// Probes another store, and returns this cluster's directory in it. The store may also hold
    /// snapshot copies and other clusters.
    async fn own_folder_in(&self, url: &str) -> Result<String, CodedError> {
        self.backups.store.other(url)?;
        let shape = self.cluster().shape().await?.ok_or_else(|| {
            CodedError::new(Code::NotReady, "the cluster has not been initialised yet")
        })?;
        let without_settings = url.split('?').next().unwrap_or(url).trim_end_matches('/');
        let folder = format!("{without_settings}/cluster-{}", shape.id);
        self.backups.store.other(&folder)?.prepare_for_mount().await?;
        Ok(folder)
    }

    pub(crate) async fn update_generations<T>(
        &self,
        change: impl Fn(&mut Generations) -> Result<T, CodedError>,
    ) -> Result<T, CodedError> {
        let result = Generations::update(&self.backups.store, self.partitions, change).await?;
        if let Err(error) = self.records.reconcile_generations().await {
            tracing::warn!(%error, "cannot notify nodes of the change; they will read it from \
                                    the object store within seconds");
        }
        Ok(result)
    }

    /// Fails if switching to `to` would delay queries or omit results.
    async fn check_ready(&self, all: &Generations, to: &GenerationEntry) -> Result<(), CodedError> {
        let members = self.cluster().list::<Member>().await?;
        if let Some(cold) = members.iter().map(|row| &row.value).find(|member| {
            member.role() == Role::Query
                && member.level > 0
                && !member.draining
                && !member.generations.contains(&to.generation)
        }) {
            return Err(not_ready(format!("{} has not loaded it yet", cold.id)));
        }
        if to.state() == State::Frozen {
            return Ok(());
        }
        let sharding = all.sharding(to);
        let is_new = to.restored_as_of_ms == 0 && all.previous() != Some(sharding.generation);
        if is_new {
            self.check_stream_is_whole(sharding).await?;
        }
        self.check_caught_up(all, sharding, is_new).await
    }

    /// Fails if the generation was built from a stream that lost changes, which catching up cannot
    /// fix.
    async fn check_stream_is_whole(&self, to: Sharding) -> Result<(), CodedError> {
        let mut log_id = None;
        for shard in to.all() {
            let head = self.backups.store.shard(to.generation, shard).head().await?;
            log_id = head.map(|head| head.manifest.log_id.clone()).filter(|id| !id.is_empty());
            if log_id.is_some() {
                break;
            }
        }
        let mut emitted = self.records.all_checkpoints().await?;
        emitted.retain(|checkpoint| checkpoint.removed_at_ms == 0 && checkpoint.at_ms != 0);
        match emitted
            .iter()
            .find(|checkpoint| checkpoint.lost || Some(&checkpoint.log_id) != log_id.as_ref())
        {
            Some(lacking) => Err(not_ready(format!("it is missing changes from {}", lacking.name))),
            None => Ok(()),
        }
    }

    /// Waits briefly for each shard to catch up with its stream and with the served generation. If
    /// `is_new`, also waits for symbol definitions.
    async fn check_caught_up(
        &self,
        all: &Generations,
        to: Sharding,
        is_new: bool,
    ) -> Result<(), CodedError> {
        let served = all.served().generation;
        let mut ahead = self.cluster().for_generation(served).list::<Published>().await?;
        ahead.retain(|hint| hint.value.failure.is_empty() && hint.value.rebuild.is_none());
        let cluster = self.cluster().for_generation(to.generation);
        ahead.extend(cluster.list::<Published>().await?);
        let mut goals = vec![0; to.partitions as usize];
        for hint in ahead {
            let goal = &mut goals[to.partition_for_shard(ShardId(hint.value.shard)).0 as usize];
            *goal = (hint.value.position + hint.value.lag).max(*goal);
        }
        let mut hints = cluster.table::<Published>();
        let deadline = tokio::time::Instant::now() + CATCH_UP_WITHIN;
        while let Some(why) = why_behind(to, &hints.rows(), &goals, is_new) {
            tokio::time::timeout_at(deadline, hints.changed()).await.map_err(|_| not_ready(why))?;
        }
        Ok(())
    }
}

/// Describes the first shard that is behind. `goals` holds the target position of each partition.
fn why_behind(
    sharding: Sharding,
    hints: &Rows<Published>,
    goals: &[u64],
    needs_symbols: bool,
) -> Option<String> {
    sharding.all().find_map(|shard| {
        let goal = goals[sharding.partition_for_shard(shard).0 as usize];
        let why = match hints.get(&shard_key(shard.0)) {
            None => "has no indexer yet".to_owned(),
            Some(hint) if !hint.failure.is_empty() => format!("is stalled: {}", hint.failure),
            Some(hint) if hint.rebuild.is_some() => "is being rebuilt".to_owned(),
            Some(hint) if hint.position < goal => {
                format!("is {} behind", ax_common::plural(goal - hint.position, "change"))
            }
            Some(hint) if needs_symbols && hint.unparsed_bytes > 0 => {
                "is still missing symbol definitions".to_owned()
            }
            Some(_) => return None,
        };
        Some(format!("shard {shard} {why}"))
    })
}

fn not_ready(why: String) -> CodedError {
    CodedError::new(Code::GenerationNotReady, format!("the generation cannot be served yet: {why}"))
        .hint("try again later, or use --force to switch anyway")
}

fn outcome(generation: u32, what: &str) -> Outcome {
    Outcome { summary: format!("generation {generation} {what}"), generation, ..Outcome::default() }
}
