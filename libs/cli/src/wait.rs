//! Waits until an import or removal is visible to searches, and gives up on permanent failures.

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

/// Interval between polls.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Maximum number of polls for a new repository, which takes a moment to reach every node.
const MAX_FIRST_POLLS: u32 = 50;
/// Maximum number of polls for ingest's first report on a source.
const MAX_REPORT_POLLS: u32 = 100;

/// Waits until the server lists a newly registered repository, and returns its details.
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

/// Shows import progress, then waits until the whole import is searchable. A permanent error ends
/// the wait, but the repository stays registered.
pub async fn wait_until_searchable(api: &Client, name: &str) -> Result<(), ApiError> {
    wait_until_applied(api, name, 0).await
}

/// Like [`wait_until_searchable`], but ignores imports that used a registration older than
/// `registration_number`.
pub async fn wait_until_applied(
    api: &Client,
    name: &str,
    registration_number: u64,
) -> Result<(), ApiError> {
    let bar = bar();
    let (mut failures, mut obstacles) = (Failures::default(), Obstacles::new());
    let mut repo = wait_until_known(api, name).await?;
    loop {
        let history = repo.history.clone();
        let progress = &current_progress(repo.body, registration_number).unwrap_or_default();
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
                bar.suspend(|| eprintln!("ax: {}; ingest will retry", visible(&failure)));
            }
            Verdict::Final(failure) => {
                bar.finish_and_clear();
                return Err(import_failed(name, &failure));
            }
        }
        let history = history.filter(|_| phase == "done");
        if let Some(failed) = history.as_ref().filter(|history| !history.failure.is_empty()) {
            bar.finish_and_clear();
            return Err(import_failed(name, &failed.warning().unwrap_or_default()));
        }
        if let Some(pending) = history.and_then(|history| history.pending()) {
            bar.set_message(pending);
        } else if phase == "done" && has_reached(api, &progress.version).await? {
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

/// Waits for ingest's first report on a local source, and fails if the source is unusable. Succeeds
/// if there is no report within 20 seconds, because ingest may be stopped on purpose.
pub async fn check_first_report(
    api: &Client,
    name: &str,
    registration_number: u64,
) -> Result<(), ApiError> {
    for _ in 0..MAX_REPORT_POLLS {
        let repo = match wait_until_known(api, name).await {
            Ok(repo) => repo.body,
            Err(_) => break, // the caller may be allowed to add repositories, but not to read them
        };
        match current_progress(repo, registration_number) {
            Some(progress) if is_final_for_local_source(&progress.failure) => {
                return Err(import_failed(name, &progress.failure));
            }
            Some(progress) if !is_opening(&progress) => break,
            _ => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
    Ok(())
}

/// Like [`is_final`], but also for an unreachable `file://` URL, which no network outage explains.
fn is_final_for_local_source(failure: &str) -> bool {
    is_final(failure) || failure.starts_with(Code::RepositoryUnreachable.as_str())
}

/// Checks whether ingest has yet to find out if a `file://` URL leads to a repository.
fn is_opening(progress: &ProgressBody) -> bool {
    progress.failure.is_empty() && matches!(progress.phase.as_str(), "cloning" | "fetching")
}

/// Returns the repository's progress, unless it is from before the registration changed.
fn current_progress(repo: KnownRepository, registration_number: u64) -> Option<ProgressBody> {
    repo.progress.filter(|progress| {
        progress.registration_number.is_none_or(|used| used >= registration_number)
    })
}

fn import_failed(name: &str, failure: &str) -> ApiError {
    ApiError::Aborted(format!(
        "{}\n{name} is still registered, and ingest will retry periodically; \
         run `ax repos remove` to remove it",
        visible(failure)
    ))
}

/// Tracks the import attempts that fail during a wait.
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
    /// Number of failed attempts after which to give up on an unreachable remote.
    const MOST: u32 = 3;

    fn next(&mut self, progress: &ProgressBody) -> Verdict {
        let failure = progress.failure.clone();
        let started = Some(progress.started_at_ms);
        if failure.is_empty() || started == self.last_started_at_ms {
            return Verdict::Fine; // no failure, or already reported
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

/// Checks whether a failure needs a manual fix: a bad source, missing permissions or a bug. Other
/// failures are temporary backend outages.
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

/// Waits until the repository is unregistered and no longer appears in searches. Once it is
/// unregistered, its deletion is in the change stream, waiting for the indexers.
pub async fn wait_until_gone(api: &Client, name: &str) -> Result<(), ApiError> {
    let mut obstacles = Obstacles::new();
    loop {
        match api.call(GET_REPOSITORY, [name]).send().await {
            Err(error) if error.is(Code::UnknownRepository) => {
                let search = api.call(SEARCH, []).query("q", repository_query(name));
                let summary = search.query("count", true).send().await?.body.summary;
                if summary.num_files == 0 && !summary.partial {
                    return Ok(());
                }
            }
            answer => drop(answer?), // still registered; any other error ends the wait
        }
        obstacles.find_new(api).await.iter().for_each(|message| eprintln!("{message}"));
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Builds a query that matches every file of exactly one repository.
fn repository_query(name: &str) -> String {
    let mut regex = String::new();
    for c in name.chars() {
        // Escape `/` too, which would end the regex. Skip `<` and `>`: `\<` is a word boundary.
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
    fn failures_are_reported_once_and_permanent_ones_end_the_wait() {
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
    fn progress_of_an_earlier_registration_is_ignored() {
        let is_current = |registration_number: Option<u64>| {
            let progress = Some(ProgressBody { registration_number, ..Default::default() });
            current_progress(KnownRepository { progress, ..Default::default() }, 7).is_some()
        };
        assert!(!is_current(Some(6)));
        assert!(is_current(Some(7)) && is_current(Some(9)));
        assert!(is_current(None), "an older ingest reports no number");
    }

    #[test]
    fn repository_query_matches_the_exact_name() {
        assert_eq!(repository_query("a.b/c d"), r"repo:/^a\.b\/c d$/ case:yes");
    }
}
