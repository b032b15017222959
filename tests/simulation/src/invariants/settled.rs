//! What has to hold some time after the faults: I5, I10, I14, and I1 from git to the answer.

use super::{Files, chain::Link, record, segment_path};
use crate::world::World;
use ax_cluster::{Assignment, Generations, Record, Role};
use ax_invariants::{Violation, check_caught_up, check_owned, check_pushed, violation};
use ax_model::{Generation, ShardId, Sharding};

/// Fails until every shard is owned and has no lag, and every query node answers with exactly `files`.
pub fn check_settled(
    world: &World,
    generations: &Generations,
    files: &Files,
) -> Result<(), Violation> {
    if let Some(machine) = world.machines.iter().find(|machine| !machine.is_up()) {
        return Err(violation!(I14, "{} does not run", machine.id()));
    }
    for sharding in generations.following() {
        sharding.all().try_for_each(|shard| check_shard(world, sharding, shard))?;
    }
    for node in world.machines.iter().filter(|it| it.role == Role::Query).map(|it| it.id()) {
        let (generation, found) =
            world.checker.answers.get(&node).ok_or(violation!(I14, "{node} answers in part"))?;
        if *generation != generations.served().generation {
            return Err(violation!(I14, "{node} still serves generation {generation}"));
        }
        check_pushed(&node, found, files)?;
    }
    Ok(())
}

fn check_shard(world: &World, sharding: Sharding, shard: ShardId) -> Result<(), Violation> {
    let World { machines, etcd, stream, checker, .. } = world;
    let generation = sharding.generation;
    let name = format!("shard {shard} in generation {generation}");
    let head = checker.head(&world.bucket, generation.0, shard.0);
    let Link { manifest: head, served, .. } =
        head.ok_or(violation!(I14, "{name} has no manifest"))?;
    let key = Assignment { shard: shard.0, ..Default::default() }.key();
    let key = if generation == Generation::FIRST { key } else { format!("g{generation}/{key}") };
    let owner = record(etcd, &key).map(|it: Assignment| it.indexer);
    let owner = owner.filter(|owner| machines.iter().any(|machine| machine.runs(owner)));
    check_owned(&name, &head.writer, owner.as_deref())?;
    let end = stream.end(sharding.partition_for_shard(shard));
    let is_current = head.rebuild.is_none() && (end.0 == 0 || head.log_id == stream.id());
    check_caught_up(&name, is_current.then(|| head.position()), end)?;
    if let Some(skipped) =
        stream.records(sharding.partition_for_shard(shard)).find(|it| !served.has_applied(it))
    {
        return Err(violation!(I5, "{name} has skipped the record at {}", skipped.offset));
    }
    let mut segments = head.segments.iter().map(|entry| segment_path(head, entry));
    if let Some(path) = segments.find(|path| world.bucket.intact(path).is_none()) {
        return Err(violation!(I15, "{path} is in use, and missing or corrupt"));
    }
    // A text that a fault has destroyed is stored again only when a rebuild needs it.
    let mut texts = served.documents.stored_texts().filter(|_| checker.history.is_none());
    if let Some(hash) = texts.find(|hash| !world.bucket.has_text(*hash)) {
        return Err(violation!(I10, "the large text {hash} of {name} is swept"));
    }
    Ok(())
}
