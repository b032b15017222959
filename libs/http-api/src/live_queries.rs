//! `/debug/queries`: streams the query log as it is written, for `ax perf record`.

use crate::{CallerContext, error::HttpError};
use ax_access::Scope;
use ax_auth::Credential;
use ax_model::{Code, CodedError, now_ms};
use axum::{
    extract::{ConnectInfo, Request},
    response::sse::{Event, KeepAlive, Sse},
};
use futures::{Stream, StreamExt};
use std::{convert::Infallible, net::SocketAddr, time::Duration};
use tokio_stream::wrappers::errors::BroadcastStreamRecvError;

/// Interval between checks that the client is still an admin.
const CHECK_EVERY: Duration = Duration::from_millis(500);

/// Streams new queries as `query` events. A `lost` event reports how many a slow client missed.
pub(super) async fn follow(
    state: CallerContext,
    request: Request,
) -> Result<Sse<impl Stream<Item = Result<Event, Infallible>>>, HttpError> {
    let Some(queries) = state.root.query_log().follow() else {
        let message = "live query streaming is disabled on this node";
        let fault = CodedError::new(Code::NotFound, message).in_field("query_log.live");
        return Err(fault.hint("set `query_log.live = true` in the node's configuration").into());
    };
    let events = queries.map(|query| {
        Ok(match query {
            Ok(query) => Event::default()
                .event("query")
                .json_data(&*query)
                .unwrap_or_else(|error| Event::default().event("error").data(error.to_string())),
            Err(BroadcastStreamRecvError::Lagged(num)) => {
                Event::default().event("lost").data(num.to_string())
            }
        })
    });
    let peer = request.extensions().get::<ConnectInfo<SocketAddr>>().map(|address| address.ip());
    let (gate, headers, began_ms) = (state.gate.clone(), request.headers().clone(), now_ms());
    let of_proxy =
        state.caller.person.clone().filter(|_| state.caller.credential == Credential::Proxy);
    let is_admin = async move || match (&of_proxy, gate.watch()) {
        _ if !gate.is_required() => true,
        // The groups in the proxy's headers may be outdated, so use the user's latest record.
        (Some(person), Some(watch)) => {
            let records = watch.read();
            let latest = records.people.get(&person.id).map(|stored| &stored.value);
            let latest = latest
                .filter(|latest| latest.seen_at_ms.max(latest.signed_out_at_ms) >= began_ms)
                .unwrap_or(person);
            latest.signed_out_at_ms < began_ms
                && gate.user_permissions(&records, latest).scope == Scope::Admin
        }
        _ => gate
            .authenticate(&headers, peer)
            .await
            .is_ok_and(|caller| caller.rights.scope == Scope::Admin),
    };
    let revoked = async move {
        while is_admin().await {
            tokio::time::sleep(CHECK_EVERY).await;
        }
    };
    Ok(Sse::new(events.take_until(revoked)).keep_alive(KeepAlive::default()))
}
