//! The interface to a code host's API, and helpers for implementing it. Performs no I/O:
//! [`crate::Client`] sends the requests.

use ax_model::PartialFacts;
use ax_proto::connections::{ConnectionSettings, Exclusions};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{Method, Url};
use serde_json::Value;

/// The API of one kind of code host.
pub(crate) trait Host: Sync {
    /// Returns the URL of the host's public service, if it has one.
    fn public_url(&self) -> Option<&'static str> {
        None
    }

    /// Returns which of `topics`, `size`, `forks`, `archived` and `private` its listings omit.
    fn unknown_facts(&self) -> &'static [&'static str];

    /// Returns how long after a listed push time further pushes may leave that time unchanged.
    fn push_time_lag_ms(&self) -> i64 {
        0
    }

    /// Returns the base URL of the API.
    fn api(&self, settings: &HostSettings<'_>) -> String;

    /// Returns the value of the `Authorization` header.
    fn authorization(&self, _user: &str, token: &str) -> String {
        format!("Bearer {token}")
    }

    /// Returns the git username for the token. Empty if it must be the token owner's name.
    fn git_user(&self, settings: &HostSettings<'_>) -> &'static str;

    /// Returns the listings that together cover `scope`. Empty if the scope cannot be listed.
    /// If a repository is in several of them, its first entry is used.
    fn listings(&self, settings: &HostSettings<'_>, scope: &Scope) -> Vec<FirstPage>;

    /// Parses the response from `url`. Returns `None` if any part is malformed.
    fn page(&self, scope: &Scope, url: &Url, body: &Value) -> Option<Page>;

    /// Returns the API path of a single repository, or `None` if the host has no IDs to look up.
    fn repository_path(&self, _path: &str) -> Option<String> {
        None
    }

    /// Wraps the response for a single repository so that [`Self::page`] can parse it.
    fn as_page(&self, repository: Value) -> Value {
        Value::Array(vec![repository])
    }

    /// Returns an API path for probing anonymous access. Unless [`Self::is_open`] accepts the
    /// response, no repository is treated as public, regardless of listings. `None` means that the
    /// listings are trusted, which is wrong for a host that can require sign-in for public repositories.
    fn open_path(&self) -> Option<&'static str>;

    /// Checks whether the response from [`Self::open_path`] proves that anonymous access works.
    fn is_open(&self, _body: &Value) -> bool {
        false
    }

    /// Returns the clone path, relative to the host's URL. Clone URLs in API responses are ignored,
    /// so that a response cannot send git and the token to another server.
    fn clone_path(&self, _settings: &HostSettings<'_>, path: &str) -> String {
        format!("{}.git", escape_path(path))
    }

    /// Builds the API request that sets up an organisation's webhook.
    fn hook(&self, _org: &str, _url: &str, _secret: &str) -> Option<Hook> {
        None
    }

    /// Returns the API for reading a user's permissions, if the host supports it.
    fn accounts(&self) -> Option<AccountApi> {
        None
    }

    /// Returns the API paths for finding internal repositories, if [`AccountApi::repositories`]
    /// omits them.
    fn internal_repositories(&self) -> Option<InternalApi> {
        None
    }
}

/// The part of [`crate::Settings`] that a [`Host`] needs to build its requests.
pub(crate) struct HostSettings<'a> {
    pub given: &'a ConnectionSettings,
    pub exclude: &'a Exclusions,
    pub base: &'a str,
    pub server: &'a str,
    pub has_token: bool,
}

pub(crate) struct AccountApi {
    /// OAuth authorisation and token endpoints, relative to the host's URL.
    pub endpoints: [&'static str; 2],
    pub scope: &'static str,
    /// API path of the first page of repositories whose code the account can read.
    pub repositories: &'static str,
}

pub(crate) struct InternalApi {
    /// API path of the first page of the account's organisations.
    pub organisations: &'static str,
    /// Returns the API path of the first page of an organisation's internal repositories.
    pub repositories: fn(&str) -> String,
}

pub(crate) struct Hook {
    /// API path of the webhook collection.
    pub path: String,
    pub body: Value,
    /// HTTP method that updates an existing webhook, or `None` if it must be deleted and created
    /// again.
    pub update: Option<Method>,
}

#[derive(Debug, Clone)]
pub(crate) enum Scope {
    Org(String),
    User(String),
    /// Every repository that the token's account can access.
    All,
}

impl Scope {
    pub fn owner(&self) -> Option<&str> {
        match self {
            Self::Org(name) | Self::User(name) => Some(name),
            Self::All => None,
        }
    }

    pub fn contains(&self, path: &str) -> bool {
        // Bitbucket Data Center prefixes user names with `~`.
        let plain = |name: &str| name.trim_start_matches('~').to_lowercase();
        self.owner().is_none_or(|owner| plain(path).starts_with(&format!("{}/", plain(owner))))
    }
}

/// The API path of a listing's first page.
pub(crate) enum FirstPage {
    /// A listing of only this scope, possibly under the owner's new name after a rename.
    Exact(String),
    /// A listing that also includes other owners' repositories.
    Wider(String),
    /// The listing of a GitHub App's installation, which has one owner regardless of the scope.
    Installation(String),
}

#[derive(Debug, Clone)]
pub(crate) struct Page {
    pub repositories: Vec<Repository>,
    /// URL of the next page.
    pub next: Option<String>,
}

impl Page {
    pub fn of(items: &Value, read: impl Fn(&Value) -> Option<Repository>) -> Option<Self> {
        let repositories = items.as_array()?.iter().map(read).collect::<Option<_>>()?;
        Some(Self { repositories, next: None })
    }
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Repository {
    /// Stable ID that survives renames.
    pub id: String,
    /// Path including the owner, such as `acme/api`.
    pub path: String,
    pub facts: PartialFacts,
    /// Repository size, or zero if unknown.
    pub num_bytes: u64,
    pub topics: Vec<String>,
    /// Whether the repository is disabled and cannot be fetched.
    pub is_disabled: bool,
    /// Time of the last push or other activity, in milliseconds since 1970.
    pub pushed_at_ms: Option<i64>,
}

/// Converts an RFC 3339 timestamp to milliseconds since 1970.
pub(crate) fn parse_time_ms(value: &Value) -> Option<i64> {
    Some(value.as_str()?.parse::<jiff::Timestamp>().ok()?.as_millisecond())
}

/// Reads an ID that may be either a JSON number or a string.
pub(crate) fn parse_id(value: &Value) -> Option<String> {
    value.as_u64().map(|id| id.to_string()).or_else(|| text(value))
}

pub(crate) fn text(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned)
}

pub(crate) fn texts(value: &Value) -> Vec<String> {
    value.as_array().into_iter().flatten().filter_map(text).collect()
}

pub(crate) fn stars(value: &Value) -> Option<u32> {
    value.as_u64().map(|stars| u32::try_from(stars).unwrap_or(u32::MAX))
}

pub(crate) fn basic(user: &str, token: &str) -> String {
    format!("Basic {}", STANDARD.encode(format!("{user}:{token}")))
}

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// Percent-encodes a name as a single path segment.
pub(crate) fn escape(name: &str) -> String {
    utf8_percent_encode(name, RESERVED).to_string()
}

pub(crate) fn escape_path(path: &str) -> String {
    path.split('/').map(escape).collect::<Vec<_>>().join("/")
}

/// Returns `url` with the query parameter `name` set to `value`.
pub(crate) fn with_parameter(url: &Url, name: &str, value: u64) -> String {
    let mut next = url.clone();
    let others = url.query_pairs().filter(|(key, _)| key != name);
    next.query_pairs_mut().clear().extend_pairs(others).append_pair(name, &value.to_string());
    next.into()
}
