use super::*;

const EVERY: Duration = Duration::from_secs(10);

fn at(seconds: u64) -> Moment {
    Duration::from_secs(seconds)
}

fn well(took: Duration) -> Ended {
    Ended::Succeeded(Check { took, ..Check::default() })
}

fn scheduler(names: &[&str]) -> Scheduler {
    let backoff = Backoff::new(at(1), at(60));
    let mut scheduler = Scheduler::new(backoff, Lanes { local: 2, remote: 1 });
    for name in names {
        scheduler.set(name, Lane::Local, EVERY, at(0));
    }
    scheduler
}

#[test]
fn one_check_per_interval_and_never_two_at_a_time() {
    let mut s = scheduler(&["a"]);
    assert_eq!(s.take_due(at(0)), ["a"]);
    assert!(s.take_due(at(100)).is_empty(), "still running");
    assert_eq!(s.next_due(), None);
    s.finished("a", well(at(0)), at(100), 0.0);
    assert_eq!(s.next_due(), Some(at(110)));
}

/// A remote's response time does not lengthen its polling interval.
#[test]
fn a_slow_remote_keeps_its_interval() {
    for (took, wait) in [(4, 10), (30, 30)] {
        let mut s = scheduler(&[]);
        s.set("x", Lane::Remote, EVERY, at(0));
        s.take_due(at(0));
        s.finished("x", well(at(took)), at(took), 0.0);
        assert_eq!(s.next_due(), Some(at(took + wait)));
    }
}

#[test]
fn the_longest_overdue_goes_first() {
    let mut s = scheduler(&["a", "b"]);
    s.take_due(at(0));
    s.finished("b", well(at(0)), at(1), 0.0);
    s.finished("a", well(at(0)), at(2), 0.0);
    assert_eq!(s.take_due(at(50)), ["b", "a"]);
}

#[test]
fn a_full_lane_does_not_hold_up_the_other() {
    let mut s = scheduler(&["a", "b", "c"]);
    s.set("x", Lane::Remote, EVERY, at(0));
    s.set("y", Lane::Remote, EVERY, at(0));
    assert_eq!(s.take_due(at(1)), ["a", "b", "x"]);
    assert_eq!(s.next_due(), None, "c and y wait for the end of a step");
    s.finished("a", well(at(0)), at(2), 0.0);
    assert_eq!(s.take_due(at(2)), ["c"]);
    s.finished("x", Ended::Failed, at(3), 0.0);
    assert_eq!(s.take_due(at(3)), ["y"]);
}

/// Clones cannot occupy every slot, so pushes to other remotes do not wait for them.
#[test]
fn first_imports_keep_no_push_waiting() {
    let mut s = scheduler(&[]);
    s.set("known", Lane::Remote, EVERY, at(0));
    assert_eq!(s.take_due(at(0)), ["known"]);
    s.finished("known", well(at(0)), at(0), 0.0);
    s.set("clone 1", Lane::Remote, EVERY, at(1));
    s.set("clone 2", Lane::Remote, EVERY, at(1));
    assert_eq!(s.take_due(at(1)), ["clone 1"]);
    s.kick("known", at(2));
    assert_eq!(s.take_due(at(2)), ["known"]);
    s.finished("clone 1", Ended::Failed, at(3), 0.0);
    assert_eq!(s.take_due(at(3)), ["clone 2"], "the first one is still new, and waits");
    s.set_new("clone 1", false);
    s.kick("clone 1", at(4));
    assert!(s.take_due(at(4)).is_empty(), "it waits behind the known one");
    s.finished("known", well(at(0)), at(5), 0.0);
    assert_eq!(s.take_due(at(5)), ["clone 1"]);
}

#[test]
fn slow_checks_are_rarer() {
    let mut s = scheduler(&["a"]);
    s.take_due(at(0));
    s.finished("a", well(at(5)), at(5), 0.0);
    assert_eq!(s.next_due(), Some(at(50)));
}

/// The duration of a check on a busy machine tells nothing about the next check.
#[test]
fn one_slow_check_keeps_no_push_waiting() {
    let mut s = scheduler(&["a"]);
    for (took, rest) in [(0, 10), (5, 10), (5, 45), (0, 10)] {
        s.take_due(at(100));
        s.finished("a", well(at(took)), at(100), 0.0);
        assert_eq!(s.next_due(), Some(at(100 + rest)), "{took}");
        s.kick("a", at(100));
    }
}

#[test]
fn thousands_of_quick_checks_share_the_time() {
    let names: Vec<String> = (0..3000).map(|i| i.to_string()).collect();
    let mut s = scheduler(&[]);
    for name in &names {
        s.set(name, Lane::Local, Duration::from_millis(500), at(0));
    }
    let look = Duration::from_micros(150);
    let (mut now, mut busy) = (Duration::ZERO, Duration::ZERO);
    while now < at(100) {
        for name in s.take_due(now) {
            now += look;
            busy += look;
            s.finished(&name, well(look), now, 0.0);
        }
        now = now.max(s.next_due().unwrap());
    }
    assert!(busy > at(2) && busy < at(6), "{busy:?} of 100 s");

    s.set("huge", Lane::Local, EVERY, now);
    assert!(s.take_due(now).contains(&"huge".to_owned()));
    s.finished("huge", well(at(2)), now, 0.0);
    s.retain(|name| name == "huge");
    assert_eq!(s.next_due(), Some(now + MAX_SHARED_WAIT));
}

#[test]
fn a_repository_that_changes_is_checked_more_often() {
    let mut s = scheduler(&[]);
    (0..3000).for_each(|i| s.set(&i.to_string(), Lane::Local, EVERY / 100, at(0)));
    let took = Duration::from_micros(150);
    for now in [at(0), at(4000), at(8000)] {
        (0..3000).for_each(|i| s.finished(&i.to_string(), well(took), now, 0.0));
    }
    let wait = |s: &Scheduler, name: &str| s.repos[name].due - at(8000);
    assert!(wait(&s, "7") > at(9), "{:?}", wait(&s, "7"));
    s.finished(
        "7",
        Ended::Succeeded(Check { took, found_changes: true, is_watched: false }),
        at(8000),
        0.0,
    );
    assert!(wait(&s, "7") < at(1), "{:?}", wait(&s, "7"));
}

#[test]
fn a_watched_repository_is_checked_when_it_changes() {
    let mut s = scheduler(&["a"]);
    let watched = Ended::Succeeded(Check { took: at(0), found_changes: false, is_watched: true });
    s.take_due(at(0));
    s.finished("a", watched, at(0), 1.0);
    assert_eq!(s.next_due(), Some(MIN_THOROUGH), "it may have missed something");
    s.set("a", Lane::Local, EVERY, at(5));
    assert_eq!(s.next_due(), Some(MIN_THOROUGH), "nothing new is known of it");
    s.changed("a", at(5));
    assert_eq!(s.next_due(), Some(EVERY), "it moves all the time");
    s.changed("a", at(40));
    s.take_due(at(40));
    s.changed("a", at(40));
    s.finished("a", watched, at(71), 1.0);
    assert_eq!(s.next_due(), Some(at(71) + EVERY), "it moved during the look");
    s.take_due(at(100));
    s.finished("a", watched, at(100), 1.0);
    s.changed("a", at(130));
    assert_eq!(s.take_due(at(130)), ["a"], "at once");
}

#[test]
fn failures_wait_longer_and_longer() {
    let mut s = scheduler(&["a"]);
    s.set("a", Lane::Local, Duration::ZERO, at(0));
    for (wait, chance) in [(1, 1.0), (2, 1.0), (4, 1.0), (4, 0.0)] {
        s.take_due(at(0));
        s.finished("a", Ended::Failed, at(0), chance);
        assert_eq!(s.next_due(), Some(at(wait)));
        s.kick("a", at(0));
    }
    for _ in 0..40 {
        s.take_due(at(0));
        s.finished("a", Ended::Failed, at(0), 1.0);
        s.kick("a", at(0));
    }
    s.take_due(at(0));
    s.finished("a", Ended::Failed, at(0), 1.0);
    assert_eq!(s.next_due(), Some(at(60)), "the limit holds");
}

#[test]
fn a_kick_is_answered_even_during_a_step() {
    let mut s = scheduler(&["a"]);
    s.take_due(at(0));
    assert!(s.kick("a", at(1)));
    s.finished("a", well(at(1)), at(2), 0.0);
    assert_eq!(s.take_due(at(2)), ["a"]);
    assert!(!s.kick("unknown", at(2)));
}

#[test]
fn forgotten_repositories_are_not_due() {
    let mut s = scheduler(&["a", "b"]);
    s.retain(|name| name == "b");
    assert_eq!(s.take_due(at(0)), ["b"]);
    s.finished("a", well(at(0)), at(0), 0.0);
}

#[test]
fn kicks_and_changes_overtake_overdue_routine_checks() {
    let mut s = scheduler(&["a", "b", "c", "d", "z"]);
    assert_eq!(s.take_due(at(0)), ["a", "b"]);
    s.kick("z", at(1));
    s.finished("a", Ended::ClaimedElsewhere, at(1), 0.0);
    assert_eq!(s.take_due(at(1)), ["z"]);
    s.changed("a", at(5));
    s.finished("b", Ended::ClaimedElsewhere, at(5), 0.0);
    assert_eq!(s.take_due(at(5)), ["a"]);
    s.finished("z", Ended::ClaimedElsewhere, at(5), 0.0);
    assert_eq!(s.take_due(at(20)), ["c"], "a kick counts for only one step");
}

#[test]
fn constant_kicks_do_not_starve_routine_checks() {
    let mut s = scheduler(&["a", "b", "c"]);
    assert_eq!(s.take_due(at(0)), ["a", "b"]);
    for expected in ["a", "a", "a", "c"] {
        s.finished("a", Ended::ClaimedElsewhere, at(1), 0.0);
        s.kick("a", at(1));
        assert_eq!(s.take_due(at(1)), [expected]);
    }
}

#[test]
fn change_that_is_not_due_yet_does_not_block_routine_checks() {
    let mut s = scheduler(&["a", "b", "c"]);
    assert_eq!(s.take_due(at(0)), ["a", "b"]);
    s.finished("a", Ended::Failed, at(0), 0.0);
    s.changed("a", at(1));
    assert_eq!(s.next_due(), Some(at(0)));
    assert_eq!(s.take_due(at(1)), ["c"]);
}
