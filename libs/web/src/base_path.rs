//! Adds the server's sub-path, such as `/code`, to the links and redirects of the web UI.
//!
//! Pages write their URLs from the root, as in `href="/file"`, and this module adds the prefix to
//! the finished HTML. Only the attributes in [`URL_ATTRIBUTES`] change. Users' text and code cannot
//! look like one: `<` is escaped everywhere, and so are `>` and `"` in the values of attributes.
//!
//! Rejected: relative URLs with `<base>`, which would also change links to `#L1`, and would have to
//! be allowed in the Content Security Policy.

use ax_http_api::HttpState;
use axum::{
    Router,
    body::{Body, to_bytes},
    extract::{Request, State},
    middleware::{Next, from_fn_with_state},
    response::{IntoResponse, Response},
};
use http::{HeaderValue, StatusCode, header};
use std::sync::Arc;

/// The attributes that contain a URL, as they appear before the opening quote.
const URL_ATTRIBUTES: [&str; 4] = [" href=", " src=", " action=", " data-name="];

/// Adds `base_path` to the URLs in the responses of `routes`. Without a sub-path, adds no layer.
pub(super) fn add(base_path: &str, routes: Router<HttpState>) -> Router<HttpState> {
    if base_path.is_empty() {
        return routes;
    }
    routes.route_layer(from_fn_with_state(Arc::<str>::from(base_path), prefix_response))
}

async fn prefix_response(
    State(base_path): State<Arc<str>>,
    request: Request,
    next: Next,
) -> Response {
    prefix(&base_path, next.run(request).await).await
}

/// Adds `base_path` to the URLs in `response`.
pub(super) async fn prefix(base_path: &str, response: Response) -> Response {
    let (mut head, body) = response.into_parts();
    let location = head.headers.get(header::LOCATION).and_then(|value| value.to_str().ok());
    let location = location.filter(|url| is_from_root(url)).map(|url| format!("{base_path}{url}"));
    if let Some(value) = location.and_then(|url| HeaderValue::try_from(url).ok()) {
        head.headers.insert(header::LOCATION, value);
    }
    let media_type = head.headers.get(header::CONTENT_TYPE);
    if !media_type.is_some_and(|value| value.as_bytes().starts_with(b"text/html")) {
        return Response::from_parts(head, body);
    }
    // Pages are not streamed, so the whole body is already in memory.
    let Ok(bytes) = to_bytes(body, usize::MAX).await else {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    };
    head.headers.remove(header::CONTENT_LENGTH);
    let html = prefix_html(base_path, &String::from_utf8_lossy(&bytes));
    Response::from_parts(head, Body::from(html))
}

fn prefix_html(base_path: &str, html: &str) -> String {
    let mut prefixed = String::with_capacity(html.len());
    // Each piece is some text, followed by one tag.
    for piece in html.split_inclusive('>') {
        let (text, tag) = piece.split_at(piece.find('<').unwrap_or(piece.len()));
        prefixed.push_str(text);
        let (mut is_value, mut is_url) = (false, false);
        // The parts alternate between names and values.
        for part in tag.split_inclusive('"') {
            if is_url && is_from_root(part) {
                prefixed.push_str(base_path);
            }
            prefixed.push_str(part);
            let name = part.trim_end_matches('"');
            is_value = !is_value;
            is_url = is_value && URL_ATTRIBUTES.iter().any(|attribute| name.ends_with(*attribute));
        }
    }
    prefixed
}

fn is_from_root(url: &str) -> bool {
    url.starts_with('/') && !url.starts_with("//")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::html::Text;
    use maud::html;
    use proptest::prelude::*;

    #[test]
    fn only_urls_from_the_root_get_the_prefix() {
        let html = r#"<form action="/"><a id="x" href="/file?path=/a">b</a><img src="/c" />"#;
        let expected = r#"<form action="/code/"><a id="x" href="/code/file?path=/a">b</a><img src="/code/c" />"#;
        assert_eq!(prefix_html("/code", html), expected);
        for same in [
            r##"<a href="#L1"><a href="https://example.org/"><a href="//example.org/">"##,
            r#"<input value="/a/"><li data-value="/a">"#,
            r#"<code>&lt;a href="/a"&gt;</code> href="/b""#,
        ] {
            assert_eq!(prefix_html("/code", same), same);
        }
    }

    proptest! {
        #[test]
        fn text_of_users_never_changes(text in "(<a| href=| src=|\"|'|/|>|é){0,12}") {
            let page = |url: &str| {
                let link = html! {
                    a title=(text) href=(url) value=(Text(&text)) { (text) (Text(&text)) }
                };
                link.into_string()
            };
            prop_assert_eq!(prefix_html("/code", &page("/file")), page("/code/file"));
        }
    }
}
