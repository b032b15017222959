//! Plugins of every world in a cluster, swapped and upgraded under load.

use super::{Person, VARIABLES, guests, paths};
use ax_e2e::{
    Cluster, GitRepo,
    cluster::{QUERY_NODES, Settings},
    probe::Probe,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn five_plugins_are_upgraded_under_load_and_outlive_their_processes_and_etcd() {
    let variables = VARIABLES.map(|(name, value)| (name, value.to_owned())).into();
    let mut cluster =
        Cluster::start("plugins", Settings { variables, ..Settings::default() }).await.unwrap();
    let ann = Person::new(&cluster.front().unwrap());
    let repo = GitRepo::init(cluster.repos().join("shop"), "shop").await.unwrap();
    for (path, text) in [("a", "needle\n"), ("b", "Redact needle\n"), ("c", "the longest needle\n")]
    {
        repo.write(path, text).unwrap();
    }
    repo.commit("first").await.unwrap();
    ann.ax(&format!("repos add {} --wait", repo.path().display())).await;
    let nodes: Vec<_> =
        QUERY_NODES.iter().map(|name| Person::new(&cluster.api(name).unwrap())).collect();
    for node in &nodes {
        node.finds("needle", "a b c").await;
    }
    let probe = Probe::start(&ann.api, "needle", 3);
    ann.ax("plugin install secrets").await;
    for (version, tag, factor, order) in
        [("1.0.0", "one", 1, ["c", "b", "a"]), ("2.0.0", "two", -1, ["a", "b", "c"])]
    {
        let all = [
            ("tagger", guests::tagger(tag)),
            ("censor", guests::censor()),
            ("sizes", guests::by_size(factor)),
            ("lister", guests::lister()),
        ];
        for (name, guest) in all {
            ann.install(guest, &format!("{name}@{version}")).await;
        }
        for node in &nodes {
            assert_eq!(paths(&node.api.search("needle", &[]).await.unwrap()), order);
            node.finds(&format!("tag:{tag} -Redact"), "a b c").await;
            assert_eq!(node.ax("x lister needle").await, "shopshopshop\n");
        }
    }
    probe.answers_more(10).await.unwrap();
    probe.check().unwrap();
    drop(probe);
    ann.sees("sizes", |it| {
        it["processes"].as_array().unwrap().len() == nodes.len() && it["calls"] != 0
    })
    .await;

    cluster.empty_etcd().await.unwrap();
    for name in ["ingest", "indexer-1", "indexer-2"] {
        cluster.kill9(name).unwrap();
        cluster.restart(name).await.unwrap();
    }
    repo.write("d", "Redact needle\n").unwrap();
    repo.commit("second").await.unwrap();
    ann.finds("tag:two \"****** needle\"", "b d").await;
    ann.sees("censor", |it| it["state"] == "running" && it["calls"] != 0).await;
}
