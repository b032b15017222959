//! Explains why a command with `--wait` is still waiting.

use crate::status::troubles;
use ax_api::{endpoints::GET_STATUS, status::StatusBody};
use ax_client::Client;
use ax_terminal::out::visible;
use std::{collections::BTreeSet, time::Duration};
use tokio::time::Instant;

/// Delay before the first check of the cluster status, and between checks.
const CHECK_EVERY: Duration = Duration::from_secs(3);

/// Finds the cluster's problems during a wait, and reports each of them once.
pub struct Obstacles {
    checked_at: Instant,
    reported: BTreeSet<String>,
}

impl Obstacles {
    /// Creates a tracker at the start of a wait.
    pub fn new() -> Self {
        Self { checked_at: Instant::now(), reported: BTreeSet::new() }
    }

    /// Returns a message for each new problem. It returns nothing if the caller may not read the status.
    pub async fn find_new(&mut self, api: &Client) -> Vec<String> {
        if self.checked_at.elapsed() < CHECK_EVERY {
            return Vec::new();
        }
        self.checked_at = Instant::now();
        // Older servers ignore this parameter.
        let request = api.call(GET_STATUS, []).query("repositories", false);
        let Ok(status) = request.send().await else { return Vec::new() };
        // Other repositories do not delay this one, and the caller reports this one's failures.
        let status = StatusBody {
            repositories: Vec::new(),
            unregistered: Vec::new(),
            snapshot_failure: String::new(),
            num_quarantined: 0,
            ..status.body
        };
        // A problem whose message differs only in a count or a percentage is not new.
        let is_new = |problem: &String| self.reported.insert(problem.replace(char::is_numeric, ""));
        let new = troubles(&status).into_iter().filter(is_new);
        new.map(|problem| format!("ax: still waiting: {}", visible(&problem))).collect()
    }
}
