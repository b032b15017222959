//! API keys and permissions: identifies a caller, and computes the repositories that the caller may
//! read.
//!
//! This crate does no I/O. The query node handles requests, loads the stored records, and passes in
//! the current time and random bytes.
//!
//! # How permissions work
//!
//! 1. The query node authenticates the **caller**: a signed-in user, or a service with an API
//!    [`Key`].
//! 2. A **grant** gives users or groups a role and read access to repositories. A validated grant
//!    is a [`Rule`]. Grants only ever add access.
//! 3. The caller's [`Rights`] combine all rules that apply with the permissions of the caller's
//!    linked code host accounts. An API key can narrow a user's rights to a lower scope and a list
//!    of globs.
//! 4. The [`Catalogue`] of registered repositories compiles the rights into the **readable set**
//!    ([`Readable`]): the sorted hashes of the repository names, identified by a digest. Admins get
//!    a special value that means "everything".
//! 5. The root (the node that received the request) sends the digest with every call to a leaf (a
//!    node that searches a shard). Small sets are sent in full. A large set is sent only if the
//!    leaf responds that it has not cached it.
//! 6. The leaf masks out the documents of all other repositories *before* it searches, so counts
//!    and ranking depend only on readable repositories. The root then checks the results against
//!    the set again (invariant I9).
//!
//! Steps 5 and 6 are in `libs/search`: see `root/permission_check.rs` and `leaf/masks.rs`.
//!
//! # Example
//!
//! The cluster has `github.com/acme/web-app`, `github.com/acme/payments` and the public repository
//! `github.com/acme/sdk`, with these grants:
//!
//! ```text
//! [grants.web]
//! groups = ["web"]
//! repositories = ["github.com/acme/web-*"]
//!
//! [grants.open-source]
//! everybody = true
//! public = true
//! ```
//!
//! Ada is in the group `web`, so both grants apply, and her readable set is `web-app` and `sdk`.
//! Her searches never match a file in `payments`, and a request for that repository gets the same
//! response as for one that does not exist. If she uses a key that is restricted to
//! `github.com/acme/s*`, the set shrinks to `sdk`.

mod catalogue;
mod entry;
mod globs;
mod key;
mod keys;
mod readable;
mod rights;
mod rule;
mod scope;

pub use catalogue::Catalogue;
pub use entry::Entry;
pub use globs::Globs;
pub use key::{KEY_PREFIX, Key, id_of_hash};
pub use keys::{DeclaredKey, Holder, Keys, check_name, start_of_day};
pub use readable::{Digest, NameIndex, Readable};
pub use rights::{HostRights, Rights};
pub use rule::Rule;
pub use scope::Scope;
