//! Permissions between nodes.

use super::*;
use crate::support::*;
use ax_proto::search::{
    FileRequest, FileResponse, LeafRequest, ListRequest, ListResponse, NavigateResponse,
    SearchRequest, leaf_client::LeafClient, search_client::SearchClient,
};
use ax_search::{
    grpc_error::LeafError,
    leaf::Leaf,
    peers::{Leaves, Peer, ShardNavigateRequest, ShardSearch},
};
use ax_shard_cache::result_cache::ShardReply;
use std::time::Instant;

const ANN: Who<'static> = Who::Person("ann", "web");

fn member(site: &Site, id: &str) -> QueryConfig {
    QueryConfig {
        grpc: Some("127.0.0.1:0".parse().unwrap()),
        ..site.config(id, &[grant("web", "web/*")])
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_permission_set_reaches_other_nodes_and_cannot_be_forged() {
    let site = Site::of(&["hidden", "web/a"]).await;
    for number in 0..200 {
        site.register_imported(&format!("web/{number}")).await;
    }
    let (a, b) = (site.start(member(&site, "a")).await, site.start(member(&site, "b")).await);
    eventually("an answer of the other node", || async {
        assert_eq!(found(&a, ANN).await, "web/a");
        ask(&a, ANN, "/api/v1/search?q=needle", &Value::Null).await.text.contains("\"node\":\"b\"")
    })
    .await;

    let address = format!("http://{}", b.grpc_addr().unwrap());
    let everything = Some(ax_access::Readable::everything().to_message(false));
    let call = LeafRequest { query: "needle".into(), readable: everything, ..Default::default() };
    let refused = LeafClient::connect(address.clone())
        .await
        .unwrap()
        .search_shard(call.clone())
        .await
        .unwrap_err();
    assert_eq!(refused.code(), tonic::Code::Unauthenticated);
    let batch = ax_proto::search::ShardsRequest { requests: vec![call.clone()] };
    let refused = LeafClient::connect(address.clone()).await.unwrap().search_shards(batch).await;
    assert_eq!(refused.unwrap_err().code(), tonic::Code::Unauthenticated);
    let missing = b
        .leaf(GENERATION)
        .unwrap()
        .search_shard(LeafRequest { readable: None, ..call })
        .await
        .unwrap_err();
    assert_eq!(missing.field, "readable");

    let mut client = SearchClient::connect(address).await.unwrap();
    let search =
        || tonic::Request::new(SearchRequest { query: "needle".into(), ..Default::default() });
    assert_eq!(client.search(search()).await.unwrap_err().code(), tonic::Code::Unauthenticated);
    let key = ask(&b, ANN, "POST /api/v1/keys", &serde_json::json!({"name": "k"})).await.json();
    let mut with_key = search();
    with_key
        .metadata_mut()
        .insert("authorization", format!("Bearer {}", text(&key["secret"])).parse().unwrap());
    let files = client.search(with_key).await.unwrap().into_inner().files;
    assert_eq!(files.iter().map(|file| &*file.repo).collect::<Vec<_>>(), ["web/a"; 4]);
}

/// A leaf that ignores permissions. It simulates an older release, or a bug if it also confirms the
/// permission set.
struct Careless {
    leaf: Leaf,
    confirms: bool,
}

#[async_trait::async_trait]
impl Leaves for Careless {
    async fn search(
        &self,
        peer: &Peer,
        mut search: ShardSearch,
        by: Instant,
        most: usize,
    ) -> Result<ShardReply, LeafError> {
        let asked =
            search.request.readable.replace(ax_access::Readable::everything().to_message(false));
        let mut reply = self.leaf.search(peer, search, by, most).await?;
        if self.confirms {
            reply.summary.answer.as_mut().unwrap().readable = asked.unwrap().digest;
        }
        Ok(reply)
    }

    async fn list(
        &self,
        peer: &Peer,
        request: ListRequest,
        by: Instant,
    ) -> Result<ListResponse, LeafError> {
        self.leaf.list(peer, request, by).await
    }

    async fn file(
        &self,
        peer: &Peer,
        request: FileRequest,
        by: Instant,
    ) -> Result<FileResponse, LeafError> {
        self.leaf.file(peer, request, by).await
    }

    async fn navigate(
        &self,
        peer: &Peer,
        question: ShardNavigateRequest,
        by: Instant,
    ) -> Result<NavigateResponse, LeafError> {
        Leaves::navigate(&self.leaf, peer, question, by).await
    }
}

/// The test runs on one thread, because the metrics recorder is thread-local.
#[tokio::test]
async fn root_drops_and_reports_forbidden_results_from_a_leaf() {
    let recorder = metrics_exporter_prometheus::PrometheusBuilder::new().build_recorder();
    let _recording = metrics::set_default_local_recorder(&recorder);
    for confirms in [false, true] {
        let site = Site::of(&["hidden", "web/a"]).await;
        let other = site.start(member(&site, "b")).await;
        let leaves = Arc::new(Careless { leaf: other.leaf(GENERATION).unwrap(), confirms });
        let node = QueryNode::start_with_leaves(
            member(&site, "a"),
            site.deps(),
            Some(Arc::new(move |_| leaves.clone())),
        );
        let node = ready(node.await.unwrap()).await;
        let is_asked = || async {
            ask(&node, ADMIN, "/api/v1/search?q=needle", &Value::Null)
                .await
                .text
                .contains("\"node\":\"b\"")
        };
        eventually("the careless leaf is asked", is_asked).await;
        let files = ask(&node, ANN, "/api/v1/search?q=needle", &Value::Null).await.json();
        assert_eq!(files_of(&files), [0, 1, 2, 3].map(|number| format!("web/a:f{number}.rs")));
        if confirms {
            let refused = ax_model::Code::ShardUnavailable.as_str();
            let is_refused = || async {
                let groups = found(&node, ANN).await;
                assert!(!groups.contains("hidden"));
                groups == refused
            };
            eventually("its groups are refused", is_refused).await;
        }
        assert_eq!(
            recorder.handle().render().contains("ax_invariant_violations_total{invariant=\"I9\"}"),
            confirms
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_coordination_only_the_admin_token_is_accepted() {
    let site = Site::of(&["web/a"]).await;
    let mut config = member(&site, "a");
    config.access.access.max_age_seconds = 2;
    let node = site.start(config).await;
    eventually("it answers", || async { found(&node, ANN).await == "web/a" }).await;
    let registrations = site.cluster.table::<Registration>();
    registrations.loaded().await;
    assert_eq!(registrations.lost_for().map(|time| time.is_zero()), Some(true));
    site.embedded.close().await;
    let is_lost = || async { registrations.lost_for().is_some_and(|time| time.as_secs() >= 1) };
    eventually("the list of repositories has an age, too", is_lost).await;
    eventually("it refuses", || async { found(&node, ANN).await == "AX-A021" }).await;
    assert_eq!(
        (get(&node, "/readyz").await.status.as_u16(), found(&node, ADMIN).await.as_str()),
        (503, "web/a")
    );
}
