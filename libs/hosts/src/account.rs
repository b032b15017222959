//! Fetches the repositories that a user can read from a code host, using the user's own token.

use crate::{
    HostError, Settings,
    api::{self, AccountApi, Host, Scope},
    client::MAX_PAGES,
    hosts::{self, HOSTS},
    http::{Answer, Http, Request},
    validation::bad,
};
use ax_model::{Code, CodedError};
use ax_proto::connections::ConnectionSettings;
use reqwest::{Certificate, Url};
use serde_json::Value;

/// A code host with which users can link their accounts.
pub struct AccountHost {
    settings: Settings,
    host: &'static dyn Host,
    api: AccountApi,
    http: Http,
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
}

impl AccountHost {
    /// Creates a client without sending any request. `kind` and `url` are as for a connection.
    pub fn new(kind: &str, url: &str, authorities: Vec<Certificate>) -> Result<Self, CodedError> {
        let (settings, host, api) = Self::checked(kind, url)?;
        let http =
            Http::new(&host.api(&settings.for_host()), authorities).map_err(|error| error.fault)?;
        Ok(Self { settings, host, api, http })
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
    pub async fn account(&self, token: &str) -> Result<Account, HostError> {
        let http = self.http.another().await; // each account has its own rate limit
        let user = self.get(&http, &http.url("user")?, token).await?.json();
        let id = api::parse_id(&user["id"])
            .ok_or_else(|| HostError::failed("the host's response contains no account ID"))?;
        let login = user["login"].as_str().or(user["username"].as_str()).unwrap_or(&id).to_owned();
        let mut repositories = self.list_readable(&http, self.api.repositories, token).await?;
        repositories.extend(self.list_internal(&http, token).await?);
        repositories.sort();
        repositories.dedup();
        Ok(Account { id, login, repositories })
    }

    /// Returns the IDs of the internal repositories in the account's organisations.
    async fn list_internal(&self, http: &Http, token: &str) -> Result<Vec<String>, HostError> {
        let Some(api) = self.host.internal_repositories() else { return Ok(Vec::new()) };
        let parse_logins = |_: &Url, body: Value| -> Option<Vec<String>> {
            body.as_array()?.iter().map(|org| org["login"].as_str().map(str::to_owned)).collect()
        };
        let orgs = self.list(http, api.organisations, token, parse_logins).await;
        let mut ids = Vec::new();
        for org in empty_if_forbidden(orgs)? {
            let path = (api.repositories)(&org);
            ids.extend(empty_if_forbidden(self.list_readable(http, &path, token).await)?);
        }
        Ok(ids)
    }

    /// Returns the IDs of the repositories at `path` whose code the account can read.
    async fn list_readable(
        &self,
        http: &Http,
        path: &str,
        token: &str,
    ) -> Result<Vec<String>, HostError> {
        let parse_ids = |url: &Url, mut body: Value| -> Option<Vec<String>> {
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
        };
        self.list(http, path, token, parse_ids).await
    }

    /// Fetches every page of the listing at `path`, and collects what `parse` finds in them.
    async fn list(
        &self,
        http: &Http,
        path: &str,
        token: &str,
        parse: impl Fn(&Url, Value) -> Option<Vec<String>>,
    ) -> Result<Vec<String>, HostError> {
        let (mut url, mut all) = (http.url(path)?, Vec::new());
        for _ in 0..MAX_PAGES {
            let answer = self.get(http, &url, token).await?;
            all.extend(parse(&url, answer.json()).ok_or_else(|| {
                HostError::failed(format!("the response from {} is not a valid list", url.path()))
            })?);
            let Some(next) = answer.next_link() else { return Ok(all) };
            url = http.follow(&url, &next)?;
        }
        Err(HostError::failed(format!("the listing at {} has too many pages", url.path())))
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
fn empty_if_forbidden(listed: Result<Vec<String>, HostError>) -> Result<Vec<String>, HostError> {
    match listed {
        Err(error) if matches!(error.fault.code, Code::HostRefused | Code::UnknownOwner) => {
            Ok(Vec::new())
        }
        listed => listed,
    }
}
