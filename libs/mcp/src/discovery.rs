//! The routes that a client tries after `/mcp` has rejected it with status 401.

use ax_http_api::HttpState;
use axum::{
    Json, Router,
    routing::{get, post},
};
use http::StatusCode;
use serde_json::{Value, json};

/// Returns the protected resource metadata if the server has an identity provider.
///
/// Without metadata, clients assume that the server itself is an OAuth provider, try to register at
/// `/register`, and show that route's error to the user. The error therefore explains API keys.
pub(crate) fn routes(state: &HttpState) -> Router<HttpState> {
    match state.gate.mcp_metadata() {
        Some((path, metadata)) if state.gate.base_path().is_empty() => {
            Router::new().route(path, get(Json(metadata)))
        }
        // The challenge names a URL below the sub-path. RFC 9728 also derives one at the host's
        // root, which works if the proxy forwards it.
        Some((path, metadata)) => {
            let derived = path.replace("/mcp", &format!("{}/mcp", state.gate.base_path()));
            Router::new()
                .route(path, get(Json(metadata.clone())))
                .route(&derived, get(Json(metadata)))
        }
        None if state.gate.is_required() => Router::new().route("/register", post(no_oauth)),
        None => Router::new(),
    }
}

async fn no_oauth() -> (StatusCode, Json<Value>) {
    let description = "This server has no OAuth sign-in. Create an API key with `ax keys create`, \
                       and configure the client to send it as `Authorization: Bearer KEY`. If the \
                       client already sends a key, check it with `ax whoami`. See \
                       docs/guides/agents.md";
    let error = json!({"error": "invalid_request", "error_description": description});
    (StatusCode::NOT_FOUND, Json(error))
}
