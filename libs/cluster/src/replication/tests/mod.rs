mod memory;

use super::*;
use crate::{IngestCheckpoint, PutOutcome, Registration};
use ax_coordination::Expect;
use ax_proto::cluster::{BranchPosition, Overtaken, PendingEmission};
use ax_store::RetryPolicy;
use memory::Memory;
use object_store::memory::InMemory;
use std::sync::Arc;

/// Long ago: nothing was replaced before.
const NEVER: i64 = 0;

struct Fixture {
    memory: Arc<Memory>,
    replicator: Replicator,
}

impl Fixture {
    fn new() -> Self {
        let store = Store::over(Arc::new(InMemory::new()), RetryPolicy::without_waits(4));
        let memory = Arc::new(Memory::default());
        let replicator = Replicator::new(Cluster::new(memory.clone()), store);
        Self { memory, replicator }
    }

    /// What the leader does; `is_older` once coordination lost its data.
    async fn compare(&self, is_older: bool) -> u64 {
        let checkpoints =
            self.replicator.differences::<IngestCheckpoint>(false, NEVER).await.unwrap();
        let registrations =
            self.replicator.differences::<Registration>(is_older, NEVER).await.unwrap();
        let missing = registrations.num_missing() + checkpoints.num_missing();
        self.replicator.reconcile(registrations).await.unwrap();
        self.replicator.reconcile(checkpoints).await.unwrap();
        missing
    }

    async fn register(&self, name: &str, source: &str) -> Registration {
        let found = self.replicator.find_registration(name).await.unwrap();
        let wanted = registration(name, source);
        self.replicator.put_registration(&found, wanted).await.unwrap().expect("nobody else writes")
    }

    async fn remove(&self, name: &str) {
        let found = self.replicator.find_registration(name).await.unwrap();
        let Some(current) = found.value.clone() else { return };
        let removed = Registration { removed: true, ..current };
        self.replicator
            .put_registration(&found, removed)
            .await
            .unwrap()
            .expect("nobody else writes");
    }

    /// The source of each registration in coordination.
    async fn registered(&self) -> Vec<(String, String)> {
        let all = self.replicator.cluster.list::<Registration>().await.unwrap().into_iter();
        all.map(|current| (current.value.name, current.value.source)).collect()
    }

    /// Writes as a release that knows no numbers.
    async fn put_old<R: Record>(&self, record: &R) {
        let put = self.replicator.cluster.put(record, Expect::Any, None).await.unwrap();
        assert!(matches!(put, PutOutcome::Done(_)));
    }
}

fn registration(name: &str, source: &str) -> Registration {
    Registration { name: name.into(), source: source.into(), ..Default::default() }
}

fn checkpoint(name: &str, tree: &str, at_ms: i64) -> IngestCheckpoint {
    let branch = BranchPosition { tree: tree.into(), ..Default::default() };
    let (branches, log_id) = (vec![branch], "log".into());
    IngestCheckpoint { name: name.into(), branches, log_id, at_ms, ..Default::default() }
}

fn pairs(all: &[(&str, &str)]) -> Vec<(String, String)> {
    all.iter().map(|(name, source)| ((*name).into(), (*source).into())).collect()
}

#[test]
fn the_numbers_of_a_record_decide() {
    let at = |number| Some(RecordVersion { number, is_gone: false });
    let gone = |number| Some(RecordVersion { number, is_gone: true });
    for (current, backup, action) in [
        (None, None, Action::None),
        (None, at(5), Action::Restore),
        (None, gone(5), Action::None),
        (Some(5), None, Action::BackUp),
        (Some(5), at(4), Action::BackUp),
        (Some(5), at(5), Action::None),
        (Some(5), at(6), Action::Restore),
        (Some(5), gone(4), Action::BackUp),
        (Some(5), gone(6), Action::Delete),
        (Some(0), None, Action::AssignNumber),
        (Some(0), at(5), Action::AssignNumber),
    ] {
        assert_eq!(decide(current, backup, false), action, "{current:?} {backup:?}");
        let from_backup = match (current, backup) {
            (Some(0), Some(_)) => Action::Restore,
            _ => action,
        };
        assert_eq!(decide(current, backup, true), from_backup, "{current:?} {backup:?}");
    }
}

#[tokio::test]
async fn lost_data_comes_back() {
    let fixture = Fixture::new();
    fixture.register("a", "/a").await;
    fixture.register("b", "/b").await;
    let saved = fixture.replicator.save_checkpoint(checkpoint("a", "1", 5), None).await.unwrap();
    fixture.compare(false).await;
    fixture.memory.restore(Default::default());
    // Ingest reads on before anybody restored anything.
    let loaded = fixture.replicator.load_checkpoint("a").await.unwrap().unwrap();
    assert_eq!((Some(loaded.number), loaded.at_ms), (saved, 5));
    assert!(fixture.replicator.has_registration_backup("a").await.unwrap(), "so it is no orphan");
    assert!(fixture.replicator.find_registration("b").await.unwrap().is_lost());
    assert_eq!(fixture.compare(true).await, 2, "the checkpoint is there again");
    assert_eq!(fixture.registered().await, pairs(&[("a", "/a"), ("b", "/b")]));
    assert_eq!(fixture.compare(false).await, 0);
}

#[tokio::test]
async fn a_backup_is_brought_up_to_date() {
    let fixture = Fixture::new();
    fixture.put_old(&registration("a", "/old")).await;
    let older = fixture.memory.backup(); // of a release without numbers
    fixture.compare(true).await;
    fixture.register("b", "/b").await;
    fixture.compare(false).await;
    let old = fixture.memory.backup();
    fixture.remove("b").await;
    fixture.replicator.forget_registration("b").await.unwrap();
    fixture.register("a", "/new").await;
    fixture.register("c", "/c").await;
    fixture.compare(false).await;
    for backup in [old, older] {
        fixture.memory.restore(backup);
        fixture.compare(true).await;
        assert_eq!(fixture.registered().await, pairs(&[("a", "/new"), ("c", "/c")]));
    }
}

#[tokio::test]
async fn a_release_without_numbers_is_taken_over() {
    let fixture = Fixture::new();
    fixture.put_old(&registration("a", "/a")).await;
    fixture.put_old(&checkpoint("a", "1", 5)).await;
    assert_eq!(fixture.compare(true).await, 0);
    assert_eq!(fixture.compare(false).await, 0);
    fixture.memory.restore(Default::default());
    fixture.compare(true).await;
    assert_eq!(fixture.registered().await, pairs(&[("a", "/a")]));
    let loaded = fixture.replicator.load_checkpoint("a").await.unwrap().unwrap();
    let write = loaded.write;
    assert_eq!(loaded, IngestCheckpoint { number: 1, write, ..checkpoint("a", "1", 5) });
    // While releases are mixed: its registration is the last word, its checkpoint one of two.
    fixture.put_old(&registration("a", "/other")).await;
    fixture.put_old(&checkpoint("a", "2", 9)).await;
    fixture.compare(false).await;
    fixture.memory.restore(Default::default());
    fixture.compare(true).await;
    assert_eq!(fixture.registered().await, pairs(&[("a", "/other")]));
    let loaded = fixture.replicator.load_checkpoint("a").await.unwrap().unwrap();
    let begun = PendingEmission {
        branches: checkpoint("a", "1", 5).branches,
        ..PendingEmission::default()
    };
    assert_eq!((loaded.branches[0].tree.as_str(), loaded.pending), ("2", vec![begun]));
}

#[tokio::test]
async fn a_removal_killed_between_its_writes_stays_one() {
    let fixture = Fixture::new();
    fixture.register("a", "/a").await;
    fixture.compare(false).await;
    fixture.remove("a").await;
    let before = fixture.memory.backup();
    fixture.replicator.forget_registration("a").await.unwrap();
    fixture.memory.restore(before); // as if it had not come to its second write
    assert_eq!(fixture.compare(false).await, 0);
    assert_eq!(fixture.registered().await, []);
    fixture.register("a", "/again").await;
    fixture.compare(false).await;
    assert_eq!(fixture.registered().await, pairs(&[("a", "/again")]));
    fixture.memory.restore(Default::default());
    fixture.compare(true).await;
    assert_eq!(fixture.registered().await, pairs(&[("a", "/again")]));
}

#[tokio::test]
async fn a_removal_from_a_backup_spares_a_later_registration() {
    let fixture = Fixture::new();
    fixture.register("a", "/a").await;
    fixture.remove("a").await;
    let backup = fixture.memory.backup();
    fixture.register("a", "/again").await;
    fixture.compare(false).await;
    fixture.memory.restore(backup);
    fixture.replicator.forget_registration("a").await.unwrap();
    fixture.compare(true).await;
    assert_eq!(fixture.registered().await, pairs(&[("a", "/again")]));
}

#[tokio::test]
async fn one_writer_has_the_next_checkpoint() {
    let fixture = Fixture::new();
    let replicator = &fixture.replicator;
    let first = replicator.save_checkpoint(checkpoint("a", "1", 1), None).await.unwrap();
    assert_eq!(first, Some(1));
    assert_eq!(replicator.save_checkpoint(checkpoint("a", "x", 1), None).await.unwrap(), None);
    replicator.load_checkpoint("a").await.unwrap(); // from now on this process relies on the copy
    let backup = fixture.memory.backup();
    assert_eq!(replicator.save_checkpoint(checkpoint("a", "2", 2), first).await.unwrap(), Some(2));
    let same = replicator.save_checkpoint(checkpoint("a", "2", 2), first).await.unwrap();
    assert_eq!(same, None, "whoever wrote the same is another one");
    // An old copy is found out by the first write that rests on it.
    fixture.memory.restore(backup);
    let old = replicator.load_checkpoint("a").await.unwrap().unwrap();
    assert_eq!(old.number, 1);
    assert_eq!(replicator.save_checkpoint(checkpoint("a", "x", 3), Some(1)).await.unwrap(), None);
    let newest = replicator.load_checkpoint("a").await.unwrap().unwrap();
    assert_eq!((newest.number, newest.branches[0].tree.as_str()), (2, "2"));
    assert!(!replicator.drop_checkpoint("a", 1).await.unwrap());
    assert!(replicator.drop_checkpoint("a", 2).await.unwrap());
    assert_eq!(replicator.load_checkpoint("a").await.unwrap(), None);
    assert_eq!(replicator.save_checkpoint(checkpoint("a", "4", 4), None).await.unwrap(), Some(4));
}

#[tokio::test]
async fn an_old_copy_that_was_begun_is_not_taken_up() {
    let fixture = Fixture::new();
    let mut begun = checkpoint("a", "1", 1);
    begun.pending.push(PendingEmission::default());
    let first = fixture.replicator.save_checkpoint(begun, None).await.unwrap();
    let backup = fixture.memory.backup();
    fixture.replicator.save_checkpoint(checkpoint("a", "2", 2), first).await.unwrap();
    fixture.memory.restore(backup);
    let loaded = fixture.replicator.load_checkpoint("a").await.unwrap().unwrap();
    assert_eq!(loaded.branches[0].tree, "2", "an emission may go on without a write before it");
}

/// A new process does not trust a stale copy left by a full coordination store, which would make it
/// emit everything again.
#[tokio::test]
async fn a_process_that_begins_relies_on_no_old_copy() {
    let fixture = Fixture::new();
    let replicator = &fixture.replicator;
    let first = replicator.save_checkpoint(checkpoint("a", "1", 1), None).await.unwrap();
    let backup = fixture.memory.backup();
    replicator.save_checkpoint(checkpoint("a", "2", 2), first).await.unwrap();
    fixture.memory.restore(backup);
    let loaded = replicator.load_checkpoint("a").await.unwrap().unwrap();
    assert_eq!((loaded.number, loaded.at_ms), (2, 2));
}

/// A record that is written during a comparison is not reported as lost.
#[tokio::test]
async fn what_is_written_during_a_comparison_is_not_lost() {
    let fixture = Fixture::new();
    fixture.replicator.save_checkpoint(checkpoint("a", "1", 1), None).await.unwrap();
    let before = fixture.memory.backup();
    fixture.replicator.save_checkpoint(checkpoint("a", "2", 2), Some(1)).await.unwrap();
    fixture.replicator.save_checkpoint(checkpoint("b", "1", 1), None).await.unwrap();
    fixture.memory.list_early(before.clone());
    assert_eq!(fixture.compare(false).await, 0);
    fixture.memory.restore(before);
    assert_eq!(fixture.compare(false).await, 2);
}

/// A writer that read an old backup cannot reuse a version number, even if that version has since
/// been deleted.
#[tokio::test]
async fn a_number_of_long_ago_is_not_used_again() {
    let fixture = Fixture::new();
    let replicator = &fixture.replicator;
    replicator.save_checkpoint(checkpoint("a", "1", 1), None).await.unwrap();
    replicator.load_checkpoint("a").await.unwrap(); // from now on this process relies on the copy
    let backup = fixture.memory.backup();
    for (at, known) in [(2, 1), (3, 2)] {
        replicator.save_checkpoint(checkpoint("a", "2", at), Some(known)).await.unwrap().unwrap();
    }
    replicator.differences::<IngestCheckpoint>(false, i64::MAX).await.unwrap();
    fixture.memory.restore(backup);
    let old = replicator.load_checkpoint("a").await.unwrap().unwrap();
    assert_eq!((old.number, old.at_ms), (1, 1));
    assert_eq!(replicator.save_checkpoint(old, Some(1)).await.unwrap(), None);
    assert_eq!(replicator.load_checkpoint("a").await.unwrap().unwrap().at_ms, 3);
}

/// Also while coordination has lost them, or came back from a backup.
#[tokio::test]
async fn all_checkpoints_are_the_newest_wherever_they_stand() {
    let fixture = Fixture::new();
    let replicator = &fixture.replicator;
    for name in ["gone", "known", "later"] {
        replicator.save_checkpoint(checkpoint(name, "1", 1), None).await.unwrap();
    }
    fixture.put_old(&checkpoint("unnumbered", "1", 1)).await;
    let backup = fixture.memory.backup();
    replicator.save_checkpoint(checkpoint("later", "2", 2), Some(1)).await.unwrap();
    assert!(replicator.drop_checkpoint("gone", 1).await.unwrap());
    let all = async || {
        let all = replicator.all_checkpoints().await.unwrap().into_iter();
        let mut all: Vec<_> = all.map(|found| (found.name, found.at_ms)).collect();
        all.sort();
        all
    };
    let wanted =
        [("known", 1), ("later", 2), ("unnumbered", 1)].map(|(name, at)| (name.into(), at));
    assert_eq!(all().await, wanted);
    fixture.memory.restore(backup);
    assert_eq!(all().await, wanted);
    fixture.memory.restore(Default::default());
    assert_eq!(all().await, wanted[..2]);
}

#[tokio::test]
async fn a_checkpoint_that_a_full_coordination_store_missed_is_trusted_only_by_its_writer() {
    let Fixture { memory, replicator: writer } = Fixture::new();
    let set_full = |is_full| memory.is_full.store(is_full, std::sync::atomic::Ordering::Relaxed);
    let load = async |by: &Replicator| by.load_checkpoint_to_emit("a").await.unwrap();
    let restarted = || Replicator::new(writer.cluster.clone(), writer.store.clone());
    set_full(true);
    assert!(writer.load_checkpoint_to_emit("a").await.is_err(), "a new repository waits");
    set_full(false);
    assert_eq!(load(&writer).await, None);
    writer.save_checkpoint(checkpoint("a", "1", 1), None).await.unwrap().unwrap();
    set_full(true);
    assert!(!load(&restarted()).await.unwrap().lost, "nothing was emitted yet");
    writer.save_checkpoint(checkpoint("a", "2", 2), Some(1)).await.unwrap().unwrap();
    assert!(!load(&writer).await.unwrap().lost);
    assert!(load(&restarted()).await.unwrap().lost);

    // The bucket loses everything, and coordination has only the first checkpoint.
    set_full(false);
    let empty = Store::over(Arc::new(InMemory::new()), RetryPolicy::without_waits(4));
    let after = Replicator::new(writer.cluster.clone(), empty.clone());
    let old = load(&after).await.unwrap();
    assert_eq!((old.number, old.lost), (1, true));
    after.save_checkpoint(checkpoint("a", "3", 3), Some(1)).await.unwrap().unwrap();
    assert!(!load(&Replicator::new(writer.cluster.clone(), empty)).await.unwrap().lost);
}

/// A note that the coordination store rejected is delivered later, exactly once.
#[tokio::test]
async fn a_note_that_coordination_refused_comes_later_and_once() {
    let fixture = Fixture::new();
    let replicator = &fixture.replicator;
    let compare = async || {
        let differences = replicator.differences::<Overtaken>(false, NEVER).await.unwrap();
        replicator.reconcile(differences).await.unwrap();
        let noted = replicator.cluster.get::<Overtaken>("a").await.unwrap();
        noted.map(|noted| noted.value.takeover)
    };
    for takeover in [7, 8] {
        replicator.note_overtaken("a", takeover).await.unwrap();
        fixture.memory.restore(Default::default()); // as if it had never come
        assert_eq!(compare().await, Some(takeover));
        replicator.forget_overtaken("a").await.unwrap();
        assert_eq!(compare().await, None);
    }
}

/// Any order of writes, losses, backups and comparisons: what was acknowledged and compared comes back, and
/// no checkpoint is written over one that its writer does not know.
#[tokio::test]
async fn in_any_order() {
    for seed in 1..40 {
        let fixture = Fixture::new();
        let mut draws = Draws(seed);
        let mut committed = Vec::new();
        let mut backup = fixture.memory.backup();
        let (mut last_saved, mut loaded) = (0, None);
        for step in 1..60 {
            let name = ["a", "b", "c"][draws.below(3)];
            match draws.below(9) {
                0 | 1 => drop(fixture.register(name, &format!("/{step}")).await),
                2 => {
                    fixture.remove(name).await;
                    fixture.replicator.forget_registration(name).await.unwrap();
                    fixture.compare(false).await;
                    committed = fixture.registered().await;
                }
                3 => {
                    fixture.compare(false).await;
                    committed = fixture.registered().await;
                    backup = fixture.memory.backup();
                }
                4 => {
                    fixture.memory.restore(if draws.below(2) == 0 {
                        Default::default()
                    } else {
                        backup.clone()
                    });
                    fixture.compare(true).await;
                    assert_eq!(fixture.registered().await, committed, "seed {seed}, step {step}");
                }
                5 => loaded = fixture.replicator.load_checkpoint("x").await.unwrap(),
                6 => {
                    let expected = loaded.as_ref().map(|loaded: &IngestCheckpoint| loaded.number);
                    let saved = checkpoint("x", "tree", step);
                    let saved = fixture.replicator.save_checkpoint(saved, expected).await.unwrap();
                    let known = loaded.as_ref().map_or(0, |loaded| loaded.at_ms);
                    assert_eq!(saved.is_some(), known == last_saved, "seed {seed}, step {step}");
                    last_saved = if saved.is_some() { step } else { last_saved };
                }
                _ => {
                    fixture.compare(false).await;
                    committed = fixture.registered().await;
                }
            }
        }
    }
}

/// Numbers drawn from a seed.
struct Draws(u64);

impl Draws {
    fn below(&mut self, limit: u64) -> usize {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from((self.0 >> 33) % limit).unwrap()
    }
}
