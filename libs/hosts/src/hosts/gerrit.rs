//! Gerrit. An owner is a project name prefix, and a project's name serves as its ID.

use super::CodeHost;
use crate::{
    api::{
        FirstPage, Host, HostSettings, Page, Repository, Scope, basic, escape, escape_path,
        with_parameter,
    },
    links::{CloneUrl, Links},
};
use ax_model::PartialFacts;
use reqwest::Url;
use serde_json::Value;

pub(super) const HOST: CodeHost = CodeHost {
    name: "Gerrit",
    kind: "gerrit",
    api: &Gerrit,
    webhook: None,
    links: Links {
        host_names: &["gerrit"],
        ssh_hosts: &[],
        // This is the default SSH port.
        recognises: |url| url.git_port.as_deref() == Some("29418"),
        repository: repository_page,
        file: "/+/{commit}/{path}",
        lines: "#FROM",
        markdown_source: "",
    },
    codeowners: None,
};

/// Gerrit's repository browser, when it runs as a separate site.
pub(super) const GITILES: Links = Links {
    host_names: &["googlesource"],
    recognises: |_| false,
    repository: |url, _| format!("{}/{}", url.origin(), project_name(url, &url.path)),
    ..HOST.links
};

struct Gerrit;

impl Host for Gerrit {
    fn open_path(&self) -> Option<&'static str> {
        None
    }

    fn unknown_facts(&self) -> &'static [&'static str] {
        &["topics", "size", "forks", "private"]
    }

    fn api(&self, settings: &HostSettings<'_>) -> String {
        settings.base.to_owned()
    }

    fn authorization(&self, user: &str, token: &str) -> String {
        basic(user, token)
    }

    fn git_user(&self, _: &HostSettings<'_>) -> &'static str {
        ""
    }

    fn listings(&self, settings: &HostSettings<'_>, scope: &Scope) -> Vec<FirstPage> {
        let prefix =
            scope.owner().map(|owner| format!("&p={}%2F", escape(owner))).unwrap_or_default();
        // Set no limit, because older Gerrit versions do not indicate that more results exist.
        vec![FirstPage::Exact(format!("{}projects/?type=CODE{prefix}", signed_in(settings)))]
    }

    fn page(&self, _: &Scope, url: &Url, body: &Value) -> Option<Page> {
        let projects =
            body.as_object().filter(|all| all.values().all(|project| project["id"].is_string()))?;
        let read = |(name, project): (&String, &Value)| Repository {
            id: name.clone(),
            path: name.clone(),
            facts: PartialFacts {
                archived: Some(project["state"] == "READ_ONLY"),
                ..PartialFacts::default()
            },
            is_disabled: project["state"] == "HIDDEN",
            ..Repository::default()
        };
        let skipped = url
            .query_pairs()
            .find(|(key, _)| key == "S")
            .and_then(|(_, value)| value.parse::<u32>().ok());
        let next = u64::from(skipped.unwrap_or(0)) + projects.len() as u64;
        let has_more = projects.values().any(|project| project["_more_projects"] == true);
        Some(Page {
            repositories: projects.iter().map(read).collect(),
            next: has_more.then(|| with_parameter(url, "S", next)),
        })
    }

    fn clone_path(&self, settings: &HostSettings<'_>, path: &str) -> String {
        format!("{}{}", signed_in(settings), escape_path(path))
    }
}

/// Returns the path prefix for authenticated requests. Gerrit ignores credentials outside `a/`.
fn signed_in(settings: &HostSettings<'_>) -> &'static str {
    if settings.has_token { "a/" } else { "" }
}

fn repository_page(url: &CloneUrl, base: &str) -> String {
    let (origin, address) = (url.origin(), url.address());
    let below = address.strip_prefix(base).and_then(|rest| rest.strip_prefix('/'));
    let (base, path) = below.map_or((&*origin, &*url.path), |path| (base, path));
    format!("{base}/plugins/gitiles/{}", project_name(url, path))
}

/// Removes the prefix that Gerrit requires for authenticated HTTP requests.
fn project_name<'a>(url: &CloneUrl, path: &'a str) -> &'a str {
    path.strip_prefix("a/").filter(|_| url.git_port.is_none()).unwrap_or(path)
}
