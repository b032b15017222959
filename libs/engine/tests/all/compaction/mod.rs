//! Checks the cost model of `docs/internals/compaction.md` with the real policy: simulates large shards and thousands of batches
//! from a seed, and checks the model's bounds after each batch.

mod simulated_shard;
mod workloads;

use ax_engine::MergePolicy;
use simulated_shard::{DOC_BYTES, SimulatedShard};
use workloads::{ALL, Dice, Size, Workload, run};

/// 1 GB of index, then 30,000 batches of 200 KB, which are 5 to 6 times as much.
const SIZE: Size = Size { imported: 50_000, batch: 10, steps: 30_000 };
/// The model's bounds for batches of `batch_bytes`.
struct Bounds {
    policy: MergePolicy,
    batch_bytes: u64,
    speed: u64,
}

impl Bounds {
    /// How often a segment can double from the size of a batch to the largest size.
    fn doublings(&self) -> f64 {
        (self.policy.max_bytes as f64 / self.batch_bytes as f64).log2()
    }

    /// Two neighbours that cannot be merged are together larger than `max_bytes`. The other segments are fewer than
    /// `fan_in`, or each is half of the one before. Others arrive while a merge runs.
    fn num_segments(&self, num_bytes: u64) -> f64 {
        let large = 2.0 * num_bytes as f64 / self.policy.max_bytes as f64;
        let arriving = self.policy.max_bytes as f64 / self.speed as f64;
        large + self.policy.fan_in as f64 + self.doublings() + arriving
    }

    /// A byte is written when it arrives, and at most once each time its segment doubles. To expunge a dead byte, up to
    /// `(1 - d) / d` live ones are written.
    fn write_amplification(&self) -> f64 {
        let dead = self.policy.dead_percent as f64 / 100.0;
        1.0 + self.doublings() + (1.0 - dead) / dead
    }

    /// Dead bytes are of three kinds: known but too few to expunge, not checked yet (with a tenth more that arrive
    /// during a job), and in segments that are too small to be checked.
    fn dead_bytes(&self, num_bytes: u64) -> f64 {
        let percent = self.policy.dead_percent + self.policy.expunge_percent + 10;
        let num_small = self.policy.fan_in as f64 + self.doublings();
        num_bytes as f64 * percent as f64 / 100.0 + self.policy.floor_bytes as f64 * num_small
    }
}

fn check(workload: Workload, policy: &MergePolicy, seed: u64) {
    let (batch_bytes, speed) = (u64::from(SIZE.batch) * DOC_BYTES, workload.speed(SIZE));
    let bounds = Bounds { policy: policy.clone(), batch_bytes, speed };
    let mut shard = SimulatedShard::new(policy.clone(), SIZE.num_keys(), speed);
    run(&mut shard, workload, SIZE, seed, |step, shard| {
        let (segments, most) = (shard.num_segments(), bounds.num_segments(shard.num_bytes()));
        assert!(segments as f64 <= most, "{workload:?} {step}: {segments} segments, not {most}");
        let (dead, most) = (shard.dead_bytes() as f64, bounds.dead_bytes(shard.num_bytes()));
        assert!(dead <= most, "{workload:?} at {step}: {dead} bytes are dead, not {most}");
    });
    let (written, most) = (shard.costs.write_amplification(), bounds.write_amplification());
    assert!(written <= most, "{workload:?}: written {written} times, not {most}");
    assert_eq!(shard.num_live(), shard.num_put(), "{workload:?}: the shard shows what was put");
    shard.finish_merging();
    assert_eq!(shard.num_live(), shard.num_put(), "{workload:?}: and so it does in the end");
}

#[test]
fn every_workload_stays_within_the_bounds_of_the_model() {
    for (seed, workload) in (1..).zip(ALL) {
        check(workload, &MergePolicy::default(), seed);
    }
}

#[test]
fn so_it_does_with_other_parameters() {
    let mut dice = Dice(7);
    for seed in 0..ax_harness::quick_or_full(1, 6) {
        let policy = MergePolicy {
            fan_in: 4 + dice.below(12) as usize,
            floor_bytes: 1 << (20 + dice.below(4)),
            max_bytes: 1 << (27 + dice.below(3)),
            expunge_percent: 10 + u64::from(dice.below(30)),
            dead_percent: 10 + u64::from(dice.below(30)),
        };
        for workload in [Workload::Uniform, Workload::Imports] {
            check(workload, &policy, seed);
        }
    }
}

/// The control case: without expunging, segments near the maximum size retain their dead documents.
#[test]
fn without_checks_dead_documents_pile_up() {
    let never = MergePolicy { expunge_percent: u64::MAX, ..MergePolicy::default() };
    let mut shard = SimulatedShard::new(never, SIZE.num_keys(), Workload::Replace.speed(SIZE));
    run(&mut shard, Workload::Replace, SIZE, 1, |_, _| {});
    assert!(shard.dead_share() > 0.7, "{}", shard.dead_share());
}

/// Segments are rewritten only if documents died.
#[test]
fn a_shard_that_only_grows_is_not_rewritten() {
    let mut shard =
        SimulatedShard::new(MergePolicy::default(), SIZE.num_keys(), Workload::Grow.speed(SIZE));
    run(&mut shard, Workload::Grow, SIZE, 1, |_, _| {});
    assert_eq!(shard.costs.expunged, 0);
    assert!(shard.costs.checked > 0, "it was looked at all the same");
}
