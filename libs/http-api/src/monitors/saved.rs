//! `/api/v1/saved-searches`: lists, adds and removes saved searches.

use super::owned;
use crate::{
    CallerContext, HttpError, PathParams, path_params::path_param, reply::Reply,
    request_body::parse_json_body,
};
use ax_api::monitors::{NewSavedSearch, SavedSearchBody, SavedSearchesBody};
use ax_auth::Audited;
use ax_cluster::monitors::SavedSearch;
use ax_search::query_parsing;
use axum::{Extension, Json, extract::Request};
use serde_json::json;

/// Returns the caller's searches and then the shared ones, without waiting for them to load.
pub fn saved_searches(call: &CallerContext) -> Vec<SavedSearchBody> {
    let all = call.cluster.as_ref().map(|view| view.saved_searches.rows()).unwrap_or_default();
    let visible =
        all.values().filter(|search| search.shared || call.caller.owns(search.owner.as_ref()));
    let mut searches: Vec<_> = visible.map(|search| shown(call, search.clone())).collect();
    searches.sort_by(|a, b| (!a.own, &a.name).cmp(&(!b.own, &b.name)));
    searches
}

pub(crate) async fn list(call: CallerContext) -> Result<Json<SavedSearchesBody>, HttpError> {
    owned::rows::<SavedSearch>(call.cluster.as_deref()).await?;
    Ok(Json(SavedSearchesBody { searches: saved_searches(&call) }))
}

pub(crate) async fn add(
    call: CallerContext,
    request: Request,
) -> Result<impl Reply<SavedSearchBody>, HttpError> {
    let example = r#"{"name": "old API", "query": "legacy_call lang:go", "shared": true}"#;
    let new: NewSavedSearch = parse_json_body(request, example).await?;
    let (name, query) = (owned::check_name(&new.name, &new.query)?, new.query.trim());
    query_parsing::parse(query, call.root.deadline())
        .await
        .map_err(|fault| fault.in_field("query"))?;
    let build = |id, number, _| SavedSearch {
        id,
        name: name.clone(),
        query: query.to_owned(),
        owner: Some(call.caller.as_owner()),
        shared: new.shared,
        removed: false,
        number,
    };
    let search = owned::save(&call, &name, new.replace, build).await?;
    Ok((
        Extension(Audited::with(json!({"id": search.id, "shared": search.shared}))),
        Json(shown(&call, search)),
    ))
}

pub(crate) async fn remove(
    call: CallerContext,
    path: PathParams,
) -> Result<Json<SavedSearchBody>, HttpError> {
    Ok(Json(shown(&call, owned::remove(&call, path_param(&path, "search")).await?)))
}

fn shown(call: &CallerContext, search: SavedSearch) -> SavedSearchBody {
    let SavedSearch { id, name, query, owner, shared, .. } = search;
    let own = call.caller.owns(owner.as_ref());
    SavedSearchBody { id, name, query, owner: owner.unwrap_or_default().name, own, shared }
}
