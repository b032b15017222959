//! The API client for a connection's code host.

mod lookup;

pub use lookup::Identity;

use crate::{
    HostError, Meter, Settings,
    api::{self, FirstPage, Hook, Host, Page, Repository, Scope},
    hosts,
    http::{Answer, Http, Request},
    rules::Source,
    token::{self, InstallationToken},
};
use ax_model::{Code, CodedError, ContentHash, PartialFacts, RepoName};
use reqwest::{Certificate, Method, StatusCode, Url};
use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};
use tokio::{sync::Mutex, time::Instant};

/// Maximum number of pages in one listing.
pub(crate) const MAX_PAGES: usize = 20_000;
/// The smallest page size that is requested from any host.
const MIN_PAGE: usize = 50;
/// Maximum number of pages to search for an owner's existing webhook.
const MAX_HOOK_PAGES: usize = 20;

/// A client for a connection's code host.
pub struct Client {
    settings: Settings,
    /// The host's API, or `None` for a static list of repositories.
    remote: Option<Remote>,
    installation: InstallationToken,
    /// Cached pages of the last listing with their ETags, for conditional requests.
    pages: Mutex<Pages>,
    /// Time at which the last rate limit hit by a lookup resets.
    lookups_limited_until: Mutex<Option<Instant>>,
}

struct Remote {
    host: &'static dyn Host,
    http: Http,
}

type Pages = HashMap<Url, (String, Page)>;

/// The result of listing a host's repositories.
#[derive(Debug, Clone, Default)]
pub struct Listing {
    /// The repositories, without duplicates.
    pub repositories: Vec<Listed>,
    /// The error that made the listing incomplete, or `None` if it is complete.
    pub failure: Option<HostError>,
}

/// A repository in a listing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Listed {
    /// Stable ID that survives renames, such as `github.com/42`.
    pub host_id: String,
    /// Repository name, such as `github.com/acme/api`.
    pub name: String,
    /// Clone URL.
    pub source: String,
    /// Repository metadata reported by the host.
    pub facts: PartialFacts,
    /// Time of the last push or other activity in milliseconds since 1970, if the host reports it.
    pub pushed_at_ms: Option<i64>,
    /// The rule that excludes the repository, if any.
    pub excluded_by: Option<String>,
}

/// State of a listing in progress.
struct Walk<'a> {
    client: &'a Client,
    remote: &'a Remote,
    pages: &'a mut Pages,
    asked: HashSet<Url>,
    /// True if the host allows no anonymous access.
    is_closed: bool,
    listing: Listing,
}

impl Client {
    /// Creates a client that trusts the CA certificates in `authorities` in addition to the
    /// system's. Sends no requests.
    pub fn new(settings: Settings, authorities: Vec<Certificate>) -> Result<Self, CodedError> {
        let remote = settings.host.map(|host| {
            Http::new(&host.api(&settings.for_host()), authorities)
                .map(|http| Remote { host, http })
        });
        let remote = remote.transpose().map_err(|error| error.fault)?;
        Ok(Self {
            settings,
            remote,
            installation: InstallationToken::default(),
            pages: Mutex::default(),
            lookups_limited_until: Mutex::default(),
        })
    }

    /// Counts this client's requests in `meter`, and sends none while the meter is paused.
    pub fn with_meter(mut self, meter: Arc<Meter>) -> Self {
        if let Some(remote) = &mut self.remote {
            remote.http.meter = Some(meter);
        }
        self
    }

    /// Returns the connection's settings.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Lists the repositories that the settings select. The result is partial if a request fails.
    pub async fn list(&self) -> Listing {
        let mut listing = match &self.remote {
            None => Listing { repositories: list_urls(&self.settings), failure: None },
            Some(remote) => {
                let pages = &mut *self.pages.lock().await;
                Walk {
                    client: self,
                    remote,
                    pages,
                    asked: HashSet::new(),
                    is_closed: false,
                    listing: Listing::default(),
                }
                .run()
                .await
            }
        };
        let (mut ids, mut names) = (HashSet::new(), HashSet::new());
        listing
            .repositories
            .retain(|repo| ids.insert(repo.host_id.clone()) && names.insert(repo.name.clone()));
        listing
    }

    /// Returns the username and password for git, or `None` if there is no token or `url` has a
    /// different origin from the host.
    pub async fn git_account(&self, url: &str) -> Result<Option<(String, String)>, HostError> {
        let Settings { given, host, url: own, .. } = &self.settings;
        if own
            .as_ref()
            .zip(Url::parse(url).ok())
            .is_none_or(|(own, url)| own.origin() != url.origin())
        {
            return Ok(None);
        }
        let users = [host.map_or("", |host| host.git_user(&self.settings.for_host())), &given.user];
        let user = users.into_iter().find(|user| !user.is_empty()).unwrap_or("oauth2");
        Ok(self.token().await?.map(|token| (user.to_owned(), token)))
    }

    /// Returns a hash of the secret, which is used to detect rotation.
    pub async fn secret_hash(&self) -> Option<ContentHash> {
        token::secret(&self.settings.given)
            .await
            .ok()?
            .map(|token| ContentHash::of(token.as_bytes()))
    }

    /// Creates or updates an organisation's or group's webhook for `url`. Returns true if there
    /// was no such webhook before.
    pub async fn set_up_webhook(
        &self,
        org: &str,
        url: &str,
        secret: &str,
    ) -> Result<bool, HostError> {
        let hook = self
            .remote
            .as_ref()
            .and_then(|remote| Some((remote, remote.host.hook(org, url, secret)?)));
        let by_hand = || {
            HostError::new(
                Code::BadRequest,
                "webhooks for this kind of host must be set up manually",
            )
        };
        let (remote, Hook { path, body, update }) = hook.ok_or_else(by_hand)?;
        let known = self.find_webhook(remote, &path, url).await?;
        let known_path = known.as_ref().map(|id| format!("{path}/{}", api::escape(id)));
        let (method, path) = match (known_path, update) {
            (Some(known_path), Some(update)) => (update, known_path),
            (Some(known_path), None) => {
                // Delete first, so that a failure cannot leave two webhooks with the same URL.
                let delete = Request { method: Method::DELETE, ..Request::default() };
                self.send(remote, &remote.http.url(&known_path)?, delete).await?;
                (Method::POST, path)
            }
            (None, _) => (Method::POST, path),
        };
        let request = Request { method, body: Some(&body), ..Request::default() };
        self.send(remote, &remote.http.url(&path)?, request).await?;
        Ok(known.is_none())
    }

    async fn find_webhook(
        &self,
        remote: &Remote,
        path: &str,
        url: &str,
    ) -> Result<Option<String>, HostError> {
        let mut page = remote.http.url(path)?;
        for _ in 0..MAX_HOOK_PAGES {
            let answer = self.send(remote, &page, Request::default()).await?;
            let body = answer.json();
            let mut hooks = body.get("values").unwrap_or(&body).as_array().into_iter().flatten();
            if let Some(hook) =
                hooks.find(|hook| hook["url"] == url || hook["config"]["url"] == url)
            {
                return Ok(api::parse_id(hook.get("uuid").unwrap_or(&hook["id"])));
            }
            let Some(next) = body["next"].as_str().map(str::to_owned).or(answer.next_link()) else {
                break;
            };
            page = remote.http.follow(&page, &next)?;
        }
        Ok(None)
    }

    async fn token(&self) -> Result<Option<String>, HostError> {
        let given = &self.settings.given;
        match (token::secret(given).await?, &self.remote) {
            (Some(key), Some(remote)) if given.app_id > 0 => {
                self.installation.get(&remote.http, given, key).await.map(Some)
            }
            (token, _) => Ok(token),
        }
    }

    async fn send(
        &self,
        remote: &Remote,
        url: &Url,
        request: Request<'_>,
    ) -> Result<Answer, HostError> {
        let authorization = self
            .token()
            .await?
            .map(|token| remote.host.authorization(&self.settings.given.user, &token));
        let answer = remote.http.send(url, Request { authorization, ..request }).await;
        if answer.as_ref().is_err_and(|error| error.fault.code == Code::HostRefused) {
            self.installation.forget().await;
        }
        answer
    }
}

impl Remote {
    async fn allows_anonymous_access(&self) -> Result<bool, HostError> {
        let Self { host, http } = self;
        let Some(path) = host.open_path() else { return Ok(true) };
        match http.send(&http.url(path)?, Request::default()).await {
            Err(error) if error.fault.code == Code::HostRefused => Ok(false),
            answer => Ok(host.is_open(&answer?.json())),
        }
    }
}

impl Walk<'_> {
    /// Lists every source. A failure for one owner does not stop the others, unless it is a rate
    /// limit.
    async fn run(mut self) -> Listing {
        // Treat any error as no anonymous access: a sign-in page may have any status code, or be
        // served from another origin.
        self.is_closed = self.remote.allows_anonymous_access().await != Ok(true);
        for source in &self.client.settings.rules.sources {
            let Err(error) = self.source(source).await else { continue };
            if self.listing.failure.insert(error).wait.is_some() {
                break;
            }
        }
        if self.listing.failure.is_none() {
            self.pages.retain(|url, _| self.asked.contains(url));
        }
        self.listing
    }

    async fn source(&mut self, Source { scope, is_whole }: &Source) -> Result<(), HostError> {
        match (self.scope(scope, *is_whole).await, scope) {
            // A glob does not specify whether its owner is an organisation or a user, so try both.
            (Err(error), Scope::Org(name))
                if !is_whole && error.fault.code == Code::UnknownOwner =>
            {
                self.scope(&Scope::User(name.clone()), false).await
            }
            (result, _) => result,
        }
    }

    async fn scope(&mut self, scope: &Scope, is_whole: bool) -> Result<(), HostError> {
        let Remote { host, http } = self.remote;
        for first in host.listings(&self.client.settings.for_host(), scope) {
            let (FirstPage::Exact(path) | FirstPage::Wider(path) | FirstPage::Installation(path)) =
                &first;
            let (mut next, mut seen, mut full) = (Some(http.url(path)?), HashSet::new(), MIN_PAGE);
            while let Some(url) = next {
                if !seen.insert(url.clone()) || seen.len() > MAX_PAGES {
                    return Err(HostError::failed(format!(
                        "the listing at {} loops or has too many pages",
                        url.path()
                    )));
                }
                let page = self.page(scope, &url, full).await?;
                full = page.repositories.len();
                for repo in &page.repositories {
                    if matches!(first, FirstPage::Exact(_)) || scope.contains(&repo.path) {
                        self.note(repo, is_whole);
                    } else if matches!(first, FirstPage::Installation(_)) {
                        return Err(wrong_installation(scope, repo));
                    }
                }
                next = page.next.map(|link| http.follow(&url, &link)).transpose()?;
            }
        }
        Ok(())
    }

    /// Fetches one page. A last page that had at least `full` entries is requested unconditionally,
    /// because its ETag does not change when a further page is added.
    async fn page(&mut self, scope: &Scope, url: &Url, full: usize) -> Result<Page, HostError> {
        self.asked.insert(url.clone());
        let known = self
            .pages
            .get(url)
            .filter(|(_, page)| page.next.is_some() || page.repositories.len() < full);
        let request = Request { etag: known.map(|(tag, _)| tag.as_str()), ..Request::default() };
        let answer = self.client.send(self.remote, url, request).await?;
        if let Some((_, page)) = known.filter(|_| answer.status == StatusCode::NOT_MODIFIED) {
            return Ok(page.clone());
        }
        let mut page = self.remote.host.page(scope, url, &answer.json()).ok_or_else(|| {
            HostError::failed(format!(
                "the response from {} is not a list of repositories",
                url.path()
            ))
        })?;
        page.next = page.next.or(answer.next_link());
        if let Some(tag) = answer.header("etag") {
            self.pages.insert(url.clone(), (tag.to_owned(), page.clone()));
        }
        Ok(page)
    }

    fn note(&mut self, repo: &Repository, is_whole: bool) {
        let (settings, mut facts) = (&self.client.settings, repo.facts);
        if self.is_closed {
            facts.public = Some(false);
        }
        // Use a distinct reason, because the plain `exclude.private` rule removes repositories
        // immediately. One failed request could otherwise empty the index.
        let closed = (self.is_closed && settings.rules.exclude.private)
            .then(|| "exclude.private: the host shows nothing without a sign-in".to_owned());
        let name = format!("{}/{}", settings.server(), repo.path);
        let unusable = RepoName::new(name.as_str()).err().map(|error| error.to_string());
        self.listing.repositories.push(Listed {
            host_id: format!("{}/{}", settings.server(), repo.id),
            source: format!(
                "{}/{}",
                settings.base(),
                self.remote.host.clone_path(&settings.for_host(), &repo.path)
            ),
            facts,
            pushed_at_ms: repo.pushed_at_ms,
            excluded_by: settings.rules.against(repo, is_whole).or(closed).or(unusable),
            name,
        });
    }
}

/// Returns the error for an installation that lists `repo`, which is outside `scope`.
fn wrong_installation(scope: &Scope, repo: &Repository) -> HostError {
    let actual = repo.path.split('/').next().unwrap_or_default();
    let wanted = scope.owner().unwrap_or_default();
    let message = format!(
        "the GitHub App's installation belongs to `{actual}`, not `{wanted}`; add one connection \
         for each installation"
    );
    HostError::new(Code::UnknownOwner, message)
}

/// Lists the repositories of a static list, which needs no API requests.
fn list_urls(settings: &Settings) -> Vec<Listed> {
    let one = |url: &String| {
        let name = hosts::list::name_from_address(url)?;
        let repo = Repository { path: name.split_once('/')?.1.to_owned(), ..Repository::default() };
        let excluded_by = settings.rules.against(&repo, true);
        Some(Listed {
            host_id: name.clone(),
            name,
            source: url.clone(),
            facts: repo.facts,
            pushed_at_ms: None,
            excluded_by,
        })
    };
    settings.given.urls.iter().filter_map(one).collect()
}
