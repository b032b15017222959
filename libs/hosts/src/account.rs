//! Asks a host what one person may read, with that person's own token.

use crate::{
    HostError, Settings,
    client::MAX_PAGES,
    hosts::{self, AccountApi, Host, Scope},
    http::{Answer, Http, Request},
    settings::bad,
};
use ax_model::Fault;
use ax_proto::connections::ConnectionSettings;
use reqwest::{Certificate, Url};

/// A host at which people link their accounts.
pub struct AccountHost {
    settings: Settings,
    host: &'static dyn Host,
    api: AccountApi,
    http: Http,
}

/// An account, and what it may read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Account {
    /// Its id, as webhooks have it.
    pub id: String,
    /// Its name.
    pub login: String,
    /// Ids of repositories, sorted.
    pub repositories: Vec<String>,
}

impl AccountHost {
    /// A host of a `kind` and at a `url` as connections have them. Asks nothing yet.
    pub fn new(kind: &str, url: &str, authorities: Vec<Certificate>) -> Result<Self, Fault> {
        let (settings, host, api) = Self::checked(kind, url)?;
        let http = Http::new(&host.api(&settings), authorities).map_err(|error| error.fault)?;
        Ok(Self { settings, host, api, http })
    }

    /// Refuses what [`Self::new`] would. The fault names the key.
    pub fn check(kind: &str, url: &str) -> Result<(), Fault> {
        Self::checked(kind, url).map(drop)
    }

    fn checked(kind: &str, url: &str) -> Result<(Settings, &'static dyn Host, AccountApi), Fault> {
        let known = hosts::of_kind(kind).and_then(|host| Some((host, host.accounts()?)));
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

    /// The host, as the ids of its repositories begin.
    pub fn server(&self) -> &str {
        self.settings.server()
    }

    /// Its endpoints of OAuth 2.0: for authorization, and for tokens.
    pub fn endpoints(&self) -> [String; 2] {
        self.api.endpoints.map(|path| format!("{}/{path}", self.settings.base()))
    }

    /// The scopes to ask for.
    pub fn scope(&self) -> &'static str {
        self.api.scope
    }

    /// The account of a token. A listing that breaks off is an error.
    pub async fn account(&self, token: &str) -> Result<Account, HostError> {
        let http = self.http.another().await; // each account has a rate limit of its own
        let user = self.get(&http, &http.url("user")?, token).await?.json();
        let id = hosts::id_of(&user["id"])
            .ok_or_else(|| HostError::failed("the host names no account"))?;
        let login = user["login"].as_str().or(user["username"].as_str()).unwrap_or(&id).to_owned();
        let (mut url, mut repositories) = (http.url(self.api.repositories)?, Vec::new());
        for _ in 0..MAX_PAGES {
            let answer = self.get(&http, &url, token).await?;
            let mut listed = answer.json();
            // Gitea also lists those of which a team has only the issues or the wiki.
            listed
                .as_array_mut()
                .into_iter()
                .for_each(|all| all.retain(|it| it["permissions"]["pull"] != false));
            let page = self.host.page(&Scope::All, &url, &listed);
            let page =
                page.ok_or_else(|| HostError::failed("the answer is no list of repositories"))?;
            repositories
                .extend(page.repositories.into_iter().filter(|it| !it.is_disabled).map(|it| it.id));
            let Some(next) = answer.next_link() else {
                repositories.sort();
                return Ok(Account { id, login, repositories });
            };
            url = http.follow(&url, &next)?;
        }
        Err(HostError::failed("the pages of repositories have no end"))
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
