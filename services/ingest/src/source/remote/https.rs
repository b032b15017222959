//! How the HTTP client is set up: what it trusts, and how long it waits.

use super::{Access, http_config::HttpConfig};
use gix::{
    bstr::ByteSlice,
    protocol::transport::client::blocking_io::http::{self, options::FollowRedirects},
    sec::identity::Account,
};
use reqwest::{
    Certificate, NoProxy, Proxy,
    blocking::ClientBuilder,
    header::{HeaderMap, HeaderName, HeaderValue, LOCATION},
    redirect::Policy,
};
use std::{
    io,
    path::Path,
    sync::{Arc, Mutex},
};

/// What a client asks first, behind the address of a repository.
const FIRST_REQUEST: &str = "/info/refs?service=git-upload-pack";

/// Options for connecting to `url`: git's own configuration, and `access` on top of it. With `is_foreign`, without the
/// headers that git's configuration has for every server.
pub fn options(
    repo: &gix::Repository,
    url: &gix::Url,
    access: &Access,
    is_foreign: bool,
) -> gix::Result<http::Options> {
    let configured = repo.transport_options(url.to_bstring().as_bstr(), None)?;
    let configured = configured.and_then(|options| options.downcast::<http::Options>().ok());
    let mut options = configured.map(|options| *options).unwrap_or_default();
    let own = HttpConfig::of(repo.config_snapshot().plumbing(), url, is_foreign);
    options.extra_headers = own.headers;
    options.proxy = own.proxy.or(options.proxy);
    let mut authorities = Vec::new();
    for file in [access.ca_file.as_deref(), options.ssl_ca_info.as_deref()].into_iter().flatten() {
        authorities.extend(read_authorities(file).map_err(gix::Error::from_error)?);
    }
    let idle_timeout = access.idle_timeout;
    // The library leaves it to this client. Without one in git's configuration, that of the environment counts.
    let proxy = proxy(&options).map_err(gix::Error::from_error)?;
    let is_direct = options.proxy.as_deref() == Some("");
    let configure = move |builder: ClientBuilder| {
        // It bounds each read and each answer, not the whole fetch: a clone may take an hour.
        let builder = builder.timeout(idle_timeout).tls_certs_merge(authorities.iter().cloned());
        Ok(match &proxy {
            Some(proxy) => builder.proxy(proxy.clone()),
            None if is_direct => builder.no_proxy(),
            None => builder,
        })
    };
    // A server may first ask for credentials, and only then say where the repository has moved.
    if options.follow_redirects == FollowRedirects::Initial {
        options.follow_redirects = FollowRedirects::All;
    }
    let backend = http::reqwest::Options {
        configure_client: Some(Box::new(configure)),
        configure_request: None,
    };
    options.backend = Some(Arc::new(Mutex::new(backend)));
    Ok(options)
}

/// Where the repository at `url` has moved, if the server redirects. Asked after a failure with headers of git's
/// configuration: the library then follows no redirect, as it cannot tell who gets them.
pub fn moved(
    url: &gix::Url,
    options: &http::Options,
    account: Option<Account>,
) -> Option<gix::Url> {
    let mut backend = options.backend.as_ref()?.lock().ok()?;
    let backend = backend.downcast_mut::<http::reqwest::Options>()?;
    let builder = backend.configure_client.as_mut()?(ClientBuilder::new()).ok()?;
    let client = builder.redirect(Policy::none()).build().ok()?;
    let address = url.to_bstring().to_string();
    let asked = format!("{}{FIRST_REQUEST}", address.trim_end_matches('/'));
    let headers: HeaderMap = options.extra_headers.iter().filter_map(|line| header(line)).collect();
    let mut request = client.get(asked).header("Git-Protocol", "version=2").headers(headers);
    if let Some(Account { username, password, .. }) = account {
        request = request.basic_auth(username, Some(password));
    }
    let answer = request.send().ok().filter(|answer| answer.status().is_redirection())?;
    let location = answer.headers().get(LOCATION)?.to_str().ok()?;
    let there = answer.url().join(location).ok()?;
    let moved = gix::url::parse(there.as_str().strip_suffix(FIRST_REQUEST)?).ok()?;
    let is_safe = moved.scheme == url.scheme || moved.scheme == gix::url::Scheme::Https;
    is_safe.then_some(moved)
}

/// A line of `http.extraHeader`.
fn header(line: &str) -> Option<(HeaderName, HeaderValue)> {
    let (name, value) = line.split_once(':')?;
    Some((name.trim().parse().ok()?, value.trim().parse().ok()?))
}

/// The proxy of git's `http.proxy`.
fn proxy(options: &http::Options) -> io::Result<Option<Proxy>> {
    let Some(address) = options.proxy.as_deref().filter(|address| !address.is_empty()) else {
        return Ok(None);
    };
    let proxy = Proxy::all(address).map_err(|error| {
        let address = ax_model::without_secrets(address);
        io::Error::other(format!(
            "the proxy {address} of git's configuration cannot be used: {error}"
        ))
    })?;
    let direct = options.no_proxy.as_deref().and_then(NoProxy::from_string);
    Ok(Some(proxy.no_proxy(direct)))
}

/// The certificates of a PEM file.
pub fn read_authorities(file: &Path) -> io::Result<Vec<Certificate>> {
    let wrong = |reason: String| {
        let reason = format!("certificates of {} cannot be used: {reason}", file.display());
        io::Error::other(reason)
    };
    let pem = std::fs::read(file).map_err(|error| wrong(error.to_string()))?;
    // Comments between the certificates may be of any encoding.
    let pem = ax_model::decode_saved_text(pem.clone()).map_or(pem, String::into_bytes);
    let found = Certificate::from_pem_bundle(&pem).map_err(|error| wrong(error.to_string()))?;
    if found.is_empty() {
        return Err(wrong("there is none in PEM form".to_owned()));
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What broke: a byte order mark hid the first certificate of a file.
    #[test]
    fn certificates_are_read_as_editors_save_them() {
        let certificate = "-----BEGIN CERTIFICATE-----\r\nAAAA\r\n-----END CERTIFICATE-----\r\n";
        let two = format!("{certificate}# caf\u{e9}\r\n{certificate}");
        let older = two.chars().map(|c| c as u8).collect(); // a comment in ISO 8859-1
        for saved in [format!("\u{feff}{two}").into_bytes(), two.into_bytes(), older] {
            let folder = tempfile::tempdir().unwrap();
            let file = folder.path().join("ca.pem");
            std::fs::write(&file, &saved).unwrap();
            assert_eq!(read_authorities(&file).unwrap().len(), 2, "{saved:?}");
        }
    }
}
