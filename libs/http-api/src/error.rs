//! Converts faults to HTTP responses.

use ax_api::error::FaultBody;
use ax_model::{Code, CodedError};
use axum::{
    Json,
    response::{IntoResponse, Response},
};
use http::{HeaderValue, StatusCode, header};

/// A `CodedError` that can be returned as an HTTP response.
#[derive(Debug, Clone)]
pub struct HttpError(pub CodedError);

impl From<CodedError> for HttpError {
    fn from(fault: CodedError) -> Self {
        Self(fault)
    }
}

impl IntoResponse for HttpError {
    fn into_response(self) -> Response {
        let Self(fault) = self;
        let mut response =
            (status_for_code(fault.code), Json(FaultBody::from(&fault))).into_response();
        if let Some(pause) = retry_after(fault.code) {
            response.headers_mut().insert(header::RETRY_AFTER, pause);
        }
        if fault.code == Code::TokenNeeded {
            response
                .headers_mut()
                .insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        response.extensions_mut().insert(fault.code); // for the metrics
        response
    }
}

/// Returns the `Retry-After` value for an error code, or `None` if retrying will not help.
pub fn retry_after(code: Code) -> Option<HeaderValue> {
    (code.http_status() == 503).then(|| HeaderValue::from_static("1"))
}

/// Returns the HTTP status for an error code.
pub fn status_for_code(code: Code) -> StatusCode {
    StatusCode::from_u16(code.http_status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_code_maps_to_an_http_error_status() {
        for code in Code::ALL {
            assert_eq!(status_for_code(*code).as_u16(), code.http_status());
            assert!(
                status_for_code(*code).is_client_error()
                    || status_for_code(*code).is_server_error()
            );
        }
    }
}
