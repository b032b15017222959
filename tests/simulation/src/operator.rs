//! What an operator does while the faults go on.

use crate::{
    faults, kernel,
    process::Process,
    random,
    repository::Repository,
    scenario::{REPOSITORIES, Settings, next_turn},
    trace,
    world::{pause, world},
};
use anyhow::{Context, Result};
use ax_cluster::{
    Generations, RebuildRequest, Registration,
    jobs::{
        CreateSnapshot, Job, NamedGeneration, Outcome, Restore, StartGeneration, SwitchGeneration,
        job::Task,
    },
};
use ax_coordination::Expect;
use ax_model::{Generation, ShardId};
use ax_store::StoreError;
use std::{collections::BTreeSet, ops::RangeInclusive, time::Duration};

/// The name of a snapshot, or none for a point in time; and between which times it was taken.
type Backup = (String, RangeInclusive<i64>);

/// Works until the faults end. Returns the repositories that are registered then.
pub async fn run(settings: Settings) -> Result<BTreeSet<&'static str>> {
    let mut registered = BTreeSet::from(REPOSITORIES);
    for name in REPOSITORIES {
        register(name, false).await?;
    }
    // Not together with removals: nobody would know whether a restore that was cut off has undone one.
    if settings.has_jobs {
        run_jobs(settings).await?;
    }
    while next_turn(15_000, settings.calm_at).await {
        let name = REPOSITORIES[1];
        if random::chance(50) {
            request_rebuild(ShardId(random::index(settings.shards as usize) as u32)).await?;
        } else if registered.contains(name) && random::chance(25) && !settings.has_damage {
            renew_after_backup(name).await?;
        } else {
            let removed = !registered.insert(name) && registered.remove(name);
            register(name, removed).await?;
        }
    }
    // Last of all, so that no push fills the stream up to the rebuild's target again.
    if !settings.has_jobs && !settings.has_damage && random::chance(15) {
        pause(Duration::from_millis(500)).await;
        faults::lose_records_after_manifest(&mut world());
        request_rebuild(ShardId(0)).await?;
        pause(Duration::from_secs(1)).await;
        world().network.traps.clear();
    }
    Ok(registered)
}

/// The generations as the object store has them.
pub async fn generations(settings: Settings) -> Result<Generations> {
    Ok(Generations::read(&operator().store(), settings.shards).await?)
}

/// Makes a second generation, from the stream, the served segments or a backup; switches to and fro; drops one; and begins again.
async fn run_jobs(settings: Settings) -> Result<()> {
    let mut snapshots = Vec::new();
    while next_turn(4_000, settings.calm_at).await {
        let all = generations(settings).await?;
        let other = all.following().into_iter().find(|it| *it != all.served());
        let task = match (other.map(|it| it.generation.0), random::number(0..=5)) {
            (_, 0) | (None, 1) => {
                snapshots.extend(take_snapshot().await?);
                continue;
            }
            (None, 2 | 3) => {
                restore(&snapshots).await?;
                continue;
            }
            (None, way) => Task::StartGeneration(StartGeneration {
                from_segments: way == 5,
                shards: settings.shards * 2,
                ..Default::default()
            }),
            (Some(generation), 1 | 2) => Task::DropGeneration(NamedGeneration { generation }),
            (Some(generation), _) => {
                Task::SwitchGeneration(SwitchGeneration { generation, force: false })
            }
        };
        run_job(task).await?;
    }
    Ok(())
}

async fn take_snapshot() -> Result<Option<Backup>> {
    let from_ms = kernel::true_ms();
    let name = format!("at-{from_ms}");
    let task = Task::CreateSnapshot(CreateSnapshot { name: name.clone(), ..Default::default() });
    if run_job(task).await?.is_none() {
        return Ok(None);
    }
    let snapshot =
        operator().store().snapshots().get(&name).await?.context("a snapshot is gone")?;
    let world = &mut *world();
    snapshot.manifests.iter().for_each(|manifest| world.checker.pin(&world.bucket, manifest));
    Ok(Some((name, from_ms..=kernel::true_ms())))
}

async fn restore(snapshots: &[Backup]) -> Result<()> {
    let past_ms = kernel::true_ms() - random::number(0..=kernel::now().as_millis() as u64) as i64;
    let (name, times) = random::pick(&[snapshots, &[(String::new(), past_ms..=past_ms)]].concat());
    let at_ms = if name.is_empty() { past_ms } else { 0 };
    if let Some(done) =
        run_job(Task::Restore(Restore { name, at_ms, ..Default::default() })).await?
    {
        world().checker.check_restored(Generation(done.generation), &times);
    }
    Ok(())
}

/// `None` when the job is refused, fails, is lost or takes long.
async fn run_job(task: Task) -> Result<Option<Outcome>> {
    let (cluster, what) = (operator().cluster(), format!("{task:?}"));
    trace::note(format_args!("OPERATOR {what}"));
    let Ok(Job { id, .. }) = cluster.submit(task).await else { return Ok(None) };
    for _ in 0..20 {
        pause(Duration::from_millis(400)).await;
        let Some(job) = cluster.get::<Job>(&id).await? else { break };
        if job.value.ended_at_ms > 0 {
            let kind = what.split('(').next().unwrap_or_default();
            return Ok(job.value.outcome.inspect(|_| trace::count(format_args!("job {kind}"))));
        }
    }
    Ok(None)
}

/// Adds or removes a repository. Returns once the object store has that, since until then it may be lost.
async fn register(name: &str, removed: bool) -> Result<()> {
    trace::note(format_args!("OPERATOR {} {name}", if removed { "removes" } else { "adds" }));
    let (replicator, source) = (operator().replicator(), Repository::source(name));
    let history_depth = if world().commits.is_enabled { u32::MAX } else { 0 };
    let wanted = Registration {
        name: name.to_owned(),
        source,
        removed,
        history_depth,
        ..Default::default()
    };
    loop {
        let num_losses = world().etcd.num_losses;
        let found = replicator.find_registration(name).await?;
        let put = replicator.put_registration(&found, wanted.clone()).await?;
        replicator.back_up_registration(name).await?;
        if put.is_some() && world().etcd.num_losses == num_losses {
            return Ok(());
        }
    }
}

/// Removes a repository and adds it again. Then coordination is restored from a backup that has only the removal.
async fn renew_after_backup(name: &str) -> Result<()> {
    register(name, true).await?;
    world().etcd.back_up();
    register(name, false).await?;
    pause(random::millis(1..=2_000)).await;
    Ok(faults::restore_unattended(&mut world())?)
}

async fn request_rebuild(shard: ShardId) -> Result<()> {
    let head = match operator().store().shard(Generation::FIRST, shard).head().await {
        Err(StoreError::ManifestCorrupt { .. }) => return Ok(()),
        head => head?,
    };
    let number = head.map_or(0, |head| head.manifest.last_rebuild().0) + 1;
    trace::note(format_args!("OPERATOR requests rebuild {number} of shard {shard}"));
    let request =
        RebuildRequest { shard: shard.0, number, at_ms: ax_model::now_ms(), reason: String::new() };
    operator().cluster().put(&request, Expect::Any, None).await?;
    Ok(())
}

pub fn operator() -> Process {
    Process { id: "operator".into(), machine: None }
}
