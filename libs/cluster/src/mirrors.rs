//! Looks up the copies of a repository's git mirror.

use crate::{MirrorCopy, Table};
use std::cmp::Reverse;

impl Table<MirrorCopy> {
    /// Returns the copies of a repository, newest first. The owner's copy precedes equally new ones.
    pub fn of_repository(&self, name: &str) -> Vec<MirrorCopy> {
        let (rows, prefix) = (self.rows(), format!("{name}@"));
        let found = rows.range(prefix.clone()..).take_while(|(id, _)| id.starts_with(&prefix));
        let mut copies: Vec<_> =
            found.map(|(_, copy)| copy).filter(|copy| copy.name == name).cloned().collect();
        copies.sort_by_key(|copy| Reverse((copy.version, copy.is_owner)));
        copies
    }
}
