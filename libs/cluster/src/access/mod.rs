//! Access control records. Query nodes write them and track them with an [`AccessWatch`].
//! Coordinators back them up and clean them up with [`keep_backup`].

mod backup;
mod watch;

pub use backup::keep_backup;
pub use watch::{AccessRecords, AccessWatch, Map};

pub use ax_coordination::{Expect, Revision};

/// Returns the hash of an account's repository list, if that list is in the object store.
pub fn stored_list(account: &ax_proto::access::HostAccount) -> Option<ax_model::ContentHash> {
    account.stored_list[..].try_into().ok().map(ax_model::ContentHash)
}

/// Common key prefix, so that a single watch sees all these records in write order.
const PREFIX: &str = "access/";

/// How long a code host change is retained. A listing that it may invalidate must not be trusted
/// for longer than this.
pub const HOST_CHANGE_MS: i64 = 2 * 86_400_000;
