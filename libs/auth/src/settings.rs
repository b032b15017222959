//! The configuration sections for authentication and authorisation.

use crate::{
    admission::Admission,
    config_error::bad,
    proxy::{Proxy, ProxySection},
};
use ax_access::Rule;
use ax_hosts::AccountHost;
use ax_model::{Code, CodedError};
use ax_proto::access::Grant;
use reqwest::Url;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, net::IpAddr};

/// The first segments of the server's routes. A node also answers without its sub-path, so the
/// sub-path must not begin with one of them.
///
/// Do not extend this list, because a configuration that a release accepted must stay valid. Under
/// a sub-path that begins like a newer route, such as `/admin`, that route needs the prefix.
const ROUTES: &str = "account api assets auth debug docs file files healthz log mcp metrics name \
                      part plugins readyz register symbols tree webhooks";

/// All access control settings. By default, anyone can read everything.
#[derive(Debug, Clone, Default)]
pub struct AccessSettings {
    /// The `[access]` section.
    pub access: AccessSection,
    /// The `[oidc]` section.
    pub oidc: OidcSection,
    /// The `[proxy]` section.
    pub proxy: ProxySection,
    /// The `[grants.NAME]` sections, by name.
    pub grants: BTreeMap<String, Grant>,
    /// The `[code_hosts.NAME]` sections, by name.
    pub code_hosts: BTreeMap<String, CodeHostSection>,
}

/// The `[access]` section: general access control settings.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct AccessSection {
    /// Whether every caller must authenticate. Implied by `[oidc]` and `[proxy]`.
    pub required: bool,
    /// The public URL that users open in their browsers. It may have a sub-path.
    pub url: String,
    /// Additional host names that browsers may use to reach a node.
    pub hosts: Vec<String>,
    /// How long a browser stays signed in, in seconds.
    pub session_seconds: u32,
    /// Number of days for which keys and `ax login` stay valid after their owner's last sign-in.
    pub owner_days: u32,
    /// Seconds without contact with the coordination store after which a node rejects requests.
    pub max_age_seconds: u32,
    /// Interval between syncs of an account's code host permissions, in seconds.
    pub host_sync_seconds: u32,
    /// How long permissions fetched from a code host remain valid, in seconds.
    pub host_max_age_seconds: u32,
    /// How long after a user's last request a large account is still refreshed.
    pub host_idle_seconds: u32,
    /// Maximum number of requests per minute for each user or key, per node. Zero means no limit.
    pub requests_per_minute: u32,
    /// Whether to index submodules when sign-in is enabled. Anyone who can read a repository can
    /// then also read its submodules.
    pub submodules: bool,
    /// Path of the audit log, or `-` for standard output. If empty, the regular log is used.
    pub audit_log: String,
    /// PEM file of CA certificates to trust for the provider and code hosts, in addition to the
    /// system's.
    pub ca_file: String,
}

/// The `[oidc]` section: sign-in with OpenID Connect.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct OidcSection {
    /// The provider's issuer URL, as it appears in ID tokens.
    pub issuer: String,
    /// The client id registered with the provider.
    pub client_id: String,
    /// The client secret. Empty for a public client.
    pub client_secret: String,
    /// Path of a file that contains the client secret.
    pub client_secret_file: String,
    /// Scopes to request in addition to `openid`. If empty, requests whichever of `email`,
    /// `profile` and `groups` the provider supports.
    pub scopes: Vec<String>,
    /// The claim that lists the user's groups. Use dots to select a nested claim. Empty if the
    /// provider has no groups.
    pub groups_claim: String,
    /// Whether to trust the `email` claim if the provider does not report whether it is verified.
    pub trust_email: bool,
    /// Claim values that a user needs to sign in, as `CLAIM=VALUE`. Entries for the same claim are
    /// alternatives.
    pub required_claims: Vec<String>,
    /// If not empty, a user needs a verified email address in one of these domains to sign in.
    pub allowed_email_domains: Vec<String>,
}

/// A `[code_hosts.NAME]` section: a code host on which users can link their accounts.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CodeHostSection {
    /// The kind of a code host that supports linked accounts, such as `github`.
    pub kind: String,
    /// URL of the code host, as given in its connections.
    pub url: String,
    /// Client id of the OAuth application on the code host.
    pub client_id: String,
    /// Client secret of the OAuth application.
    pub client_secret: String,
    /// Path of a file that contains the client secret. Only query nodes read it, on every use.
    pub client_secret_file: String,
}

impl Default for AccessSection {
    fn default() -> Self {
        Self {
            required: false,
            url: String::new(),
            hosts: Vec::new(),
            session_seconds: 12 * 3600,
            owner_days: 30,
            max_age_seconds: 300,
            host_sync_seconds: 900,
            host_idle_seconds: 7200,
            host_max_age_seconds: 4 * 3600,
            requests_per_minute: 6000,
            submodules: false,
            audit_log: String::new(),
            ca_file: String::new(),
        }
    }
}

impl Default for OidcSection {
    fn default() -> Self {
        let [issuer, client_id, client_secret, client_secret_file] = Default::default();
        let (scopes, groups_claim) = (Vec::new(), "groups".to_owned());
        Self {
            issuer,
            client_id,
            client_secret,
            client_secret_file,
            scopes,
            groups_claim,
            trust_email: false,
            required_claims: Vec::new(),
            allowed_email_domains: Vec::new(),
        }
    }
}

impl AccessSection {
    /// Returns the path of `url` without a final slash, such as `/code`, or an empty string.
    pub fn base_path(&self) -> String {
        secure_url(&self.url)
            .map_or_else(String::new, |url| url.path().trim_end_matches('/').to_owned())
    }
}

impl AccessSettings {
    /// Checks whether every caller must authenticate.
    pub fn is_required(&self) -> bool {
        self.access.required || self.has_people()
    }

    fn has_people(&self) -> bool {
        !self.oidc.issuer.is_empty() || !self.proxy.peers.is_empty()
    }

    /// Rejects settings that are invalid or less secure than they appear. The error names the
    /// configuration key.
    pub fn check(&self) -> Result<(), CodedError> {
        let Self { access, oidc, proxy, grants, code_hosts } = self;
        if self.has_people() || !access.url.is_empty() {
            let url = secure_url(&access.url).ok_or_else(|| {
                bad(
                    "access.url",
                    "expected the public URL that users open, such as https://search.example.org",
                )
            })?;
            check_base_path(&url)?;
        }
        if access.hosts.iter().any(|host| host.contains(['/', ':', '*'])) {
            return Err(bad("access.hosts", "expected host names without a scheme, port or `*`"));
        }
        if !oidc.issuer.is_empty() || !oidc.client_id.is_empty() {
            secure_url(&oidc.issuer)
                .ok_or_else(|| bad("oidc.issuer", "expected the provider's https:// URL"))?;
            if oidc.issuer.contains("/.well-known/") {
                return Err(bad("oidc.issuer", "remove `/.well-known/…` from the URL"));
            }
            if oidc.client_id.is_empty() {
                return Err(bad("oidc.client_id", "must be set when `issuer` is set"));
            }
        }
        Admission::new(oidc)?;
        Proxy::new(proxy)?;
        if !self.is_required() && !grants.is_empty() {
            return Err(bad(
                "grants",
                "grants have no effect unless `[oidc]`, `[proxy]` or `access.required` is set",
            ));
        }
        self.rules()?;
        for (name, host) in code_hosts {
            let within = |fault| in_section(&format!("code_hosts.{name}"), fault);
            ax_hosts::check_name(name)
                .and_then(|()| AccountHost::check(&host.kind, &host.url))
                .map_err(within)?;
            if host.client_id.is_empty()
                || host.client_secret.is_empty() == host.client_secret_file.is_empty()
            {
                return Err(within(bad(
                    "client_id",
                    "`client_id` and exactly one of `client_secret` and `client_secret_file` \
                     must be set",
                )));
            }
            if !self.has_people() {
                return Err(bad(
                    "code_hosts",
                    "users must sign in before they can link accounts; set `[oidc]` or `[proxy]`",
                ));
            }
        }
        Ok(())
    }

    pub(super) fn rules(&self) -> Result<Vec<Rule>, CodedError> {
        let rule = |(name, grant): (&String, &Grant)| {
            let rule = ax_access::check_name(name).and_then(|()| Rule::new(grant.clone()));
            rule.map_err(|fault| in_section(&format!("grants.{name}"), fault))
        };
        self.grants.iter().map(rule).collect()
    }
}

/// Parses a URL that secrets can safely be sent to: HTTPS, or HTTP to a loopback address. Returns
/// `None` for any other URL, or if the URL contains credentials.
pub(super) fn secure_url(text: &str) -> Option<Url> {
    let url = Url::parse(text.trim()).ok()?;
    let host = url.host_str()?.trim_matches(['[', ']']);
    let is_here =
        host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback());
    let is_plain = url.username().is_empty() && url.password().is_none();
    (is_plain && (url.scheme() == "https" || url.scheme() == "http" && is_here)).then_some(url)
}

/// Checks the path of `access.url`. Its characters must need no escaping in HTML or in a cookie.
fn check_base_path(url: &Url) -> Result<(), CodedError> {
    if url.path() == "/" {
        return Ok(());
    }
    let segments: Vec<&str> = url.path().trim_end_matches('/').split('/').skip(1).collect();
    let is_plain = |segment: &str| {
        segment.starts_with(|c: char| c.is_ascii_alphanumeric())
            && segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
    };
    let is_valid =
        segments.iter().copied().all(is_plain) && url.query().is_none() && url.fragment().is_none();
    match segments.first().filter(|_| is_valid) {
        None => Err(bad(
            "access.url",
            "expected a path of letters, digits, `-`, `_` and `.`, such as /code, and no query",
        )),
        Some(first) if ROUTES.split(' ').any(|route| route == *first) => Err(bad(
            "access.url",
            format!("the path must not begin with `/{first}`, which is a route of the server"),
        )),
        Some(_) => Ok(()),
    }
}

fn in_section(section: &str, fault: CodedError) -> CodedError {
    let (message, field) =
        (format!("{section}: {}", fault.message), format!("{section}.{}", fault.field));
    CodedError { code: Code::ConfigBadValue, message, field, ..fault }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sub_path_must_be_plain_and_must_not_hide_a_route() {
        let is_accepted = |path: &str| {
            let mut settings = AccessSettings::default();
            settings.access.url = format!("https://tools.example.org{path}");
            settings.check().is_ok()
        };
        for path in ["", "/", "/code", "/code/", "/tools/api", "/code-v1.2"] {
            assert!(is_accepted(path), "{path}");
        }
        for path in ["/admin", "/admin/search", "/export"] {
            assert!(is_accepted(path), "earlier releases accepted {path}");
        }
        for path in ["//", "//code", "/a b", "/a;b", "/code?a", "/.well-known", "/api", "/docs/a"] {
            assert!(!is_accepted(path), "{path}");
        }
    }

    #[test]
    fn insecure_settings_are_rejected() {
        let refused = |change: fn(&mut AccessSettings)| {
            let mut settings = AccessSettings::default();
            settings.access.url = "https://search.example.org".into();
            change(&mut settings);
            settings.check().err().map(|fault| fault.field).unwrap_or_default()
        };
        assert_eq!(refused(|_| {}), "");
        assert_eq!(
            refused(|settings| settings.access.url = "http://search.example.org".into()),
            "access.url"
        );
        assert_eq!(refused(|settings| settings.oidc.client_id = "ax".into()), "oidc.issuer");
        assert_eq!(
            refused(|settings| settings.oidc.issuer = "http://id.example.org".into()),
            "oidc.issuer"
        );
        assert_eq!(
            refused(|settings| settings.oidc.required_claims = vec!["hd".into()]),
            "oidc.required_claims"
        );
        assert_eq!(
            refused(|settings| settings.proxy.peers = vec!["0.0.0.0/0".into()]),
            "proxy.peers"
        );
        assert_eq!(
            refused(|settings| settings.grants = [("a".into(), Grant::default())].into()),
            "grants"
        );
    }
}
