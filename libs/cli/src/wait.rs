//! Waiting until searches see an import or a removal, as long as that can still happen.

use crate::obstacles::Obstacles;
use ax_api::{
    endpoints::{GET_REPOSITORY, SEARCH},
    repos::{KnownRepository, ProgressBody},
};
use ax_client::{ApiError, Client, Reply};
use ax_common::format_age;
use ax_model::Code;
use ax_terminal::{import_progress::describe_files, out::visible};
use indicatif::{ProgressBar, ProgressStyle};
use std::time::Duration;

/// Time between two requests while something is waited for.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Most requests for a repository that was just registered: a node knows it a moment after it was stored.
const MAX_FIRST_POLLS: u32 = 50;

/// Waits until the server knows a repository that was just registered, and returns what it says of it.
pub async fn wait_until_known(
    api: &Client,
    name: &str,
) -> Result<Reply<KnownRepository>, ApiError> {
    for _ in 1..MAX_FIRST_POLLS {
        match api.call(GET_REPOSITORY, [name]).send().await {
            Err(error) if error.is(Code::UnknownRepository) => {
                tokio::time::sleep(POLL_INTERVAL).await
            }
            answer => return answer,
        }
    }
    api.call(GET_REPOSITORY, [name]).send().await
}

/// Shows the import until it is done, then waits for a search that includes all of it. An error that does not
/// pass by itself ends the wait; the repository stays registered.
pub async fn wait_until_searchable(api: &Client, name: &str) -> Result<(), ApiError> {
    let bar = bar();

    let (mut failures, mut obstacles) = (Failures::default(), Obstacles::new());
    let mut repo = wait_until_known(api, name).await?;
    loop {
        let progress = &repo.body.progress.unwrap_or_default();
        bar.set_length(progress.files_total.max(1));
        bar.set_position(progress.files_done);
        let phase = progress.phase.clone();
        let (done, total) = (progress.files_done, progress.files_total);
        let said = [phase.clone(), describe_files(&phase, done, total), estimate(progress)];
        bar.set_message(
            said.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", "),
        );
        match failures.next(progress) {
            Verdict::Fine => {}
            Verdict::Retrying(failure) => {
                bar.suspend(|| eprintln!("ax: {}; ingest tries again", visible(&failure)));
            }
            Verdict::Final(failure) => {
                bar.finish_and_clear();
                let failure = visible(&failure);
                return Err(ApiError::GivenUp(format!(
                    "{failure}\n{name} stays registered, and ingest looks at it now and then; `ax repos \
                     remove` takes it out again"
                )));
            }
        }
        if phase == "done" && has_reached(api, &progress.version).await? {
            bar.finish_and_clear();
            return Ok(());
        }
        for message in obstacles.find_new(api).await {
            bar.suspend(|| eprintln!("{message}"));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        repo = api.call(GET_REPOSITORY, [name]).send().await?;
    }
}

/// The attempts that failed while somebody waits.
#[derive(Default)]
struct Failures {
    last_started_at_ms: Option<i64>,
    num: u32,
}

enum Verdict {
    Fine,
    Retrying(String),
    Final(String),
}

impl Failures {
    /// A remote that is away gets this many attempts.
    const MOST: u32 = 3;

    fn next(&mut self, progress: &ProgressBody) -> Verdict {
        let failure = progress.failure.clone();
        let started = Some(progress.started_at_ms);
        if failure.is_empty() || started == self.last_started_at_ms {
            return Verdict::Fine; // or told already
        }
        self.last_started_at_ms = started;
        self.num += 1;
        let away_for_good = failure.starts_with("AX-R003") && self.num >= Self::MOST;
        match is_final(&failure) || away_for_good {
            true => Verdict::Final(failure),
            false => Verdict::Retrying(failure),
        }
    }
}

/// Whether somebody has to repair something: the source, its permissions, or an error in the program. Other
/// failures are back ends that are away, and pass.
fn is_final(failure: &str) -> bool {
    const CODES: [Code; 6] = [
        Code::BadRequest,
        Code::RepositoryVanished,
        Code::RepositoryCorrupt,
        Code::RepositoryNotGit,
        Code::RepositoryRefused,
        Code::Internal,
    ];
    CODES.iter().any(|code| failure.starts_with(code.as_str()))
}

/// Waits a few seconds for searches to reach the version, and returns whether they have.
async fn has_reached(api: &Client, version: &str) -> Result<bool, ApiError> {
    let search = api.call(SEARCH, []).query("q", "repo:.").query("limit", 1);
    match search.query("timeout", "5s").query("wait_for", version).send().await {
        Err(error) if error.is(Code::WaitTimedOut) => Ok(false),
        answer => answer.map(|_| true),
    }
}

fn estimate(progress: &ProgressBody) -> String {
    match progress.remaining_ms {
        left @ 1.. => format!("about {} left", format_age(left)),
        _ => String::new(),
    }
}

fn bar() -> ProgressBar {
    let style = ProgressStyle::with_template("{bar:30} {elapsed}, {msg}");
    let bar = ProgressBar::new(1);
    style.map(|style| bar.set_style(style)).unwrap_or_default();
    bar
}

/// Waits until the repository is neither registered nor found. Once the registration is gone, its deletion is
/// in the change stream, and the indexers follow.
pub async fn wait_until_gone(api: &Client, name: &str) -> Result<(), ApiError> {
    let mut obstacles = Obstacles::new();
    loop {
        match api.call(GET_REPOSITORY, [name]).send().await {
            Err(error) if error.is(Code::UnknownRepository) => {
                let search = api.call(SEARCH, []).query("q", of_repository(name));
                let summary = search.query("count", true).send().await?.body.summary;
                if summary.num_files == 0 && !summary.partial {
                    return Ok(());
                }
            }
            answer => drop(answer?), // a failure of its import, or a back end that is away
        }
        obstacles.find_new(api).await.iter().for_each(|message| eprintln!("{message}"));
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// A query for everything of one repository and of no other.
fn of_repository(name: &str) -> String {
    let mut regex = String::new();
    for c in name.chars() {
        // Also the slash, which would end the expression; but `\<` is the beginning of a word.
        if c.is_ascii_punctuation() && !"<>".contains(c) {
            regex.push('\\');
        }
        regex.push(c);
    }
    format!("repo:/^{regex}$/ case:yes")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_waits_is_told_each_failure_once_and_the_last_at_once() {
        let mut failures = Failures::default();
        let mut next = |failure: &str, started: i64| match failures.next(&ProgressBody {
            failure: failure.to_owned(),
            started_at_ms: started,
            ..Default::default()
        }) {
            Verdict::Fine => "well",
            Verdict::Retrying(_) => "again",
            Verdict::Final(_) => "final",
        };
        assert_eq!(next("", 1), "well");
        assert_eq!(next("AX-C003: away", 2), "again");
        assert_eq!(next("AX-C003: away", 2), "well");
        assert_eq!(next("AX-R003: away", 3), "again");
        assert_eq!(next("AX-R003: away", 4), "final");
        assert_eq!(next("AX-R001: gone", 5), "final");
    }

    #[test]
    fn one_repository_and_no_other() {
        assert_eq!(of_repository("a.b/c d"), r"repo:/^a\.b\/c d$/ case:yes");
    }
}
