//! What differs between hosts: where to ask, and how to read the answer. Pure; [`crate::Client`] makes the requests.
//!
//! To add a host: implement [`Host`] in a file here, name it in [`KINDS`] and [`of_kind`], and add it to the double in
//! `tests/e2e/tests/all/connections`, to `docs/connections.md` and to `helm/automatosx/values.schema.json`.

mod azure;
mod bitbucket;
mod bitbucket_data_center;
mod gerrit;
pub(crate) mod gitea;
mod github;
mod gitlab;
pub(crate) mod list;

use crate::{Settings, settings::web_address};
use ax_model::{Code, Fault, PartialFacts};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{Method, Url};
use serde_json::Value;

/// The values of `kind`.
pub const KINDS: [&str; 9] = [
    "github",
    "gitlab",
    "gitea",
    "forgejo",
    "bitbucket",
    "bitbucket-data-center",
    "azure-devops",
    "gerrit",
    "list",
];

pub(crate) fn of_kind(kind: &str) -> Option<&'static dyn Host> {
    Some(match kind {
        "github" => &github::GitHub,
        "gitlab" => &gitlab::GitLab,
        "gitea" | "forgejo" => &gitea::Gitea,
        "bitbucket" => &bitbucket::Bitbucket,
        "bitbucket-data-center" => &bitbucket_data_center::DataCenter,
        "azure-devops" => &azure::Azure,
        "gerrit" => &gerrit::Gerrit,
        _ => return None,
    })
}

/// One kind of code host.
pub(crate) trait Host: Sync {
    /// The address of its public service.
    fn public_url(&self) -> Option<&'static str> {
        None
    }

    /// What its listings do not tell, of `topics`, `size`, `forks`, `archived` and `private`.
    fn unknown_facts(&self) -> &'static [&'static str] {
        &[]
    }

    /// The address that all of its API is below.
    fn api(&self, settings: &Settings) -> String;

    /// The header `Authorization`.
    fn authorization(&self, _user: &str, token: &str) -> String {
        format!("Bearer {token}")
    }

    /// The user that git names with the token; empty when that has to be the token's own account.
    fn git_user(&self, settings: &Settings) -> &'static str;

    /// The listings that together have a scope; none when it cannot be listed.
    fn listings(&self, settings: &Settings, scope: &Scope) -> Vec<FirstPage>;

    /// Reads the answer to `url`; `None` when any of it is not as expected.
    fn page(&self, scope: &Scope, url: &Url, body: &Value) -> Option<Page>;

    /// The address of a single repository, below the API. `None` if the host has no ids to look up.
    fn repository_path(&self, _path: &str) -> Option<String> {
        None
    }

    /// Wraps the response for a single repository so that [`Self::page`] can parse it.
    fn as_page(&self, repository: Value) -> Value {
        Value::Array(vec![repository])
    }

    /// A path below the API that answers without a token, with a text of that name. If it does not, the host shows
    /// nothing to strangers, whatever its listings call public.
    fn open_path(&self) -> Option<&'static str> {
        None
    }

    /// Where git finds a repository, below the host's address. Clone addresses in answers are ignored, so that no
    /// answer can send git and the token elsewhere.
    fn clone_path(&self, _settings: &Settings, path: &str) -> String {
        format!("{}.git", escape_path(path))
    }

    /// How a person sets up a webhook; `None` when ingest takes none of this host.
    fn guide(&self) -> Option<WebhookGuide> {
        None
    }

    /// How the API sets up the webhook of an organisation.
    fn hook(&self, _org: &str, _url: &str, _secret: &str) -> Option<Hook> {
        None
    }

    /// How a person's own permissions are read.
    fn accounts(&self) -> Option<AccountApi> {
        None
    }
}

pub(crate) struct AccountApi {
    /// Of OAuth, below the host's address: for authorization, and for tokens.
    pub endpoints: [&'static str; 2],
    pub scope: &'static str,
    /// The first page of the repositories whose code the token's account may read, below the API.
    pub repositories: &'static str,
}

/// What to enter at a host for a webhook.
#[derive(Debug, Clone, Copy)]
pub struct WebhookGuide {
    /// The last part of the path at ingest.
    pub route: &'static str,
    /// Where the form is.
    pub place: &'static str,
    /// The events to choose.
    pub events: &'static str,
}

impl WebhookGuide {
    /// The webhook's address, from that by which the host reaches ingest.
    pub fn url(&self, ingest_url: &str) -> Result<String, Fault> {
        let (url, path) =
            (web_address("ingest_url", ingest_url)?, format!("/webhooks/{}", self.route));
        Ok(format!("{}{path}", url.as_str().trim_end_matches('/').trim_end_matches(&path)))
    }
}

/// The guide for a kind of host; fails when ingest takes no webhooks of it.
pub fn webhook_guide(kind: &str) -> Result<WebhookGuide, Fault> {
    let none = || {
        Fault::new(
            Code::BadRequest,
            format!("the kind `{kind}` has no webhooks here; it is polled"),
        )
    };
    of_kind(kind).and_then(Host::guide).ok_or_else(none)
}

pub(crate) struct Hook {
    /// The collection of webhooks, below the API.
    pub path: String,
    pub body: Value,
    /// The method that changes one.
    pub update: Method,
}

#[derive(Debug, Clone)]
pub(crate) enum Scope {
    Org(String),
    User(String),
    /// All that the token's account has access to.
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
        // Bitbucket Data Center writes a user as `~name`.
        let plain = |name: &str| name.trim_start_matches('~').to_lowercase();
        self.owner().is_none_or(|owner| plain(path).starts_with(&format!("{}/", plain(owner))))
    }
}

/// Where a listing begins, below the API.
pub(crate) enum FirstPage {
    /// It has the scope alone, perhaps under the name that its owner has by now.
    Exact(String),
    /// It has other owners' repositories, too.
    Wider(String),
}

#[derive(Debug, Clone)]
pub(crate) struct Page {
    pub repositories: Vec<Repository>,
    /// The address of the next one.
    pub next: Option<String>,
}

impl Page {
    fn of(items: &Value, read: impl Fn(&Value) -> Option<Repository>) -> Option<Self> {
        let repositories = items.as_array()?.iter().map(read).collect::<Option<_>>()?;
        Some(Self { repositories, next: None })
    }
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Repository {
    /// Stays when it is renamed.
    pub id: String,
    /// With its owner, as in `acme/api`.
    pub path: String,
    pub facts: PartialFacts,
    /// Zero when unknown.
    pub num_bytes: u64,
    pub topics: Vec<String>,
    /// It cannot be fetched.
    pub is_disabled: bool,
}

/// An id, whether it is a number or text.
pub(crate) fn id_of(value: &Value) -> Option<String> {
    value.as_u64().map(|id| id.to_string()).or_else(|| text(value))
}

fn text(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned)
}

fn texts(value: &Value) -> Vec<String> {
    value.as_array().into_iter().flatten().filter_map(text).collect()
}

fn stars(value: &Value) -> Option<u32> {
    value.as_u64().map(|stars| u32::try_from(stars).unwrap_or(u32::MAX))
}

fn basic(user: &str, token: &str) -> String {
    format!("Basic {}", STANDARD.encode(format!("{user}:{token}")))
}

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// A name as one part of a path.
pub(crate) fn escape(name: &str) -> String {
    utf8_percent_encode(name, RESERVED).to_string()
}

fn escape_path(path: &str) -> String {
    path.split('/').map(escape).collect::<Vec<_>>().join("/")
}

/// `url` with another value of one parameter.
fn with_parameter(url: &Url, name: &str, value: u64) -> String {
    let mut next = url.clone();
    let others = url.query_pairs().filter(|(key, _)| key != name);
    next.query_pairs_mut().clear().extend_pairs(others).append_pair(name, &value.to_string());
    next.into()
}
