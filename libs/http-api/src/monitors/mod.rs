//! `/api/v1/monitors`: manages monitors, and shows their events.

pub(crate) mod feed;
pub(crate) mod owned;
pub(crate) mod saved;

use crate::{
    CallerContext, HttpError, PathParams, coordination::require_cluster, path_params::path_param,
    reply::Reply, request_body::parse_json_body,
};
use ax_api::{
    monitors::{
        LoggedEventBody, MonitorBody, MonitorDetails, MonitorPreview, MonitorsBody, NewMonitor,
    },
    params::Params,
};
use ax_auth::Audited;
use ax_cluster::{
    Cluster,
    monitors::{Event, LOG_LENGTH, Monitor, Target, TargetKind},
};
use ax_model::{Code, CodedError};
use ax_monitors::{new_secret, redacted_address};
use ax_revisions::MonitorQueries;
use ax_search::root::Root;
use axum::{
    Extension, Json,
    extract::{RawQuery, Request},
};
use serde_json::json;

const MAX_TARGETS: usize = 10;

pub(super) async fn list(call: CallerContext) -> Result<Json<MonitorsBody>, HttpError> {
    let (all, mut monitors) = (owned::rows::<Monitor>(call.cluster.as_deref()).await?, Vec::new());
    for monitor in all.values() {
        if owned::may_manage(&call, monitor) {
            monitors.push(shown(&call, monitor).await);
        }
    }
    monitors.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(Json(MonitorsBody { monitors }))
}

pub(super) async fn show(
    call: CallerContext,
    path: PathParams,
) -> Result<Json<MonitorDetails>, HttpError> {
    let monitor: Monitor = owned::find(&call, path_param(&path, "monitor")).await?;
    let events = readable_events(require_cluster(&call)?, &call.root, &monitor).await?.into_iter();
    let events = events.map(|(event, is_queued)| LoggedEventBody::new(event, is_queued)).collect();
    Ok(Json(MonitorDetails { monitor: with_warnings(&call, &monitor).await, events }))
}

pub(super) async fn preview(
    call: CallerContext,
    RawQuery(raw): RawQuery,
) -> Result<Json<MonitorPreview>, HttpError> {
    let params = Params::strict(raw.as_deref(), &["q"])?;
    Ok(Json(MonitorQueries::new(&call.root).preview_monitor(params.required("q")?).await?))
}

pub(super) async fn add(
    call: CallerContext,
    request: Request,
) -> Result<impl Reply<MonitorBody>, HttpError> {
    let example = r#"{"name": "old API", "query": "legacy_call", "webhooks": ["https://…"]}"#;
    let new: NewMonitor = parse_json_body(request, example).await?;
    let name = owned::check_name(&new.name, &new.query)?;
    let query =
        query_to_save(&call, &name, &new.query).await.map_err(|fault| fault.in_field("query"))?;
    let (targets, owner) = (targets(&call, &new)?, call.caller.as_owner());
    require_cluster(&call)?.require_history().await?;
    let build = |id, number: u64, old: Option<Monitor>| {
        let created_at_ms = old.as_ref().map_or(number.cast_signed(), |old| old.created_at_ms);
        // A key that knew the secrets must not gain the permissions of the user who takes over.
        let old = old.filter(|old| {
            !old.secret.is_empty()
                && old
                    .owner
                    .as_ref()
                    .is_some_and(|previous| previous.credential == owner.credential)
        });
        let fresh = || (new_secret(), format!("{:032x}", rand::random::<u128>()));
        let (secret, feed_token) = old.map_or_else(fresh, |old| (old.secret, old.feed_token));
        Monitor {
            id,
            name: name.clone(),
            query: query.clone(),
            owner: Some(owner.clone()),
            targets: targets.clone(),
            secret,
            feed_token,
            paused: new.paused,
            declared: new.declared,
            created_at_ms,
            removed: false,
            number,
        }
    };
    let monitor = owned::save(&call, &name, new.replace, build).await?;
    Ok((audited(&monitor), Json(with_warnings(&call, &monitor).await)))
}

pub(super) async fn remove(
    call: CallerContext,
    path: PathParams,
) -> Result<impl Reply<MonitorBody>, HttpError> {
    let monitor: Monitor = owned::remove(&call, path_param(&path, "monitor")).await?;
    Ok((audited(&monitor), Json(shown(&call, &monitor).await)))
}

/// An existing monitor keeps the meaning of its query when it is paused or gets other targets.
async fn query_to_save(
    call: &CallerContext,
    name: &str,
    typed: &str,
) -> Result<String, CodedError> {
    let (query, _) = MonitorQueries::new(&call.root).monitor_query(typed).await?;
    let id = ax_cluster::monitors::derive_id(&[&call.caller.as_owner().id, name]);
    if owned::find::<Monitor>(call, &id).await.is_ok_and(|old| old.query == query) {
        return Ok(query);
    }
    Ok(MonitorQueries::new(&call.root).new_monitor_query(typed).await?.0)
}

async fn with_warnings(call: &CallerContext, monitor: &Monitor) -> MonitorBody {
    MonitorBody {
        warnings: MonitorQueries::new(&call.root).monitor_warnings(&monitor.query).await,
        ..shown(call, monitor).await
    }
}

fn targets(call: &CallerContext, new: &NewMonitor) -> Result<Vec<Target>, CodedError> {
    let lists = [
        (TargetKind::Webhook, &new.webhooks),
        (TargetKind::Slack, &new.slack),
        (TargetKind::Email, &new.emails),
    ];
    if lists.iter().map(|(_, addresses)| addresses.len()).sum::<usize>() > MAX_TARGETS {
        return Err(CodedError::new(
            Code::BadRequest,
            format!("a monitor can have at most {MAX_TARGETS} targets"),
        ));
    }
    let mut targets = Vec::new();
    for (kind, addresses) in lists {
        for address in addresses {
            let target = Target { kind: kind.into(), address: address.trim().to_owned() };
            call.monitors.check(&target)?;
            if !targets.contains(&target) {
                targets.push(target);
            }
        }
    }
    Ok(targets)
}

/// Returns the latest events in the repositories that `root` may read.
async fn readable_events(
    cluster: &Cluster,
    root: &Root,
    monitor: &Monitor,
) -> Result<Vec<(Event, bool)>, CodedError> {
    let all = cluster.monitor_events(monitor).await?.into_iter();
    Ok(all
        .filter(|(event, _)| !event.withheld && root.may_read(&event.repo))
        .take(LOG_LENGTH)
        .collect())
}

fn audited(monitor: &Monitor) -> Extension<Audited> {
    let targets: Vec<_> = monitor.targets.iter().map(redacted_address).collect();
    Extension(Audited::with(json!({"id": monitor.id, "name": monitor.name, "targets": targets})))
}

async fn shown(call: &CallerContext, monitor: &Monitor) -> MonitorBody {
    let own = call.caller.owns(monitor.owner.as_ref());
    let addresses = |kind| {
        let targets = monitor.targets.iter().filter(|target| target.kind() == kind);
        targets
            .map(|target| if own { target.address.clone() } else { redacted_address(target) })
            .collect()
    };
    let Monitor { id, name, query, paused, declared, secret, feed_token, owner, .. } =
        monitor.clone();
    let feed = call.gate.address(&format!("/feeds/{id}?token={feed_token}"));
    let (secret, feed) =
        if own && !secret.is_empty() { (secret, feed) } else { Default::default() };
    MonitorBody {
        id,
        name,
        query,
        own,
        paused,
        declared,
        secret,
        feed,
        owner: owner.unwrap_or_default().name,
        webhooks: addresses(TargetKind::Webhook),
        slack: addresses(TargetKind::Slack),
        emails: addresses(TargetKind::Email),
        warnings: Vec::new(),
        problem: problem(call, monitor).await.unwrap_or_default(),
    }
}

async fn problem(call: &CallerContext, monitor: &Monitor) -> Option<String> {
    if monitor.secret.is_empty() {
        return Some(
            "it was restored from a snapshot, without its webhooks; save it again".to_owned(),
        );
    }
    if matches!(call.gate.owner_visibility(monitor.owner.as_ref()).await, Ok(None)) {
        return Some(
            "its owner's key or sign-in is no longer valid; sign in and save it again".to_owned(),
        );
    }
    // Only the removal of a set can make a stored query invalid.
    if monitor.query.to_ascii_lowercase().contains("set:")
        && let Err(fault) = MonitorQueries::new(&call.root).monitor_query(&monitor.query).await
    {
        return Some(fault.message);
    }
    if let Err(fault) = monitor.targets.iter().try_for_each(|target| call.monitors.check(target)) {
        return Some(fault.message);
    }
    let queue = call.cluster.as_ref()?.monitor_queue.rows();
    let events = queue.range(monitor.id.clone()..).filter_map(|(_, queued)| queued.event.as_ref());
    let own = events
        .take_while(|event| event.monitor == monitor.id)
        .filter(|event| call.root.may_read(&event.repo));
    let failed = own.flat_map(|event| &event.deliveries).find(|delivery| !delivery.delivered)?;
    Some(format!("{}: {}", failed.label, failed.failure))
}
