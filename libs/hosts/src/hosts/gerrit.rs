//! Gerrit. An owner is a project name prefix, and a project's name serves as its ID.

use super::{
    FirstPage, Host, HostSettings, Page, Repository, Scope, basic, escape, escape_path,
    with_parameter,
};
use ax_model::PartialFacts;
use reqwest::Url;
use serde_json::Value;

pub(super) struct Gerrit;

impl Host for Gerrit {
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
        let prefix = scope.owner().map(|it| format!("&p={}%2F", escape(it))).unwrap_or_default();
        // Set no limit, because older Gerrit versions do not indicate that more results exist.
        vec![FirstPage::Exact(format!("{}projects/?type=CODE{prefix}", signed_in(settings)))]
    }

    fn page(&self, _: &Scope, url: &Url, body: &Value) -> Option<Page> {
        let projects =
            body.as_object().filter(|all| all.values().all(|it| it["id"].is_string()))?;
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
            .and_then(|(_, it)| it.parse::<u32>().ok());
        let next = u64::from(skipped.unwrap_or(0)) + projects.len() as u64;
        let has_more = projects.values().any(|it| it["_more_projects"] == true);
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
