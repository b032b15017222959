//! The table of code hosts.
//!
//! To add a host:
//!
//! 1. Define its [`CodeHost`] row in a new file here, and list the module and the row below.
//!    `gitea.rs` is a short example. The compiler reports a missing field or API method, and a row
//!    that is not in [`HOSTS`]. The webhook route, `--kind` and the web UI follow from the row.
//! 2. If it has a new CODEOWNERS location, add that to `libs/query/src/owners/locations.rs`, because
//!    searches cannot depend on this crate. The row does not compile until you do.
//! 3. If it signs webhooks in a new way, add a variant to [`Signature`](crate::Signature).
//! 4. Add its kind to `helm/automatosx/values.schema.json`, run `make reference`, and extend the
//!    mock in `tests/e2e/tests/all/connections/double`. Tests fail until you do.
//!
//! If its file URLs have a new form, `libs/query/src/suggestions/location.rs` can recognise them
//! when they are pasted into a search.

#![deny(dead_code, reason = "every code host must be listed in `HOSTS`")]

mod azure;
mod bitbucket;
mod bitbucket_data_center;
mod gerrit;
mod gitea;
mod github;
mod gitlab;
pub(crate) mod list;

use crate::{Webhook, api::Host, links::Links};
use ax_model::{Code, CodedError};
use ax_query::CodeownersLocation;

/// The supported code hosts.
pub const HOSTS: &[CodeHost] = &[
    github::HOST,
    gitlab::HOST,
    gitea::HOST,
    gitea::FORGEJO,
    bitbucket::HOST,
    bitbucket_data_center::HOST,
    azure::HOST,
    gerrit::HOST,
];

/// The valid values of `kind`: every host, and `list` for a list of URLs.
pub const KINDS: [&str; HOSTS.len() + 1] = {
    let (mut kinds, mut index) = (["list"; HOSTS.len() + 1], 0);
    while index < HOSTS.len() {
        kinds[index] = HOSTS[index].kind;
        index += 1;
    }
    kinds
};

// A route serves the first host that names it, so it would ignore a later host's signature and parser.
const _: () = {
    let mut pair = 0;
    while pair < HOSTS.len().pow(2) {
        let (first, later) = (pair / HOSTS.len(), pair % HOSTS.len());
        let is_variant =
            matches!(HOSTS[later].kind.as_bytes(), b"forgejo" | b"bitbucket-data-center");
        let is_same_kind = HOSTS[first].kind.eq_ignore_ascii_case(HOSTS[later].kind);
        assert!(first == later || !is_same_kind, "two hosts have one kind");
        if first < later
            && !is_variant
            && let (Some(a), Some(b)) = (&HOSTS[first].webhook, &HOSTS[later].webhook)
        {
            assert!(!a.route.eq_ignore_ascii_case(b.route), "two hosts have one webhook route");
        }
        pair += 1;
    }
};

/// Sites that get links, although no connection can list their repositories.
pub(crate) const OTHER_SITES: &[Links] = &[
    gerrit::GITILES,
    Links {
        host_names: &["git.sr.ht"],
        file: "/tree/{commit}/item/{path}",
        lines: "#LFROM-TO",
        markdown_source: "",
        ..*DEFAULT_LINKS
    },
];

/// The links for an unrecognised host.
pub(crate) const DEFAULT_LINKS: &Links = &github::HOST.links;

/// Everything that differs between code hosts.
pub struct CodeHost {
    /// The product's name.
    pub name: &'static str,
    /// The value of `kind` in a connection.
    pub kind: &'static str,
    pub(crate) api: &'static dyn Host,
    /// Its webhooks, or `None` if it is only polled.
    pub webhook: Option<Webhook>,
    pub(crate) links: Links,
    /// The CODEOWNERS file in the host's own directory, if it has one.
    pub codeowners: Option<CodeownersLocation>,
}

impl CodeHost {
    /// Checks whether users can link their accounts, so that the host's permissions apply.
    pub fn has_accounts(&self) -> bool {
        self.api.accounts().is_some()
    }

    /// Returns the metadata that its listings omit.
    pub fn missing_metadata(&self) -> &'static [&'static str] {
        self.api.unknown_facts()
    }
}

/// Returns the webhook of a kind of host, with its setup instructions. Fails if it has none.
pub fn webhook_guide(kind: &str) -> Result<Webhook, CodedError> {
    by_kind(kind).and_then(|host| host.webhook).ok_or_else(|| {
        let message =
            format!("webhooks are not supported for kind `{kind}`; the host is polled instead");
        CodedError::new(Code::BadRequest, message)
    })
}

/// Returns the webhook that is served at `/webhooks/{route}`.
pub fn webhook_at(route: &str) -> Result<Webhook, CodedError> {
    let webhooks = HOSTS.iter().filter_map(|host| host.webhook);
    webhooks.clone().find(|webhook| webhook.route == route).ok_or_else(|| {
        let mut paths: Vec<_> = webhooks.map(|webhook| webhook.path()).collect();
        paths.dedup();
        let last = paths.pop().unwrap_or_default();
        CodedError::new(Code::NotFound, format!("unknown webhook type `{route}`"))
            .hint(format!("use {} or {last}", paths.join(", ")))
    })
}

pub(crate) fn by_kind(kind: &str) -> Option<&'static CodeHost> {
    HOSTS.iter().find(|host| host.kind == kind)
}
