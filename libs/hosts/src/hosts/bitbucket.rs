//! Bitbucket Cloud. If `user` is set to an email address, the token is an API token. Otherwise it
//! is a workspace access token.

use super::{
    FirstPage, Hook, Host, HostSettings, Page, Repository, Scope, WebhookGuide, basic, escape,
    escape_path, text,
};
use ax_model::PartialFacts;
use reqwest::{Method, Url};
use serde_json::{Value, json};

pub(super) struct Bitbucket;

impl Host for Bitbucket {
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
                pushed_at_ms: super::parse_time_ms(&repo["updated_on"]),
                ..Repository::default()
            })
        })?;
        Some(Page { next: text(&body["next"]), ..page })
    }

    fn guide(&self) -> Option<WebhookGuide> {
        let place = "Repository settings > Webhooks (use --create for a workspace-wide webhook)";
        Some(WebhookGuide { route: "bitbucket", place, events: "Push, Updated" })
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
