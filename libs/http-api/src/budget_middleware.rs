//! The middleware that counts every whole response against the node's budget until the client has read it.

use crate::error::HttpFault;
use ax_query_node_search::response_budget::{Reader, Reservation, ResponseBudget};
use axum::{
    body::{Body, Bytes, HttpBody},
    response::{IntoResponse, Response},
};
use futures::{TryStreamExt, stream};
use http::{HeaderValue, header};
use std::sync::Arc;

/// Bodies up to this size are not counted: the connection's own buffers take them at once.
const SMALL: u64 = 16 << 10;
/// Bytes handed to the connection at a time. When it asks for more, the client is reading.
const CHUNK: usize = 64 << 10;

/// Reserves room for the response's body, if that is whole. Streams count their own events.
pub(super) fn reserve_for_body(
    budget: &Arc<ResponseBudget>,
    reader: Reader,
    response: Response,
) -> Response {
    let Some(size) = response.body().size_hint().exact().filter(|size| *size > SMALL) else {
        return response;
    };
    let reservation = Arc::new(budget.reserve());
    if let Err(fault) = reservation.grow(size as usize) {
        return HttpFault(fault).into_response();
    }
    reservation.start_reading(reader.cancel);
    let (mut parts, body) = response.into_parts();
    parts.headers.insert(header::CONTENT_LENGTH, HeaderValue::from(size));
    let progress = reservation.clone();
    let pieces = body.into_data_stream().map_ok(move |bytes| {
        let rest = Bytes::from_owner(ReservedBytes { bytes, _reservation: reservation.clone() });
        stream::iter(chunks(rest).map(Ok::<_, axum::Error>))
    });
    // chunks share their piece's allocation, which is freed as a whole
    let chunks = pieces.try_flatten().inspect_ok(move |_| progress.release(0));
    Response::from_parts(parts, Body::from_stream(chunks))
}

/// The parts of `rest`, which share its memory.
fn chunks(mut rest: Bytes) -> impl Iterator<Item = Bytes> {
    std::iter::from_fn(move || (!rest.is_empty()).then(|| rest.split_to(rest.len().min(CHUNK))))
}

/// Bytes whose reservation ends when the last chunk of them is dropped.
struct ReservedBytes {
    bytes: Bytes,
    _reservation: Arc<Reservation>,
}

impl AsRef<[u8]> for ReservedBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}
