use super::*;

const HOST: &str = "git.example";
const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3600);

/// A scheduler in simulated time, in which steps take no time.
struct World {
    scheduler: Scheduler,
    now: Moment,
}

impl World {
    /// Repositories `0`, `1` and so on, which have just had their first check.
    fn new(num_repos: usize, pace: Pace) -> Self {
        let backoff = Backoff::new(Duration::from_secs(1), MINUTE);
        let scheduler = Scheduler::new(backoff, Lanes { local: 1, remote: 8 });
        let mut world = Self { scheduler, now: Duration::ZERO };
        (0..num_repos).for_each(|id| world.add(&id.to_string(), HOST, pace));
        assert_eq!(world.run(Duration::ZERO).len(), num_repos);
        world
    }

    fn add(&mut self, name: &str, host: &str, pace: Pace) {
        self.scheduler.set(name, Lane::Remote, MINUTE, self.now);
        self.scheduler.set_host(name, Some(host.to_owned()));
        self.scheduler.set_pace(name, pace, self.now);
    }

    /// Lets time pass, and returns the repositories that were fetched.
    fn run(&mut self, time: Duration) -> Vec<String> {
        let (end, mut fetched) = (self.now + time, Vec::new());
        while let Some(due) = self.scheduler.next_due().filter(|due| *due <= end) {
            self.now = self.now.max(due);
            for name in self.scheduler.take_due(self.now) {
                self.scheduler.finished(&name, Ended::Succeeded(Check::default()), self.now, 0.5);
                fetched.push(name);
            }
        }
        self.now = end;
        fetched
    }

    /// Runs for an hour with a listing every five minutes. Returns the fetched repositories, and
    /// the number of requests, at three for each fetch.
    fn hour(&mut self, num_pages: u32) -> (Vec<String>, usize) {
        let mut fetched = Vec::new();
        for _ in 0..12 {
            self.scheduler.charge(HOST, num_pages, self.now);
            fetched.extend(self.run(5 * MINUTE));
        }
        let num_requests = 12 * num_pages as usize + 3 * fetched.len();
        (fetched, num_requests)
    }

    /// Checks that a webhook starts a fetch without any time passing.
    #[track_caller]
    fn push(&mut self, name: &str) {
        self.scheduler.kick(name, self.now);
        assert!(self.run(Duration::ZERO).contains(&name.to_owned()));
    }
}

#[test]
fn ten_thousand_idle_repositories_cost_under_two_thousand_requests_an_hour() {
    let mut world = World::new(10_000, Pace::Quiet);
    world.run(HOUR); // the first checks have used up this hour's budget
    world.run(HOUR);
    let mut polled = BTreeSet::new();
    for hour in 0..52 {
        let (fetched, num_requests) = world.hour(100);
        assert!(num_requests < 2000, "{num_requests} requests in hour {hour}");
        polled.extend(fetched);
        world.push("77");
    }
    polled.insert("77".to_owned());
    assert_eq!(polled.len(), 10_000, "each repository still gets its turn");
}

#[test]
fn listings_and_polls_share_the_budget_and_webhooks_do_not_wait_for_it() {
    for num_pages in [0, 1000] {
        let mut world = World::new(2000, Pace::Budgeted);
        world.hour(num_pages);
        let num_requests = world.hour(num_pages).1 + world.hour(num_pages).1;
        assert!((56_000..64_000).contains(&num_requests), "{num_requests} in two hours");
        world.push("77");
    }
}

#[test]
fn fixed_intervals_and_small_hosts_are_polled_every_minute() {
    for (num_repos, pace) in [(500, Pace::Fixed), (100, Pace::Budgeted), (1, Pace::Quiet)] {
        assert_eq!(World::new(num_repos, pace).run(HOUR).len(), 60 * num_repos, "{pace:?}");
    }
}

#[test]
fn pushes_do_not_lengthen_the_round_of_quiet_repositories() {
    let mut world = World::new(10, Pace::Quiet);
    (0..500).for_each(|_| world.push("0"));
    world.run(5 * MINUTE);
    assert_eq!(BTreeSet::from_iter(world.run(5 * MINUTE)).len(), 10);
}

#[test]
fn repository_that_is_no_longer_quiet_does_not_wait_for_its_turn() {
    let mut world = World::new(100, Pace::Quiet);
    world.scheduler.set_pace("99", Pace::Budgeted, world.now);
    assert_eq!(world.run(MINUTE), ["0", "99"]);
}

#[test]
fn pause_holds_back_polls_and_webhooks_of_that_host_only() {
    let mut world = World::new(2, Pace::Fixed);
    world.add("other", "other.example", Pace::Fixed);
    world.scheduler.pause(HOST, 10 * MINUTE, world.now);
    world.scheduler.kick("0", world.now);
    assert_eq!(world.run(9 * MINUTE), ["other"; 10]);
    assert_eq!(world.run(MINUTE), ["0", "1", "other"]);
}

#[test]
fn pause_can_be_ignored_once_or_ended_early() {
    let mut world = World::new(2, Pace::Budgeted);
    world.scheduler.pause(HOST, HOUR, world.now);
    world.scheduler.ignore_pause("0");
    world.push("0");
    assert!(world.run(5 * MINUTE).is_empty());
    world.scheduler.pause(HOST, Duration::ZERO, world.now);
    assert_eq!(world.run(Duration::ZERO), ["0", "1"]);
}

#[test]
fn resumed_repositories_wait_for_their_turn_or_for_the_budget() {
    for (pace, is_listed, expected) in
        [(Pace::Quiet, true, 0..1), (Pace::Budgeted, false, 800..900)]
    {
        let mut world = World::new(0, pace);
        (0..2000).for_each(|id| world.add(&id.to_string(), HOST, pace));
        for id in 0..2000 {
            let name = id.to_string();
            let mut entry = world.scheduler.remove(&name).unwrap();
            entry.running = true;
            world.scheduler.insert(&name, entry);
            world.scheduler.resumed(&name, is_listed, world.now);
        }
        let num_fetched = world.run(Duration::from_secs(1)).len();
        assert!(expected.contains(&num_fetched), "{num_fetched}");
    }
}
