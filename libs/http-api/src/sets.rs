//! `/api/v1/sets`: lists, adds and removes named sets of repositories.

use crate::{
    CallerContext, HttpError, PathParams, coordination::require_cluster, path_params::path_param,
    reply::Reply, request_body::parse_json_body,
};
use ax_access::Globs;
use ax_api::sets::{NewSet, SetBody, SetDetails, SetsBody};
use ax_auth::Audited;
use ax_cluster::replication::next_number;
use ax_model::{Code, CodedError};
use ax_proto::access::RepositorySet;
use ax_query::{Matcher, is_set_name};
use ax_search::root::sets::Sets;
use axum::{Extension, Json, extract::Request};
use serde_json::json;
use std::time::Duration;

/// Maximum combined length of a set's globs. Every search of the set sends and compiles them.
const MAX_GLOB_BYTES: usize = 8192;
const MAX_DESCRIPTION_CHARS: usize = 200;
/// How long a change waits for this node's copy of the sets to include it.
const SEEN_WITHIN: Duration = Duration::from_secs(5);

pub(super) async fn list(call: CallerContext) -> Result<Json<SetsBody>, HttpError> {
    let call = call.with_managed_repos().await?;
    let sets = Sets::new(&call.root).sets().await?;
    Ok(Json(SetsBody { sets: sets.into_iter().map(|set| shown(&call, set)).collect() }))
}

pub(super) async fn show(
    call: CallerContext,
    path: PathParams,
) -> Result<Json<SetDetails>, HttpError> {
    let (name, call) = (name_in(&path)?, call.with_managed_repos().await?);
    let (set, members) =
        Sets::new(&call.root).set_with_members(&name).await?.ok_or_else(not_found)?;
    Ok(Json(SetDetails { set: shown(&call, set), members }))
}

pub(super) async fn add(
    call: CallerContext,
    request: Request,
) -> Result<impl Reply<SetBody>, HttpError> {
    let example = r#"{"name": "web", "repositories": ["github.com/acme/web-*"]}"#;
    let new: NewSet = parse_json_body(request, example).await?;
    let wanted = validate(&new)?;
    let put = |there: Option<RepositorySet>| {
        let is_taken = there.as_ref().is_some_and(|old| {
            !old.removed && *old != RepositorySet { number: old.number, ..wanted.clone() }
        });
        if is_taken && !new.replace {
            return Err(name_taken(&wanted.name));
        }
        Ok(Some(RepositorySet { number: next_number(there.as_ref()), ..wanted.clone() }))
    };
    update(&call, &wanted.name, put).await?;
    let body = with_globs(wanted);
    Ok((Extension(Audited::with(json!(body))), Json(body)))
}

pub(super) async fn remove(
    call: CallerContext,
    path: PathParams,
) -> Result<impl Reply<SetBody>, HttpError> {
    let name = name_in(&path)?;
    let before = parking_lot::Mutex::new(RepositorySet::default());
    let remove = |there: Option<RepositorySet>| {
        let Some(old) = there.filter(|set| !set.removed) else { return Err(not_found()) };
        let number = next_number(Some(&old));
        *before.lock() = old;
        Ok(Some(RepositorySet { name: name.clone(), removed: true, number, ..Default::default() }))
    };
    update(&call, &name, remove).await?;
    let body = with_globs(before.into_inner());
    Ok((Extension(Audited::with(json!(body))), Json(body)))
}

/// Changes a set, and waits until searches on this node see the change.
async fn update(
    call: &CallerContext,
    name: &str,
    change: impl Fn(Option<RepositorySet>) -> Result<Option<RepositorySet>, CodedError>,
) -> Result<(), CodedError> {
    let stored = require_cluster(call)?.update::<RepositorySet>(name, change).await?;
    let (Some(stored), Some(view)) = (stored, &call.cluster) else { return Ok(()) };
    let (mut table, number) = (view.sets.clone(), stored.value.number);
    let seen = async move {
        while table.rows().get(name).is_none_or(|set| set.number < number) {
            table.changed().await;
        }
    };
    let _ = tokio::time::timeout(SEEN_WITHIN, seen).await; // the change is stored in any case
    Ok(())
}

fn validate(new: &NewSet) -> Result<RepositorySet, CodedError> {
    let bad =
        |field: &str, message: String| CodedError::new(Code::BadRequest, message).in_field(field);
    if !is_set_name(&new.name) {
        let message =
            "the name must be a letter, followed by up to 63 letters, digits, `-` and `_`";
        return Err(bad("name", message.to_owned()));
    }
    let description = new.description.trim().to_owned();
    if description.chars().count() > MAX_DESCRIPTION_CHARS {
        let message = format!("the description is longer than {MAX_DESCRIPTION_CHARS} characters");
        return Err(bad("description", message));
    }
    let repositories: Vec<String> =
        new.repositories.iter().map(|glob| glob.trim().to_owned()).collect();
    let num_bytes: usize = repositories.iter().map(String::len).sum();
    if num_bytes > MAX_GLOB_BYTES {
        let message = format!("the globs have {num_bytes} bytes; the maximum is {MAX_GLOB_BYTES}");
        return Err(bad("repositories", message).hint("replace lists of names with globs"));
    }
    Globs::new(&repositories)?; // explains the common mistakes, such as a URL instead of a name
    if Matcher::any_glob(&repositories).is_none() {
        let message = "a set needs at least one name or glob, and all of its globs must be valid";
        return Err(bad("repositories", message.to_owned()));
    }
    let name = new.name.to_ascii_lowercase();
    Ok(RepositorySet { name, description, repositories, ..Default::default() })
}

/// Omits the globs for a restricted caller, because they can name other repositories.
fn shown(call: &CallerContext, mut set: RepositorySet) -> SetBody {
    if call.root.num_readable().is_some() {
        set.repositories.clear();
    }
    with_globs(set)
}

fn with_globs(set: RepositorySet) -> SetBody {
    SetBody { name: set.name, description: set.description, repositories: set.repositories }
}

fn name_in(path: &PathParams) -> Result<String, CodedError> {
    let name = path_param(path, "set");
    if is_set_name(name) { Ok(name.to_ascii_lowercase()) } else { Err(not_found()) }
}

fn not_found() -> CodedError {
    CodedError::new(Code::NotFound, "set not found").hint("run `ax sets` to list the sets")
}

fn name_taken(name: &str) -> CodedError {
    CodedError::new(Code::SetExists, format!("set `{name}` already exists"))
        .in_field("name")
        .hint("choose another name, or use --replace to overwrite it")
}
