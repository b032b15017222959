//! Middleware that charges each buffered response to the node's memory budget until the client has
//! read it.

use crate::error::HttpError;
use ax_search::response_budget::{Reader, Reservation, ResponseBudget};
use axum::{
    body::{Body, Bytes, HttpBody},
    response::{IntoResponse, Response},
};
use futures::{TryStreamExt, stream};
use http::{HeaderValue, header};
use std::sync::Arc;

/// Bodies up to this size are not charged, because they fit in the connection's own buffers.
const SMALL: u64 = 16 << 10;
/// Bytes passed to the connection at a time. Each poll for more shows that the client is reading.
const CHUNK: usize = 64 << 10;

/// Reserves budget for a response body of known size. Streaming responses account for their own
/// events.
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
        return HttpError(fault).into_response();
    }
    reservation.start_reading(reader.cancel);
    let (mut parts, body) = response.into_parts();
    parts.headers.insert(header::CONTENT_LENGTH, HeaderValue::from(size));
    let progress = reservation.clone();
    let pieces = body.into_data_stream().map_ok(move |bytes| {
        let rest = Bytes::from_owner(ReservedBytes { bytes, _reservation: reservation.clone() });
        stream::iter(chunks(rest).map(Ok::<_, axum::Error>))
    });
    // The chunks of a buffer share one allocation, which can only be freed as a whole.
    let chunks = pieces.try_flatten().inspect_ok(move |_| progress.release(0));
    Response::from_parts(parts, Body::from_stream(chunks))
}

/// Splits `rest` into chunks without copying.
fn chunks(mut rest: Bytes) -> impl Iterator<Item = Bytes> {
    std::iter::from_fn(move || (!rest.is_empty()).then(|| rest.split_to(rest.len().min(CHUNK))))
}

/// A buffer that holds its reservation until its last chunk is dropped.
struct ReservedBytes {
    bytes: Bytes,
    _reservation: Arc<Reservation>,
}

impl AsRef<[u8]> for ReservedBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}
