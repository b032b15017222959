//! `ax drill`, as an operator runs it.

use anyhow::{Context as _, ensure};
use ax_e2e::{
    ax,
    cluster::{Cluster, Settings},
};
use ax_harness::{Process, Spec, eventually};
use serde_json::Value;
use std::time::Duration;
use tokio::process::Command;

const WITHIN: Duration = Duration::from_secs(90);
const TOKEN: &str = "a-token-of-this-test";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drill_is_refused_aborted_or_passed() {
    let variables = vec![("AX_CLUSTER__ADMIN_TOKEN", TOKEN.to_owned())];
    // Leases must not expire on a busy machine.
    let settings = Settings { variables, lease_ttl: WITHIN, shards: 2, ..Settings::default() };
    let mut cluster = Cluster::start("drill", settings).await.unwrap();
    cluster.start_anew("coordinator-2", ax::binary().await.unwrap()).await.unwrap();
    let server = &cluster.api("query-1").unwrap().base().to_owned();
    drill(server, TOKEN, &["ingest"], 2, "another ingest process").await;
    drill(server, "wrong", &["indexer"], 2, "admin token").await;
    drill(server, "", &["indexer", "--dry-run"], 0, "no changes made").await;

    let heal = "--heal=echo healed $DRILL_NODE";
    let interrupted = ["query-node", "--inject=kill -INT $PPID", heal];
    let report = drill(server, "", &interrupted, 1, "healed query-2").await;
    assert!(report.starts_with("# Drill `query-node`: aborted"), "{report}");

    cluster.start_anew("ingest-2", ax::binary().await.unwrap()).await.unwrap();
    let watching = Spec::new("watch", ax::binary().await.unwrap())
        .args(["status", "--watch", "--server", server]);
    let mut watching = Process::spawn(watching).unwrap();
    watching.wait_for_log("query-2", WITHIN).await.unwrap();
    for name in ["leader", "indexer", "ingest", "query-node"] {
        let args = [name, "--hold=1ms"];
        tokio::join!(
            drill(server, TOKEN, &args, 0, "`: passed"),
            restart_the_drained(&mut cluster)
        );
    }
    cluster.start_anew("indexer-3", ax::binary().await.unwrap()).await.unwrap();
    watching.wait_for_log("indexer-3", WITHIN).await.unwrap();

    let unhealed = ["ingest", "--hold=1ms", "--within=20s", "--json"];
    let report = drill(server, TOKEN, &unhealed, 1, "after 20s").await;
    let report: Value = serde_json::from_str(&report).unwrap();
    assert_eq!(report["left_over"], "only 1 of 2 processes are running");
    let (node, _) = report["member"].as_str().unwrap().rsplit_once('-').unwrap();
    assert!(cluster.process(node).unwrap().wait_exit(WITHIN).await.unwrap().success());

    // The command hits the wrong node, so searches fail.
    let kill =
        format!("--inject=kill -KILL {}", cluster.process("query-1").unwrap().pid().unwrap());
    let broken = ["query-node", &kill, &format!("{heal}; false")];
    let report = drill(server, "", &broken, 1, "healed query-2").await;
    assert!(report.contains("Observed: a search failed"), "{report}");
}

/// Restarts the drained process, as Kubernetes would.
async fn restart_the_drained(cluster: &mut Cluster) {
    let names =
        ["coordinator", "coordinator-2", "indexer-1", "indexer-2", "ingest", "ingest-2", "query-2"];
    let ended = eventually(WITHIN, "a process ends", async || {
        let has_ended = |name: &&str| !cluster.process(name).unwrap().is_running().unwrap();
        names.into_iter().find(has_ended).context("all run")
    });
    let name = ended.await.unwrap();
    cluster.restart(name).await.unwrap();
}

/// Runs a drill once the cluster is ready for it, and returns the report.
async fn drill(server: &str, token: &str, args: &[&str], status: i32, says: &str) -> String {
    let mut command = Command::new(ax::binary().await.unwrap());
    command.args(["drill", "run", "--server", server]).args(args).env("AX_TOKEN", token);
    // Longer than the two waits of a drill that fails, so that its report tells why.
    let ran = eventually(2 * WITHIN, "the drill runs", async || {
        let done = command.kill_on_drop(true).output().await?;
        let report = String::from_utf8(done.stdout)?;
        let all = String::from_utf8(done.stderr)? + &report;
        ensure!(all.contains(says) || !all.contains("cannot start the drill"), "{all}");
        assert!(done.status.code() == Some(status) && all.contains(says), "{args:?}: {all}");
        Ok(report)
    });
    ran.await.unwrap()
}
