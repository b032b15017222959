//! Azure DevOps. An owner is an organisation (a collection, if self-hosted) or
//! `organisation/project`. Listings are not paginated.

use super::{
    FirstPage, Host, HostSettings, Page, Repository, Scope, basic, escape, escape_path, text,
};
use ax_model::PartialFacts;
use reqwest::Url;
use serde_json::{Value, json};

pub(super) struct Azure;

impl Host for Azure {
    fn public_url(&self) -> Option<&'static str> {
        Some("https://dev.azure.com")
    }

    fn unknown_facts(&self) -> &'static [&'static str] {
        &["topics", "archived"]
    }

    fn api(&self, settings: &HostSettings<'_>) -> String {
        settings.base.to_owned()
    }

    fn authorization(&self, _: &str, token: &str) -> String {
        basic("", token)
    }

    fn git_user(&self, _: &HostSettings<'_>) -> &'static str {
        "pat"
    }

    fn listings(&self, _: &HostSettings<'_>, scope: &Scope) -> Vec<FirstPage> {
        let of = |owner| format!("{}/_apis/git/repositories?api-version=6.0", escape_path(owner));
        Vec::from_iter(scope.owner().map(of).map(FirstPage::Exact))
    }

    fn repository_path(&self, path: &str) -> Option<String> {
        let (project, name) = path.rsplit_once('/')?;
        let (project, name) = (escape_path(project), escape(name));
        Some(format!("{project}/_apis/git/repositories/{name}?api-version=6.0"))
    }

    fn as_page(&self, repository: Value) -> Value {
        json!({"value": [repository]})
    }

    fn page(&self, scope: &Scope, _: &Url, body: &Value) -> Option<Page> {
        let org = scope.owner()?.split('/').next()?;
        Page::of(&body["value"], |repo| {
            let (fork, public) =
                (Some(repo["isFork"] == true), Some(repo["project"]["visibility"] == "public"));
            Some(Repository {
                id: text(&repo["id"])?,
                path: format!("{org}/{}/{}", text(&repo["project"]["name"])?, text(&repo["name"])?),
                facts: PartialFacts { fork, public, ..PartialFacts::default() },
                num_bytes: repo["size"].as_u64().unwrap_or(0),
                topics: Vec::new(),
                is_disabled: repo["isDisabled"] == true,
                pushed_at_ms: None,
            })
        })
    }

    fn clone_path(&self, _: &HostSettings<'_>, path: &str) -> String {
        let (project, name) = path.rsplit_once('/').unwrap_or_default();
        format!("{}/_git/{}", escape_path(project), escape(name))
    }
}
