//! Turns all matches of a pattern into one patch per repository.

mod replace;

use ax_api::{
    params::parse_repo_name,
    patch,
    rewrite::{RepositoryPatch, RewriteBody},
};
use ax_model::{Code, CodedError};
use ax_proto::search::{FileMatch, SearchOptions, SearchRequest, SearchResponse};
use ax_query::{Atom, Expr, Field, Matcher, Mode, Pattern, Query, Select, Sort};
use ax_revisions::RepoHistory;
use ax_search::{
    query_parsing,
    revision::RevisionSearch,
    root::{Root, index_state::IndexState},
    search::Searcher,
};
use ax_telemetry::blocking;
use replace::{MAX_BYTES, Replacer, Rewritten};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

const MAX_FILES: usize = 5_000;
/// How long to wait for a push to be indexed, and how often to check.
const MAX_PUSH_WAIT: Duration = Duration::from_secs(15);
const PUSH_POLL: Duration = Duration::from_millis(200);
const NARROW: &str = "select fewer files with a filter, such as repo:NAME or -file:PATH";

/// The parameters of a rewrite.
pub struct Rewrite<'a> {
    /// The structural pattern or the regex to replace.
    pub pattern: &'a str,
    /// Whether `pattern` is a regex.
    pub is_regex: bool,
    /// The new text, which can refer to the pattern's captures.
    pub replacement: &'a str,
    /// Query filters that select the files.
    pub filter: &'a str,
}

/// Returns the patches. Fails if any match may be missing, or after `time`.
pub async fn rewrite(
    root: &Root,
    request: &Rewrite<'_>,
    time: Duration,
) -> Result<RewriteBody, CodedError> {
    let (deadline, query) = (Instant::now() + time, build_query(root, request).await?);
    let (parsed, source) = (query.clone(), request.pattern.to_owned());
    let replacement = request.replacement.replace("\r\n", "\n");
    let replacer = blocking(move || Replacer::new(&parsed, &source, replacement))
        .await
        .map_err(CodedError::from)??;
    let (files, notes) = all_files(root, &query, time).await?;
    let mut job = Job { root, replacer: Arc::new(replacer), deadline, num_bytes: 0 };
    let mut repositories = Vec::new();
    for files in files.chunk_by(|a, b| a.repo == b.repo) {
        repositories.push(job.repository(files, &query).await?);
    }
    repositories.retain(|repo| !repo.files.is_empty());
    require_complete(root, None)?;
    Ok(RewriteBody { repositories, notes, coverage: root.coverage() })
}

async fn build_query(root: &Root, request: &Rewrite<'_>) -> Result<Query, CodedError> {
    let source = request.pattern;
    let mut query = if request.is_regex {
        Pattern::regex(source)?;
        let pattern = Pattern::regex(&format!("(?-i){source}"))?;
        Query::of(Expr::Atom(Atom::Text { pattern, field: Field::Content }))
    } else {
        Query::with_mode(Mode::Structural, source)
    };
    if !request.filter.trim().is_empty() {
        let filter = query_parsing::parse(request.filter, root.deadline()).await?;
        let has_word = filter
            .atoms()
            .iter()
            .any(|(atom, _)| matches!(atom, Atom::Text { field: Field::Either, .. }));
        if has_word || filter.shape != Default::default() || filter.case == ax_query::CaseMode::No {
            let fault = CodedError::new(
                Code::QueryBadValue,
                "only filters can select the files of a rewrite",
            );
            return Err(fault
                .in_field("filter")
                .hint("use filters such as repo:, file:, lang: or content:"));
        }
        let filter =
            RevisionSearch::new(root).with_exact_branches(&filter).await?.map_or(filter, Arc::new);
        query.case = filter.case;
        query.expr = Expr::all([query.expr.clone(), filter.expr.clone()]).unwrap_or(query.expr);
    }
    (query.shape.select, query.shape.sort) = (Select::File, Sort::Path);
    let has_branch = query.atoms().iter().any(|(atom, _)| matches!(atom, Atom::Branch(_)));
    Ok(query.and(Matcher::head().filter(|_| !has_branch).map(Atom::Branch)))
}

/// Returns every matching file and the search's notes, or fails if any file may be missing.
async fn all_files(
    root: &Root,
    query: &Query,
    time: Duration,
) -> Result<(Vec<FileMatch>, Vec<String>), CodedError> {
    let limit = root.limits().max_limit.min(root.limits().cap(MAX_FILES) as u32);
    let options =
        Some(SearchOptions { limit, timeout_ms: time.as_millis() as u32, ..Default::default() });
    let request = SearchRequest { query: query.to_string(), options, ..Default::default() };
    let found = search_between_pushes(root, query, request, time).await?;
    let summary = found.summary.unwrap_or_default();
    if summary.more {
        return Err(refused(format!("more than {limit} files match"), NARROW));
    }
    Ok((
        found.files,
        summary
            .advice
            .into_iter()
            .filter(|advice| advice.query.is_empty())
            .map(|advice| advice.text)
            .collect(),
    ))
}

/// Repeats the search while a push is only partly indexed. That is normal for a moment after every
/// push, and lasts a few seconds if an indexer has crashed.
async fn search_between_pushes(
    root: &Root,
    query: &Query,
    request: SearchRequest,
    time: Duration,
) -> Result<SearchResponse, CodedError> {
    // The rest of the time is for reading the files.
    let give_up_at = Instant::now() + MAX_PUSH_WAIT.min(time * 4 / 5);
    IndexState::new(root).record_stale(|name| query.expr.may_match_repository(name));
    loop {
        let found = Searcher::new(root).search(request.clone()).await;
        let found = found.map_err(|fault| CodedError { span: None, ..fault })?;
        let version = found.summary.as_ref().map_or("", |summary| &summary.version);
        let push = IndexState::new(root).about_pushes(query, version).map(|notice| notice.text);
        if push.is_none() || !root.coverage().complete || Instant::now() >= give_up_at {
            return require_complete(root, push).map(|()| found);
        }
        tokio::time::sleep(PUSH_POLL).await;
    }
}

/// Fails if any read had a gap, or if a push is only partly indexed.
fn require_complete(root: &Root, pending_push: Option<String>) -> Result<(), CodedError> {
    let coverage = root.coverage();
    let Some(reason) = coverage.notices().into_iter().next().or(pending_push) else {
        return Ok(());
    };
    let may_retry = coverage.gaps.iter().all(|gap| gap.retryable);
    let hint = if may_retry {
        "try again later, raise the timeout, or select fewer files"
    } else {
        NARROW
    };
    Err(refused(format!("the search was partial: {reason}"), hint))
}

struct Job<'a> {
    root: &'a Root,
    replacer: Arc<Replacer>,
    deadline: Instant,
    num_bytes: usize,
}

impl Job<'_> {
    async fn repository(
        &mut self,
        files: &[FileMatch],
        query: &Query,
    ) -> Result<RepositoryPatch, CodedError> {
        let FileMatch { repo, commit, branches, .. } = &files[0];
        let history = RepoHistory::open(self.root, repo).await?;
        let filters = query.atoms();
        let is_named = |name: &str| {
            filters.iter().any(|filter| matches!(filter, (Atom::Branch(matcher), false) if matcher.is_match(name.as_bytes())))
        };
        let shared = history
            .repo
            .branches
            .iter()
            .filter(|branch| files.iter().all(|file| file.branches.contains(&branch.name)))
            .min_by_key(|branch| !is_named(&branch.name));
        if shared.is_none() && !branches.is_empty()
            || files.iter().any(|file| file.commit != *commit)
        {
            return Err(refused(
                format!("the matches in {repo} are on different branches"),
                "select one branch, as in branch:refs/heads/NAME",
            ));
        }
        let commit = shared.map_or(commit, |branch| &branch.commit).clone();
        let mut all = RepositoryPatch { repo: repo.clone(), commit, ..Default::default() };
        for file in files {
            let Rewritten { diff, num_edits, warnings } = self.file(&history, file).await?;
            all.warnings.extend(
                warnings
                    .iter()
                    .map(|(line, text)| format!("{}:{line}: this replacement {text}", file.path)),
            );
            if diff.hunks.is_empty() {
                continue;
            }
            let hunks = diff
                .hunks
                .iter()
                .flat_map(|hunk| [patch::hunk_header(hunk)].into_iter().chain(hunk.lines.clone()));
            all.patch
                .extend(patch::file_header(&diff).into_iter().chain(hunks).map(|line| line + "\n"));
            all.num_edits += num_edits;
            all.files.push(diff);
            if self.num_bytes + all.patch.len() > MAX_BYTES {
                return Err(refused("the patches exceed 32 MiB".to_owned(), NARROW));
            }
        }
        self.num_bytes += all.patch.len();
        Ok(all)
    }

    async fn file(
        &self,
        history: &RepoHistory<'_>,
        found: &FileMatch,
    ) -> Result<Rewritten, CodedError> {
        let FileMatch { repo, path, commit, branches, blob, .. } = found;
        let file = match commit.as_str() {
            "" => {
                self.root
                    .file(
                        &parse_repo_name(repo)?,
                        path,
                        branches.first().map_or("", String::as_str),
                        "",
                    )
                    .await?
            }
            commit => history.file(commit, path).await?,
        };
        if file.blob != *blob {
            return Err(refused(format!("{repo}:{path} changed during the rewrite"), "try again"));
        }
        let (replacer, name, deadline) = (self.replacer.clone(), path.clone(), self.deadline);
        let applied = blocking(move || replacer.apply(&name, &file, deadline)).await?;
        applied.map_err(|reason| {
            refused(format!("cannot rewrite {repo}:{path}, because {reason}"), NARROW)
        })
    }
}

fn refused(message: String, hint: &str) -> CodedError {
    CodedError::new(Code::RewriteRefused, message).hint(hint)
}
