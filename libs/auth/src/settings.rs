//! The sections of the configuration that say who gets in, and to what.

use crate::proxy::Proxy;
use ax_access::Rule;
use ax_hosts::AccountHost;
use ax_model::{Code, Fault};
use ax_proto::access::Grant;
use reqwest::Url;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, net::IpAddr};

/// All of them. The default lets everybody read everything.
#[derive(Debug, Clone, Default)]
pub struct AccessSettings {
    /// `[access]`
    pub access: AccessSection,
    /// `[oidc]`
    pub oidc: OidcSection,
    /// `[proxy]`
    pub proxy: ProxySection,
    /// `[grants.NAME]`
    pub grants: BTreeMap<String, Grant>,
    /// `[code_hosts.NAME]`
    pub code_hosts: BTreeMap<String, CodeHostSection>,
}

/// `[access]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct AccessSection {
    /// Whether every caller has to say who it is. `[oidc]` and `[proxy]` say so, too.
    pub required: bool,
    /// The address that people have in their browsers.
    pub url: String,
    /// Further names by which browsers may reach a node.
    pub hosts: Vec<String>,
    /// How long a browser stays signed in, in seconds.
    pub session_seconds: u32,
    /// Keys and `ax login` work for so many days after their owner's last sign-in.
    pub owner_days: u32,
    /// A node refuses requests when it has not heard from coordination for so many seconds.
    pub max_age_seconds: u32,
    /// Time between two listings of what an account may read at its code host, in seconds.
    pub host_sync_seconds: u32,
    /// What a code host said counts for so many seconds.
    pub host_max_age_seconds: u32,
    /// Requests of one person or key to one node; zero for no limit.
    pub requests_per_minute: u32,
    /// Whether submodules are indexed although who reads a repository then reads these, too.
    pub submodules: bool,
    /// File of the audit log, or `-` for standard output; empty takes the ordinary log.
    pub audit_log: String,
    /// PEM file of authorities to trust for the provider and code hosts, besides the system's.
    pub ca_file: String,
}

/// `[oidc]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct OidcSection {
    /// The provider, as its tokens name it.
    pub issuer: String,
    /// Our id there.
    pub client_id: String,
    /// Our secret there; empty for a public client.
    pub client_secret: String,
    /// File with that secret.
    pub client_secret_file: String,
    /// Scopes to ask for besides `openid`; empty takes those of `email`, `profile` and `groups` that it has.
    pub scopes: Vec<String>,
    /// The claim with the groups; dots lead into objects.
    pub groups_claim: String,
    /// Whether the claim `email` counts although the provider does not say that it is verified.
    pub trust_email: bool,
}

/// `[proxy]`
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ProxySection {
    /// Addresses or networks of the proxies whose headers count.
    pub peers: Vec<String>,
    /// The header with the person.
    pub user_header: String,
    /// The header with the groups, with commas between them. None by default: a proxy that does not set a header passes
    /// on the client's.
    pub groups_header: String,
}

/// `[code_hosts.NAME]`
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CodeHostSection {
    /// `github`, `gitlab`, `gitea` or `forgejo`.
    pub kind: String,
    /// Its address, as in its connections.
    pub url: String,
    /// Id of our OAuth application there.
    pub client_id: String,
    /// Its secret.
    pub client_secret: String,
    /// File with that secret. Only query nodes read it, at each use.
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
        }
    }
}

impl Default for ProxySection {
    fn default() -> Self {
        let (user_header, groups_header) = ("X-Forwarded-User".to_owned(), String::new());
        Self { peers: Vec::new(), user_header, groups_header }
    }
}

impl AccessSettings {
    /// Whether every caller has to say who it is.
    pub fn is_required(&self) -> bool {
        self.access.required || self.has_people()
    }

    fn has_people(&self) -> bool {
        !self.oidc.issuer.is_empty() || !self.proxy.peers.is_empty()
    }

    /// Refuses what cannot work, or would protect less than it seems to. The fault names the key.
    pub fn check(&self) -> Result<(), Fault> {
        let Self { access, oidc, proxy, grants, code_hosts } = self;
        if self.has_people() || !access.url.is_empty() {
            let url = secure_url(&access.url).filter(|it| it.path() == "/");
            url.ok_or_else(|| {
                bad(
                    "access.url",
                    "expected the address that people open, as in https://search.example.org",
                )
            })?;
        }
        if access.hosts.iter().any(|it| it.contains(['/', ':', '*'])) {
            return Err(bad("access.hosts", "expected names without scheme, port or `*`"));
        }
        if !oidc.issuer.is_empty() || !oidc.client_id.is_empty() {
            secure_url(&oidc.issuer)
                .ok_or_else(|| bad("oidc.issuer", "expected the provider's https:// address"))?;
            if oidc.client_id.is_empty() || oidc.issuer.contains("/.well-known/") {
                return Err(bad(
                    "oidc.client_id",
                    "it is needed, with an `issuer` without `/.well-known/…`",
                ));
            }
        }
        Proxy::new(proxy)?;
        if !self.is_required() && !grants.is_empty() {
            return Err(bad(
                "grants",
                "everybody reads everything until there is `[oidc]`, `[proxy]` or `access.required`",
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
                    "it is needed, with one of `client_secret` and `client_secret_file`",
                )));
            }
            if !self.has_people() {
                return Err(bad(
                    "code_hosts",
                    "people link accounts once they have signed in: set `[oidc]` or `[proxy]`",
                ));
            }
        }
        Ok(())
    }

    pub(super) fn rules(&self) -> Result<Vec<Rule>, Fault> {
        let rule = |(name, grant): (&String, &Grant)| {
            let rule = ax_access::check_name(name).and_then(|()| Rule::new(grant.clone()));
            rule.map_err(|fault| in_section(&format!("grants.{name}"), fault))
        };
        self.grants.iter().map(rule).collect()
    }
}

/// An address that secrets may be sent to: with TLS, or on this machine.
pub(super) fn secure_url(text: &str) -> Option<Url> {
    let url = Url::parse(text.trim()).ok()?;
    let host = url.host_str()?.trim_matches(['[', ']']);
    let is_here = host == "localhost" || host.parse::<IpAddr>().is_ok_and(|it| it.is_loopback());
    let is_plain = url.username().is_empty() && url.password().is_none();
    (is_plain && (url.scheme() == "https" || url.scheme() == "http" && is_here)).then_some(url)
}

pub(super) fn bad(key: &str, why: impl std::fmt::Display) -> Fault {
    Fault::new(Code::ConfigBadValue, format!("{key}: {why}")).in_field(key)
}

fn in_section(section: &str, fault: Fault) -> Fault {
    let (message, field) =
        (format!("{section}: {}", fault.message), format!("{section}.{}", fault.field));
    Fault { code: Code::ConfigBadValue, message, field, ..fault }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_would_protect_less_than_it_seems_is_refused() {
        let refused = |change: fn(&mut AccessSettings)| {
            let mut settings = AccessSettings::default();
            settings.access.url = "https://search.example.org".into();
            change(&mut settings);
            settings.check().err().map(|fault| fault.field).unwrap_or_default()
        };
        assert_eq!(refused(|_| {}), "");
        assert_eq!(refused(|it| it.access.url = "http://search.example.org".into()), "access.url");
        assert_eq!(refused(|it| it.oidc.client_id = "ax".into()), "oidc.issuer");
        assert_eq!(refused(|it| it.oidc.issuer = "http://id.example.org".into()), "oidc.issuer");
        assert_eq!(refused(|it| it.proxy.peers = vec!["0.0.0.0/0".into()]), "proxy.peers");
        assert_eq!(refused(|it| it.grants = [("a".into(), Grant::default())].into()), "grants");
    }
}
