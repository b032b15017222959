//! The web app manifest and the OpenSearch description, which let a browser install the UI and
//! search from its address bar.
//!
//! Browsers may fetch these files without cookies, so they are below `/assets`, which needs no
//! sign-in. The manifest's URLs are relative, so they also work under a sub-path.

use ax_http_api::HttpState;
use ax_model::escape_html;
use axum::{
    Router,
    extract::State,
    response::{IntoResponse, Response},
    routing::get,
};
use http::{header, request::Parts};
use maud::{Markup, html};

const OPENSEARCH: &str = "application/opensearchdescription+xml";

/// The name, media type and content of each static file.
const FILES: [(&str, &str, &[u8]); 3] = [
    ("app.webmanifest", "application/manifest+json", include_bytes!("../assets/app.webmanifest")),
    ("icon-192.png", "image/png", include_bytes!("../assets/icon-192.png")),
    ("icon-512.png", "image/png", include_bytes!("../assets/icon-512.png")),
];

pub(super) fn routes() -> Router<HttpState> {
    let mut routes = Router::new().route("/assets/opensearch.xml", get(opensearch));
    for (name, kind, content) in FILES {
        let headers = [(header::CONTENT_TYPE, kind), (header::CACHE_CONTROL, "max-age=86400")];
        let response = (headers, bytes::Bytes::from_static(content));
        routes = routes.route(&format!("/assets/{name}"), get(response));
    }
    routes
}

/// Renders the links for the head of a page.
pub(super) fn links() -> Markup {
    html! {
        // An authenticating proxy rejects the request for the manifest unless it has cookies.
        link rel="manifest" href="/assets/app.webmanifest" crossorigin="use-credentials";
        link rel="apple-touch-icon" href="/assets/icon-192.png";
        link rel="search" href="/assets/opensearch.xml" type=(OPENSEARCH) title="AutomatosX";
    }
}

/// OpenSearch requires absolute URLs. Without `access.url`, they use the request's own origin,
/// which is safe because the response is not cached.
async fn opensearch(State(state): State<HttpState>, request: Parts) -> Response {
    let public = state.gate.address("");
    let base = escape_html(&if public.is_empty() { origin(&request) } else { public });
    let description = format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<OpenSearchDescription xmlns="http://a9.com/-/spec/opensearch/1.1/">
  <ShortName>AutomatosX</ShortName>
  <Description>Search code across all repositories</Description>
  <InputEncoding>UTF-8</InputEncoding>
  <Image width="192" height="192" type="image/png">{base}/assets/icon-192.png</Image>
  <Url type="text/html" method="get" template="{base}/?q={{searchTerms}}"/>
</OpenSearchDescription>
"#
    );
    ([(header::CONTENT_TYPE, OPENSEARCH)], description).into_response()
}

/// HTTP/2 puts the scheme and host in the URI, and HTTP/1.1 puts the host in a header.
fn origin(request: &Parts) -> String {
    let value = |name: &str| request.headers.get(name).and_then(|value| value.to_str().ok());
    let host = request.uri.authority().map(|authority| authority.as_str()).or(value("host"));
    let is_secure = value("x-forwarded-proto").or(request.uri.scheme_str()) == Some("https");
    format!("{}://{}", if is_secure { "https" } else { "http" }, host.unwrap_or("localhost"))
}
