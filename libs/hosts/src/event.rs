//! Reads from a webhook what happened to a repository. Pure; ingest has checked the signature.

use crate::hosts::id_of;
use reqwest::{Url, header::HeaderMap};
use serde_json::Value;

/// What a webhook says, besides pushes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Event {
    /// The host, as [`crate::Settings::server`] has it, if the webhook tells.
    pub server: Option<String>,
    /// The repository's id there.
    pub id: Option<String>,
    /// Its path there.
    pub path: Option<String>,
    /// It was deleted.
    pub is_deleted: bool,
    /// Whether it is public now.
    pub is_public: Option<bool>,
    /// A listing may differ from the last one.
    pub changes_listing: bool,
}

impl Event {
    /// Reads a webhook that came to `/webhooks/{route}`.
    pub fn read(route: &str, headers: &HeaderMap, body: &Value) -> Self {
        let header = |name| headers.get(name).and_then(|it| it.to_str().ok()).unwrap_or_default();
        match route {
            "github" => Self::of_github(header("x-github-event"), body),
            "gitea" => Self::of_github(header("x-gitea-event"), body),
            "gitlab" => Self::of_gitlab(header("x-gitlab-instance"), body),
            _ => Self::of_bitbucket(header("x-event-key"), body),
        }
    }

    fn of_github(event: &str, body: &Value) -> Self {
        let repo = &body["repository"];
        Self {
            server: repo["html_url"].as_str().and_then(server_of),
            id: id_of(&repo["id"]),
            path: repo["full_name"].as_str().map(str::to_owned),
            // Labels, comments and stars are "deleted", too.
            is_deleted: event == "repository" && body["action"] == "deleted",
            is_public: repo["private"].as_bool().map(|private| !private),
            changes_listing: matches!(
                event,
                "repository" | "public" | "installation" | "installation_repositories"
            ),
        }
    }

    fn of_gitlab(instance: &str, body: &Value) -> Self {
        let (event, project) = (body["event_name"].as_str().unwrap_or_default(), &body["project"]);
        let by_level = project["visibility_level"].as_u64().map(|level| level == 20);
        let path = body["path_with_namespace"].as_str().or(project["path_with_namespace"].as_str());
        Self {
            server: server_of(project["web_url"].as_str().unwrap_or(instance)),
            id: id_of(&project["id"]).or(id_of(&body["project_id"])),
            path: path.map(str::to_owned),
            is_deleted: event == "project_destroy",
            is_public: body["project_visibility"]
                .as_str()
                .map(|it| it.ends_with("public"))
                .or(by_level),
            changes_listing: ["project_", "group_", "subgroup_", "user_rename"]
                .iter()
                .any(|it| event.starts_with(it)),
        }
    }

    fn of_bitbucket(event: &str, body: &Value) -> Self {
        let repo = body.get("new").unwrap_or(&body["repository"]);
        let link =
            repo["links"]["html"]["href"].as_str().or(repo["links"]["self"][0]["href"].as_str());
        let in_project = repo["project"]["key"].as_str().zip(repo["slug"].as_str());
        let in_project = in_project.map(|(key, slug)| format!("{}/{slug}", key.to_lowercase()));
        let is_open = repo["public"]
            .as_bool()
            .zip(repo["project"]["public"].as_bool())
            .map(|(own, all)| own || all);
        Self {
            server: link.and_then(server_of),
            id: id_of(repo.get("uuid").unwrap_or(&repo["id"])),
            path: repo["full_name"].as_str().map(str::to_owned).or(in_project),
            is_deleted: event == "repo:deleted",
            is_public: repo["is_private"].as_bool().map(|private| !private).or(is_open),
            changes_listing: matches!(
                event,
                "repo:created"
                    | "repo:updated"
                    | "repo:modified"
                    | "repo:transfer"
                    | "repo:deleted"
            ),
        }
    }
}

fn server_of(url: &str) -> Option<String> {
    Url::parse(url).ok().map(|url| url.authority().to_owned())
}
