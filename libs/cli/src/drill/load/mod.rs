//! The load of a drill: every kind of read, about one function of one repository. Each response must
//! be complete, and must match the response from before the fault.

pub mod command;
mod reads;
mod response;
mod subject;
mod tally;
#[cfg(test)]
mod tests;

pub use response::{page_content, tool_content};
pub use tally::Tally;

use ax_client::{ApiError, Client};
use clap::Args;
use reads::{FROM_GIT, FROM_INDEX, Read};
use response::{Problem, fetch};
use std::{
    cell::RefCell,
    time::{Duration, Instant},
};
use subject::Subject;
use tally::Row;
use tokio_util::sync::CancellationToken;

/// The pause between two requests of a lane.
const PAUSE: Duration = Duration::from_millis(100);
/// How long a push may take to reach all shards, after the first has published it.
const PUSH_TIME: Duration = Duration::from_secs(15);

/// The options that select the load.
#[derive(Debug, Args)]
pub struct LoadOptions {
    /// Query to run five times per second during the drill.
    #[arg(long, default_value = "file:README")]
    pub query: String,
    /// Repository for the other reads, such as navigation, blame and review. Defaults to the first
    /// repository that defines a function.
    #[arg(long, value_name = "NAME")]
    repo: Option<String>,
    /// Run only --query, and none of the other reads.
    #[arg(long, conflicts_with_all = ["repo", "require_all"])]
    query_only: bool,
    /// Refuse to start if a read does not work, for example because history is not indexed. By
    /// default, such a read is left out and listed in the report.
    #[arg(long)]
    require_all: bool,
}

/// The reads that worked before the fault, with their results so far.
pub struct Load {
    /// A client that keeps its connections, and one that connects for each request. A load balancer
    /// treats them differently during a rollout.
    clients: [Client; 2],
    subject: Subject,
    /// Each lane sends one request at a time, so that a slow mirror does not delay the other reads.
    lanes: [Vec<Baseline>; 2],
    tally: RefCell<Tally>,
}

struct Baseline {
    read: &'static Read,
    /// The position in [`Tally::requests`].
    row: usize,
    content: String,
}

impl Load {
    /// Chooses a function, and records the response to each read.
    pub async fn prepare(server: &str, options: &LoadOptions) -> Result<Self, ApiError> {
        let clients = [Client::new(server)?, Client::new(server)?];
        let (subject, lanes, tally) = Default::default();
        let mut load = Self { clients, subject, lanes, tally };
        match load.find_subject(options).await {
            Ok(subject) => load.record_baselines(subject).await,
            Err(why) => load.tally.get_mut().skipped = why,
        }
        let skips = load.tally.get_mut().skips();
        let lacks_repo = options.repo.is_some() && load.subject.path.is_empty();
        if !skips.is_empty() && (options.require_all || lacks_repo) {
            let skips = skips.join("\n");
            return Err(ApiError::Aborted(format!("cannot start the drill: {skips}")));
        }
        Ok(load)
    }

    /// Sends the reads until `done`, and reports the first problem of each. Waits for the last
    /// responses, so that a hung request cannot pass.
    pub async fn run(&self, done: &CancellationToken, on_problem: &dyn Fn(&str)) {
        let [index, git] = self.lanes.each_ref().map(|lane| self.run_lane(lane, done, on_problem));
        futures::join!(index, git);
    }

    pub fn into_tally(self) -> Tally {
        self.tally.into_inner()
    }

    async fn find_subject(&self, options: &LoadOptions) -> Result<Subject, String> {
        if options.query_only {
            return Err("the other reads, because of --query-only".to_owned());
        }
        let found = Subject::find(&self.clients[0], options.repo.as_deref()).await;
        let found =
            found.map_err(|error| format!("cannot look for a function to read: {error}"))?;
        found.ok_or_else(|| "no function was found to read; choose a repository with --repo".into())
    }

    async fn record_baselines(&mut self, subject: Subject) {
        let (repo, path) = (subject.repo.clone(), subject.path.clone());
        let mut tally = Tally { repo, path, ..Tally::default() };
        self.subject = subject;
        for (lane, reads, needs_git) in [(0, FROM_INDEX, false), (1, FROM_GIT, true)] {
            for read in reads {
                let (row, mut counts) = (tally.requests.len(), Row::new(read));
                if needs_git && self.subject.commit.is_none() {
                    counts.skipped = "the repository's history is unavailable".to_owned();
                } else {
                    match fetch(&self.clients[0], read, &self.subject, false).await {
                        Ok(content) => self.lanes[lane].push(Baseline { read, row, content }),
                        Err(problem) => counts.skipped = problem.into_message(),
                    }
                }
                tally.requests.push(counts);
            }
        }
        self.tally.replace(tally);
    }

    async fn run_lane(
        &self,
        lane: &[Baseline],
        done: &CancellationToken,
        on_problem: &dyn Fn(&str),
    ) {
        for (turn, baseline) in lane.iter().cycle().enumerate() {
            if done.is_cancelled() {
                return;
            }
            let began = Instant::now();
            // Every read alternates between the two clients.
            let problem = self.check(baseline, (baseline.row + turn / lane.len()) % 2).await.err();
            let took_ms = began.elapsed().as_millis() as u64;
            let first = self.tally.borrow_mut().requests[baseline.row].add(took_ms, problem);
            first.inspect(|description| on_problem(description));
            tokio::time::sleep(PAUSE).await;
        }
    }

    async fn check(&self, baseline: &Baseline, client: usize) -> Result<(), Problem> {
        let fetched = fetch(&self.clients[client], baseline.read, &self.subject, client == 1).await;
        match fetched.and_then(|content| baseline.compare(&content)) {
            Err(Problem::Wrong(_)) if self.has_file_changed().await => Ok(()),
            checked => checked,
        }
    }

    async fn has_file_changed(&self) -> bool {
        let is_known = self.tally.borrow().file_changed;
        // After the first problem, the verdict is known, so later ones need not wait.
        let patience = if self.tally.borrow().has_problems() { Duration::ZERO } else { PUSH_TIME };
        let has_changed = is_known || self.subject.has_changed(&self.clients[0], patience).await;
        self.tally.borrow_mut().file_changed |= has_changed;
        has_changed
    }
}

impl Baseline {
    fn compare(&self, content: &str) -> Result<(), Problem> {
        if !self.read.is_stable || content == self.content {
            return Ok(());
        }
        let num_equal =
            content.chars().zip(self.content.chars()).take_while(|(a, b)| a == b).count();
        let excerpt = |text: &str| -> String {
            text.chars().skip(num_equal.saturating_sub(40)).take(120).collect()
        };
        let (now, before) = (excerpt(content), excerpt(&self.content));
        Err(Problem::Wrong(format!("the response has `{now}` instead of `{before}`")))
    }
}
