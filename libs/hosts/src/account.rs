//! Fetches the repositories that a user can read from a code host, using the user's own token.

use crate::{
    HostError, Settings,
    client::MAX_PAGES,
    hosts::{self, AccountApi, Host, Scope},
    http::{Answer, Http, Request},
    validation::bad,
};
use ax_model::CodedError;
use ax_proto::connections::ConnectionSettings;
use reqwest::{Certificate, Url};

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
        let known = hosts::by_kind(kind).and_then(|host| Some((host, host.accounts()?)));
        let (host, api) =
            known.ok_or_else(|| bad("kind", "expected one of github, gitlab, gitea, forgejo"))?;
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
        let id = hosts::parse_id(&user["id"])
            .ok_or_else(|| HostError::failed("the host's response contains no account ID"))?;
        let login = user["login"].as_str().or(user["username"].as_str()).unwrap_or(&id).to_owned();
        let (mut url, mut repositories) = (http.url(self.api.repositories)?, Vec::new());
        for _ in 0..MAX_PAGES {
            let answer = self.get(&http, &url, token).await?;
            let mut listed = answer.json();
            // Gitea also lists repositories in which a team can only access issues or the wiki.
            listed
                .as_array_mut()
                .into_iter()
                .for_each(|all| all.retain(|it| it["permissions"]["pull"] != false));
            let page = self.host.page(&Scope::All, &url, &listed);
            let page = page
                .ok_or_else(|| HostError::failed("the response is not a list of repositories"))?;
            repositories
                .extend(page.repositories.into_iter().filter(|it| !it.is_disabled).map(|it| it.id));
            let Some(next) = answer.next_link() else {
                repositories.sort();
                return Ok(Account { id, login, repositories });
            };
            url = http.follow(&url, &next)?;
        }
        Err(HostError::failed("the repository listing has too many pages"))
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
