//! Reads request bodies, with size and time limits.

use ax_model::{Code, CodedError};
use axum::{
    body::{Body, Bytes},
    extract::Request,
};
use std::time::Duration;

/// Maximum size of a request body. A registration needs only a source and some branch patterns.
const MAX_BODY_BYTES: usize = 64 << 10;
/// Maximum time that a client may take to send the body.
const BODY_TIMEOUT: Duration = Duration::from_secs(10);

/// Reads a request body and parses it as JSON. If it is invalid, the hint shows `example`.
pub(super) async fn parse_json_body<T: serde::de::DeserializeOwned>(
    request: Request,
    example: &str,
) -> Result<T, CodedError> {
    json_in(&read_request_body(request).await?, example)
}

/// Parses `body` as JSON, ignoring any byte order mark.
pub(super) fn json_in<T: serde::de::DeserializeOwned>(
    body: &[u8],
    example: &str,
) -> Result<T, CodedError> {
    serde_json::from_slice(body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body)).map_err(
        |error| {
            CodedError::new(Code::BadRequest, format!("invalid request body: {error}"))
                .hint(format!("expected something like {example}"))
        },
    )
}

/// Reads a request body with the default size and time limits.
pub async fn read_request_body(request: Request) -> Result<Bytes, CodedError> {
    read_body(request.into_body(), MAX_BODY_BYTES, BODY_TIMEOUT).await
}

/// Reads the whole body. Fails if it is too large, arrives too slowly or is incomplete.
pub(super) async fn read_body(
    body: Body,
    max_bytes: usize,
    timeout: Duration,
) -> Result<Bytes, CodedError> {
    match tokio::time::timeout(timeout, axum::body::to_bytes(body, max_bytes)).await {
        Ok(Ok(body)) => Ok(body),
        Ok(Err(error)) => {
            let message =
                format!("the request body exceeds {max_bytes} bytes or is incomplete: {error}");
            Err(CodedError::new(Code::TooLarge, message))
        }
        Err(_) => {
            let message = format!("the request body was not received within {timeout:?}");
            Err(CodedError::new(Code::BadRequest, message))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::{StreamExt, stream};
    use std::convert::Infallible;

    #[tokio::test]
    async fn stalled_or_oversized_body_is_rejected() {
        let begun = stream::iter([Ok::<_, Infallible>(Bytes::from_static(b"{"))]);
        let endless = Body::from_stream(begun.chain(stream::pending()));
        let fault =
            read_body(endless, MAX_BODY_BYTES, Duration::from_millis(50)).await.unwrap_err();
        assert_eq!(fault.code, Code::BadRequest);
        let large = Body::from(vec![b' '; MAX_BODY_BYTES + 1]);
        assert_eq!(
            read_body(large, MAX_BODY_BYTES, BODY_TIMEOUT).await.unwrap_err().code,
            Code::TooLarge
        );
    }
}
