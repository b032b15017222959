//! Bitbucket Data Center. Project keys take the place of organisation names.

use super::{CodeHost, bitbucket};
use crate::{
    api::{
        FirstPage, Host, HostSettings, Page, Repository, Scope, escape, escape_path, parse_id,
        text, with_parameter,
    },
    links::{CloneUrl, Links},
    webhook::Webhook,
};
use ax_model::PartialFacts;
use ax_query::CodeownersLocation;
use reqwest::Url;
use serde_json::{Value, json};

pub(super) const HOST: CodeHost = CodeHost {
    name: "Bitbucket Data Center",
    kind: "bitbucket-data-center",
    api: &DataCenter,
    webhook: Some(Webhook {
        place: "Project settings > Webhooks, in each project",
        events: "Repository: Push, Modified",
        ..bitbucket::WEBHOOK
    }),
    links: Links {
        host_names: &["bitbucket"],
        ssh_hosts: &[],
        recognises: is_clone_url,
        repository: |url, _| repository_page(&url.address()).unwrap_or_else(|| url.address()),
        file: "/browse/{path}?at={commit}",
        lines: "#FROM-TO",
        markdown_source: "",
    },
    codeowners: Some(CodeownersLocation::at(".bitbucket/CODEOWNERS")),
};

struct DataCenter;

impl Host for DataCenter {
    fn unknown_facts(&self) -> &'static [&'static str] {
        &["topics", "size"]
    }

    fn api(&self, settings: &HostSettings<'_>) -> String {
        format!("{}/rest/api/1.0", settings.base)
    }

    fn git_user(&self, _: &HostSettings<'_>) -> &'static str {
        ""
    }

    fn listings(&self, _: &HostSettings<'_>, scope: &Scope) -> Vec<FirstPage> {
        vec![FirstPage::Exact(match scope {
            Scope::Org(key) => format!("projects/{}/repos?limit=100", escape(key)),
            Scope::User(user) => format!("projects/~{}/repos?limit=100", escape(user)),
            Scope::All => "repos?archived=ALL&limit=100".to_owned(),
        })]
    }

    fn repository_path(&self, path: &str) -> Option<String> {
        let (project, slug) = path.split_once('/')?;
        Some(format!("projects/{}/repos/{}", escape(project), escape(slug)))
    }

    fn as_page(&self, repository: Value) -> Value {
        json!({"values": [repository], "isLastPage": true})
    }

    fn page(&self, _: &Scope, url: &Url, body: &Value) -> Option<Page> {
        let mut page = Page::of(&body["values"], |repo| {
            Some(Repository {
                id: parse_id(&repo["id"])?,
                path: format!(
                    "{}/{}",
                    text(&repo["project"]["key"])?.to_lowercase(),
                    text(&repo["slug"])?
                ),
                facts: PartialFacts {
                    archived: repo["archived"].as_bool(),
                    fork: Some(repo["origin"].is_object()),
                    public: Some(repo["public"] == true || repo["project"]["public"] == true),
                    rank: None,
                },
                ..Repository::default()
            })
        })?;
        if !body["isLastPage"].as_bool()? {
            page.next = Some(with_parameter(url, "start", body["nextPageStart"].as_u64()?));
        }
        Some(page)
    }

    // Repositories keep their `public` flag when public access is turned off for the instance,
    // which is the default since version 8.18.
    fn open_path(&self) -> Option<&'static str> {
        Some("repos?archived=ALL&limit=1")
    }

    fn is_open(&self, body: &Value) -> bool {
        body["values"][0].is_object()
    }

    fn clone_path(&self, _: &HostSettings<'_>, path: &str) -> String {
        format!("scm/{}.git", escape_path(path))
    }
}

/// Recognises the default SSH port, and the HTTP path. A path with `_git` belongs to Azure DevOps.
fn is_clone_url(url: &CloneUrl) -> bool {
    match &url.git_port {
        Some(port) => port == "7999",
        None => url.path.rsplit('/').nth(2) == Some("scm") && !url.path.contains("/_git/"),
    }
}

/// Converts `BASE/scm/PROJECT/NAME`, or the SSH form without `/scm`, to the repository's page.
fn repository_page(clone_url: &str) -> Option<String> {
    let (rest, name) = clone_url.rsplit_once('/')?;
    let (base, project) = rest.rsplit_once('/').filter(|(base, _)| base.contains("://"))?;
    let base = base.strip_suffix("/scm").filter(|base| base.contains("://")).unwrap_or(base);
    Some(match project.strip_prefix('~') {
        Some(user) => format!("{base}/users/{user}/repos/{name}"),
        None => format!("{base}/projects/{project}/repos/{name}"),
    })
}
