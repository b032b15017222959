//! Every role is replaced in turn under load: by the same build, and in a second test by the previous release and back.
//!
//! For a longer measurement, set `AX_ROLLS` to the number of rolling restarts and `AX_RATE` to the
//! queries per second.

use super::{
    WITHIN, ax,
    open_loop::{during, summary},
    refused, report, shows,
};
use crate::support::{EVERGREEN, Rehearsal};
use ax_cluster::{Assignment, Cluster, Published};
use ax_e2e::cluster::{Settings, Shape};
use nix::sys::signal::Signal;
use std::{
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

/// The processes of the minimal shape, and a second coordinator.
const ORDER: [&str; 7] =
    ["query-1", "query-2", "indexer-1", "indexer-2", "ingest", "coordinator", "coordinator-2"];

struct Rollout {
    rehearsal: Rehearsal,
    records: Cluster,
    /// From the signal until other indexers have published all of its shards.
    shards: Vec<Duration>,
    /// From the signal until another leader has written its term.
    lead: Vec<Duration>,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_query_fails_while_every_role_is_replaced() {
    let (rolls, rate) = (number_from_env("AX_ROLLS", 1), number_from_env("AX_RATE", 10));
    let this = ax_e2e::ax::binary().await.unwrap();
    let mut rollout = Rollout::start("rollout", Shape::Production, this).await;
    rollout.rehearsal.wait_for_standby().await;
    let front = &rollout.rehearsal.front.clone();
    let quiet = during(front, rate, async {
        for _ in 0..rolls {
            rollout.rehearsal.probe.answers_more(40).await.unwrap();
        }
    })
    .await;
    let rolling = during(front, rate, async {
        for _ in 0..rolls {
            rollout.replace(&ORDER, this).await;
            rollout.replace(&["ingest-2", "query-3"], this).await;
        }
    })
    .await;
    for (what, times) in [
        ("quiet", quiet),
        ("rolling", rolling),
        ("shards handed over", rollout.shards.clone()),
        ("lead handed over", rollout.lead.clone()),
    ] {
        report(format!("{what}: {}", summary(times)));
    }

    a_crash_is_no_hand_over(&mut rollout.rehearsal).await;
    for name in ["query-1", "query-3", "indexer-2", "coordinator-2", "ingest-2"] {
        assert!(
            ax(front, &format!("drain {name}")).await.contains("handed over its work and exited")
        );
        assert!(
            rollout
                .rehearsal
                .cluster
                .process(name)
                .unwrap()
                .wait_exit(WITHIN)
                .await
                .unwrap()
                .success()
        );
    }
    refused(front, "drain ingest", "AX-A016").await;
    let Rollout { mut rehearsal, .. } = rollout;
    a_node_on_trial_stands_apart(&mut rehearsal, this).await;
    rehearsal.cluster.restart("query-1").await.unwrap();
    rehearsal.churn_for(5).await.unwrap();
    rehearsal.wait_until_consistent().await.unwrap();
    rehearsal.probe.check().unwrap();
    rehearsal.no_alarms().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the previous release, which `make release-check CHECKS=rollout` builds"]
async fn no_query_fails_during_a_downgrade_to_the_previous_release_and_back() {
    let previous = previous_release();
    let this = ax_e2e::ax::binary().await.unwrap();
    // The previous release rejects `cluster.zone`.
    let mut rollout = Rollout::start("mixed-rollout", Shape::Minimal, this).await;
    let front = &rollout.rehearsal.front.clone();
    let rate = number_from_env("AX_RATE", 10);
    let times = during(front, rate, rollout.back_and_forth(&previous, this)).await;
    report(format!("two releases: {}", summary(times)));
    rollout.rehearsal.probe.check().unwrap();
    rollout.rehearsal.no_alarms().unwrap();
}

fn number_from_env(name: &str, default: u32) -> u32 {
    std::env::var_os(name).map_or(default, |value| value.to_string_lossy().parse().unwrap())
}

/// The process is paused, so it misses the drain request and its lease expires, as after a crash.
async fn a_crash_is_no_hand_over(rehearsal: &mut Rehearsal) {
    rehearsal.cluster.process("indexer-2").unwrap().signal(Signal::SIGSTOP).unwrap();
    refused(&rehearsal.front, "drain indexer-2 --timeout 20s", "may have crashed").await;
    rehearsal.cluster.restart("indexer-2").await.unwrap();
}

/// Requires that `query-2` is the only query node.
async fn a_node_on_trial_stands_apart(rehearsal: &mut Rehearsal, program: &Path) {
    rehearsal.cluster.set_variable("AX_QUERY__LOCAL_ONLY", "true");
    rehearsal.cluster.start_anew("query-3", program).await.unwrap();
    for name in ["query-2", "query-3"] {
        let answer = rehearsal.cluster.api(name).unwrap().search(EVERGREEN, &[]).await.unwrap();
        let shards = answer["summary"]["shards"].as_array().unwrap();
        assert!(
            shards.iter().all(|shard| shard["node"].as_str().unwrap().starts_with(name)),
            "{shards:?}"
        );
    }
    refused(&rehearsal.front, "drain query-2", "AX-A016").await;
}

impl Rollout {
    async fn start(name: &str, shape: Shape, program: &Path) -> Self {
        let variables = [
            ("AX_QUERY__DRAIN_MS", "1500"),
            ("AX_TELEMETRY__LOG_FILTER", "info,ax_query_node=warn"),
            ("AX_COORDINATION__PREFIX", "/ax/"),
        ];
        let variables = variables.map(|(name, value)| (name, value.to_owned())).to_vec();
        // The lease is long enough to distinguish a handover from an expiry.
        let settings = Settings { shape, variables, ..Settings::default() };
        let mut rehearsal = Rehearsal::start(name, settings).await.unwrap();
        rehearsal.cluster.start_anew("coordinator-2", program).await.unwrap();
        let records = rehearsal.cluster.records().await.unwrap();
        Self { rehearsal, records, shards: Vec::new(), lead: Vec::new() }
    }

    /// Downgrading and upgrading in the same order makes each role run with the other release's
    /// roles.
    async fn back_and_forth(&mut self, previous: &Path, this: &Path) {
        let front = &self.rehearsal.front.clone();
        self.replace(&ORDER, previous).await;
        self.rehearsal.wait_until_consistent().await.unwrap();

        // Query nodes and indexers run this build, and ingest and the coordinators the previous
        // release. That release has these features too, so the mixed cluster must accept these jobs.
        self.replace(&ORDER[..4], this).await;
        ax(front, "snapshot create mixed").await;
        ax(front, "generation start --tokenizer cjk").await;

        // This build must be able to continue with the records that the old coordinator wrote.
        self.replace(&ORDER[4..], this).await;
        ax(front, "snapshot verify mixed").await;
        ax(front, "generation switch").await;
        shows(front, 2, &self.rehearsal.wanted().await.unwrap()).await;
    }

    async fn replace(&mut self, names: &[&'static str], program: &Path) {
        for name in names {
            tokio::time::timeout(WITHIN, self.end(name)).await.expect(name);
            if self.rehearsal.cluster.shape() == Shape::Production {
                self.rehearsal.check_history().await.unwrap();
            }
            self.rehearsal.cluster.start_anew(name, program).await.unwrap();
            let marker = self.rehearsal.push_marker().await.unwrap();
            marker.wait(&self.rehearsal.front, WITHIN).await.unwrap();
        }
    }

    async fn end(&mut self, name: &str) {
        let is_it = |id: &str| id.rsplit_once('-').is_some_and(|(node, _)| node == name);
        let (mut hints, mut assignments) =
            (self.records.table::<Published>(), self.records.table::<Assignment>());
        let has_shards = hints.loaded().await.values().any(|hint| is_it(&hint.indexer));
        let leader = self.records.store().get("election/coordinator").await.unwrap();
        let term = leader
            .filter(|entry| is_it(&String::from_utf8_lossy(&entry.value)))
            .map(|entry| entry.created.0);
        let (process, began) = (self.rehearsal.cluster.process(name).unwrap(), Instant::now());
        process.signal(Signal::SIGTERM).unwrap();
        if has_shards {
            while hints.rows().values().any(|hint| is_it(&hint.indexer)) {
                hints.changed().await;
            }
            self.shards.push(began.elapsed());
        }
        if let Some(term) = term {
            while !assignments.rows().values().any(|assignment| assignment.term > term) {
                assignments.changed().await;
            }
            self.lead.push(began.elapsed());
        }
        assert!(process.wait_exit(WITHIN).await.unwrap().success(), "{}", process.log_tail());
    }
}

/// Returns the path of the previous release's binary, and fails if it has not been built.
fn previous_release() -> PathBuf {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../cluster/previous.sh");
    let output = std::process::Command::new(script).arg("path").output().unwrap();
    assert!(output.status.success(), "tests/cluster/previous.sh failed: {output:?}");
    let path = PathBuf::from(String::from_utf8(output.stdout).unwrap().trim_end());
    assert!(
        path.is_file(),
        "{} is missing; run tests/cluster/previous.sh to build it",
        path.display()
    );
    path
}
