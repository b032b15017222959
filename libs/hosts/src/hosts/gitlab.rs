//! GitLab. It omits totals above 10,000 rows, so only the `Link` header reliably marks the last
//! page.

use super::CodeHost;
use crate::{
    api::{
        AccountApi,
        FirstPage::{self, Exact, Wider},
        Hook, Host, HostSettings, Page, Repository, Scope, escape, parse_id, parse_time_ms, stars,
        text, texts,
    },
    links::Links,
    webhook::{
        Event, PUBLIC_LEVEL, PermissionChange, Pushed, Signature, Webhook, header, url_authority,
    },
};
use ax_model::PartialFacts;
use ax_query::CodeownersLocation;
use reqwest::{Method, Url};
use serde_json::{Value, json};

const ORDER: &str = "order_by=id&sort=asc&per_page=100";

pub(super) const HOST: CodeHost = CodeHost {
    name: "GitLab",
    kind: "gitlab",
    api: &GitLab,
    webhook: Some(Webhook {
        route: "gitlab",
        place: "Admin > System hooks, or Settings > Webhooks in each group (Premium)",
        events: "Push and Tag push; for group webhooks, also Project, Subgroup and Member",
        signature: Signature::TokenOrStandard("X-Gitlab-Token"),
        event: |headers, body| event(header(headers, "x-gitlab-instance"), body),
        pushed,
    }),
    links: Links {
        host_names: &["gitlab"],
        ssh_hosts: &["altssh.gitlab.com"],
        recognises: |_| false,
        repository: |url, _| url.address(),
        file: "/-/blob/{commit}/{path}",
        lines: "#LFROM-TO",
        markdown_source: "?plain=1",
    },
    codeowners: Some(CodeownersLocation::at(".gitlab/CODEOWNERS")),
};

struct GitLab;

impl Host for GitLab {
    fn unknown_facts(&self) -> &'static [&'static str] {
        &[]
    }

    fn open_path(&self) -> Option<&'static str> {
        None
    }

    fn public_url(&self) -> Option<&'static str> {
        Some("https://gitlab.com")
    }

    // GitLab updates `last_activity_at` at most once an hour.
    fn push_time_lag_ms(&self) -> i64 {
        3_600_000
    }

    fn api(&self, settings: &HostSettings<'_>) -> String {
        format!("{}/api/v4", settings.base)
    }

    fn git_user(&self, _: &HostSettings<'_>) -> &'static str {
        "oauth2"
    }

    fn listings(&self, settings: &HostSettings<'_>, scope: &Scope) -> Vec<FirstPage> {
        let sizes = settings.exclude.larger_than_bytes > 0;
        let of_member =
            format!("projects?membership=true&pagination=keyset&{ORDER}&statistics={sizes}");
        match scope {
            Scope::Org(group) => {
                let of_group = Exact(format!(
                    "groups/{}/projects?include_subgroups=true&with_shared=false&{ORDER}",
                    escape(group)
                ));
                // A group's listing never has sizes. Take them from the account's own projects,
                // which costs one request per page instead of one per project.
                if sizes && settings.has_token {
                    vec![Wider(of_member), of_group]
                } else {
                    vec![of_group]
                }
            }
            Scope::User(user) => {
                vec![Exact(format!("users/{}/projects?{ORDER}&statistics={sizes}", escape(user)))]
            }
            Scope::All => vec![Exact(of_member)],
        }
    }

    fn repository_path(&self, path: &str) -> Option<String> {
        Some(format!("projects/{}", escape(path)))
    }

    fn page(&self, _: &Scope, _: &Url, body: &Value) -> Option<Page> {
        Page::of(body, |project| {
            Some(Repository {
                id: parse_id(&project["id"])?,
                path: text(&project["path_with_namespace"])?,
                facts: PartialFacts {
                    archived: project["archived"].as_bool(),
                    // The parent is omitted if the token cannot read it. The merge request setting
                    // is sent for every fork, and only for forks.
                    fork: Some(
                        project["forked_from_project"].is_object()
                            || project["mr_default_target_self"].is_boolean(),
                    ),
                    // `visibility` is only missing from the short form that anonymous users get.
                    public: Some(
                        project["visibility"].as_str().is_none_or(|level| level == "public")
                            && project["repository_access_level"] != "private",
                    ),
                    rank: stars(&project["star_count"]),
                },
                num_bytes: project["statistics"]["repository_size"].as_u64().unwrap_or(0),
                topics: texts(&project["topics"]),
                is_disabled: project["repository_access_level"] == "disabled"
                    || project["marked_for_deletion_on"].is_string(),
                pushed_at_ms: parse_time_ms(&project["last_activity_at"]),
            })
        })
    }

    fn hook(&self, group: &str, url: &str, secret: &str) -> Option<Hook> {
        let body = json!({
            "url": url, "token": secret, "push_events": true, "project_events": true, "subgroup_events": true,
            "member_events": true, "tag_push_events": true,
        });
        Some(Hook {
            path: format!("groups/{}/hooks", escape(group)),
            body,
            update: Some(Method::PUT),
        })
    }

    fn accounts(&self) -> Option<AccountApi> {
        Some(AccountApi {
            endpoints: ["oauth/authorize", "oauth/token"],
            scope: "read_api",
            // Require Reporter or higher: guests are members too, but cannot read private code.
            repositories: "projects?min_access_level=20&pagination=keyset&order_by=id&sort=asc&per_page=100",
        })
    }
}

/// System hooks have the project's ID, and its paths after a rename, at the top level.
fn pushed(body: &Value) -> Option<Pushed> {
    let names =
        ["old_path_with_namespace", "path_with_namespace"].map(|field| body[field].as_str());
    Pushed::from_object(&body["project"], body["project_id"].as_u64())
        .or_else(|| Pushed::renamed(names))
}

fn event(instance: &str, body: &Value) -> Event {
    let (event, project) = (body["event_name"].as_str().unwrap_or_default(), &body["project"]);
    let by_level = project["visibility_level"].as_u64().map(|level| level == PUBLIC_LEVEL);
    let path = body["path_with_namespace"].as_str().or(project["path_with_namespace"].as_str());
    Event {
        server: url_authority(project["web_url"].as_str().unwrap_or(instance)),
        permissions: permission_change(event, body),
        id: parse_id(&project["id"]).or(parse_id(&body["project_id"])),
        path: path.map(str::to_owned),
        is_deleted: event == "project_destroy",
        is_public: body["project_visibility"]
            .as_str()
            .map(|visibility| visibility.ends_with("public"))
            .or(by_level),
        changes_listing: ["project_", "group_", "subgroup_", "user_rename"]
            .iter()
            .any(|prefix| event.starts_with(prefix)),
    }
}

fn permission_change(event: &str, body: &Value) -> Option<PermissionChange> {
    let of_account = ["user_add_to_", "user_remove_from_", "user_update_for_", "user_destroy"];
    (event == "project_transfer" || of_account.iter().any(|prefix| event.starts_with(prefix))).then(
        || {
            PermissionChange::new(
                &body["user_id"],
                &body["project_id"],
                !event.starts_with("user_add_to_"),
            )
        },
    )
}
