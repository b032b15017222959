//! The changes to a repository that a webhook reports.

use crate::api::parse_id;
use reqwest::Url;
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
    pub(crate) fn new(account: &Value, repository: &Value, is_loss: bool) -> Self {
        let [account, repository] =
            [account, repository].map(|id| parse_id(id).unwrap_or_default());
        Self { account, repository, is_loss }
    }
}

pub(crate) fn url_authority(url: &str) -> Option<String> {
    Url::parse(url).ok().map(|url| url.authority().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use reqwest::header::HeaderMap;
    use serde_json::json;

    fn read(route: &str, event: &str, body: &Value) -> Event {
        let header = (format!("x-{route}-event").parse().unwrap(), event.parse().unwrap());
        (crate::webhook_at(route).unwrap().event)(&HeaderMap::from_iter([header]), body)
    }

    #[test]
    fn gitea_repository_is_public_only_if_its_owner_and_its_code_are() {
        for (field, value, expected) in [
            ("owner", json!({"visibility": "public"}), true),
            ("owner", json!({"visibility": "limited"}), false),
            ("internal", json!(true), false),
            ("has_code", json!(false), false),
        ] {
            let push = json!({"repository": {"private": false, field: value}});
            assert_eq!(read("gitea", "push", &push).is_public, Some(expected), "{push}");
        }
    }

    #[test]
    fn permission_change_has_the_account_and_repository_if_they_are_given() {
        let (ann, repo) = (json!({"id": 7}), json!({"id": 42}));
        let github = |event, body| read("github", event, &body);
        let gitlab = |body| read("gitlab", "", &body);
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
            let change = event
                .permissions
                .as_ref()
                .map(|change| (&*change.account, &*change.repository, change.is_loss));
            assert_eq!(change, expected);
        }
    }
}
