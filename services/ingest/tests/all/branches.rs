//! Branches are created, moved, swapped and deleted, with kills in between. The index must match
//! git, and only differences are emitted.

use crate::support::{Fixture, Repo, killed};
use rand::{Rng as _, SeedableRng as _, rngs::StdRng};

/// The initial number of files.
const FILES: u32 = 12;

fn repository() -> Repo {
    let repo = Repo::new();
    for n in 0..FILES {
        repo.write(&format!("d{}/f{n}", n % 3), format!("{n}\n"));
    }
    repo.commit("first");
    repo
}

#[tokio::test(flavor = "multi_thread")]
async fn new_branch_emits_only_its_difference_from_the_nearest_branch() {
    let repo = repository();
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    repo.git(&["checkout", "-q", "-b", "release"]);
    for n in 0..6 {
        repo.write(&format!("only/{n}"), "of the release\n");
    }
    repo.commit("release");
    assert_eq!(fixture.check(&repo).await.files_emitted, 6);
    repo.git(&["checkout", "-q", "-b", "fix"]);
    repo.write("d0/f0", "fixed\n").commit("fix");
    assert_eq!(fixture.check(&repo).await.files_emitted, 1, "release is nearer than main");
    repo.git(&["checkout", "-q", "main"]);
    repo.git(&["branch", "-q", "-D", "release"]);
    assert_eq!(fixture.check(&repo).await.files_emitted, 0, "fix shows all that it did");
    repo.git(&["branch", "-q", "-D", "fix"]);
    assert_eq!(fixture.check(&repo).await.files_emitted, 7);
}

#[tokio::test(flavor = "multi_thread")]
async fn orphan_branch_is_emitted_in_full() {
    let repo = repository();
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    repo.git(&["checkout", "-q", "--orphan", "pages"]);
    repo.git(&["rm", "-rfq", "."]);
    repo.write("index.html", "<p>\n").commit("pages");
    assert_eq!(fixture.check(&repo).await.files_emitted, 1);
    // Reuse a branch name that older documents still carry.
    repo.git(&["branch", "-q", "copy", "main"]);
    fixture.check(&repo).await;
    repo.git(&["branch", "-q", "-D", "copy"]);
    fixture.check(&repo).await;
    repo.git(&["branch", "-q", "copy", "pages"]);
    assert_eq!(fixture.check(&repo).await.files_emitted, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn changing_the_spread_preserves_branches() {
    let repo = repository();
    let mut fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    repo.git(&["branch", "-q", "copy"]);
    fixture.check(&repo).await;
    for spread in [1, 4, 2] {
        fixture.config.default_spread = spread;
        fixture.check(&repo).await;
        repo.git(&["branch", "-q", &format!("of{spread}")]);
        assert_eq!(fixture.check(&repo).await.files_emitted, 0);
        repo.git(&["branch", "-q", "-D", &format!("of{spread}")]);
        assert_eq!(fixture.check(&repo).await.files_emitted, 0);
    }
}

/// Applies one random branch operation.
fn step(repo: &Repo, random: &mut StdRng, n: u32) {
    let branches = repo.branches();
    let any = branches[random.random_range(0..branches.len())].clone();
    let name = ["a", "b", "c", "d"][random.random_range(0..4)];
    let is_known = branches.iter().any(|branch| branch == name);
    repo.git(&["checkout", "-q", "--detach"]);
    match random.random_range(0..6) {
        0 | 1 if !is_known => drop(repo.git(&["branch", "-q", name, &any])),
        2 if branches.len() > 1 => drop(repo.git(&["branch", "-q", "-D", &any])),
        3 if !is_known => drop(repo.git(&["branch", "-q", "-m", &any, name])),
        4 if is_known => drop(repo.git(&["branch", "-q", "-f", name, &any])),
        _ => {
            repo.git(&["checkout", "-q", &any]);
            let file = random.random_range(0..FILES);
            match random.random_bool(0.7) {
                true => drop(repo.write(&format!("d{}/f{file}", file % 3), format!("step {n}\n"))),
                false => drop(repo.write(&format!("new/{}", n % 5), format!("step {}\n", n / 9))),
            }
            repo.commit("step");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn index_matches_git_after_random_branch_changes() {
    for seed in ax_harness::seeds(ax_harness::quick_or_full(2, 6)) {
        let mut random = StdRng::seed_from_u64(seed);
        let repo = repository();
        let fixture = Fixture::new(repo.path());
        fixture.check(&repo).await;
        for n in 0..30 {
            step(&repo, &mut random, n);
            if random.random_bool(0.4) {
                killed(&fixture, random.random_range(0..8), random.random_bool(0.5)).await;
                step(&repo, &mut random, n);
            }
            let checked = std::panic::AssertUnwindSafe(fixture.check(&repo));
            let checked = futures::FutureExt::catch_unwind(checked).await;
            assert!(checked.is_ok(), "seed {seed}, step {n}: {:?}", repo.branches());
        }
    }
}
