//! GitHub, including Enterprise Server and GitHub Apps. The search API is not used, because it
//! silently stops at 1,000 results.

use super::{
    AccountApi,
    FirstPage::{self, Exact, Installation, Wider},
    Hook, Host, HostSettings, InternalApi, Page, Repository, Scope, WebhookGuide, escape,
    escape_path, parse_id, stars, text, texts,
};
use ax_model::PartialFacts;
use reqwest::{Method, Url};
use serde_json::{Value, json};

/// Sorts oldest first, so that a new repository only changes the last page.
const ORDER: &str = "per_page=100&sort=created&direction=asc";

pub(super) struct GitHub;

impl Host for GitHub {
    fn public_url(&self) -> Option<&'static str> {
        Some("https://github.com")
    }

    fn api(&self, settings: &HostSettings<'_>) -> String {
        match settings.server {
            server if server == "github.com" || server.ends_with(".ghe.com") => {
                format!("https://api.{server}")
            }
            _ => format!("{}/api/v3", settings.base),
        }
    }

    fn git_user(&self, _: &HostSettings<'_>) -> &'static str {
        "x-access-token"
    }

    fn listings(&self, settings: &HostSettings<'_>, scope: &Scope) -> Vec<FirstPage> {
        let of_token = Wider(format!("user/repos?{ORDER}"));
        match scope {
            _ if settings.given.app_id > 0 => {
                vec![Installation("installation/repositories?per_page=100".into())]
            }
            Scope::Org(org) => vec![Exact(format!("orgs/{}/repos?type=all&{ORDER}", escape(org)))],
            Scope::User(user) => {
                let public = Exact(format!("users/{}/repos?{ORDER}", escape(user)));
                [public].into_iter().chain(settings.has_token.then_some(of_token)).collect()
            }
            Scope::All => vec![of_token],
        }
    }

    fn repository_path(&self, path: &str) -> Option<String> {
        Some(format!("repos/{}", escape_path(path)))
    }

    fn page(&self, _: &Scope, _: &Url, body: &Value) -> Option<Page> {
        Page::of(body.get("repositories").unwrap_or(body), repository)
    }

    fn guide(&self) -> Option<WebhookGuide> {
        // A GitHub App's own webhook is no substitute: it is not told about deleted repositories.
        let place = "Settings > Webhooks, in each organisation";
        Some(WebhookGuide {
            route: "github",
            place,
            events: "Pushes, Repositories, Collaborators, Memberships, Organizations, Teams",
        })
    }

    fn hook(&self, org: &str, url: &str, secret: &str) -> Option<Hook> {
        let config = json!({"url": url, "content_type": "json", "secret": secret});
        let events = ["push", "repository", "member", "membership", "organization", "team"];
        let body = json!({"name": "web", "active": true, "events": events, "config": config});
        Some(Hook {
            path: format!("orgs/{}/hooks", escape(org)),
            body,
            update: Some(Method::PATCH),
        })
    }

    fn accounts(&self) -> Option<AccountApi> {
        Some(AccountApi {
            endpoints: ["login/oauth/authorize", "login/oauth/access_token"],
            scope: "repo read:org", // `repo` has no read-only form; GitHub Apps ignore scopes
            repositories: "user/repos?per_page=100&sort=created&direction=asc",
        })
    }

    fn internal_repositories(&self) -> Option<InternalApi> {
        Some(InternalApi {
            organisations: "user/orgs?per_page=100",
            repositories: |org| format!("orgs/{}/repos?type=internal&{ORDER}", escape(org)),
        })
    }
}

pub(super) fn repository(repo: &Value) -> Option<Repository> {
    Some(Repository {
        id: parse_id(&repo["id"])?,
        path: text(&repo["full_name"])?,
        facts: PartialFacts {
            archived: repo["archived"].as_bool(),
            fork: repo["fork"].as_bool(),
            public: Some(!repo["private"].as_bool()? && repo["visibility"] != "internal"),
            rank: stars(&repo["stargazers_count"]),
        },
        num_bytes: repo["size"].as_u64().unwrap_or(0).saturating_mul(1024),
        topics: texts(&repo["topics"]),
        is_disabled: repo["disabled"] == true,
        pushed_at_ms: super::parse_time_ms(&repo["pushed_at"]),
    })
}
