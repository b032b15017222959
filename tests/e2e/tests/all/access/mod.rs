//! Sign-in and permissions in real processes. The page and `ax login` are in `tests/browser`.

mod canary;
mod cluster;
mod limits;
mod standalone;
mod standby;

use ax_e2e::Api;
use std::time::Duration;

const WITHIN: Duration = Duration::from_secs(120);
const ADMIN_TOKEN: &str = "the-admin-token-of-these-tests";
/// Settings for authentication by a local proxy.
const SIGN_IN: [(&str, &str); 4] = [
    ("AX_CLUSTER__ADMIN_TOKEN", ADMIN_TOKEN),
    ("AX_PROXY__PEERS", "127.0.0.1"),
    ("AX_PROXY__GROUPS_HEADER", "X-Forwarded-Groups"),
    ("AX_ACCESS__URL", "http://localhost"),
];

/// Runs a command that has to succeed, and returns what it prints.
async fn run(api: &Api, command: &str) -> String {
    let output = api.command(&command.split(' ').collect::<Vec<_>>()).await.unwrap();
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(
        output.status.success(),
        "{command}: {printed}{}",
        String::from_utf8_lossy(&output.stderr)
    );
    printed
}
