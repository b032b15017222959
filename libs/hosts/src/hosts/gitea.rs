//! Gitea and Forgejo. Pages may be shorter than requested, so only the `Link` header reliably marks
//! the last page.

use super::{CodeHost, github};
use crate::{
    api::{
        AccountApi, FirstPage, Hook, Host, HostSettings, Page, Scope, escape, escape_path,
        parse_time_ms, stars,
    },
    links::Links,
    webhook::{Event, Signature, Webhook, header, is_closed},
};
use ax_query::CodeownersLocation;
use reqwest::Url;
use serde_json::{Value, json};

pub(super) const HOST: CodeHost = CodeHost {
    name: "Gitea",
    kind: "gitea",
    api: &Gitea,
    webhook: Some(Webhook {
        route: "gitea",
        place: "Settings > Webhooks, in each organisation (webhook type: Gitea)",
        events: "Push, Repository",
        signature: Signature::Hmac { header: "X-Gitea-Signature", prefix: "" },
        event: |headers, body| event(header(headers, "x-gitea-event"), body),
        pushed: github::pushed,
    }),
    links: Links {
        host_names: &["gitea", "forgejo", "codeberg"],
        ssh_hosts: &[],
        recognises: |_| false,
        repository: |url, _| url.address(),
        file: "/src/commit/{commit}/{path}",
        lines: "#LFROM-LTO",
        markdown_source: "?display=source",
    },
    codeowners: Some(CodeownersLocation::at(".gitea/CODEOWNERS")),
};

pub(super) const FORGEJO: CodeHost = CodeHost {
    name: "Forgejo",
    kind: "forgejo",
    codeowners: Some(CodeownersLocation::at(".forgejo/CODEOWNERS")),
    ..HOST
};

struct Gitea;

impl Host for Gitea {
    fn unknown_facts(&self) -> &'static [&'static str] {
        &[]
    }

    fn api(&self, settings: &HostSettings<'_>) -> String {
        format!("{}/api/v1", settings.base)
    }

    fn authorization(&self, _: &str, token: &str) -> String {
        format!("token {token}")
    }

    fn git_user(&self, _: &HostSettings<'_>) -> &'static str {
        "oauth2"
    }

    fn listings(&self, _: &HostSettings<'_>, scope: &Scope) -> Vec<FirstPage> {
        let owner = match scope {
            Scope::Org(org) => format!("orgs/{}", escape(org)),
            Scope::User(user) => format!("users/{}", escape(user)),
            Scope::All => "user".to_owned(),
        };
        vec![FirstPage::Exact(format!("{owner}/repos?limit=50"))]
    }

    fn repository_path(&self, path: &str) -> Option<String> {
        Some(format!("repos/{}", escape_path(path)))
    }

    fn page(&self, _: &Scope, _: &Url, body: &Value) -> Option<Page> {
        Page::of(body, |repo| {
            let mut read = github::repository(repo)?;
            if is_closed(repo) {
                read.facts.public = Some(false);
            }
            read.is_disabled |= repo["has_code"] == false;
            read.facts.rank = stars(&repo["stars_count"]);
            read.pushed_at_ms = parse_time_ms(&repo["updated_at"]);
            Some(read)
        })
    }

    fn open_path(&self) -> Option<&'static str> {
        Some("version")
    }

    fn is_open(&self, body: &Value) -> bool {
        body["version"].is_string()
    }

    fn hook(&self, org: &str, url: &str, secret: &str) -> Option<Hook> {
        let config = json!({"url": url, "content_type": "json", "secret": secret});
        let body = json!({"type": "gitea", "active": true, "events": ["push", "repository"], "config": config});
        // PATCH succeeds, but keeps the old secret.
        Some(Hook { path: format!("orgs/{}/hooks", escape(org)), body, update: None })
    }

    fn accounts(&self) -> Option<AccountApi> {
        Some(AccountApi {
            endpoints: ["login/oauth/authorize", "login/oauth/access_token"],
            scope: "read:user read:repository read:organization",
            repositories: "user/repos?limit=50",
        })
    }
}

fn event(event: &str, body: &Value) -> Event {
    let read = github::event(event, body);
    let is_closed = is_closed(&body["repository"]);
    Event { is_public: if is_closed { Some(false) } else { read.is_public }, ..read }
}
