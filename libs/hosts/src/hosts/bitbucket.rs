//! Bitbucket Cloud. If `user` is set to an email address, the token is an API token. Otherwise it
//! is a workspace access token.

use super::{CodeHost, github};
use crate::{
    api::{
        FirstPage, Hook, Host, HostSettings, Page, Repository, Scope, basic, escape, escape_path,
        parse_id, parse_time_ms, text,
    },
    links::Links,
    webhook::{Event, Pushed, Signature, Webhook, header, url_authority},
};
use ax_model::PartialFacts;
use ax_query::CodeownersLocation;
use reqwest::{Method, Url};
use serde_json::{Value, json};

pub(super) const HOST: CodeHost = CodeHost {
    name: "Bitbucket Cloud",
    kind: "bitbucket",
    api: &Bitbucket,
    webhook: Some(WEBHOOK),
    links: Links {
        host_names: &[],
        ssh_hosts: &["altssh.bitbucket.org"],
        recognises: |_| false,
        repository: |url, _| url.address(),
        file: "/src/{commit}/{path}",
        lines: "#lines-FROM:TO",
        markdown_source: "",
    },
    codeowners: Some(CodeownersLocation::at(".bitbucket/CODEOWNERS")),
};

/// Bitbucket Data Center shares this route, so the parsers accept the payloads of both.
pub(super) const WEBHOOK: Webhook = Webhook {
    route: "bitbucket",
    place: "Repository settings > Webhooks (use --create for a workspace-wide webhook)",
    events: "Push, Updated",
    signature: Signature::Hmac { header: "X-Hub-Signature", prefix: "sha256=" },
    event: |headers, body| event(header(headers, "x-event-key"), body),
    pushed,
};

struct Bitbucket;

impl Host for Bitbucket {
    fn open_path(&self) -> Option<&'static str> {
        None
    }

    fn public_url(&self) -> Option<&'static str> {
        Some("https://bitbucket.org")
    }

    fn unknown_facts(&self) -> &'static [&'static str] {
        &["topics", "archived"]
    }

    // A precaution, in case `updated_on` does not move with every push.
    fn push_time_lag_ms(&self) -> i64 {
        3_600_000
    }

    fn api(&self, settings: &HostSettings<'_>) -> String {
        match settings.server {
            "bitbucket.org" => "https://api.bitbucket.org/2.0".to_owned(),
            _ => format!("{}/2.0", settings.base),
        }
    }

    fn authorization(&self, user: &str, token: &str) -> String {
        if user.is_empty() { format!("Bearer {token}") } else { basic(user, token) }
    }

    fn git_user(&self, settings: &HostSettings<'_>) -> &'static str {
        if settings.given.user.is_empty() { "x-token-auth" } else { "x-bitbucket-api-token-auth" }
    }

    fn listings(&self, _: &HostSettings<'_>, scope: &Scope) -> Vec<FirstPage> {
        let of =
            |workspace| FirstPage::Exact(format!("repositories/{}?pagelen=100", escape(workspace)));
        Vec::from_iter(scope.owner().map(of))
    }

    fn repository_path(&self, path: &str) -> Option<String> {
        Some(format!("repositories/{}", escape_path(path)))
    }

    fn as_page(&self, repository: Value) -> Value {
        json!({"values": [repository]})
    }

    fn page(&self, _: &Scope, _: &Url, body: &Value) -> Option<Page> {
        let page = Page::of(&body["values"], |repo| {
            let (fork, public) =
                (Some(repo["parent"].is_object()), Some(!repo["is_private"].as_bool()?));
            Some(Repository {
                id: text(&repo["uuid"])?,
                path: text(&repo["full_name"])?,
                facts: PartialFacts { fork, public, ..PartialFacts::default() },
                num_bytes: repo["size"].as_u64().unwrap_or(0),
                pushed_at_ms: parse_time_ms(&repo["updated_on"]),
                ..Repository::default()
            })
        })?;
        Some(Page { next: text(&body["next"]), ..page })
    }

    fn hook(&self, workspace: &str, url: &str, secret: &str) -> Option<Hook> {
        let events = ["repo:push", "repo:created", "repo:updated", "repo:deleted"];
        let body = json!({"description": "AutomatosX", "url": url, "active": true, "secret": secret, "events": events});
        Some(Hook {
            path: format!("workspaces/{}/hooks", escape(workspace)),
            body,
            update: Some(Method::PUT),
        })
    }
}

fn pushed(body: &Value) -> Option<Pushed> {
    let path = |repo: &Value| {
        Some(format!("{}/{}", repo["project"]["key"].as_str()?, repo["slug"].as_str()?))
    };
    let (old, new) = (path(&body["old"]), path(&body["new"]));
    github::pushed(body).or_else(|| Pushed::renamed([old.as_deref(), new.as_deref()]))
}

fn event(event: &str, body: &Value) -> Event {
    let repo = body.get("new").unwrap_or(&body["repository"]);
    let link = repo["links"]["html"]["href"].as_str().or(repo["links"]["self"][0]["href"].as_str());
    let in_project = repo["project"]["key"].as_str().zip(repo["slug"].as_str());
    let in_project = in_project.map(|(key, slug)| format!("{}/{slug}", key.to_lowercase()));
    let is_open = repo["public"]
        .as_bool()
        .zip(repo["project"]["public"].as_bool())
        .map(|(own, all)| own || all);
    Event {
        server: link.and_then(url_authority),
        permissions: None,
        id: parse_id(repo.get("uuid").unwrap_or(&repo["id"])),
        path: repo["full_name"].as_str().map(str::to_owned).or(in_project),
        is_deleted: event == "repo:deleted",
        is_public: repo["is_private"].as_bool().map(|private| !private).or(is_open),
        changes_listing: matches!(
            event,
            "repo:created" | "repo:updated" | "repo:modified" | "repo:transfer" | "repo:deleted"
        ),
    }
}
