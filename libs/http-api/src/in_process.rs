//! Runs API operations for the pages of the web UI, without a network request.
//!
//! A page that calls an operation gets the operation's scope check, validation and audit details,
//! so the web UI cannot allow more than the API does. The page's own request has already been
//! authenticated and rate-limited, and is the request that the audit log records.

use crate::{CallerContext, HttpState, operations, require_scope};
use ax_api::{Endpoint, Method, error::FaultBody};
use ax_auth::Audited;
use ax_model::{Code, CodedError};
use axum::{
    Router,
    body::{Body, Bytes, to_bytes},
    extract::Request,
};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Serialize, de::DeserializeOwned};
use std::fmt::Display;
use tower::ServiceExt as _;

impl CallerContext {
    /// Runs a `GET` operation as this caller. `path` has the values of its path parameters, which
    /// must not be empty.
    pub async fn read_api<Output: DeserializeOwned, const N: usize>(
        &self,
        endpoint: Endpoint<(), Output, N>,
        path: [&str; N],
        query: &[(&str, &str)],
    ) -> Result<Output, CodedError> {
        let request = build_request(endpoint.method, uri(endpoint.path, &path, query), Vec::new())?;
        let (body, _) = self.run_operation(endpoint.id, request).await?;
        serde_json::from_slice(&body).map_err(internal)
    }

    /// Runs a `POST` or `DELETE` operation as this caller. Call [`crate::check_form`] first, and
    /// add the returned audit details to the page's response.
    pub async fn write_api<Input: Serialize, Output: DeserializeOwned, const N: usize>(
        &self,
        endpoint: Endpoint<Input, Output, N>,
        path: [&str; N],
        input: Input,
    ) -> Result<(Output, Audited), CodedError> {
        let input = serde_json::to_vec(&input).map_err(internal)?;
        let request = build_request(endpoint.method, uri(endpoint.path, &path, &[]), input)?;
        let (body, audited) = self.run_operation(endpoint.id, request).await?;
        Ok((serde_json::from_slice(&body).map_err(internal)?, audited))
    }

    async fn run_operation(
        &self,
        id: &str,
        mut request: Request,
    ) -> Result<(Bytes, Audited), CodedError> {
        self.identify_in(request.extensions_mut());
        let router = router_for(self, id)?;
        let response = router.oneshot(request).await.map_err(internal)?;
        let (mut head, body) = response.into_parts();
        let body = to_bytes(body, usize::MAX).await.map_err(internal)?;
        if head.status.is_success() {
            return Ok((body, head.extensions.remove::<Audited>().unwrap_or_default()));
        }
        let code = head.extensions.remove::<Code>().ok_or_else(|| internal(head.status))?;
        let fault: FaultBody = serde_json::from_slice(&body).map_err(internal)?;
        Err(CodedError::new(code, fault.message).in_field(fault.field).hint(fault.hint))
    }
}

/// Returns a router that has only the operation `id`.
fn router_for(state: &HttpState, id: &str) -> Result<Router, CodedError> {
    let operation = operations::all().into_iter().find(|operation| operation.id == id);
    let operation = operation.ok_or_else(|| internal(format!("`{id}` has no handler")))?;
    let handler = require_scope(operation.handler, state, operation.scope);
    Ok(Router::new().route(operation.path, handler).with_state(state.clone()))
}

fn build_request(method: Method, uri: String, body: Vec<u8>) -> Result<Request, CodedError> {
    let method = match method {
        Method::Get => http::Method::GET,
        Method::Post => http::Method::POST,
        Method::Delete => http::Method::DELETE,
    };
    let request = http::Request::builder().method(method).uri(uri).body(Body::from(body));
    request.map_err(|error| CodedError::new(Code::BadRequest, error.to_string()))
}

/// Replaces the parameters in `pattern` with `path`, and appends `query`.
fn uri(pattern: &str, path: &[&str], query: &[(&str, &str)]) -> String {
    let (mut uri, mut values) = (String::new(), path.iter());
    for segment in pattern.split('/').skip(1) {
        uri.push('/');
        let value = if segment.starts_with('{') { values.next() } else { None };
        match value {
            Some(value) => uri.extend(utf8_percent_encode(value, NON_ALPHANUMERIC)),
            None => uri.push_str(segment),
        }
    }
    for (index, (name, value)) in query.iter().enumerate() {
        uri.push(if index == 0 { '?' } else { '&' });
        uri.push_str(name);
        uri.push('=');
        uri.extend(utf8_percent_encode(value, NON_ALPHANUMERIC));
    }
    uri
}

fn internal(cause: impl Display) -> CodedError {
    CodedError::new(Code::Internal, format!("a page's call to the API failed: {cause}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_cannot_change_the_route_or_add_parameters() {
        let built = uri("/a/{x}/b/{y}", &["c/d?", "{y}"], &[("e", "f&g=h"), ("i", "")]);
        assert_eq!(built, "/a/c%2Fd%3F/b/%7By%7D?e=f%26g%3Dh&i=");
    }
}
