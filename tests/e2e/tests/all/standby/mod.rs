//! A standby region. Its permissions, purges and monitors are tested with those features.

mod cluster;
mod standalone;

use anyhow::ensure;
use ax_e2e::{Api, standalone::Standalone};
use ax_harness::eventually;
use std::{path::Path, time::Duration};

const WITHIN: Duration = Duration::from_secs(180);

/// Starts a standalone primary and its standby, both with `variables`.
pub async fn start_regions(folder: &Path, variables: &[(&str, &str)]) -> [Standalone; 2] {
    let primary = start_region(folder, "primary", "", variables).await;
    [primary, start_region(folder, "standby", "primary", variables).await]
}

/// Starts a standalone server in `folder/name`. It follows the server named `primary`, if any.
async fn start_region(
    folder: &Path,
    name: &str,
    primary: &str,
    variables: &[(&str, &str)],
) -> Standalone {
    let store = folder.join(primary).join("store");
    let own = [
        ("AX_STANDBY__PUBLISH", "true"),
        ("AX_STANDBY__INTERVAL_SECONDS", "1"),
        ("AX_STANDBY__FOLLOW", if primary.is_empty() { "" } else { store.to_str().unwrap() }),
        ("AX_CLUSTER__SHARDS", "2"),
    ];
    let variables = [&own, variables].concat();
    let mut server = Standalone::spawn(&folder.join(name), &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    server
}

/// Waits until the standby has everything that the primary has now.
pub async fn wait_for_copy(standby: &Api) {
    let now_ms = ax_model::now_ms();
    let is_copied = async || {
        let status = standby.status().await?;
        let is_new = |field: &str| status["standby"][field].as_i64() > Some(now_ms);
        ensure!(
            is_new("index_as_of_ms") && is_new("permissions_as_of_ms"),
            "{}",
            status["standby"]
        );
        Ok(())
    };
    eventually(WITHIN, "the standby has caught up", is_copied).await.unwrap();
}

/// Waits until a search is refused with `code`.
pub async fn wait_for_refusal(api: &Api, code: &str) {
    let is_refused = async || {
        let (status, body) = api.get("/api/v1/search", &[("q", "needle")]).await?;
        ensure!(status >= 400 && body.to_string().contains(code), "{status}: {body}");
        Ok(())
    };
    eventually(WITHIN, code, is_refused).await.unwrap();
}

/// Runs `ax`, checks its exit status, and returns everything that it has printed.
pub async fn ax(api: &Api, command: &str, status: i32) -> String {
    let output = api.command(&command.split(' ').collect::<Vec<_>>()).await.unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(status), "{command}: {printed}");
    printed
}

/// Waits until `ax status` finds no problem, and returns its output.
async fn wait_until_healthy(api: &Api) -> String {
    let is_healthy = async || {
        let output = api.command(&["status"]).await?;
        let printed = String::from_utf8(output.stdout)?;
        ensure!(output.status.success(), "{printed}");
        Ok(printed)
    };
    eventually(WITHIN, "the status is healthy", is_healthy).await.unwrap()
}
