//! Reports the status of this process's plugins to the cluster. No report is written if the cluster
//! has never had a plugin.

use crate::roles::own_members;
use ax_cluster::{Cluster, ClusterError, Member};
use ax_coordination::Expect;
use ax_plugins::Plugins;
use ax_proto::plugins::PluginReport;
use std::time::{Duration, Instant};

/// Interval between reports while the counters are changing.
const EVERY: Duration = Duration::from_secs(2);
/// Interval for rewriting an unchanged report, in case the coordination store has lost it.
const AGAIN: Duration = Duration::from_secs(20);

pub(super) async fn run(plugins: Plugins, cluster: Cluster) {
    let (mut states, mut last) = (plugins.watch(), None::<(PluginReport, Instant)>);
    loop {
        let _ = tokio::time::timeout(EVERY, states.changed()).await;
        let Some(report) = build_report(&plugins) else { continue };
        if last.as_ref().is_some_and(|(last, at)| *last == report && at.elapsed() < AGAIN) {
            continue;
        }
        let writing = async {
            cluster.put(&report, Expect::Any, None).await?;
            if last.is_none() { remove_old(&cluster, &report.process).await } else { Ok(()) }
        };
        if let Ok(Ok(())) = tokio::time::timeout(EVERY, writing).await {
            last = Some((report, Instant::now()));
        }
    }
}

fn build_report(plugins: &Plugins) -> Option<PluginReport> {
    let (state, members) = (plugins.now()?, own_members());
    let (catalogue, process) = (state.catalogue.as_ref().ok()?.number, members.first()?.clone());
    (catalogue > 0 || !state.slots.is_empty()).then(|| PluginReport {
        process,
        members,
        catalogue,
        plugins: state.used(),
    })
}

/// Removes the reports of processes that have exited. Each process does this with its first report.
async fn remove_old(cluster: &Cluster, own: &str) -> Result<(), ClusterError> {
    let (reports, members) =
        (cluster.list::<PluginReport>().await?, cluster.list::<Member>().await?);
    for PluginReport { process, members: ids, .. } in reports.into_iter().map(|it| it.value) {
        if process != own && !members.iter().any(|it| ids.contains(&it.value.id)) {
            cluster.delete::<PluginReport>(&process, Expect::Any).await?;
        }
    }
    Ok(())
}
