//! Reviews a change. `docs/guides/review.md` is the user guide.
//!
//! Only the diff is essential. If any other step fails or runs out of time, the report lists it in
//! its gaps. All reads use the caller's permissions.

mod callers;
mod changed_file;
mod definitions;
mod exports;
mod interface;
mod monitors;
mod prompt;
mod reviewers;
mod secrets;
mod test_references;

use ax_api::{
    history::DiffBody,
    review::{CodeLine, ReviewBody},
};
use ax_model::{Code, CodedError};
use ax_navigation::Navigator;
use ax_proto::{
    monitors::Monitor,
    search::{FileMatch, HistoryRequest, Missing, OmissionReason, SearchOptions},
};
use ax_query::{Atom, Expr, Field, Pattern};
use ax_revisions::{DiffQuery, RepoHistory};
use ax_search::{
    root::{Root, index_state::IndexState},
    search::Searcher,
};
use changed_file::ChangedFile;
use futures::future::BoxFuture;
use std::time::{Duration, Instant};

const MAX_FILES: usize = 1_000;
const MAX_DIFF_BYTES: usize = 32 << 20;
const MAX_DEFINITIONS: usize = 300;

/// The result of a review.
pub struct Report {
    /// The findings.
    pub body: ReviewBody,
    files: Vec<ChangedFile>,
}

/// Loads the caller's monitors.
pub type Monitors<'a> = BoxFuture<'a, Result<Vec<Monitor>, CodedError>>;

struct Review<'a> {
    root: &'a Root,
    navigator: &'a Navigator,
    history: RepoHistory<'a>,
    files: Vec<ChangedFile>,
    deadline: Instant,
}

/// Reviews the changes in `[repo, base, head]` since the two revisions diverged.
pub fn review<'a>(
    navigator: Navigator,
    monitors: Monitors<'a>,
    range: [&'a str; 3],
    time: Duration,
) -> BoxFuture<'a, Result<Report, CodedError>> {
    Box::pin(async move { report(&navigator, monitors, range, time).await })
}

async fn report(
    navigator: &Navigator,
    monitors: Monitors<'_>,
    [repo, base, head]: [&str; 3],
    time: Duration,
) -> Result<Report, CodedError> {
    let root = navigator.root();
    let (deadline, history) = (Instant::now() + time, RepoHistory::open(root, repo).await?);
    let mut review = Review { root, navigator, history, files: Vec::new(), deadline };
    let diff = review.read_diff(base, head).await?;
    let (base, head) = (diff.base.clone().unwrap_or_default(), diff.commit.id.clone());
    review.parse_files(&base).await;
    let mut body = ReviewBody {
        repo: review.repo().to_owned(),
        base,
        head,
        num_files: diff.num_files,
        ..Default::default()
    };
    body.secrets = review.files.iter().flat_map(secrets::added).collect();

    for file in review.files.iter().filter(|file| interface::has_unknown_exports(file)) {
        review.gap(
            Code::NotParsed,
            format!("{} changes a wildcard export, whose names were not checked", file.path()),
        );
    }
    for file in review.files.iter().filter(|file| interface::renames_package(file)) {
        review.gap(
            Code::NotParsed,
            format!("{} renames its package, whose importers were not checked", file.path()),
        );
    }
    let mut changes = interface::changes(&review.files);
    review.truncate(&mut changes, MAX_DEFINITIONS, "changed definitions were checked for callers");
    if !changes.is_empty()
        && root.generations().frozen_as_of_ms(root.sharding().generation).is_some()
    {
        let gap = root.gap(
            review.repo(),
            Code::GenerationRefused,
            "the index is frozen, so newer callers are missing",
        );
        root.record([Missing { kind: ax_api::coverage::GapKind::NotIndexed.into(), ..gap }]);
    }
    if !changes.is_empty() {
        IndexState::new(root).record_stale(|name| name != review.repo());
    }
    for (old, mut change) in changes {
        [change.callers, change.name_matches] =
            review.step("callers", Box::pin(review.callers(old))).await;
        if interface::is_worth_listing(old, &change, &body.interface_changes) {
            body.interface_changes.push(change);
        }
    }
    // The remaining steps only advise, so their gaps cannot change the verdict.
    body.conclusive =
        root.gaps().iter().all(|gap| review.files.iter().any(|file| file.is_checked_despite(gap)));
    body.monitors = review.step("monitors", Box::pin(review.monitors(monitors, &diff))).await;
    body.reviewers = review.step("code owners", Box::pin(review.owners())).await;
    body.changed_code = review.step("tests", Box::pin(review.changed_code(&body.head))).await;
    body.reviewers.extend(review.step("authors", Box::pin(review.earlier_authors(&diff))).await);
    body.coverage = root.coverage();
    body.gaps = body.coverage.all_notices();
    Ok(Report { body, files: review.files })
}

impl Review<'_> {
    /// Reads the changed files into `files`, and returns the rest of the diff.
    async fn read_diff(&mut self, base: &str, rev: &str) -> Result<DiffBody, CodedError> {
        let (mut cursor, mut num_bytes) = (String::new(), 0);
        loop {
            let mut page = self
                .history
                .diff(DiffQuery { rev, base, merge_base: true, path: "", cursor: &cursor })
                .await?;
            num_bytes += page
                .files
                .iter()
                .flat_map(|file| &file.hunks)
                .flat_map(|hunk| &hunk.lines)
                .map(String::len)
                .sum::<usize>();
            self.files.extend(
                page.files.drain(..).map(|diff| ChangedFile { diff, ..Default::default() }),
            );
            let Some(next) = page.next.take() else { return Ok(page) };
            if self.files.len() >= self.root.limits().cap(MAX_FILES)
                || num_bytes > MAX_DIFF_BYTES
                || Instant::now() >= self.deadline
            {
                self.gap(
                    Code::LimitReached,
                    format!(
                        "only {} of the {} changed files were read",
                        self.files.len(),
                        page.num_files
                    ),
                );
                return Ok(page);
            }
            cursor = next;
        }
    }

    async fn parse_files(&mut self, base: &str) {
        for number in 0..self.files.len() {
            if let Some(parsed) =
                self.step("definitions", Box::pin(self.parse_file(&self.files[number], base))).await
            {
                self.files[number] = parsed;
            }
        }
    }

    async fn parse_file(
        &self,
        file: &ChangedFile,
        base: &str,
    ) -> Result<Option<ChangedFile>, CodedError> {
        let (path, diff) = (file.path(), file.diff.clone());

        let note_unparsed = |reason: String| {
            let gap = self.root.gap(self.repo(), Code::NotParsed, format!("{path}: {reason}"));
            self.root.record([Missing { path: path.to_owned(), ..gap }]);
        };
        if file.is_source() && diff.omission() == OmissionReason::NotText {
            note_unparsed(diff.omitted.clone());
        }
        // A file can be moved without any change of its visible text.
        let is_same =
            matches!(diff.omission(), OmissionReason::SameText | OmissionReason::Redacted);

        if !file.is_source() || !diff.omitted.is_empty() && !is_same {
            return Ok(None);
        }
        let request = HistoryRequest {
            repo: self.repo().into(),
            commit: base.into(),
            path: diff.old_path.clone(),
            ..Default::default()
        };
        let old = if diff.old_path.is_empty() {
            Default::default()
        } else {
            self.root.ask_history(request).await?.text
        };
        let parsed = ax_telemetry::blocking(move || {
            ChangedFile::parse(diff, &String::from_utf8_lossy(&old))
        })
        .await?;
        Ok(parsed.inspect_err(|error| note_unparsed(error.to_string())).ok())
    }

    /// Runs a step within the deadline. A failure becomes a gap and an empty result.
    async fn step<T: Default>(
        &self,
        subject: &str,
        work: BoxFuture<'_, Result<T, CodedError>>,
    ) -> T {
        let is_in_time = || Instant::now() < self.deadline;
        let result = if is_in_time() {
            tokio::time::timeout(self.time_left(), work).await.ok()
        } else {
            None
        };
        let (code, reason) = match result.filter(|_| is_in_time()) {
            Some(Ok(value)) => return value,
            Some(Err(fault)) => (fault.code, fault.message),
            None => (Code::QueryDeadline, "the deadline expired; raise the timeout".to_owned()),
        };
        self.gap(code, format!("not all {subject} were checked: {reason}"));
        T::default()
    }

    /// Returns the first files that match, and whether there are more.
    async fn search(&self, query: String) -> Result<(Vec<FileMatch>, bool), CodedError> {
        let (root, timeout_ms) = (&self.root, self.time_left().as_millis() as u32);
        let (limit, max_lines_per_file) = (
            root.limits().max_limit.min(root.limits().cap(MAX_FILES) as u32),
            root.limits().max_lines_per_file,
        );
        let found = Searcher::new(root)
            .search_auxiliary(
                &query,
                SearchOptions { limit, timeout_ms, max_lines_per_file, ..Default::default() },
            )
            .await?;
        let summary = found.summary.unwrap_or_default();

        Ok((found.files, summary.more))
    }

    fn truncate<T>(&self, items: &mut Vec<T>, limit: usize, what: &str) {
        let limit = self.root.limits().cap(limit);
        if items.len() > limit {
            self.gap(Code::LimitReached, format!("only {limit} of the {} {what}", items.len()));
            items.truncate(limit);
        }
    }

    fn gap(&self, code: Code, text: String) {
        self.root.record_gap(self.repo(), code, text);
    }

    fn repo(&self) -> &str {
        &self.history.repo.name
    }

    fn time_left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}

/// Matches any of the words in a file's content. `flag` is `i` to ignore case.
fn whole_word<'a>(
    words: impl IntoIterator<Item = &'a str>,
    flag: &str,
) -> Result<Expr, CodedError> {
    let words = words.into_iter().map(regex::escape).collect::<Vec<_>>().join("|");
    let pattern = Pattern::regex(&format!(
        r"(?-i)(?-u:\b{{start-half}})(?{flag}:{words})(?-u:\b{{end-half}})"
    ))?;
    Ok(Expr::Atom(Atom::Text { pattern, field: Field::Content }))
}

fn code_line(repo: &str, path: &str, line: u64, text: &str) -> CodeLine {
    let text = format!("{:.160}", secrets::masked(text.trim()));
    CodeLine { repo: repo.to_owned(), path: path.to_owned(), line, text, ..Default::default() }
}
