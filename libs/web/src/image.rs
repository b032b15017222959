//! `/file/image`: serves an image from a repository.
//!
//! An SVG file is text, so it comes from the index. The index has no binary content, so other
//! formats come from the git repository, through the history service.

use crate::{
    Visit,
    html::Name,
    version::{Version, read_from_git},
};
use ax_model::{Code, CodedError, SkipReason};
use axum::response::{IntoResponse, Response};
use http::header;
use maud::{Markup, html};

const SVG: &str = "image/svg+xml";
/// Maximum size of a file that the history service reads.
const MAX_BYTES: u64 = 4 << 20;
/// An SVG file can contain scripts. If a user opens its URL, the sandbox stops them from running.
const POLICY: &str =
    "default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'; sandbox";

/// Responds with the image at `repo` and `path`. The file must be in the index, so that
/// permissions, exclusions and purges apply to it.
pub(super) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let version = Version::of(&visit).await?;
    let unavailable = || {
        let message = format!("`{}` cannot be shown as an image", version.path);
        CodedError::new(Code::UnknownFile, message).in_field("path")
    };
    let media_type = media_type(&version.path).ok_or_else(unavailable)?;
    let bytes = if is_svg(&version) {
        version.file.text.clone()
    } else if is_in_git(&visit, &version) {
        read_from_git(&visit, &version.commit, &version.file.blob).await?.text
    } else {
        return Err(unavailable());
    };
    let headers = [
        (header::CONTENT_TYPE, media_type),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::CACHE_CONTROL, "private, no-cache"),
    ];
    Ok((headers, bytes).into_response())
}

/// Checks whether the file is an SVG image whose text is available.
pub(super) fn is_svg(version: &Version) -> bool {
    media_type(&version.path) == Some(SVG) && version.file.skipped.is_empty()
}

/// Checks whether the file is an image that has no indexed text, but that git can provide.
pub(super) fn is_in_git(visit: &Visit, version: &Version) -> bool {
    let Version { path, commit, file, .. } = version;
    let reasons = [SkipReason::Binary.as_str(), SkipReason::TooLarge.as_str()];
    media_type(path).is_some()
        && reasons.contains(&file.skipped.as_str())
        && file.num_bytes <= MAX_BYTES
        && !commit.is_empty()
        && visit.state.root.has_history()
}

/// Renders the image for its file page.
pub(super) fn figure(version: &Version) -> Markup {
    let source = version.address("/file/image", &[("blob", &version.file.blob)]);
    html! { div class="picture" { img src=(source) alt=(Name(&version.path)); } }
}

fn media_type(path: &str) -> Option<&'static str> {
    Some(match path.rsplit_once('.')?.1.to_ascii_lowercase().as_str() {
        "png" => "image/png",
        "jpg" | "jpeg" => "image/jpeg",
        "gif" => "image/gif",
        "webp" => "image/webp",
        "svg" => SVG,
        _ => return None,
    })
}
