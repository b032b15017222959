//! The style sheet, scripts and icon. They are embedded in the binary, so no other host is needed.

use ax_http_api::HttpState;
use axum::{Router, routing::get};
use http::header;
use std::sync::LazyLock;

const SCRIPT: &str = "text/javascript; charset=utf-8";

/// The name, media type and content of each asset.
const ASSETS: &[(&str, &str, &str)] = &[
    ("ax.css", "text/css; charset=utf-8", include_str!("../assets/ax.css")),
    ("icon.svg", "image/svg+xml", include_str!("../assets/icon.svg")),
    ("ax.js", SCRIPT, include_str!("../assets/ax.js")),
    ("ask.js", SCRIPT, include_str!("../assets/ask.js")),
    ("dom.js", SCRIPT, include_str!("../assets/dom.js")),
    ("file.js", SCRIPT, include_str!("../assets/file.js")),
    ("hover.js", SCRIPT, include_str!("../assets/hover.js")),
    ("keys.js", SCRIPT, include_str!("../assets/keys.js")),
    ("live.js", SCRIPT, include_str!("../assets/live.js")),
    ("manual.js", SCRIPT, include_str!("../assets/manual.js")),
    ("panel.js", SCRIPT, include_str!("../assets/panel.js")),
    ("place.js", SCRIPT, include_str!("../assets/place.js")),
    ("refresh.js", SCRIPT, include_str!("../assets/refresh.js")),
    ("results.js", SCRIPT, include_str!("../assets/results.js")),
    ("saved.js", SCRIPT, include_str!("../assets/saved.js")),
    ("suggest.js", SCRIPT, include_str!("../assets/suggest.js")),
    ("tour.js", SCRIPT, include_str!("../assets/tour.js")),
];

/// A hash of the assets. It is part of their URLs, so browsers fetch them again after an upgrade.
pub(super) static VERSION: LazyLock<String> = LazyLock::new(|| {
    let all: String = ASSETS.iter().map(|asset| asset.2).collect();
    format!("{:08x}", xxhash_rust::xxh3::xxh3_64(all.as_bytes()) >> 32)
});

/// Serves the assets. Browsers cache them for only a few minutes, because during a rolling upgrade
/// an old node may serve a request for the new version.
pub fn routes() -> Router<HttpState> {
    ASSETS.iter().fold(Router::new(), |routes, (name, kind, content)| {
        // Add the version to JavaScript imports.
        let content = content.replace(".js\";", &format!(".js?v={}\";", *VERSION));
        let headers = [
            (header::CONTENT_TYPE, *kind),
            (header::CACHE_CONTROL, "max-age=300, stale-while-revalidate=86400"),
        ];
        routes.route(&format!("/assets/{name}"), get((headers, bytes::Bytes::from(content))))
    })
}
