//! Identifies users from the headers of a trusted authenticating proxy.

use crate::{config_error::bad, people::person};
use ax_model::{Code, CodedError};
use ax_proto::access::Person;
use http::{HeaderMap, HeaderName};
use ipnet::IpNet;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;

/// The `[proxy]` section: sign-in through an authenticating proxy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ProxySection {
    /// IP addresses or networks of the proxies whose headers are trusted.
    pub peers: Vec<String>,
    /// The header that identifies the user.
    pub user_header: String,
    /// The header that lists the user's groups, separated by commas. Unset by default, because a
    /// proxy that does not set this header would forward the client's own value.
    pub groups_header: String,
}

impl Default for ProxySection {
    fn default() -> Self {
        let (user_header, groups_header) = ("X-Forwarded-User".to_owned(), String::new());
        Self { peers: Vec::new(), user_header, groups_header }
    }
}

pub(super) struct Proxy {
    peers: Vec<IpNet>,
    user: HeaderName,
    groups: Option<HeaderName>,
}

impl Proxy {
    /// Validates the section. Returns `None` if no peers are configured.
    pub fn new(section: &ProxySection) -> Result<Option<Self>, CodedError> {
        let peer = |text: &String| {
            let net =
                text.trim().parse().or_else(|_| text.trim().parse::<IpAddr>().map(IpNet::from));
            let net = net.ok().filter(|it: &IpNet| it.prefix_len() >= 8);
            net.ok_or_else(|| {
                bad(
                    "proxy.peers",
                    format!(
                        "`{text}` is not an IP address or a network with a prefix length of at \
                         least 8"
                    ),
                )
            })
        };
        let header = |key, name: &str| {
            let name =
                HeaderName::try_from(name.trim()).ok().filter(|it| !it.as_str().contains('_'));
            name.ok_or_else(|| bad(key, "expected a header name without underscores"))
        };
        let groups = Some(&section.groups_header).filter(|it| !it.is_empty());
        let proxy = Self {
            peers: section.peers.iter().map(peer).collect::<Result<_, _>>()?,
            user: header("proxy.user_header", &section.user_header)?,
            groups: groups.map(|name| header("proxy.groups_header", name)).transpose()?,
        };
        Ok(Some(proxy).filter(|it| !it.peers.is_empty()))
    }

    /// Returns the user that the headers identify. Headers that may be forged cause an error rather
    /// than being ignored.
    pub fn person(
        &self,
        headers: &HeaderMap,
        peer: Option<IpAddr>,
    ) -> Result<Option<Person>, CodedError> {
        let is_proxy =
            peer.is_some_and(|peer| self.peers.iter().any(|it| it.contains(&peer.to_canonical())));
        let value = |name: &HeaderName| {
            let refused = |why| {
                Err(CodedError::new(Code::TokenNeeded, format!("the header `{name}` {why}"))
                    .in_field(name.as_str()))
            };
            // Some intermediaries treat `_` as `-` in header names, and others do not.
            let mut alike =
                headers.iter().filter(|(it, _)| it.as_str().replace('_', "-") == name.as_str());
            match (alike.next(), alike.next()) {
                (None, _) => Ok(""),
                _ if !is_proxy => refused("was sent from an address that is not in `proxy.peers`"),
                (Some((spelt, value)), None) if spelt == name => {
                    std::str::from_utf8(value.as_bytes())
                        .map(str::trim)
                        .or_else(|_| refused("is not valid UTF-8"))
                }
                _ => refused("is repeated, or is spelt with `_` instead of `-`"),
            }
        };
        let (user, groups) = (value(&self.user)?, self.groups.as_ref().map(value).transpose()?);
        let groups = groups.unwrap_or_default().split(',').map(|it| it.trim().to_owned()).collect();
        let email = if user.contains('@') { user } else { "" };
        (!user.is_empty()).then(|| person("proxy", user, email, user, groups)).transpose()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANN: (&str, &str) = ("X-Forwarded-User", "ann");

    fn read(peer: &str, headers: &[(&str, &str)]) -> Result<Option<(String, Vec<String>)>, Code> {
        let section = ProxySection {
            peers: vec!["10.0.0.0/24".into(), "::1".into()],
            groups_header: "X-Forwarded-Groups".into(),
            ..Default::default()
        };
        let headers = headers
            .iter()
            .map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()))
            .collect();
        let person = Proxy::new(&section).unwrap().unwrap().person(&headers, peer.parse().ok());
        person.map(|it| it.map(|it| (it.name, it.groups))).map_err(|fault| fault.code)
    }

    #[test]
    fn headers_must_be_unambiguous_and_from_a_trusted_peer() {
        for peer in ["10.0.0.7", "::ffff:10.0.0.7", "::1"] {
            let expected = ("ann".to_owned(), vec!["a".to_owned(), "b".to_owned()]);
            assert_eq!(read(peer, &[ANN, ("x-forwarded-groups", "b, a,")]), Ok(Some(expected)));
        }
        assert_eq!(read("10.0.1.7", &[]), Ok(None));
        for (peer, headers) in [
            ("10.0.1.7", &[ANN][..]),
            ("unknown", &[ANN]),
            ("10.0.1.7", &[("x-forwarded-groups", "a")]),
            ("10.0.0.7", &[ANN, ANN]),
            ("10.0.0.7", &[("X_Forwarded_User", "ann")]),
            ("10.0.0.7", &[ANN, ("X-Forwarded_Groups", "admins")]),
        ] {
            assert_eq!(read(peer, headers), Err(Code::TokenNeeded), "{peer} {headers:?}");
        }
    }
}
