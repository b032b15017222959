//! The URLs, credentials, repositories and pagination of each kind of host. `acme` is an
//! organisation, and `ann` is a user.

use super::{Repo, State, basic, reply};
use axum::response::Response;
use reqwest::Url;
use serde_json::{Value, json};
use std::collections::BTreeMap;

type Query = BTreeMap<String, String>;

impl State {
    pub(super) fn authorization(&self) -> String {
        match self.kind {
            "gitea" | "forgejo" => format!("token {}", self.token),
            "bitbucket" | "gerrit" => basic("ann", &self.token),
            "azure-devops" => basic("", &self.token),
            _ => format!("Bearer {}", self.token),
        }
    }

    pub(super) fn git_user(&self) -> &str {
        match self.kind {
            "github" => "x-access-token",
            "gitlab" | "gitea" | "forgejo" => "oauth2",
            "bitbucket" => "x-bitbucket-api-token-auth",
            "azure-devops" => "pat",
            _ => "ann",
        }
    }

    pub(super) fn clone_path(&self, path: &str) -> String {
        match self.kind {
            "bitbucket-data-center" => format!("/scm/{path}.git"),
            "azure-devops" => format!("/{}", path.replace('/', "/Big%20Shop/_git/")),
            "gerrit" => format!("/a/{path}"),
            _ => format!("/{path}.git"),
        }
    }

    pub(super) fn refusal(&self) -> Response {
        let body = json!({"message": "Bad credentials", "got": self.credentials.last()});
        reply(401, &[], &body.to_string())
    }

    /// Whether the listing at `path` has a repository; `None` when there is no such listing.
    fn has(&self, path: &str, query: &Query, repo: &Repo) -> Option<bool> {
        let of = |owner| repo.path.starts_with(owner);
        let is_deep = query.get("include_subgroups").is_some_and(|value| value == "true");
        Some(match (self.kind, path) {
            ("github", "/api/v3/orgs/acme/repos")
            | ("gitea" | "forgejo", "/api/v1/orgs/acme/repos")
            | ("bitbucket", "/2.0/repositories/acme")
            | ("bitbucket-data-center", "/rest/api/1.0/projects/acme/repos")
            | ("azure-devops", "/acme/_apis/git/repositories") => of("acme/"),
            ("github", "/api/v3/users/ann/repos") => of("ann/") && !repo.private,
            ("github", "/api/v3/user/repos") => true,
            // An installation belongs to one owner.
            ("github", "/api/v3/installation/repositories") => of("acme/"),
            ("gitlab", "/api/v4/groups/acme/projects") => {
                of("acme/") && (is_deep || !of("acme/sub/"))
            }
            ("gitlab", "/api/v4/groups/acme%2Fsub/projects") => of("acme/sub/"),
            ("gitea", "/api/v1/user/repos") => true,
            ("gitlab", "/api/v4/projects") => {
                query.contains_key("membership") || query.get("min_access_level")? == "20"
            }
            ("gerrit", "/a/projects/") => of(query.get("p")?),
            _ => return None,
        })
    }

    /// Bitbucket Data Center's listing without a token. Turning public access off does not reset
    /// the repositories' `public` flags.
    pub(super) fn list_anonymously(&self) -> Response {
        if self.refuses_strangers {
            return self.refusal();
        }
        let public = self.repos.iter().filter(|(_, repo)| !repo.private);
        let items: Vec<_> = public.map(|(id, repo)| self.item(*id, repo)).collect();
        reply(200, &[], &json!({"values": items, "isLastPage": true}).to_string())
    }

    /// The response to a request for a single repository.
    pub(super) fn look_up(&self, path: &str) -> Option<Response> {
        let address = |repo: &Repo| match self.kind {
            "github" => format!("/api/v3/repos/{}", repo.path),
            "gitlab" => format!("/api/v4/projects/{}", repo.path.replace('/', "%2F")),
            "bitbucket" => format!("/2.0/repositories/{}", repo.path),
            "bitbucket-data-center" => {
                format!("/rest/api/1.0/projects/{}", repo.path.replace('/', "/repos/"))
            }
            "azure-devops" => {
                format!("/{}", repo.path.replace('/', "/Big%20Shop/_apis/git/repositories/"))
            }
            _ => format!("/api/v1/repos/{}", repo.path),
        };
        let (id, repo) = self.repos.iter().find(|(_, repo)| address(repo) == path)?;
        Some(reply(200, &[], &self.item(*id, repo).to_string()))
    }

    pub(super) fn list(&self, url: &Url, known_tag: &str) -> Response {
        let query: Query = url.query_pairs().into_owned().collect();
        if self.has(url.path(), &query, &Repo::default()).is_none() {
            return reply(404, &[], r#"{"message": "Not Found"}"#);
        }
        let all: Vec<_> = self
            .repos
            .iter()
            .filter(|entry| self.has(url.path(), &query, entry.1) == Some(true))
            .collect();
        // Hosts that return a link use an opaque cursor, so that the client has to follow the link.
        let (cursor, size) = match self.kind {
            "bitbucket-data-center" => ("start", self.page_size),
            "gerrit" => ("S", self.page_size),
            "azure-devops" => ("", all.len()),
            _ => ("opaque", self.page_size),
        };
        let start = query.get(cursor).map_or(0, |value| value.parse().unwrap());
        let mut items: Vec<_> =
            all.iter().skip(start).take(size).map(|entry| self.item(*entry.0, entry.1)).collect();
        // GitLab sends sizes only on request, and never in a group's listing.
        if url.path().contains("/groups/")
            || query.get("statistics").is_none_or(|value| value != "true")
        {
            for item in &mut items {
                item.as_object_mut().unwrap().remove("statistics");
            }
        }
        let (end, mut next) = (Some(start + size).filter(|end| *end < all.len()), url.clone());
        let kept = query.iter().filter(|parameter| parameter.0 != cursor);
        next.query_pairs_mut()
            .clear()
            .extend_pairs(kept)
            .append_pair(cursor, &(start + size).to_string());
        let body = match self.kind {
            "bitbucket" => json!({"values": items, "next": end.map(|_| next.as_str())}),
            "bitbucket-data-center" => {
                json!({"values": items, "isLastPage": end.is_none(), "nextPageStart": end})
            }
            "azure-devops" => json!({"count": items.len(), "value": items}),
            "gerrit" => return gerrit_page(items, end.is_some()),
            _ if url.path().contains("installation") => {
                json!({"total_count": all.len(), "repositories": items})
            }
            _ => json!(items),
        };
        let tag = format!("W/\"{}\"", ax_model::ContentHash::of(body.to_string().as_bytes()));
        let link = format!("<{url}>; rel=\"prev\", <{next}>; rel=\"next\"");
        match end {
            _ if !["github", "gitlab", "gitea", "forgejo"].contains(&self.kind) => {
                reply(200, &[], &body.to_string())
            }
            _ if tag == known_tag => reply(304, &[], ""),
            Some(_) => reply(200, &[("etag", &tag), ("link", &link)], &body.to_string()),
            None => reply(200, &[("etag", &tag)], &body.to_string()),
        }
    }

    fn item(
        &self,
        id: usize,
        Repo {
            path,
            private,
            archived,
            fork,
            kib,
            topics,
            has_hidden_parent,
            has_no_code,
            pushed_at,
            ..
        }: &Repo,
    ) -> Value {
        let ((owner, name), parent) = (path.split_once('/').unwrap(), fork.then(|| json!({})));
        let visibility = if *private { "private" } else { "public" };
        match self.kind {
            "gitlab" => {
                let parent = parent.filter(|_| !*has_hidden_parent);
                let mut project = json!({"id": id, "path_with_namespace": path, "visibility": visibility, "archived": archived,
                "forked_from_project": parent, "topics": topics, "statistics": {"repository_size": kib * 1024}});
                if *fork {
                    project["mr_default_target_self"] = false.into();
                }
                project
            }
            "bitbucket" => {
                json!({"uuid": format!("{{{id}}}"), "full_name": path, "is_private": private,
                "parent": parent, "size": kib * 1024})
            }
            "bitbucket-data-center" => {
                json!({"id": id, "slug": name, "project": {"key": owner.to_uppercase()},
                "public": !private, "archived": archived, "origin": parent})
            }
            "azure-devops" => {
                json!({"id": format!("0-{id}"), "name": name, "isFork": fork, "size": kib * 1024,
                "project": {"name": "Big Shop", "visibility": visibility}})
            }
            "gerrit" => {
                json!({"id": path.replace('/', "%2F"), "state": if *archived { "READ_ONLY" } else { "ACTIVE" }})
            }
            _ => {
                json!({"id": id, "full_name": path, "private": private, "archived": archived, "fork": fork,
                "size": kib, "topics": topics, "clone_url": "elsewhere", "has_code": !*has_no_code,
                "pushed_at": pushed_at})
            }
        }
    }
}

fn gerrit_page(mut items: Vec<Value>, has_more: bool) -> Response {
    if let Some(last) = items.last_mut().filter(|_| has_more) {
        last["_more_projects"] = true.into();
    }
    let by_name: BTreeMap<_, _> =
        items.iter().map(|item| (item["id"].as_str().unwrap().replace("%2F", "/"), item)).collect();
    reply(200, &[], &format!(")]}}'\n{}", json!(by_name)))
}
