//! Serves `POST /webhooks/{route}` for every host in [`ax_hosts::HOSTS`] that has webhooks.
//!
//! A push only signals *that* something changed, and triggers the check that a poll would otherwise
//! run later. A forged or replayed push therefore costs one check, and a lost push costs one
//! polling interval. Requests are still authenticated, because anyone could otherwise make the
//! cluster fetch endlessly. Repository metadata in a push (archived, fork, public, stars) is saved
//! in the registration.
//!
//! Connections also receive every event, and hide repositories that were deleted or made private.

use crate::{IngestHandle, WebhookSecrets};
use ax_model::{Code, CodedError};
use ax_telemetry::propagation;
use axum::{
    Json, Router,
    body::Bytes,
    extract::{DefaultBodyLimit, Path, State, rejection::BytesRejection},
    http::{HeaderMap, StatusCode},
    response::{IntoResponse, Response},
    routing::post,
};
use serde_json::json;
use std::{sync::Arc, time::Duration};
use tracing::{Instrument, Span, field::Empty};

/// Maximum body size, in bytes. Code hosts allow up to 25 MB, but they list at most 2,048 commits
/// per push, which is well below this limit.
pub const MAX_BODY_BYTES: usize = 8 << 20;
/// Timeout for the coordination store. GitHub gives up after 10 s.
const HIDE_WITHIN: Duration = Duration::from_secs(7);

#[derive(Clone)]
struct Webhooks {
    ingest: IngestHandle,
    secrets: Arc<WebhookSecrets>,
}

/// Returns the router for the webhook endpoints.
pub fn router(ingest: IngestHandle, secrets: WebhookSecrets) -> Router {
    Router::new()
        .route("/webhooks/{host}", post(push))
        .layer(DefaultBodyLimit::max(MAX_BODY_BYTES))
        .with_state(Webhooks { ingest, secrets: Arc::new(secrets) })
}

async fn push(
    State(webhooks): State<Webhooks>,
    Path(host): Path<String>,
    headers: HeaderMap,
    body: Result<Bytes, BytesRejection>,
) -> Response {
    let span = tracing::info_span!("webhook", otel.kind = "server", host, kicked = Empty);
    let caller = headers.get(propagation::TRACEPARENT).and_then(|value| value.to_str().ok());
    if let Some(caller) = caller {
        propagation::set_parent(&span, caller);
    }
    let received = receive(&webhooks, &host, &headers, body).instrument(span);
    match received.await {
        Ok(kicked) => (StatusCode::ACCEPTED, Json(json!({ "kicked": kicked }))).into_response(),
        Err(fault) => {
            metrics::counter!("ax_ingest_webhook_refused_total", "code" => fault.code.as_str())
                .increment(1);
            refuse(&fault)
        }
    }
}

/// Verifies the signature, saves the metadata, and triggers a check of the matching repositories.
/// Returns their names.
async fn receive(
    webhooks: &Webhooks,
    route: &str,
    headers: &HeaderMap,
    body: Result<Bytes, BytesRejection>,
) -> Result<Vec<String>, CodedError> {
    let webhook = ax_hosts::webhook_at(route)?;
    let body = body.map_err(|error| {
        let code = match error.status() {
            StatusCode::PAYLOAD_TOO_LARGE => Code::TooLarge,
            _ => Code::BadRequest,
        };
        CodedError::new(code, format!("cannot read the request body: {error}"))
    })?;
    webhook.signature.check(&webhooks.secrets.0, headers, &body)?;
    let (event, repository) = webhook.parse(headers, &body)?;
    tell_connections(&webhooks.ingest, route, &event).await?;
    // Pings and group events have no repository. Rejecting them would make the host disable the
    // webhook.
    let Some(repository) = repository else { return Ok(Vec::new()) };
    let pushed = webhooks.ingest.look_up(&repository.lookup_keys(), |known| repository.is(known));
    let mut kicked: Vec<String> = pushed.into_iter().map(|known| known.name).collect();
    for name in &kicked {
        webhooks.ingest.pacing().note_webhook(name);
        webhooks.ingest.save_host_facts(name, &repository.report).await;
        webhooks.ingest.forward(name, propagation::current()).await;
    }
    kicked.retain(|name| webhooks.ingest.kick(name, propagation::current()));
    Span::current().record("kicked", kicked.join(" "));
    metrics::counter!("ax_ingest_webhooks_total").increment(1);
    tracing::debug!(?repository, ?kicked, "push");
    Ok(kicked)
}

/// Passes the event to the connections. Fails if it cannot be saved, so that the host reports a
/// failed delivery.
async fn tell_connections(
    ingest: &IngestHandle,
    route: &str,
    event: &ax_hosts::Event,
) -> Result<(), CodedError> {
    let Some(connections) = ingest.connections() else { return Ok(()) };
    let late = |_| CodedError::new(Code::CoordinationUnavailable, "timed out saving the event");
    tokio::time::timeout(HIDE_WITHIN, connections.apply_event(route, event, ingest))
        .await
        .map_err(late)?
}

fn refuse(fault: &CodedError) -> Response {
    let status =
        StatusCode::from_u16(fault.code.http_status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let body = json!({
        "code": fault.code.as_str(),
        "message": fault.message,
        "field": fault.field,
        "span": fault.span,
        "hint": fault.hint,
        "doc": format!("docs/errors.md#{}", fault.code.as_str().to_lowercase()),
    });
    (status, Json(body)).into_response()
}
