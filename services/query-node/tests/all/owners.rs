//! The `owner:` filter over several shards.

use crate::support::*;
use ax_model::BranchHead;
use ax_query_node::QueryNode;
use ax_search::peers::Peer;

const CODE: &str = "fn needle() {}\n";

/// Two repositories with the same paths. No CODEOWNERS file is in the same shard as the code.
async fn corpus() -> Corpus {
    let corpus = Corpus::new();
    corpus.write(0, &[("shop", "web/a.rs", CODE), ("shop", "b.rs", CODE)]).await;
    corpus.write(1, &[("shop", "CODEOWNERS", "* @core\n/web/ @Acme/Web\n")]).await;
    corpus.write(2, &[("tools", "web/a.rs", CODE), ("tools", "b.rs", CODE)]).await;
    corpus.write(3, &[("tools", ".gitlab/CODEOWNERS", "[Web] @acme/web\n/b.rs\n")]).await;
    corpus
}

/// Returns the files that contain `needle` and match `rest`, which may end with more parameters.
async fn found(node: &QueryNode, rest: &str) -> Vec<String> {
    let got = get(node, &format!("/api/v1/search?q=needle+sort:path+{rest}")).await;
    assert!(got.status.is_success(), "{rest}: {}", got.text);
    let answer = got.json();
    assert_ne!(answer["summary"]["partial"], true, "{answer}");
    files_of(&answer)
}

async fn check_searches(node: &QueryNode) {
    assert_eq!(found(node, "owner:@acme/web").await, ["shop:web/a.rs", "tools:b.rs"]);
    assert_eq!(found(node, "-owner:@acme/web").await, ["shop:b.rs", "tools:web/a.rs"]);
    assert_eq!(found(node, "-owner:*").await, ["tools:web/a.rs"]);
    assert_eq!(found(node, "owner:@acme/web+repo:tools").await, ["tools:b.rs"]);
    assert_eq!(
        found(node, "(owner:@core+or+repo:tools)+-owner:@acme/web").await,
        ["shop:b.rs", "tools:web/a.rs"]
    );
    assert!(found(node, "owner:@acme").await.is_empty());

    let answer = get(node, "/api/v1/symbols?q=needle+owner:@core").await.json();
    let symbols = answer["symbols"].as_array().unwrap();
    let files: Vec<_> =
        symbols.iter().map(|symbol| (text(&symbol["repo"]), text(&symbol["path"]))).collect();
    assert_eq!(files, [("shop", "b.rs")]);

    let streamed = get(node, "/api/v1/search/stream?q=needle+owner:@core&all").await.text;
    assert!(streamed.contains("\"b.rs\"") && !streamed.contains("a.rs"), "{streamed}");
}

#[tokio::test]
async fn rules_apply_to_files_in_other_shards() {
    let corpus = corpus().await;
    check_searches(&corpus.node().await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rules_reach_remote_leaves() {
    let corpus = corpus().await;
    let over_grpc = |id: &str| {
        let mut config = corpus.config(id);
        config.grpc = Some("127.0.0.1:0".parse().unwrap());
        config
    };
    let leaf = corpus.start(over_grpc("leaf")).await;
    let grpc = format!("http://{}", leaf.grpc_addr().unwrap());
    let root = corpus.start(over_grpc("root")).await;
    root.peers().set_members(vec![Peer { id: "leaf".into(), grpc, weight: 1, ..Peer::default() }]);
    check_searches(&root).await;
    let answer = get(&root, "/api/v1/search?q=owner:@core").await.json();
    assert_eq!(answer["summary"]["shards"][0]["node"], "leaf", "{answer}");
}

#[tokio::test]
async fn changed_codeowners_file_invalidates_cached_results_of_other_shards() {
    let corpus = corpus().await;
    let node = corpus.node().await;
    for _ in 0..2 {
        assert_eq!(found(&node, "owner:@core").await, ["shop:b.rs"]);
    }
    corpus.write(1, &[("shop", "CODEOWNERS", "/web/ @core\n")]).await;
    assert_eq!(found(&node, "owner:@core&wait_for=g1.1:2").await, ["shop:web/a.rs"]);
}

#[tokio::test]
async fn file_in_an_earlier_location_takes_precedence_even_if_it_does_not_name_the_owner() {
    let corpus = corpus().await;
    corpus.write(3, &[("shop", ".github/CODEOWNERS", "/b.rs @other\n")]).await;
    corpus.write(0, &[("shop", "docs/CODEOWNERS", "* @other\n")]).await;
    let node = corpus.node().await;
    assert!(found(&node, "owner:@core").await.is_empty());
    assert_eq!(found(&node, "owner:@other").await, ["shop:b.rs"]);
}

#[tokio::test]
async fn codeowners_file_on_another_branch_is_ignored() {
    let corpus = corpus().await;
    let fill = |builder: &mut ax_engine::SegmentBuilder| {
        let mut version = doc(Ok("* @other\n"));
        version.version.branches = vec!["dev".into()];
        builder.put(&key("shop", ".github/CODEOWNERS"), vec![version]).unwrap();
        let mut record = repository("shop");
        record.branches.push(BranchHead { name: "dev".into(), commit: "decade".into() });
        builder.repository(&record);
    };
    corpus.write_with(1, 2, fill).await;
    let node = corpus.node().await;
    assert_eq!(found(&node, "owner:@core").await, ["shop:b.rs"]);
    assert!(found(&node, "owner:@other").await.is_empty());
}
