//! One run: a cluster starts, works under faults for a while, is left alone, and has to become right.

use crate::monitors;
use crate::{
    damage,
    faults::Fault,
    invariants::{self, Files},
    kernel, mirrors, network, operator,
    process::{self, Machine},
    random,
    repository::Repository,
    trace,
    world::{pause, world},
};
use anyhow::Result;
use ax_cluster::Role;
use ax_store::Compression;
use std::time::Duration;

/// The bound of I14: so long after the faults, everything has to be right.
const RECOVERY: Duration = Duration::from_secs(120);
/// How often leases expire, late requests arrive and processes start.
const TICK: Duration = Duration::from_millis(200);
pub const REPOSITORIES: [&str; 2] = ["alpha", "beta"];

/// What differs between the clusters of two seeds.
#[derive(Debug, Clone, Copy)]
pub struct Settings {
    pub shards: u32,
    pub batch_records: usize,
    pub fan_in: usize,
    pub compression: Compression,
    /// When the faults end.
    pub calm_at: Duration,
    /// Whether the operator works with snapshots and generations.
    pub has_jobs: bool,
    pub retention: Duration,
    /// Whether the bucket loses data and disks fill up.
    pub has_damage: bool,
}

/// Names a run.
#[derive(Debug, Clone, Copy)]
pub struct Seed {
    pub number: u64,
    /// It runs the damage scenario.
    pub damage: bool,
}

/// Runs a seed in the current folder, and ends the process.
pub fn run(seed: Seed, is_printed: bool) -> ! {
    kernel::start(seed.number);
    random::start(seed.number);
    trace::start(is_printed);
    // This thread may have drawn the keys of its hash tables already, from the real system.
    world().commits.is_enabled = !seed.damage && seed.number.is_multiple_of(5);
    world().mirrors.is_enabled = !seed.damage && seed.number % 10 == 6;
    kernel::before_fetch(mirrors::connect);
    kernel::spawn("scenario", move || {
        let played = process::runtime("scenario").block_on(play(seed.damage));
        trace::end(played.err().map(|error| format!("scenario: {error:#}")))
    });
    loop {
        std::thread::park();
    }
}

async fn play(has_damage: bool) -> Result<()> {
    let settings = build_cluster(has_damage);
    if world().commits.is_enabled {
        monitors::add_monitor().await?;
    }
    tokio::spawn(tick(settings));
    let repositories = REPOSITORIES.into_iter().map(Repository::create);
    let mut repositories = repositories.collect::<Result<Vec<_>>>()?;
    let (registered, (), ()) = futures::try_join!(
        operator::run(settings),
        push(&mut repositories, settings.calm_at),
        inject_faults(settings)
    )?;
    repositories.retain(|repository| registered.contains(repository.name.as_str()));
    settle(settings, &repositories).await?;
    // A cluster that only looks right, as with a halted indexer, does not get past this.
    repositories.iter_mut().try_for_each(Repository::push)?;
    settle(settings, &repositories).await
}

fn build_cluster(has_damage: bool) -> Settings {
    let mut settings = Settings {
        shards: random::pick(&[1, 1, 1, 2, 2]),
        batch_records: random::pick(&[3, 1_000, 1_000]),
        has_jobs: random::chance(30) && !has_damage,
        has_damage,
        retention: Duration::from_secs(random::pick(&[0, 0, 20])),
        fan_in: random::pick(&[3, 4, 8]),
        compression: random::pick(&[Compression::None, Compression::default()]),
        calm_at: Duration::from_secs(random::pick(&[8, 8, 8, 12, 12, 12, 12, 20, 20, 20, 30, 70])),
    };
    if world().mirrors.is_enabled {
        settings.calm_at += Duration::from_secs(15); // Rebalancing starts after ten seconds.
    }
    trace::note(format_args!("{settings:?}"));
    let roles = [Role::Coordinator, Role::Indexer, Role::Ingest, Role::Query];
    let mut world = world();
    let has_mirrors = world.mirrors.is_enabled;
    let rare_count = |role| if role == Role::Ingest && has_mirrors { 3 } else { 1 };
    let roles = roles
        .into_iter()
        .flat_map(|role| vec![role; random::pick(&[rare_count(role), 2, 2, 2, 3])]);
    world.machines = roles.enumerate().map(|(number, role)| Machine::new(number, role)).collect();
    world.stream.create(settings.shards);
    world.checker.retention = settings.retention;
    world.checker.history = has_damage.then(Default::default);
    settings
}

async fn tick(settings: Settings) {
    loop {
        pause(TICK).await;
        let mut world = world();
        world.etcd.expire_leases();
        if random::chance(3) {
            world.etcd.back_up();
        }
        if settings.has_damage {
            damage::update_disks(&world);
            if random::chance(6) {
                world.bucket.back_up();
            }
        }
        network::deliver_late(&mut world);
        world.machines.iter_mut().for_each(|machine| machine.start_if_due(settings));
    }
}

async fn push(repositories: &mut [Repository], until: Duration) -> Result<()> {
    while next_turn(2_500, until).await {
        repositories[random::index(repositories.len())].push()?;
    }
    Ok(())
}

async fn inject_faults(settings: Settings) -> Result<()> {
    let mix = if settings.has_damage {
        Fault::draw_mix_with_damage()
    } else if world().mirrors.is_enabled {
        Fault::draw_mix_with_mirrors()
    } else {
        Fault::draw_mix()
    };
    let (until, longest_gap_ms) = (settings.calm_at, random::pick(&[1_500, 3_000, 6_000]));
    while next_turn(longest_gap_ms, until).await {
        let left = until.saturating_sub(kernel::now());
        random::pick(&mix).inject(&mut world(), left + Duration::from_secs(5))?;
    }
    world().network.traps.clear();
    Ok(())
}

/// Waits for a random time. False once `until` is reached.
pub async fn next_turn(longest_ms: u64, until: Duration) -> bool {
    pause(random::millis(1..=longest_ms).min(until.saturating_sub(kernel::now()))).await;
    kernel::now() < until
}

/// Waits until every query node answers with exactly the files of the repositories.
async fn settle(settings: Settings, repositories: &[Repository]) -> Result<()> {
    trace::note("SETTLING");
    let mut files = Files::new();
    for Repository { name, files: blobs, .. } in repositories {
        files.extend(blobs.iter().map(|(path, id)| (format!("{name}/{path}"), id.to_string())));
    }
    let deadline = kernel::now() + RECOVERY;
    loop {
        pause(2 * TICK).await;
        let generations = operator::generations(settings).await?;
        let checked = invariants::check_settled(&world(), &generations, &files);
        let checked = checked.and_then(|()| mirrors::check_settled(&world(), repositories));
        match checked.and_then(|()| monitors::check_settled(&world(), repositories)) {
            Ok(()) => return Ok(()),
            Err(violation) if kernel::now() > deadline => trace::end(Some(violation.to_string())),
            Err(_) => {}
        }
    }
}
