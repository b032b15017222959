//! The loss of a region, with two clusters that have their own etcd, topic and S3 server.

use super::*;
use crate::support::Rehearsal;
use ax_e2e::{
    Cluster,
    cluster::{ROLES, Settings},
    fold,
};
use std::{io::Write as _, time::Instant};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_cluster_replaces_a_lost_primary() {
    let variables = vec![("AX_STANDBY__PUBLISH", "true".to_owned())];
    let settings = Settings { variables, ..Settings::default() };
    let mut primary = Rehearsal::start("standby-primary", settings).await.unwrap();
    let config = std::fs::read_to_string(primary.cluster.config_path()).unwrap();
    let endpoint = config.lines().find_map(|line| line.strip_prefix("endpoint = ")).unwrap();
    let url = format!("s3://automatosx?endpoint={}", endpoint.trim_matches('"'));
    let variables = vec![("AX_STANDBY__FOLLOW", url)];
    let mut standby =
        Cluster::start("standby", Settings { variables, ..Settings::default() }).await.unwrap();
    let front = standby.front().unwrap();
    wait_for_copy(&front).await;

    // A new leader continues the copying.
    standby.kill9("coordinator").unwrap();
    standby.restart("coordinator").await.unwrap();
    primary.churn_for(20).await.unwrap();
    primary.wait_until_consistent().await.unwrap();
    wait_for_copy(&front).await;
    let pushed_at = Instant::now();
    primary.push_marker().await.unwrap().wait(&front, WITHIN).await.unwrap();
    let copied_after = pushed_at.elapsed();
    assert_eq!(front.documents().await.unwrap(), primary.wanted().await.unwrap());
    wait_until_healthy(&front).await;

    for name in ROLES.into_iter().chain(["etcd", "s3"]) {
        primary.cluster.kill9(name).unwrap();
    }
    primary.push_marker().await.unwrap();
    let promoted_at = Instant::now();
    ax(&front, "promote", 0).await;
    primary.push_marker().await.unwrap().wait(&front, WITHIN).await.unwrap();
    let fresh_after = promoted_at.elapsed();
    let wanted = primary.wanted().await.unwrap();
    let is_complete = async || {
        wanted.expect("by the API", &front.documents().await?)?;
        wanted.expect("by the stream", &fold::stream(standby.log().await?).await?)
    };
    eventually(WITHIN, "the new primary has everything", is_complete).await.unwrap();
    wait_until_healthy(&front).await;
    for alarm in ["panicked", " ERROR "] {
        assert_eq!(standby.logged(alarm).unwrap(), [] as [&str; 0]);
    }

    // This bypasses the output capture, so that the times also appear when the test passes.
    _ = writeln!(
        std::io::stdout(),
        "\na push reached the standby after {copied_after:.1?}; \
         a new push was searchable {fresh_after:.1?} after the start of `ax promote`"
    );
}
