//! Lets a mirror answer a request only if it is current (invariant I18).

use super::CLAIMS;
use ax_cluster::{Cluster, LockHolder, Member, MirrorCopy, Registration, Table};
use ax_model::{Code, CodedError};
use std::{path::PathBuf, time::Duration};
use tokio::time::{Instant, sleep};

/// How long a request waits for an outdated mirror. A standby is usually fetching already.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(4);
const CATCH_UP_POLL: Duration = Duration::from_millis(50);

/// Guards the mirrors in one data directory. It uses watched records, and so works without the
/// coordination store.
pub struct MirrorGate {
    data_dir: PathBuf,
    copies: Table<MirrorCopy>,
    holders: Table<LockHolder>,
    members: Table<Member>,
}

impl MirrorGate {
    /// Starts watching the records.
    pub fn new(cluster: &Cluster, data_dir: PathBuf) -> Self {
        Self {
            data_dir,
            copies: cluster.table(),
            holders: cluster.view(),
            members: cluster.table(),
        }
    }

    /// Runs `reading` once the mirror, if there is one, has reached both the `requested` version
    /// and the newest version known here.
    ///
    /// # Errors
    ///
    /// Returns AX-A026 if the mirror stays outdated, or is deleted during the read.
    pub async fn read<T>(
        &self,
        registration: &Registration,
        requested: u64,
        reading: impl Future<Output = Result<T, CodedError>>,
    ) -> Result<T, CodedError> {
        let version = || ax_git_service::mirror_version(&self.data_dir, registration);
        let had_mirror = version().is_some();
        if had_mirror && self.has_silent_owner(&registration.name) {
            return Err(unavailable("the repository's owner does not replicate its mirror"));
        }
        let known = self.copies.of_repository(&registration.name).first().map(|copy| copy.version);
        let wanted = requested.max(known.unwrap_or_default());
        let is_current = || version().map_or(!had_mirror, |version| version >= wanted);
        let outdated =
            || unavailable("no running ingest process has a current mirror of the repository");
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        while !is_current() {
            if Instant::now() > deadline {
                return Err(outdated());
            }
            sleep(CATCH_UP_POLL).await;
        }
        let result = reading.await;
        // A partly deleted mirror reports existing tags and commits as unknown.
        if is_current() { result } else { Err(outdated()) }
    }

    /// Checks whether the owner publishes no versions, because it runs an older release or has no history.
    fn has_silent_owner(&self, name: &str) -> bool {
        self.holders.rows().get(&format!("{CLAIMS}{name}")).is_some_and(|LockHolder(owner)| {
            self.members.rows().values().any(|member| member.id == *owner && member.disk.is_empty())
        })
    }
}

fn unavailable(reason: &str) -> CodedError {
    CodedError::new(Code::HistoryUnavailable, reason).hint("try again shortly")
}
