//! Compares the commits that a move of the heads affects with `git rev-list`.

use crate::support::Repo;
use ax_history::{Head, moved_commits};
use gix::ObjectId;
use rand::{SeedableRng, rngs::StdRng, seq::IndexedRandom};
use std::collections::BTreeMap;

fn branches(repo: &Repo, heads: &[Head]) -> BTreeMap<ObjectId, Vec<String>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for (name, head) in heads {
        for id in repo.git(&format!("rev-list {head}")).lines() {
            let names = all.entry(id.parse().unwrap()).or_default();
            if *names != ["main"] {
                names.push(name.clone());
            }
        }
    }
    all
}

#[test]
fn moves_turn_the_old_branches_of_each_commit_into_the_new_ones() {
    let (repo, mut rng) = (Repo::random(1), StdRng::seed_from_u64(1));
    let all: Vec<ObjectId> =
        repo.git("rev-list --all").lines().map(|id| id.parse().unwrap()).collect();
    let (mut heads, mut known) = (Vec::new(), BTreeMap::new());
    for step in 0..30 {
        let names = ["main", "a", "b"].into_iter().take(1 + step % 3);
        let next: Vec<Head> =
            names.map(|name| (name.to_owned(), *all.choose(&mut rng).unwrap())).collect();
        for commit in repo.read(|graph| moved_commits(graph, &heads, &next)).unwrap() {
            assert_eq!(known.insert(commit.id, commit.after).unwrap_or_default(), commit.before);
        }
        known.retain(|_, names| !names.is_empty());
        assert_eq!(known, branches(&repo, &next), "step {step}");
        heads = next;
    }
}
