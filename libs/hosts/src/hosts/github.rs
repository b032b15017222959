//! GitHub, including Enterprise Server and GitHub Apps. The search API is not used, because it
//! silently stops at 1,000 results.

use super::CodeHost;
use crate::{
    api::{
        AccountApi,
        FirstPage::{self, Exact, Installation, Wider},
        Hook, Host, HostSettings, InternalApi, Page, Repository, Scope, escape, escape_path,
        parse_id, parse_time_ms, stars, text, texts,
    },
    links::Links,
    webhook::{Event, PermissionChange, Pushed, Signature, Webhook, header, url_authority},
};
use ax_model::PartialFacts;
use ax_query::CodeownersLocation;
use reqwest::{Method, Url};
use serde_json::{Value, json};

/// Sorts oldest first, so that a new repository only changes the last page.
const ORDER: &str = "per_page=100&sort=created&direction=asc";

pub(super) const HOST: CodeHost = CodeHost {
    name: "GitHub",
    kind: "github",
    api: &GitHub,
    webhook: Some(Webhook {
        route: "github",
        // A GitHub App's own webhook is no substitute: it is not told about deleted repositories.
        place: "Settings > Webhooks, in each organisation",
        events: "Pushes, Repositories, Collaborators, Memberships, Organizations, Teams",
        signature: Signature::Hmac { header: "X-Hub-Signature-256", prefix: "sha256=" },
        event: |headers, body| event(header(headers, "x-github-event"), body),
        pushed,
    }),
    links: Links {
        host_names: &["github"],
        ssh_hosts: &["ssh.github.com"],
        recognises: |_| false,
        repository: |url, _| url.address(),
        file: "/blob/{commit}/{path}",
        lines: "#LFROM-LTO",
        markdown_source: "?plain=1",
    },
    codeowners: Some(CodeownersLocation::at(".github/CODEOWNERS")),
};

struct GitHub;

impl Host for GitHub {
    fn unknown_facts(&self) -> &'static [&'static str] {
        &[]
    }

    fn open_path(&self) -> Option<&'static str> {
        None
    }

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
        pushed_at_ms: parse_time_ms(&repo["pushed_at"]),
    })
}

pub(super) fn pushed(body: &Value) -> Option<Pushed> {
    Some(Pushed::from_object(&body["repository"], None)?.with_former_names(&body["changes"]))
}

pub(super) fn event(event: &str, body: &Value) -> Event {
    let repo = &body["repository"];
    Event {
        server: repo["html_url"]
            .as_str()
            .or(body["sender"]["html_url"].as_str())
            .and_then(url_authority),
        permissions: permission_change(event, body),
        id: parse_id(&repo["id"]),
        path: repo["full_name"].as_str().map(str::to_owned),
        // Events for labels, comments and stars also use the action "deleted".
        is_deleted: event == "repository" && body["action"] == "deleted",
        is_public: repo["private"].as_bool().map(|private| !private),
        changes_listing: matches!(
            event,
            "repository" | "public" | "installation" | "installation_repositories"
        ),
    }
}

fn permission_change(event: &str, body: &Value) -> Option<PermissionChange> {
    let action = body["action"].as_str().unwrap_or_default();
    let account = match (event, action) {
        ("member" | "membership", _) => &body["member"]["id"],
        ("organization", "member_added" | "member_removed") => &body["membership"]["user"]["id"],
        ("team", "deleted" | "edited" | "added_to_repository" | "removed_from_repository")
        | ("repository", "transferred" | "privatized") => &Value::Null,
        _ => return None,
    };
    Some(PermissionChange::new(account, &body["repository"]["id"], !action.contains("added")))
}
