//! `/feeds/{monitor}`: a monitor's Atom feed. Feed readers cannot sign in, so the URL has a token,
//! and the owner's current permissions apply.

use super::{owned, readable_events};
use crate::{
    HttpError, HttpState, PathParams, coordination::require_cluster, path_params::path_param,
};
use ax_api::params::Params;
use ax_cluster::monitors::Monitor;
use ax_model::ContentHash;
use ax_monitors::{Notice, atom_feed};
use ax_revisions::MonitorQueries;
use axum::{
    extract::{RawQuery, State},
    http::header::{CACHE_CONTROL, CONTENT_TYPE},
    response::IntoResponse,
};
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Only the newest entries have the matching lines, which are read from git for each request.
const NUM_WITH_LINES: usize = 20;
const READ_TIME: Duration = Duration::from_secs(3);

pub(crate) async fn show(
    State(state): State<HttpState>,
    path: PathParams,
    RawQuery(raw): RawQuery,
) -> Result<impl IntoResponse, HttpError> {
    // Comparing hashes reveals nothing about the token through timing.
    let token = ContentHash::of(Params::lenient(raw.as_deref())?.text("token").as_bytes());
    let has_token = |monitor: &&Monitor| {
        !monitor.feed_token.is_empty() && ContentHash::of(monitor.feed_token.as_bytes()) == token
    };
    let all = owned::rows::<Monitor>(state.cluster.as_deref()).await?;
    let monitor = all
        .get(path_param(&path, "monitor"))
        .filter(has_token)
        .ok_or_else(owned::not_found::<Monitor>)?;
    let visibility = state.gate.owner_visibility(monitor.owner.as_ref()).await?;
    let root = state.root.with_visibility(visibility.ok_or_else(owned::not_found::<Monitor>)?);
    let (deadline, mut notices) = (Instant::now() + READ_TIME, Vec::new());
    for (event, _) in readable_events(require_cluster(&state)?, &root, monitor).await? {
        let mut found = None;
        if notices.len() < NUM_WITH_LINES {
            found = timeout_at(
                deadline,
                MonitorQueries::new(&root).event_matches(&monitor.query, &event),
            )
            .await
            .unwrap_or_default();
        }
        notices.push(Notice::new(monitor, &event, found, &state.gate.address("")));
    }
    let headers =
        [(CONTENT_TYPE, "application/atom+xml; charset=utf-8"), (CACHE_CONTROL, "no-store")];
    Ok((headers, atom_feed(monitor, &notices)))
}
