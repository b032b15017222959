//! Chooses the proxy for a request from the standard environment variables.

use hyper_util::client::proxy::matcher::Matcher;
use reqwest::{Proxy, Url};

pub(crate) struct ProxyRules {
    /// The proxy for each scheme, with any credentials. Empty if there is none.
    http: String,
    https: String,
    matcher: Matcher,
}

impl ProxyRules {
    pub fn from_environment() -> Self {
        Self::new(|name| std::env::var_os(name)?.into_string().ok())
    }

    pub fn new(variable: impl Fn(&str) -> Option<String>) -> Self {
        let read = |name: &str| {
            variable(name)
                .or_else(|| variable(&name.to_lowercase()))
                .filter(|value| !value.is_empty())
        };
        // In a CGI program, the caller can set HTTP_PROXY through a request header.
        let is_cgi = variable("REQUEST_METHOD").is_some();
        let [http, https] = ["HTTP_PROXY", "HTTPS_PROXY"].map(|name| {
            read(name).or_else(|| read("ALL_PROXY")).filter(|_| !is_cgi).unwrap_or_default()
        });
        let direct = read("NO_PROXY").unwrap_or_default();
        let matcher = Matcher::builder().http(&http).https(&https).no(direct).build();
        Self { http, https, matcher }
    }

    pub fn into_proxy(self) -> Proxy {
        Proxy::custom(move |url| {
            let address = if url.scheme() == "https" { &self.https } else { &self.http };
            self.proxy_host(url).map(|_| address.clone())
        })
    }

    pub fn note(&self, url: &Url) -> String {
        let note = |proxy| format!(" (through the proxy {proxy}; set NO_PROXY to bypass it)");
        self.proxy_host(url).map(note).unwrap_or_default()
    }

    /// Returns the host and port of the proxy for `url`. Loopback addresses never use a proxy,
    /// which would receive the credentials and then connect to its own machine.
    fn proxy_host(&self, url: &Url) -> Option<String> {
        if crate::is_loopback(url) {
            return None;
        }
        let proxy = self.matcher.intercept(&url.origin().ascii_serialization().parse().ok()?)?;
        proxy.uri().authority()?.as_str().rsplit('@').next().map(str::to_owned)
    }
}
