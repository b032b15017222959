//! Who a caller is, and what that allows. A [`Key`] says who; [`Rule`]s and code hosts give [`Rights`]; and the
//! [`Catalogue`] of repositories compiles these into the [`Readable`] set that every search runs within. Clock and
//! randomness are arguments; requests and records are left to the caller.

mod catalogue;
mod globs;
mod key;
mod keys;
mod readable;
mod rights;
mod rule;
mod scope;

pub use catalogue::{Catalogue, Entry};
pub use globs::Globs;
pub use key::{KEY_PREFIX, Key, id_of_hash};
pub use keys::{DeclaredKey, Holder, Keys, check_name, start_of_day};
pub use readable::{Digest, Readable};
pub use rights::{HostRights, Rights};
pub use rule::Rule;
pub use scope::Scope;
