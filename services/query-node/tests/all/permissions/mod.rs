//! Authentication, and isolation of unreadable repositories. A proxy's headers identify the users.
#![allow(clippy::print_stdout, reason = "helper functions print measurements")]

mod admin;
mod callers;
mod commits;
mod cost;
mod duplicates;
mod error_pages;
mod navigation;
mod nodes;
mod owners;
mod scip;
mod sets;
mod sub_path;
mod twins;
mod world;

use crate::support::{self, Corpus, Got, eventually, get, send};
use ax_auth::AdminToken;
use ax_cluster::{Cluster, IngestProgress, Registration};
use ax_coordination::{
    Expect,
    embedded::{EmbeddedConfig, EmbeddedStore},
};
use ax_proto::access::Grant;
use ax_query_node::{Deps, QueryConfig, QueryNode};
use axum::{body::Body, extract::ConnectInfo};
use http::{Request, request::Builder};
use serde_json::Value;
use std::{net::SocketAddr, sync::Arc};

const TOKEN: &str = "the-admin-token-of-these-tests";
const ADMIN: Who<'static> = Who::Bearer(TOKEN);

#[derive(Debug, Clone, Copy)]
enum Who<'a> {
    Nobody,
    Bearer(&'a str),
    /// Name and groups.
    Person(&'a str, &'a str),
}

/// An index with its coordination.
struct Site {
    corpus: Corpus,
    embedded: Arc<EmbeddedStore>,
    cluster: Cluster,
}

impl Site {
    async fn new() -> Self {
        let corpus = Corpus::new();
        let embedded = EmbeddedConfig::new(corpus.dir.path().join("coordination"));
        let embedded = Arc::new(EmbeddedStore::open(embedded).await.unwrap());
        Self { corpus, cluster: Cluster::new(embedded.clone()), embedded }
    }

    /// Creates a site in which each repository has a file in every shard.
    async fn of(repos: &[&str]) -> Self {
        let site = Self::new().await;
        for shard in 0..support::SHARDS {
            let path = format!("f{shard}.rs");
            let files: Vec<_> =
                repos.iter().map(|repo| (*repo, path.as_str(), "fn needle() {}\n")).collect();
            site.corpus.write(shard, &files).await;
        }
        for name in repos {
            site.register_imported(name).await;
        }
        site
    }

    async fn register_imported(&self, name: &str) {
        self.put(&IngestProgress { name: name.into(), phase: "done".into(), ..Default::default() })
            .await;
        self.put(&Registration { name: name.into(), ..Default::default() }).await;
    }

    async fn put(&self, record: &impl ax_cluster::Record) {
        self.cluster.put(record, Expect::Any, None).await.unwrap();
    }

    fn config(&self, id: &str, grants: &[Grant]) -> QueryConfig {
        let mut config = self.corpus.config(id);
        config.member_ttl *= 12;
        let settings = &mut config.access;
        settings.access.url = "https://search.example.org".into();
        settings.access.requests_per_minute = 0;
        settings.proxy.peers = vec!["127.0.0.1".into()];
        settings.proxy.groups_header = "X-Forwarded-Groups".into();
        settings.grants =
            grants.iter().enumerate().map(|(at, it)| (format!("g{at}"), it.clone())).collect();
        config
    }

    fn deps(&self) -> Deps {
        Deps {
            cluster: Some(self.cluster.clone()),
            admin_token: AdminToken::new(TOKEN),
            ..self.corpus.deps()
        }
    }

    async fn start(&self, config: QueryConfig) -> QueryNode {
        ready(QueryNode::start(config, self.deps()).await.unwrap()).await
    }
}

async fn ready(node: QueryNode) -> QueryNode {
    eventually("ready", || async { get(&node, "/readyz").await.status == 200 }).await;
    node
}

/// The grant of these repositories to a group.
fn grant(group: &str, repositories: &str) -> Grant {
    Grant {
        groups: vec![group.into()],
        repositories: vec![repositories.into()],
        ..Grant::default()
    }
}

/// `line` is a path, with a method before it unless that is GET.
fn request(who: Who<'_>, line: &str) -> Builder {
    let (method, uri) = line.split_once(' ').unwrap_or(("GET", line));
    let request = Request::builder()
        .method(method)
        .uri(uri)
        .extension(ConnectInfo(SocketAddr::from(([127, 0, 0, 1], 9))))
        .header("host", "search.example.org")
        .header("x-request-id", "the-same")
        .header("accept", "application/json, text/event-stream")
        .header("content-type", "application/json");
    match who {
        Who::Nobody => request,
        Who::Bearer(token) => request.header("authorization", format!("Bearer {token}")),
        Who::Person(name, groups) => {
            request.header("x-forwarded-user", name).header("x-forwarded-groups", groups)
        }
    }
}

async fn ask(node: &QueryNode, who: Who<'_>, line: &str, body: &Value) -> Got {
    send(node, request(who, line).body(Body::from(body.to_string())).unwrap()).await
}

/// Returns the repositories that a search finds, or the error code.
async fn found(node: &QueryNode, who: Who<'_>) -> String {
    let answer = ask(node, who, "/api/v1/search?q=needle+select:repo", &Value::Null).await.json();
    assert_ne!(answer["summary"]["partial"], true, "{answer}");
    let groups = answer["summary"]["groups"].as_array().into_iter().flatten();
    let names: Vec<_> =
        groups.map(|group| support::text(&group["name"])).chain(answer["code"].as_str()).collect();
    names.join(" ")
}

/// Reads a number from an environment variable.
fn size(variable: &str, default: usize) -> usize {
    std::env::var_os(variable).map_or(default, |value| value.to_string_lossy().parse().unwrap())
}
