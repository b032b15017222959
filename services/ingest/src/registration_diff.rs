//! Compares two versions of the registrations in one pass, and copies only the differences.

use ax_proto::cluster::Registration;
use std::collections::{BTreeMap, BTreeSet};

/// The differences between the registrations that the service knows and the current ones.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct RegistrationDiff {
    /// New and modified registrations, by name.
    pub(crate) changed: BTreeMap<String, Registration>,
    /// Names that are no longer registered.
    pub(crate) gone: BTreeSet<String>,
}

impl RegistrationDiff {
    /// Compares `known` with `current`. An orphan counts as a registration marked for removal.
    pub(crate) fn new(
        known: &BTreeMap<String, Registration>,
        current: &BTreeMap<String, Registration>,
        orphans: &[String],
    ) -> Self {
        let (changed, gone) = compare_sorted(known.iter(), current.iter());
        let changed = changed.into_iter().map(|(name, registration)| (name, registration.clone()));
        let mut diff = Self { changed: changed.collect(), gone };
        for name in orphans.iter().filter(|name| !current.contains_key(name.as_str())) {
            let removal = Registration { name: name.clone(), removed: true, ..Default::default() };
            diff.gone.remove(name);
            if known.get(name) != Some(&removal) {
                diff.changed.insert(name.clone(), removal);
            }
        }
        diff
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.changed.is_empty() && self.gone.is_empty()
    }
}

/// Returns the new or modified entries of `current`, and the names that only `known` has. Both
/// inputs must be sorted by name.
pub(crate) fn compare_sorted<'a, V: PartialEq>(
    known: impl Iterator<Item = (&'a String, V)>,
    current: impl Iterator<Item = (&'a String, V)>,
) -> (Vec<(String, V)>, BTreeSet<String>) {
    let (mut changed, mut gone) = (Vec::new(), BTreeSet::new());
    let mut known = known.peekable();
    for (name, value) in current {
        while let Some((earlier, _)) = known.next_if(|entry| entry.0 < name) {
            gone.insert(earlier.clone());
        }
        if known.next_if(|entry| entry.0 == name).is_none_or(|entry| entry.1 != value) {
            changed.push((name.clone(), value));
        }
    }
    gone.extend(known.map(|entry| entry.0.clone()));
    (changed, gone)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds registrations from names and their `removed` flags.
    fn rows(entries: &[(&str, bool)]) -> BTreeMap<String, Registration> {
        let mut rows = BTreeMap::new();
        for &(name, removed) in entries {
            let row = Registration { name: name.to_owned(), removed, ..Default::default() };
            rows.insert(name.to_owned(), row);
        }
        rows
    }

    #[test]
    fn diff_lists_only_new_modified_and_missing_registrations() {
        let known = rows(&[("a", false), ("b", false), ("d", false), ("z", false)]);
        let current = rows(&[("b", false), ("c", false), ("d", true)]);
        let diff = RegistrationDiff::new(&known, &current, &[]);
        assert_eq!(diff.changed, rows(&[("c", false), ("d", true)]));
        assert_eq!(Vec::from_iter(diff.gone), ["a", "z"]);
        assert!(RegistrationDiff::new(&known, &known, &[]).is_empty());
    }

    #[test]
    fn orphan_becomes_a_removal_unless_it_is_registered() {
        let known = rows(&[("registered", false), ("removing", true), ("was registered", false)]);
        let orphans = ["new", "registered", "removing", "was registered"].map(String::from);
        let diff = RegistrationDiff::new(&known, &rows(&[("registered", false)]), &orphans);
        assert_eq!(diff.changed, rows(&[("new", true), ("was registered", true)]));
        assert!(diff.gone.is_empty());
    }
}
