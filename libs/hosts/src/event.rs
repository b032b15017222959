//! Parses repository events from webhooks. Performs no I/O. Ingest has already verified the
//! signature.

use crate::hosts::{gitea, parse_id};
use reqwest::{Url, header::HeaderMap};
use serde_json::Value;

/// The repository and permission changes reported by a webhook. Pushes are handled elsewhere.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Event {
    /// Host name in the format of [`crate::Settings::server`], if the webhook includes it.
    pub server: Option<String>,
    /// The repository's ID on the host.
    pub id: Option<String>,
    /// The repository's path on the host.
    pub path: Option<String>,
    /// Whether the repository was deleted.
    pub is_deleted: bool,
    /// Whether the repository is now public, if known.
    pub is_public: Option<bool>,
    /// Whether the event may change the repository listing.
    pub changes_listing: bool,
    /// The change in read permissions, if any.
    pub permissions: Option<PermissionChange>,
}

/// A change in an account's access to a repository.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PermissionChange {
    /// Account ID, or empty if any account may be affected.
    pub account: String,
    /// Repository ID, or empty if any repository may be affected.
    pub repository: String,
    /// Whether access may have been revoked.
    pub is_loss: bool,
}

impl PermissionChange {
    fn new(account: &Value, repository: &Value, is_loss: bool) -> Self {
        let [account, repository] =
            [account, repository].map(|it| parse_id(it).unwrap_or_default());
        Self { account, repository, is_loss }
    }

    fn from_github(event: &str, body: &Value) -> Option<Self> {
        let action = body["action"].as_str().unwrap_or_default();
        let account = match (event, action) {
            ("member" | "membership", _) => &body["member"]["id"],
            ("organization", "member_added" | "member_removed") => {
                &body["membership"]["user"]["id"]
            }
            ("team", "deleted" | "edited" | "added_to_repository" | "removed_from_repository")
            | ("repository", "transferred" | "privatized") => &Value::Null,
            _ => return None,
        };
        Some(Self::new(account, &body["repository"]["id"], !action.contains("added")))
    }

    fn from_gitlab(event: &str, body: &Value) -> Option<Self> {
        let of_account = ["user_add_to_", "user_remove_from_", "user_update_for_", "user_destroy"];
        (event == "project_transfer" || of_account.iter().any(|it| event.starts_with(it))).then(
            || Self::new(&body["user_id"], &body["project_id"], !event.starts_with("user_add_to_")),
        )
    }
}

impl Event {
    /// Parses a webhook received at `/webhooks/{route}`.
    pub fn read(route: &str, headers: &HeaderMap, body: &Value) -> Self {
        let header = |name| headers.get(name).and_then(|it| it.to_str().ok()).unwrap_or_default();
        match route {
            "github" => Self::from_github(header("x-github-event"), body),
            "gitea" => Self::from_gitea(header("x-gitea-event"), body),
            "gitlab" => Self::from_gitlab(header("x-gitlab-instance"), body),
            _ => Self::from_bitbucket(header("x-event-key"), body),
        }
    }

    fn from_github(event: &str, body: &Value) -> Self {
        let repo = &body["repository"];
        Self {
            server: repo["html_url"]
                .as_str()
                .or(body["sender"]["html_url"].as_str())
                .and_then(url_authority),
            permissions: PermissionChange::from_github(event, body),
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

    fn from_gitea(event: &str, body: &Value) -> Self {
        let read = Self::from_github(event, body);
        let is_closed = gitea::is_closed(&body["repository"]);
        Self { is_public: if is_closed { Some(false) } else { read.is_public }, ..read }
    }

    fn from_gitlab(instance: &str, body: &Value) -> Self {
        let (event, project) = (body["event_name"].as_str().unwrap_or_default(), &body["project"]);
        let by_level = project["visibility_level"].as_u64().map(|level| level == 20);
        let path = body["path_with_namespace"].as_str().or(project["path_with_namespace"].as_str());
        Self {
            server: url_authority(project["web_url"].as_str().unwrap_or(instance)),
            permissions: PermissionChange::from_gitlab(event, body),
            id: parse_id(&project["id"]).or(parse_id(&body["project_id"])),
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

    fn from_bitbucket(event: &str, body: &Value) -> Self {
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
            server: link.and_then(url_authority),
            permissions: None,
            id: parse_id(repo.get("uuid").unwrap_or(&repo["id"])),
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

fn url_authority(url: &str) -> Option<String> {
    Url::parse(url).ok().map(|url| url.authority().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn giteas_repository_is_public_only_if_its_owner_and_its_code_are() {
        for (field, value, expected) in [
            ("owner", json!({"visibility": "public"}), true),
            ("owner", json!({"visibility": "limited"}), false),
            ("internal", json!(true), false),
            ("has_code", json!(false), false),
        ] {
            let push = json!({"repository": {"private": false, field: value}});
            assert_eq!(Event::from_gitea("push", &push).is_public, Some(expected), "{push}");
        }
    }

    #[test]
    fn a_change_of_permissions_names_whom_and_what_it_can() {
        let (ann, repo) = (json!({"id": 7}), json!({"id": 42}));
        let github = |event, body| Event::from_github(event, &body);
        let gitlab = |body| Event::from_gitlab("", &body);
        for (event, expected) in [
            (
                github("member", json!({"action": "removed", "member": ann, "repository": repo})),
                Some(("7", "42", true)),
            ),
            (
                github("membership", json!({"action": "added", "member": ann})),
                Some(("7", "", false)),
            ),
            (
                github(
                    "organization",
                    json!({"action": "member_removed", "membership": {"user": ann}}),
                ),
                Some(("7", "", true)),
            ),
            (
                github("team", json!({"action": "removed_from_repository", "repository": repo})),
                Some(("", "42", true)),
            ),
            (
                github("repository", json!({"action": "privatized", "repository": repo})),
                Some(("", "42", true)),
            ),
            (github("organization", json!({"action": "member_invited"})), None),
            (github("push", json!({"repository": repo})), None),
            (
                gitlab(
                    json!({"event_name": "user_remove_from_team", "user_id": 7, "project_id": 42}),
                ),
                Some(("7", "42", true)),
            ),
            (
                gitlab(json!({"event_name": "user_add_to_group", "user_id": 7, "group_id": 3})),
                Some(("7", "", false)),
            ),
            (gitlab(json!({"event_name": "push", "user_id": 7, "project_id": 42})), None),
        ] {
            let change =
                event.permissions.as_ref().map(|it| (&*it.account, &*it.repository, it.is_loss));
            assert_eq!(change, expected);
        }
    }
}
