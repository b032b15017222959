//! Configures the HTTP client, including trusted certificates and timeouts.

use super::{Access, http_config::HttpConfig};
use ax_outgoing::{read_authorities, shared_authorities};
use gix::{
    bstr::ByteSlice,
    protocol::transport::client::blocking_io::http::{self, options::FollowRedirects},
    sec::identity::Account,
};
use reqwest::{
    NoProxy, Proxy,
    blocking::{ClientBuilder, Response},
    header::{HeaderMap, HeaderName, HeaderValue, LOCATION, RETRY_AFTER},
    redirect::Policy,
};
use std::{
    io,
    sync::{Arc, Mutex},
};

/// Path and query of a git client's first request, relative to the repository URL.
const FIRST_REQUEST: &str = "/info/refs?service=git-upload-pack";

/// Builds the options for connecting to `url`, from the git configuration and `access`. If
/// `is_foreign` is set, omits headers configured for all servers.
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
    let mut authorities = shared_authorities();
    for file in [access.ca_file.as_deref(), options.ssl_ca_info.as_deref()].into_iter().flatten() {
        authorities.extend(read_authorities(file).map_err(gix::Error::from_error)?);
    }
    let idle_timeout = access.idle_timeout;
    // gix leaves proxy handling to this client. If git configures no proxy, the environment
    // applies.
    let proxy = proxy(&options).map_err(gix::Error::from_error)?;
    let is_direct = options.proxy.as_deref() == Some("");
    let configure = move |builder: ClientBuilder| {
        // The timeout applies to each read and response, not to the whole fetch. A clone can take
        // an hour.
        let builder = builder.timeout(idle_timeout).tls_certs_merge(authorities.iter().cloned());
        Ok(match &proxy {
            Some(proxy) => builder.proxy(proxy.clone()),
            None if is_direct => builder.no_proxy(),
            None => builder,
        })
    };
    // A server may require credentials first, and only then redirect to the new location.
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

/// Returns the new location of the repository at `url`, if the server redirects. Called after a
/// request with configured extra headers fails. gix does not follow redirects for such requests,
/// because the headers could reach another server.
pub fn moved(
    url: &gix::Url,
    options: &http::Options,
    account: Option<Account>,
) -> Option<gix::Url> {
    let answer = probe(url, options, account).filter(|answer| answer.status().is_redirection())?;
    let location = answer.headers().get(LOCATION)?.to_str().ok()?;
    let there = answer.url().join(location).ok()?;
    let moved = gix::url::parse(there.as_str().strip_suffix(FIRST_REQUEST)?).ok()?;
    let is_safe = moved.scheme == url.scheme || moved.scheme == gix::url::Scheme::Https;
    is_safe.then_some(moved)
}

/// Checks whether a fetch failed with this HTTP status, which gix reports in its message.
pub fn has_status(error: &gix::Error, status: u16) -> bool {
    let message = format!("Received HTTP status {status}");
    error.iter_errors().any(|part| part.to_string().contains(&message))
}

/// Returns the server's `Retry-After` value. This takes another request, because gix discards the
/// headers of a failed response.
pub fn retry_after(
    url: &gix::Url,
    options: &http::Options,
    account: Option<Account>,
) -> Option<String> {
    let answer = probe(url, options, account)?;
    let value = answer.headers().get(RETRY_AFTER)?.to_str().ok()?;
    Some(value.to_owned())
}

/// Repeats the first request of a fetch, without following redirects.
fn probe(url: &gix::Url, options: &http::Options, account: Option<Account>) -> Option<Response> {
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
    request.send().ok()
}

/// Parses an `http.extraHeader` value.
fn header(line: &str) -> Option<(HeaderName, HeaderValue)> {
    let (name, value) = line.split_once(':')?;
    Some((name.trim().parse().ok()?, value.trim().parse().ok()?))
}

/// Builds the proxy from git's `http.proxy` setting.
fn proxy(options: &http::Options) -> io::Result<Option<Proxy>> {
    let Some(address) = options.proxy.as_deref().filter(|address| !address.is_empty()) else {
        return Ok(None);
    };
    let proxy = Proxy::all(address).map_err(|error| {
        let address = ax_model::without_secrets(address);
        io::Error::other(format!(
            "cannot use the proxy {address} from the git configuration: {error}"
        ))
    })?;
    let direct = options.no_proxy.as_deref().and_then(NoProxy::from_string);
    Ok(Some(proxy.no_proxy(direct)))
}
