//! `/api/v1/repos`: registered and indexed repositories, and their skipped files.

use crate::{
    CallerContext, HttpState, PathParams,
    admin::{NewRepository, PathChanges},
    coordination::require_admin,
    error::HttpError,
    reply::Reply,
    request_body::read_request_body,
};
use ax_access::{Globs, Scope};
use ax_api::{
    history_search::HistoryIndexBody,
    params::{Params, parse_repo_name},
    repos::{
        BranchBody, ExcludedCountBody, ExcludedPathBody, KnownRepository, ListBody, RegisterBody,
        SkippedBody, SkippedFileBody,
    },
    search::MissingBody,
};
use ax_auth::Audited;
use ax_model::{Code, CodedError, PartialFacts, RepoName, RepositoryFacts, copy_facts};
use ax_proto::{
    cluster::{IngestProgress, Registration},
    search::Repository,
};
use ax_search::root::{RepositoryPage, Root, Visibility};
use axum::{
    Extension, Json,
    extract::{RawQuery, Request},
};
use http::StatusCode;
use serde_json::json;
use std::collections::BTreeMap;

pub(super) const PARAMETERS: &[&str] = &["after", "limit"];

const DEFAULT_PAGE: u32 = 1_000;
pub(super) const MAX_PAGE: u32 = 10_000;

/// Lists repositories, sorted by name.
pub(super) async fn list(
    state: CallerContext,
    RawQuery(raw): RawQuery,
) -> Result<impl Reply<ListBody>, HttpError> {
    let params = Params::strict(raw.as_deref(), PARAMETERS)?;
    let reader = state.root.clone();
    let state = state.with_managed_repos().await?;
    let (mut repositories, page) =
        known_repositories(&state, params.text("after"), page_limit(&params)?).await?;
    for known in &mut repositories {
        hide_file_names(known, &reader);
    }
    Ok(Json(ListBody {
        repositories,
        more: page.more,
        partial: !state.root.gaps().is_empty(),
        coverage: state.root.coverage(),
        missing: state.root.gaps().into_iter().map(MissingBody::from).collect(),
    }))
}

/// Returns a page of repositories, including those that are registered but not indexed yet.
pub async fn known_repositories(
    state: &HttpState,
    after: &str,
    limit: u32,
) -> Result<(Vec<KnownRepository>, RepositoryPage), CodedError> {
    let mut page = state.root.repositories(after, limit).await?;
    let mut known: BTreeMap<String, KnownRepository> = std::mem::take(&mut page.repositories)
        .into_iter()
        .map(|repo| (repo.name.clone(), indexed(repo)))
        .collect();
    // If there are more pages, we only know which repositories are indexed up to this page's last
    // name.
    let end = known.keys().next_back().filter(|_| page.more).cloned();
    if let Some(cluster) = &state.cluster {
        let rows = cluster.registrations.rows();
        let readable = state.root.readable_registrations(&rows, after);
        let on_page = readable.take_while(|row| end.as_ref().is_none_or(|end| row.name <= *end));
        // One more than `limit` is enough to show that there is another page.
        for registration in on_page.take(limit as usize + 1) {
            let name = &registration.name;
            let entry = known.entry(name.clone()).or_insert_with(|| registered(registration));
            annotate(entry, registration, cluster.progress.rows().get(name), &state.root);
        }
    }
    for name in state.cluster.iter().flat_map(|view| view.sources.unregistered()) {
        known.entry(name).and_modify(|repo| repo.state = "unregistered".to_owned());
    }
    page.more |= known.len() > limit as usize;
    Ok((known.into_values().take(limit as usize).collect(), page))
}

/// Returns one repository.
pub(super) async fn show(
    state: CallerContext,
    path: PathParams,
) -> Result<Json<KnownRepository>, HttpError> {
    let repo = path_repo(path)?;
    let reader = state.root.clone();
    let state = state.with_managed_repos().await?;
    let mut known = state.root.repository(&repo).await?.map(indexed);
    if let Some(cluster) = &state.cluster
        && state.root.may_read(repo.as_str())
        && let Some(registration) = cluster.registrations.rows().get(repo.as_str())
    {
        let entry = known.get_or_insert_with(|| registered(registration));
        annotate(entry, registration, cluster.progress.rows().get(repo.as_str()), &state.root);
    }
    if let Some((known, view)) = known.as_mut().zip(state.cluster.as_ref())
        && view.sources.unregistered().contains(&known.name)
    {
        known.state = "unregistered".to_owned();
    }
    let mut known = known.ok_or_else(|| ax_search::root::unknown_repository(&repo))?;
    hide_file_names(&mut known, &reader);
    Ok(Json(known))
}

/// Clears the fields that can name files, unless `reader` may read the repository. Operators and
/// `ingest` keys manage repositories that they may not read.
fn hide_file_names(known: &mut KnownRepository, reader: &Root) {
    if !reader.may_read(&known.name) {
        known.excluded.clear();
        known.more_excluded.clear();
        known.warnings.clear();
    }
}

/// Lists the files of a repository whose contents are not indexed, with the reason for each.
pub(super) async fn skipped(
    state: CallerContext,
    path: PathParams,
    RawQuery(raw): RawQuery,
) -> Result<impl Reply<SkippedBody>, HttpError> {
    let repo = path_repo(path)?;
    let params = Params::strict(raw.as_deref(), PARAMETERS)?;
    let page = state.root.skipped(&repo, params.text("after"), page_limit(&params)?).await?;
    if page.skipped.is_empty() {
        state.root.require_repository(&repo).await?;
    }
    Ok(Json(SkippedBody {
        skipped: page.skipped.into_iter().map(SkippedFileBody::from).collect(),
        more: page.more,
        partial: !state.root.gaps().is_empty(),
        coverage: state.root.coverage(),
        missing: state.root.gaps().into_iter().map(MissingBody::from).collect(),
    }))
}

/// Registers a repository, which ingest then imports.
pub(super) async fn register(
    state: CallerContext,
    request: Request,
) -> Result<impl Reply<KnownRepository>, HttpError> {
    let wanted = read_registration(&read_request_body(request).await?)?;
    let (scope, within) = (state.caller.rights.scope, state.caller.rights.within().to_vec());
    // Grants match on the name and on `public`, so a caller who could set them could read any
    // repository that ingest can fetch.
    if state.gate.is_required()
        && scope < Scope::Admin
        && (wanted.name.is_some() || wanted.facts.public == Some(true))
    {
        let message = "when permissions are enforced, only an admin can set a repository's name \
                       or make it public";
        return Err(CodedError::new(Code::OutOfScope, message)
            .hint("omit `name` and `public`")
            .into());
    }
    // A caller who could index a node's local directories could read its secrets.
    let is_remote =
        matches!(wanted.source.split_once("://"), Some(("https" | "http" | "ssh" | "git", _)));
    if scope < Scope::Admin && !is_remote {
        let message =
            "only an admin can add a source that is not an https://, http://, ssh:// or git:// URL";
        return Err(CodedError::new(Code::OutOfScope, message)
            .in_field("source")
            .hint("write git@host:a/b as ssh://git@host/a/b")
            .into());
    }
    if scope < Scope::Admin && may_lead_elsewhere(&wanted.source) {
        let message = "only an admin can add a source that contains `\\`, `?`, `#`, or a \
                       percent-encoded dot or slash";
        return Err(CodedError::new(Code::OutOfScope, message)
            .in_field("source")
            .hint("use the clone URL shown by the code host")
            .into());
    }
    let registration = require_admin(&state)?.register(NewRepository { within, ..wanted }).await?;
    Ok(accepted(&registration))
}

/// Checks whether `source` could fetch a different repository from the one its derived name
/// suggests.
fn may_lead_elsewhere(source: &str) -> bool {
    let shown = ax_model::without_secrets(source).to_ascii_lowercase();
    source.contains(|c: char| matches!(c, '\\' | '?' | '#') || c.is_control())
        || ["%2e", "%2f", "%5c", "%25"].iter().any(|escape| shown.contains(escape))
}

/// Requests the removal of a repository. Its files remain searchable until the removal completes.
pub(super) async fn remove(
    state: CallerContext,
    path: PathParams,
) -> Result<impl Reply<KnownRepository>, HttpError> {
    let repo = path_repo(path)?;
    let within = state.caller.rights.within();
    if !within.is_empty() && !Globs::new(within)?.is_match(repo.as_str()) {
        return Err(CodedError::new(
            Code::OutOfScope,
            "this repository does not match the API key's `repositories` patterns",
        )
        .into());
    }
    let admin = require_admin(&state)?;
    match admin.remove(&repo).await {
        Err(fault) if fault.code == Code::UnknownRepository => {
            // The index may contain a repository whose registration was lost in a restore.
            let everything = state.root.with_visibility(Visibility::everything());
            let indexed = everything.repository(&repo).await.ok().flatten().ok_or(fault)?;
            Ok(accepted(&admin.remove_unregistered(&repo, indexed.spread).await?))
        }
        removed => {
            let removed = removed?;
            // If this fails, the coordinator removes the uploads.
            _ = state.scip.remove(&state.scip.uploads(repo.as_str())).await;
            Ok(accepted(&removed))
        }
    }
}

fn accepted(registration: &Registration) -> impl Reply<KnownRepository> + use<> {
    let body = registered(registration);
    let audited = Extension(Audited::with(
        json!({"name": body.name, "source": body.source, "public": body.facts.public}),
    ));
    (StatusCode::ACCEPTED, audited, Json(body))
}

fn read_registration(body: &[u8]) -> Result<NewRepository, CodedError> {
    let body: RegisterBody = serde_json::from_slice(body).map_err(|error| {
        CodedError::new(Code::BadRequest, format!("invalid repository registration: {error}"))
            .hint(r#"expected {"source": "…", "name": "…", "branches": ["main"]}"#)
    })?;
    if body.source.trim().is_empty() {
        return Err(CodedError::new(Code::BadRequest, "`source` is empty").in_field("source"));
    }
    let name =
        body.name.map(RepoName::new).transpose().map_err(|error| {
            CodedError::new(Code::BadRequest, error.to_string()).in_field("name")
        })?;
    let mut facts = PartialFacts::default();
    copy_facts!(body => facts);
    let RegisterBody { source, branches, declared, allow_removals, .. } = body;
    // A declaration is complete, so the globs that it omits are removed.
    let paths = PathChanges {
        include: body.include_paths.or_else(|| declared.then(Vec::new)),
        exclude: body.exclude_paths.or_else(|| declared.then(Vec::new)),
        use_ignore_files: body.use_ignore_files,
    };
    let history =
        (declared || !body.history.is_empty()).then(|| body.history.parse()).transpose()?;
    Ok(NewRepository {
        source,
        history,
        name,
        branches,
        facts,
        declared,
        allow_removals,
        paths,
        within: Vec::new(),
    })
}

fn page_limit(params: &Params) -> Result<u32, CodedError> {
    match params.number("limit", 1)? {
        0 => Ok(DEFAULT_PAGE),
        limit if limit <= MAX_PAGE => Ok(limit),
        limit => {
            let message = format!("`limit` is {limit}, but the maximum is {MAX_PAGE}");
            Err(CodedError::new(Code::QueryBadValue, message).in_field("limit"))
        }
    }
}

fn path_repo(path: PathParams) -> Result<RepoName, CodedError> {
    let not_utf8 = |_| CodedError::new(Code::NotUtf8, "the repository name is not valid UTF-8");
    let params = path.map_err(not_utf8)?;
    let id = params.iter().find(|(name, _)| *name == "id").map_or("", |(_, value)| value);
    parse_repo_name(id)
}

fn indexed(repo: Repository) -> KnownRepository {
    let mut facts = RepositoryFacts::default();
    copy_facts!(repo => facts);
    KnownRepository {
        name: repo.name,
        source: repo.source,
        state: "indexed".to_owned(),
        failing: false,
        default_branch: repo.default_branch,
        branches: repo
            .branches
            .into_iter()
            .map(|branch| BranchBody { name: branch.name, commit: branch.commit })
            .collect(),
        branches_left_out: repo.branches_left_out,
        num_files: repo.num_files,
        num_bytes: repo.num_bytes,
        num_skipped: repo.num_skipped,
        spread: repo.spread,
        declared: false,
        committed_at_ms: repo.committed_at_ms,
        indexed_at_ms: repo.indexed_at_ms,
        facts,
        ..Default::default()
    }
}

fn registered(registration: &Registration) -> KnownRepository {
    let facts = ax_cluster::registered_facts(registration).with_defaults();
    let repository = Repository {
        name: registration.name.clone(),
        source: ax_model::without_secrets(&registration.source),
        spread: registration.spread,
        ..Default::default()
    };
    let state = if registration.removed { "removing" } else { "registered" }.to_owned();
    let paths = registration.paths.clone().unwrap_or_default();
    KnownRepository {
        state,
        include_paths: paths.include,
        exclude_paths: paths.exclude,
        history: HistoryIndexBody::new(registration.history_depth, None),
        facts,
        declared: registration.declared,
        registration_number: registration.number,
        ..indexed(repository)
    }
}

fn annotate(
    known: &mut KnownRepository,
    registration: &Registration,
    progress: Option<&IngestProgress>,
    root: &Root,
) {
    if registration.removed {
        known.state = "removing".to_owned();
    }
    known.declared = registration.declared;
    known.registration_number = registration.number;
    let paths = registration.paths.clone().unwrap_or_default();
    (known.include_paths, known.exclude_paths) = (paths.include, paths.exclude);
    let notes = progress.and_then(|progress| progress.notes.clone()).unwrap_or_default();
    let excluded = notes.excluded.into_iter();
    known.excluded =
        excluded.map(|entry| ExcludedPathBody { path: entry.path, reason: entry.reason }).collect();
    let counts = notes.more_excluded.into_iter();
    known.more_excluded = counts
        .map(|count| ExcludedCountBody { reason: count.reason, num_paths: count.num_paths })
        .collect();
    known.empty = notes.is_empty;
    known.warnings = notes.warnings;
    known.history = HistoryIndexBody::new(registration.history_depth, notes.history);
    known.warnings.extend(known.history.as_ref().and_then(HistoryIndexBody::warning));
    known.failing = progress.is_some_and(|progress| !progress.failure.is_empty());
    known.progress = progress.map(|progress| {
        IngestProgress { version: root.encode_token(&progress.version), ..progress.clone() }.into()
    });
}
