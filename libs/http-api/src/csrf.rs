//! Protects against cross-site request forgery (CSRF).
//!
//! A browser will submit a form from any page to any address, including `localhost`, but it always
//! sends `Origin` and never uses `application/json`. An attacker can also point their own domain at
//! this node (DNS rebinding), which makes their pages look same-origin. A browser request is
//! therefore accepted only if its origin is an IP address or `localhost`. `ax` and other API
//! clients send no `Origin`. The forms of the web UI have their own routes, and use [`check_form`].

use crate::{CallerContext, error::HttpError, operations::JSON as JSON_MEDIA_TYPE};
use ax_api::{endpoints::UPLOAD_SCIP, scip::UPLOAD_MEDIA_TYPE};
use ax_auth::Credential;
use ax_model::{Code, CodedError};
use axum::{
    extract::Request,
    middleware::Next,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, Method, header, uri::Authority};
use std::net::IpAddr;

/// Rejects state-changing requests that could have come from another site.
pub(super) async fn refuse_foreign_pages(request: Request, next: Next) -> Response {
    let headers = request.headers();
    let is_upload = request.uri().path() == UPLOAD_SCIP.path;
    let checked = if is_upload { check_upload(headers) } else { check(request.method(), headers) };
    match checked {
        Ok(()) => next.run(request).await,
        Err(fault) => HttpError(fault).into_response(),
    }
}

/// Rejects a form that another site could have submitted. A signed-in user's form must have the
/// session's `token`. A server without an admin token has neither sessions nor a secret, so the
/// form must name an origin that the API would accept.
pub fn check_form(
    call: &CallerContext,
    headers: &HeaderMap,
    token: &str,
) -> Result<(), CodedError> {
    if call.caller.credential != Credential::None(None) {
        return call.gate.check_form(&call.caller, headers, token);
    }
    if headers.contains_key(header::ORIGIN) && check_origin(headers).is_ok() {
        return Ok(());
    }
    let message = "without sign-in, forms work only on pages that are opened through an IP address \
                   or `localhost`";
    let fault = CodedError::new(Code::ForeignOrigin, message).in_field("origin");
    Err(fault.hint("open the page at the server's IP address, use `ax`, or set up sign-in"))
}

/// Rejects a browser's request that another site caused. It protects reads that cost money.
pub fn refuse_other_sites(headers: &HeaderMap) -> Result<(), CodedError> {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    let is_own = match text("sec-fetch-site") {
        Some(site) => matches!(site, "same-origin" | "none"),
        None => text("origin").is_none_or(|origin| origin.split("://").nth(1) == text("host")),
    };
    let fault = CodedError::new(Code::ForeignOrigin, "other sites may not call the model")
        .in_field("origin");
    if is_own { Ok(()) } else { Err(fault.hint("ask from this server's own pages, or use `ax`")) }
}

fn check(method: &Method, headers: &HeaderMap) -> Result<(), CodedError> {
    if method.is_safe() {
        return Ok(());
    }
    check_origin(headers)?;
    if *method == Method::POST && !has_type(headers, JSON_MEDIA_TYPE) {
        let message = "POST requests must have the content type `application/json`";
        let fault = CodedError::new(Code::NotJson, message).in_field("content-type");
        return Err(fault.hint("send `content-type: application/json`, even if there is no body"));
    }
    Ok(())
}

/// Checks the upload of a SCIP index, whose content type a form cannot send either.
fn check_upload(headers: &HeaderMap) -> Result<(), CodedError> {
    check_origin(headers)?;
    if has_type(headers, UPLOAD_MEDIA_TYPE) || has_type(headers, JSON_MEDIA_TYPE) {
        return Ok(());
    }
    let message = format!("an upload must have the content type `{UPLOAD_MEDIA_TYPE}`");
    let fault = CodedError::new(Code::NotJson, message).in_field("content-type");
    Err(fault.hint(format!("send `content-type: {UPLOAD_MEDIA_TYPE}`, or use `ax scip upload`")))
}

fn check_origin(headers: &HeaderMap) -> Result<(), CodedError> {
    let text = |name: &str| headers.get(name).map(|value| value.to_str().unwrap_or("unreadable"));
    let foreign_fetch = matches!(text("sec-fetch-site"), Some("cross-site" | "same-site"));
    let origin = text("origin");
    let own = origin.is_none_or(|origin| is_own(origin, text("host").unwrap_or_default()));
    if own && !foreign_fetch {
        return Ok(());
    }
    let message = format!(
        "cross-origin requests from `{}` are not allowed to make changes",
        origin.unwrap_or("another site")
    );
    let fault = CodedError::new(Code::ForeignOrigin, message).in_field("origin");
    Err(fault.hint("use `ax`, or send the request without an `Origin` header"))
}

/// Checks whether `origin` is this node, addressed by IP address or as `localhost`.
fn is_own(origin: &str, host: &str) -> bool {
    let Some((_, authority)) = origin.split_once("://") else { return false };
    if !authority.eq_ignore_ascii_case(host) {
        return false;
    }
    let Ok(authority) = authority.parse::<Authority>() else { return false };
    let name = authority.host().trim_start_matches('[').trim_end_matches(']');
    name.eq_ignore_ascii_case("localhost") || name.parse::<IpAddr>().is_ok()
}

fn has_type(headers: &HeaderMap, media_type: &str) -> bool {
    let kind = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let kind = kind.unwrap_or_default().split(';').next().unwrap_or_default();
    kind.trim().eq_ignore_ascii_case(media_type)
}

#[cfg(test)]
mod tests {
    use super::*;

    const JSON: (&str, &str) = ("content-type", "application/json; charset=utf-8");

    #[track_caller]
    fn checked(method: Method, given: &[(&'static str, &'static str)], expected: Option<Code>) {
        let headers = given
            .iter()
            .map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()))
            .collect();
        assert_eq!(check(&method, &headers).err().map(|fault| fault.code), expected, "{given:?}");
    }

    #[test]
    fn api_clients_are_allowed_and_cross_site_changes_are_rejected() {
        let host = ("host", "127.0.0.1:7080");
        checked(Method::POST, &[host, JSON], None);
        checked(Method::DELETE, &[host], None);
        checked(Method::POST, &[host, JSON, ("origin", "http://127.0.0.1:7080")], None);
        let v6 = [("host", "[::1]:7080"), JSON, ("origin", "http://[::1]:7080")];
        checked(Method::POST, &v6, None);
        let local = [("host", "localhost:7080"), ("origin", "http://localhost:7080")];
        checked(Method::DELETE, &local, None);
        checked(Method::GET, &[host, ("origin", "https://evil.example")], None);
        for origin in
            ["https://evil.example", "null", "http://127.0.0.1:9999", "http://127.0.0.1", "", "é"]
        {
            let foreign = Some(Code::ForeignOrigin);
            checked(Method::DELETE, &[host, ("origin", origin)], foreign);
            checked(Method::POST, &[host, JSON, ("origin", origin)], foreign);
        }
        let fetched = [host, JSON, ("sec-fetch-site", "cross-site")];
        checked(Method::POST, &fetched, Some(Code::ForeignOrigin));
    }

    #[test]
    fn dns_rebinding_is_rejected() {
        let rebound = [("host", "evil.example"), JSON, ("origin", "http://evil.example")];
        checked(Method::POST, &rebound, Some(Code::ForeignOrigin));
    }

    #[test]
    fn post_without_json_content_type_is_rejected() {
        for kind in ["text/plain", "application/x-www-form-urlencoded", "application/jsonx", ""] {
            checked(Method::POST, &[("content-type", kind)], Some(Code::NotJson));
        }
        checked(Method::POST, &[], Some(Code::NotJson));
    }
}
