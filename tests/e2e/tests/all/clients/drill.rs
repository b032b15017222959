//! `ax drill`, as an operator runs it.

use anyhow::{Context as _, ensure};
use ax_e2e::{
    Api, GitRepo, ax,
    cluster::{ADMIN_TOKEN as TOKEN, Cluster, Settings},
    standalone::Standalone,
};
use ax_harness::{Process, Spec, eventually};
use nix::sys::signal::Signal;
use serde_json::Value;
use std::{collections::BTreeSet, path::Path, time::Duration};
use tokio::process::Command;

const WITHIN: Duration = Duration::from_secs(90);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drill_is_refused_aborted_or_passed() {
    // Leases must not expire on a busy machine.
    let settings = Settings { lease_ttl: WITHIN, shards: 2, ..Settings::default() };
    let mut cluster = Cluster::start("drill", settings.like_production()).await.unwrap();
    let server = &cluster.api("query-1").unwrap().base().to_owned();
    drill(server, TOKEN, &["leader"], 2, "another coordinator").await;
    cluster.start_anew("coordinator-2", ax::binary().await.unwrap()).await.unwrap();
    drill(server, "wrong", &["indexer"], 2, "admin token").await;
    drill(server, "", &["indexer", "--dry-run"], 0, "no changes made").await;

    let heal = "--heal=echo healed $DRILL_NODE";
    let interrupted = ["query-node", "--member=query-2", "--inject=kill -INT $PPID", heal];
    let report = drill(server, "", &interrupted, 1, "healed query-2").await;
    assert!(report.starts_with("# Drill `query-node`: aborted"), "{report}");

    add_shop(&cluster.front().unwrap(), &cluster.repos()).await;
    crate::mirrors::wait_for_standbys(&cluster, 1).await;
    let watching = Spec::new("watch", ax::binary().await.unwrap())
        .args(["status", "--watch", "--server", server]);
    let mut watching = Process::spawn(watching).unwrap();
    watching.wait_for_log("query-2", WITHIN).await.unwrap();
    for name in ["leader", "indexer", "ingest", "query-node"] {
        let args = [name, "--hold=1ms", "--require-all"];
        tokio::join!(
            drill(server, TOKEN, &args, 0, "`: passed"),
            restart_the_drained(&mut cluster)
        );
    }
    cluster.start_anew("indexer-3", ax::binary().await.unwrap()).await.unwrap();
    watching.wait_for_log("indexer-3", WITHIN).await.unwrap();

    let unhealed = ["ingest", "--hold=1ms", "--within=20s", "--json", "--query-only"];
    let report = drill(server, TOKEN, &unhealed, 1, "after 20s").await;
    let report: Value = serde_json::from_str(&report).unwrap();
    assert_eq!(report["left_over"], "only 1 of 2 processes are running");
    let (node, _) = report["member"].as_str().unwrap().rsplit_once('-').unwrap();
    assert!(cluster.process(node).unwrap().wait_exit(WITHIN).await.unwrap().success());

    // The command hits the wrong node, so searches fail.
    let kill =
        format!("--inject=kill -KILL {}", cluster.process("query-1").unwrap().pid().unwrap());
    let broken =
        ["query-node", "--member=query-2", "--query-only", &kill, &format!("{heal}; false")];
    let report = drill(server, "", &broken, 1, "healed query-2").await;
    assert!(report.contains("Observed: a search failed"), "{report}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn load_covers_every_read_and_tells_a_push_from_a_wrong_response() {
    let folder = tempfile::tempdir().unwrap();
    let variables = [("AX_INGEST__POLL_REMOTE_SECONDS", "1")];
    let mut server = Standalone::spawn(&folder.path().join("data"), &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    let api = server.api();
    let refused = api.command(&["drill", "load", "--require-all"]).await.unwrap();
    assert_eq!(refused.status.code(), Some(2), "{refused:?}");
    let shop = add_shop(api, folder.path()).await;

    let (status, report) = load_during(api, async |_| {
        shop.write("billing.py", "\n\ndef charge_card(total):\n    pass\n").unwrap();
        shop.commit("Rename the parameter").await.unwrap();
        api.wait_for_count("content:total", 1, WITHIN).await.unwrap();
        wait_for_round(api).await;
    })
    .await;
    assert!(status == 0 && report["reads"]["file_changed"] == true, "{report}");
    let requests = report["reads"]["requests"].as_array().unwrap();
    let sent: BTreeSet<_> = requests.iter().map(|row| row["route"].as_str().unwrap()).collect();
    let routes = crate::coverage::read_routes(api).await;
    let left_out: Vec<_> = routes.iter().filter(|route| !sent.contains(route.as_str())).collect();
    assert_eq!(left_out, ["/api/v1/ask", "/api/v1/x/{plugin}"], "add it to load/reads.rs");

    // The file is still in git, but the index no longer has it.
    let (status, report) = load_during(api, async |load| {
        let source = format!("file://{}", shop.path().display());
        let exclude = ["repos", "add", &source, "--name=shop", "--exclude-path=billing.py"];
        assert!(api.command(&exclude).await.unwrap().status.success());
        load.wait_for_log("the response lacks", WITHIN).await.unwrap();
    })
    .await;
    let requests = report["reads"]["requests"].as_array().unwrap();
    assert!(status == 1 && requests.iter().any(|row| row["wrong"] != 0), "{report}");
}

/// Registers a remote repository with a function, and waits until every read works.
async fn add_shop(api: &Api, folder: &Path) -> GitRepo {
    let shop = GitRepo::init(folder.join("shop"), "shop").await.unwrap();
    for (path, text) in [("README", "A shop.\n"), ("billing.py", "def charge_card():\n    pass\n")]
    {
        shop.write(path, text).unwrap();
        shop.commit(path).await.unwrap();
    }
    let source = format!("file://{}", shop.path().display());
    let added = api.command(&["repos", "add", &source, "--name=shop", "--history=all"]).await;
    assert!(added.as_ref().unwrap().status.success(), "{added:?}");
    wait_for_every_read(api).await;
    shop
}

async fn wait_for_every_read(api: &Api) {
    let works = async || {
        let ran = api.command(&["drill", "load", "--require-all", "--duration=1ms"]).await?;
        ensure!(ran.status.success(), "{ran:?}");
        Ok(())
    };
    eventually(WITHIN, "every read works", works).await.unwrap();
}

/// Waits until the load has read the file again. Only one of its lanes needs to get that far.
async fn wait_for_round(api: &Api) {
    let num_reads = async || {
        let (_, metrics) = api.get_text("/metrics", &[]).await.unwrap();
        let is_count = |line: &&str| line.contains("_count") && line.contains("/api/v1/outline");
        let counts = metrics.lines().filter(is_count).filter_map(|line| line.rsplit(' ').next());
        counts.map(|count| count.parse::<u64>().unwrap()).sum::<u64>()
    };
    let before = num_reads().await;
    let has_read = async || (num_reads().await > before).then_some(()).context("not yet");
    eventually(WITHIN, "the load reads the outline", has_read).await.unwrap();
}

/// Returns the exit status and the report of a load that runs during `action`.
async fn load_during(api: &Api, action: impl AsyncFnOnce(&mut Process)) -> (i32, Value) {
    wait_for_every_read(api).await;
    let spec = Spec::new("load", ax::binary().await.unwrap());
    let spec = spec.args(["drill", "load", "--require-all", "--json", "--server", api.base()]);
    let mut load = Process::spawn(spec).unwrap();
    load.wait_for_log("the load is running", WITHIN).await.unwrap();
    action(&mut load).await;
    load.signal(Signal::SIGTERM).unwrap();
    let status = load.wait_exit(WITHIN).await.unwrap().code().unwrap();
    (status, serde_json::from_str(load.log().unwrap().lines().last().unwrap()).unwrap())
}

/// Restarts the drained process, as Kubernetes would.
async fn restart_the_drained(cluster: &mut Cluster) {
    let names = [cluster.shape().roles(), vec!["coordinator-2"]].concat();
    let ended = eventually(WITHIN, "a process ends", async || {
        let has_ended = |name: &&str| !cluster.process(name).unwrap().is_running().unwrap();
        names.iter().copied().find(has_ended).context("all run")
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
