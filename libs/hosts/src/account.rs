//! Fetches the repositories that a user can read from a code host, using the user's own token.

use crate::{
    HostError, Settings,
    api::{self, AccountApi, Host, Scope},
    client::MAX_PAGES,
    hosts::{self, HOSTS},
    http::{Answer, Http, Request},
    validation::bad,
};
use ax_model::{Code, CodedError, now_ms};
use ax_proto::connections::ConnectionSettings;
use reqwest::{Certificate, Url};
use serde_json::Value;
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
};

/// A code host with which users can link their accounts.
pub struct AccountHost {
    settings: Settings,
    host: &'static dyn Host,
    api: AccountApi,
    http: Http,
    /// The internal repositories of each organisation, which all its members can read.
    internal: Mutex<HashMap<String, Arc<SharedListing>>>,
}

/// The conditions under which an account may use a listing that was fetched for another account.
#[derive(Debug, Clone, Copy)]
pub struct Reuse {
    /// The listing must have started after this time, in Unix milliseconds.
    pub since_ms: i64,
    /// The listing must have been fetched with the same value. Change it when a webhook makes listings obsolete.
    pub epoch: u64,
}

struct SharedListing {
    started_ms: i64,
    epoch: u64,
    pages: Vec<Page>,
}

#[derive(PartialEq)]
struct Page {
    url: Url,
    ids: Vec<String>,
    next: Option<Url>,
}

/// A user's account and the repositories that it can read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Account {
    /// Account ID, as it appears in webhooks.
    pub id: String,
    /// Login name.
    pub login: String,
    /// Sorted IDs of the readable repositories.
    pub repositories: Vec<String>,
    /// When the oldest of the listings started, in Unix milliseconds.
    pub listed_at_ms: i64,
}

impl AccountHost {
    /// Creates a client without sending any request. `kind` and `url` are as for a connection.
    pub fn new(kind: &str, url: &str, authorities: Vec<Certificate>) -> Result<Self, CodedError> {
        let (settings, host, api) = Self::checked(kind, url)?;
        let http =
            Http::new(&host.api(&settings.for_host()), authorities).map_err(|error| error.fault)?;
        Ok(Self { settings, host, api, http, internal: Mutex::default() })
    }

    /// Validates the arguments as [`Self::new`] does. The error names the invalid key.
    pub fn check(kind: &str, url: &str) -> Result<(), CodedError> {
        Self::checked(kind, url).map(drop)
    }

    fn checked(
        kind: &str,
        url: &str,
    ) -> Result<(Settings, &'static dyn Host, AccountApi), CodedError> {
        let known = hosts::by_kind(kind).and_then(|host| Some((host.api, host.api.accounts()?)));
        let (host, api) = known.ok_or_else(|| {
            let hosts = HOSTS.iter().filter(|host| host.has_accounts());
            let kinds: Vec<_> = hosts.map(|host| host.kind).collect();
            bad("kind", format!("expected one of {}", kinds.join(", ")))
        })?;
        let settings = Settings::new(ConnectionSettings {
            kind: kind.to_owned(),
            url: url.to_owned(),
            token: "of each person".to_owned(),
            repos: vec!["**".to_owned()],
            ..ConnectionSettings::default()
        })?;
        Ok((settings, host, api))
    }

    /// Returns the host name, which is the prefix of its repositories' IDs.
    pub fn server(&self) -> &str {
        self.settings.server()
    }

    /// Returns the OAuth 2.0 authorisation and token endpoints.
    pub fn endpoints(&self) -> [String; 2] {
        self.api.endpoints.map(|path| format!("{}/{path}", self.settings.base()))
    }

    /// Returns the OAuth scopes to request.
    pub fn scope(&self) -> &'static str {
        self.api.scope
    }

    /// Fetches the account that owns `token`. An incomplete repository listing is an error.
    pub async fn account(&self, token: &str, reuse: Reuse) -> Result<Account, HostError> {
        let mut listed_at_ms = now_ms();
        let http = self.http.another().await; // each account has its own rate limit
        let user = self.get(&http, &http.url("user")?, token).await?.json();
        let id = api::parse_id(&user["id"])
            .ok_or_else(|| HostError::failed("the host's response contains no account ID"))?;
        let login = user["login"].as_str().or(user["username"].as_str()).unwrap_or(&id).to_owned();
        let parse = |url: &Url, body| self.readable_ids(url, body);
        let mut repositories = ids(&self.list(&http, self.api.repositories, token, parse).await?);
        for path in self.internal_paths(&http, token).await? {
            if let Some(listing) =
                unless_forbidden(self.list_internal(&http, path, token, reuse).await)?
            {
                listed_at_ms = listed_at_ms.min(listing.started_ms);
                repositories.extend(ids(&listing.pages));
            }
        }
        repositories.sort();
        repositories.dedup();
        Ok(Account { id, login, repositories, listed_at_ms })
    }

    /// Returns the paths that list the internal repositories of the account's organisations.
    async fn internal_paths(&self, http: &Http, token: &str) -> Result<Vec<String>, HostError> {
        let Some(api) = self.host.internal_repositories() else { return Ok(Vec::new()) };
        let parse_logins = |_: &Url, body: Value| -> Option<Vec<String>> {
            body.as_array()?.iter().map(|org| org["login"].as_str().map(str::to_owned)).collect()
        };
        let orgs = unless_forbidden(self.list(http, api.organisations, token, parse_logins).await)?;
        Ok(ids(&orgs.unwrap_or_default()).iter().map(|org| (api.repositories)(org)).collect())
    }

    /// Lists an organisation's internal repositories. An account that gets the same first and last page as a recent
    /// listing skips the pages in between. A guest, who can read only some of the repositories, gets other pages.
    async fn list_internal(
        &self,
        http: &Http,
        path: String,
        token: &str,
        reuse: Reuse,
    ) -> Result<Arc<SharedListing>, HostError> {
        let shared = || self.internal.lock().unwrap_or_else(PoisonError::into_inner);
        let parse = |url: &Url, body| self.readable_ids(url, body);
        shared().retain(|_, listing| {
            listing.started_ms > reuse.since_ms && listing.epoch == reuse.epoch
        });
        let known = shared().get(&path).cloned();
        if let Some(known) = known
            && let [first, _, .., last] = &known.pages[..]
            && self.page(http, first.url.clone(), token, &parse).await? == *first
            && self.page(http, last.url.clone(), token, &parse).await? == *last
        {
            return Ok(known);
        }
        let started_ms = now_ms();
        let pages = self.list(http, &path, token, parse).await?;
        let listing = Arc::new(SharedListing { started_ms, epoch: reuse.epoch, pages });
        shared().insert(path, listing.clone());
        Ok(listing)
    }

    /// Returns the IDs of the repositories on a page whose code the account can read.
    fn readable_ids(&self, url: &Url, mut body: Value) -> Option<Vec<String>> {
        // Gitea also lists repositories in which a team can only access issues or the wiki.
        if let Some(all) = body.as_array_mut() {
            all.retain(|repo| repo["permissions"]["pull"] != false);
        }
        let page = self.host.page(&Scope::All, url, &body)?;
        Some(
            page.repositories
                .into_iter()
                .filter(|repo| !repo.is_disabled)
                .map(|repo| repo.id)
                .collect(),
        )
    }

    /// Fetches every page of the listing at `path`.
    async fn list(
        &self,
        http: &Http,
        path: &str,
        token: &str,
        parse: impl Fn(&Url, Value) -> Option<Vec<String>>,
    ) -> Result<Vec<Page>, HostError> {
        let (mut url, mut pages) = (http.url(path)?, Vec::new());
        for _ in 0..MAX_PAGES {
            let page = self.page(http, url, token, &parse).await?;
            let next = page.next.clone();
            pages.push(page);
            let Some(next) = next else { return Ok(pages) };
            url = next;
        }
        Err(HostError::failed(format!("the listing at {} has too many pages", url.path())))
    }

    async fn page(
        &self,
        http: &Http,
        url: Url,
        token: &str,
        parse: &impl Fn(&Url, Value) -> Option<Vec<String>>,
    ) -> Result<Page, HostError> {
        let answer = self.get(http, &url, token).await?;
        let invalid =
            || HostError::failed(format!("the response from {} is not a valid list", url.path()));
        let ids = parse(&url, answer.json()).ok_or_else(invalid)?;
        let next = answer.next_link().map(|next| http.follow(&url, &next)).transpose()?;
        Ok(Page { url, ids, next })
    }

    async fn get(&self, http: &Http, url: &Url, token: &str) -> Result<Answer, HostError> {
        let authorization = Some(format!("Bearer {token}"));
        http.send(
            url,
            Request { authorization, may_lack_organisations: true, ..Request::default() },
        )
        .await
    }
}

/// An organisation may block the token, for example with single sign-on or an IP allow list, and a
/// token may lack the scope to list organisations. Neither affects the account's other access.
fn unless_forbidden<T>(listed: Result<T, HostError>) -> Result<Option<T>, HostError> {
    match listed {
        Err(error) if matches!(error.fault.code, Code::HostRefused | Code::UnknownOwner) => {
            Ok(None)
        }
        listed => listed.map(Some),
    }
}

fn ids(pages: &[Page]) -> Vec<String> {
    pages.iter().flat_map(|page| &page.ids).cloned().collect()
}
