//! Validates connection settings.

use crate::{
    api::{Host, HostSettings},
    hosts::{self, KINDS},
    rules::{Rules, compile},
    validation::{bad, web_address},
};
use ax_model::{CodedError, without_secrets};
use ax_proto::connections::ConnectionSettings;
use reqwest::Url;
use std::time::Duration;

/// Default interval between listings, in seconds.
const SYNC_SECONDS: u32 = 300;

/// Validated connection settings.
pub struct Settings {
    /// The settings as originally supplied.
    pub given: ConnectionSettings,
    /// The host's API, or `None` for a static list.
    pub(crate) host: Option<&'static dyn Host>,
    /// The host's URL, or `None` for a static list without a token.
    pub(crate) url: Option<Url>,
    pub(crate) rules: Rules,
}

/// Checks that a connection name is safe to use in paths and Kubernetes names.
pub fn check_name(name: &str) -> Result<(), CodedError> {
    let is_plain = name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_'));
    match is_plain && (1..=40).contains(&name.len()) {
        true => Ok(()),
        false => Err(bad("name", "expected 1 to 40 lowercase letters, digits, `-` or `_`")),
    }
}

impl Settings {
    /// Validates the settings. The error names the invalid key.
    pub fn new(given: ConnectionSettings) -> Result<Self, CodedError> {
        if !KINDS.contains(&given.kind.as_str()) {
            return Err(bad("kind", format!("expected one of {}", KINDS.join(", "))));
        }
        let host = hosts::by_kind(&given.kind).map(|host| host.api);
        let url = match given.url.as_str() {
            "" => host.and_then(Host::public_url),
            url => Some(url),
        };
        let url = url.map(|url| web_address("url", url)).transpose()?;
        compile("branches", &given.branches)?;
        given.history.parse::<ax_model::HistoryDepth>()?;
        let settings = Self { rules: Rules::new(&given)?, host, url, given };
        settings.check_token()?;
        host.map_or_else(|| settings.check_list(), |host| settings.check_host(host))?;
        Ok(settings)
    }

    /// Returns the interval between listings.
    pub fn interval(&self) -> Duration {
        let given = Some(self.given.sync_seconds).filter(|seconds| *seconds > 0);
        Duration::from_secs(given.unwrap_or(SYNC_SECONDS).into())
    }

    /// Returns how long after a listed push time further pushes may leave that time unchanged.
    pub fn push_time_lag_ms(&self) -> i64 {
        self.host.map_or(0, |host| host.push_time_lag_ms())
    }

    /// Returns the host name, including any non-default port. It is the prefix of repository names
    /// and IDs.
    pub fn server(&self) -> &str {
        self.url.as_ref().map_or("", Url::authority)
    }

    /// Returns the host's URL without a trailing slash.
    pub fn base(&self) -> &str {
        self.url.as_ref().map_or("", |url| url.as_str().trim_end_matches('/'))
    }

    pub(crate) fn has_token(&self) -> bool {
        !self.given.token.is_empty() || !self.given.token_file.is_empty()
    }

    pub(crate) fn for_host(&self) -> HostSettings<'_> {
        let (base, server, has_token) = (self.base(), self.server(), self.has_token());
        HostSettings { given: &self.given, exclude: &self.rules.exclude, base, server, has_token }
    }

    fn check_token(&self) -> Result<(), CodedError> {
        let ConnectionSettings { kind, token, token_file, app_id, installation_id, .. } =
            &self.given;
        if !token.is_empty() && !token_file.is_empty() {
            return Err(bad("token", "`token` and `token_file` are both set; remove one of them"));
        }
        if self.has_token() && self.url.as_ref().is_none_or(|url| url.scheme() != "https") {
            return Err(bad("url", "must be an https:// URL when a token is set"));
        }
        let is_app = *app_id > 0 && *installation_id > 0 && kind == "github" && self.has_token();
        if (*app_id > 0 || *installation_id > 0) && !is_app {
            return Err(bad(
                "app_id",
                "a GitHub App needs `app_id`, `installation_id`, and its private key as the token",
            ));
        }
        Ok(())
    }

    fn check_host(&self, host: &dyn Host) -> Result<(), CodedError> {
        let kind = &self.given.kind;
        if self.url.is_none() {
            return Err(bad("url", format!("required for {kind}")));
        }
        if !self.given.urls.is_empty() {
            return Err(bad("urls", "only allowed for kind `list`"));
        }
        if self.has_token()
            && self.given.user.is_empty()
            && host.git_user(&self.for_host()).is_empty()
        {
            return Err(bad(
                "user",
                format!("{kind} requires the name of the account that owns the token"),
            ));
        }
        if self.rules.sources.is_empty() {
            return Err(bad(
                "orgs",
                "no repositories are included; set `orgs`, `groups`, `users` or `repos`",
            ));
        }
        if self
            .rules
            .sources
            .iter()
            .any(|source| host.listings(&self.for_host(), &source.scope).is_empty())
        {
            return Err(bad(
                "repos",
                format!("globs for {kind} must start with an owner, for example acme/**"),
            ));
        }
        self.refuse_rules(host.unknown_facts())
    }

    fn check_list(&self) -> Result<(), CodedError> {
        if self.given.urls.is_empty() || !self.rules.sources.is_empty() {
            return Err(bad(
                "urls",
                "kind `list` requires `urls`, and does not allow `orgs`, `groups`, `users` or \
                 `repos`",
            ));
        }
        for url in &self.given.urls {
            if without_secrets(url) != *url {
                return Err(bad(
                    "urls",
                    "URLs must not contain a username or password; use `user` and a token instead",
                ));
            }
            if hosts::list::name_from_address(url).is_none() {
                return Err(bad("urls", format!("`{url}` is not a valid remote repository URL")));
            }
        }
        self.refuse_rules(&["topics", "size", "forks", "archived", "private"])
    }

    /// Rejects rules that need metadata the host does not report, as they would have no effect.
    fn refuse_rules(&self, unknown: &[&str]) -> Result<(), CodedError> {
        let exclude = &self.rules.exclude;
        let rules = [
            ("topics", "topics", !self.given.topics.is_empty()),
            ("topics", "exclude.topics", !exclude.topics.is_empty()),
            ("size", "exclude.larger_than_bytes", exclude.larger_than_bytes > 0),
            ("forks", "exclude.forks", exclude.forks),
            ("archived", "exclude.archived", exclude.archived),
            ("private", "exclude.private", exclude.private),
        ];
        match rules.iter().find(|(fact, _, is_used)| *is_used && unknown.contains(fact)) {
            Some((_, key, _)) => Err(bad(
                key,
                format!(
                    "not supported for kind `{}`, which does not report this metadata",
                    self.given.kind
                ),
            )),
            None => Ok(()),
        }
    }
}
