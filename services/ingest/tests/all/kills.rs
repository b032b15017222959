//! Kills a process before and after each step takes effect. The next process must repair
//! everything.

use crate::support::{Fixture, killed, set, three_states};
use ax_ingest::Outcome;

#[tokio::test(flavor = "multi_thread")]
async fn emission_recovers_from_a_kill_at_every_step() {
    let (repo, [a, b, c]) = three_states();
    for (first_import, last_lands) in [(true, true), (true, false), (false, true), (false, false)] {
        let mut num_kills = 0;
        for n in 0.. {
            let fixture = Fixture::new(repo.path());
            if !first_import {
                set(&repo, &a);
                fixture.sync().await;
            }
            set(&repo, &b);
            let was_killed = killed(&fixture, n, last_lands).await;
            num_kills += i64::from(was_killed);
            // The replayed stream must match the branch, whether it stayed, advanced or was reset.
            for then in [[&c, &b, &a], [&b, &a, &c], [&a, &c, &b]][n as usize % 3] {
                set(&repo, then);
                fixture.check(&repo).await;
            }
            if !was_killed {
                break;
            }
        }
        assert!(num_kills > 5, "intent, several batches, record, checkpoint: {num_kills}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn emission_recovers_from_two_consecutive_kills() {
    let (repo, [a, b, c]) = three_states();
    for n in 0..12 {
        let fixture = Fixture::new(repo.path());
        set(&repo, &a);
        fixture.sync().await;
        set(&repo, &b);
        killed(&fixture, n, true).await;
        set(&repo, &c);
        killed(&fixture, 11 - n, n % 2 == 0).await;
        set(&repo, &a); // as the checkpoint has it, yet not as the stream has it
        fixture.check(&repo).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn removal_recovers_from_a_kill_at_every_step() {
    let (repo, [a, ..]) = three_states();
    set(&repo, &a);
    for n in 0.. {
        let mut fixture = Fixture::new(repo.path());
        fixture.sync().await;
        fixture.registration.removed = true;
        fixture.records.register(fixture.registration.clone());
        let was_killed = killed(&fixture, n, n % 2 == 0).await;
        assert_eq!(fixture.sync().await.outcome, Outcome::Removed);
        assert!(fixture.fold().versions(&fixture.name()).is_empty());
        if !was_killed {
            assert!(n > 3, "paths, the repository, checkpoint, registration");
            break;
        }
    }
}

/// A repository that is registered again during its removal must be imported completely.
#[tokio::test(flavor = "multi_thread")]
async fn repository_can_be_registered_again_after_any_step_of_a_removal() {
    let (repo, [a, ..]) = three_states();
    set(&repo, &a);
    for n in 0.. {
        let mut fixture = Fixture::new(repo.path());
        fixture.sync().await;
        fixture.registration.removed = true;
        fixture.records.register(fixture.registration.clone());
        let was_killed = killed(&fixture, n, n % 2 == 0).await;
        fixture.registration.removed = false;
        fixture.check(&repo).await;
        if !was_killed {
            assert!(n > 4, "intent, paths, the repository, checkpoint, registration");
            break;
        }
    }
}
