//! Azure DevOps. An owner is an organisation (a collection, if self-hosted) or
//! `organisation/project`. Listings are not paginated.

use super::CodeHost;
use crate::{
    api::{
        FirstPage, Host, HostSettings, Page, Repository, Scope, basic, escape, escape_path, text,
    },
    links::{CloneUrl, Links},
};
use ax_model::PartialFacts;
use reqwest::Url;
use serde_json::{Value, json};

pub(super) const HOST: CodeHost = CodeHost {
    name: "Azure DevOps",
    kind: "azure-devops",
    api: &Azure,
    webhook: None,
    links: Links {
        host_names: &[],
        ssh_hosts: &["ssh.dev.azure.com", "vs-ssh.visualstudio.com"],
        recognises: |url| {
            url.path.rsplit('/').skip(1).any(|folder| matches!(folder, "_git" | "_ssh"))
        },
        repository: |url, _| repository_page(url),
        file: "?path=/{path}&version=GC{commit}",
        lines: "&line=FROM&lineEnd=TO&lineStartColumn=1&lineEndColumn=999",
        markdown_source: "",
    },
    codeowners: None,
};

struct Azure;

impl Host for Azure {
    fn open_path(&self) -> Option<&'static str> {
        None
    }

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

/// SSH paths are `v3/ORGANISATION/PROJECT/NAME` on the public service, and have `_ssh` elsewhere.
fn repository_page(url: &CloneUrl) -> String {
    let is_public_ssh = url.git_port.is_some() && url.host == "dev.azure.com";
    match url.path.strip_prefix("v3/").and_then(|path| path.rsplit_once('/')) {
        Some((project, name)) if is_public_ssh => format!("{}/{project}/_git/{name}", url.origin()),
        _ => url.address().replace("/_ssh/", "/_git/"),
    }
}
