//! Reads the bodies of requests, within limits on size and time.

use ax_model::{Code, Fault};
use axum::{
    body::{Body, Bytes},
    extract::Request,
};
use std::time::Duration;

/// Largest body of a registration: a source and some branch patterns.
const MAX_BODY_BYTES: usize = 64 << 10;
/// Maximum time that a client may take to send the body.
const BODY_TIMEOUT: Duration = Duration::from_secs(10);

/// The JSON of a request; `example` is shown to who sends something else.
pub(super) async fn parse_json_body<T: serde::de::DeserializeOwned>(
    request: Request,
    example: &str,
) -> Result<T, Fault> {
    json_in(&body_of(request).await?, example)
}

/// The JSON of a body.
pub(super) fn json_in<T: serde::de::DeserializeOwned>(
    body: &[u8],
    example: &str,
) -> Result<T, Fault> {
    serde_json::from_slice(body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body)).map_err(
        |error| {
            Fault::new(Code::BadRequest, format!("the body cannot be read: {error}"))
                .hint(format!("expected something like {example}"))
        },
    )
}

/// The body of a request that changes something.
pub async fn body_of(request: Request) -> Result<Bytes, Fault> {
    read_body(request.into_body(), MAX_BODY_BYTES, BODY_TIMEOUT).await
}

/// Reads the whole body. Fails when it is too large, too slow or incomplete.
pub(super) async fn read_body(
    body: Body,
    max_bytes: usize,
    timeout: Duration,
) -> Result<Bytes, Fault> {
    match tokio::time::timeout(timeout, axum::body::to_bytes(body, max_bytes)).await {
        Ok(Ok(body)) => Ok(body),
        Ok(Err(error)) => {
            let message = format!("the body is over {max_bytes} bytes, or broke off: {error}");
            Err(Fault::new(Code::TooLarge, message))
        }
        Err(_) => {
            let message = format!("the body did not come within {timeout:?}");
            Err(Fault::new(Code::BadRequest, message))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::{StreamExt, stream};
    use std::convert::Infallible;

    #[tokio::test]
    async fn a_body_that_does_not_end_is_not_waited_for() {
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
