//! Ingest's copy of the registrations, with an index so that a webhook need not visit all of them.

use ax_hosts::lookup_keys;
use ax_proto::cluster::Registration;
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Deref,
};

/// The registrations by name, and by each of their [`lookup_keys`].
#[derive(Debug, Default)]
pub(crate) struct KnownRegistrations {
    by_name: BTreeMap<String, Registration>,
    /// Pairs of a lookup key and a name.
    by_key: BTreeSet<(String, String)>,
}

impl KnownRegistrations {
    /// Adds or replaces registrations.
    pub(crate) fn extend(&mut self, changed: BTreeMap<String, Registration>) {
        for (name, registration) in changed {
            self.remove(&name);
            self.by_key.extend(lookup_keys(&registration).map(|key| (key, name.clone())));
            self.by_name.insert(name, registration);
        }
    }

    pub(crate) fn remove(&mut self, name: &str) {
        for key in self.by_name.remove(name).iter().flat_map(lookup_keys) {
            self.by_key.remove(&(key, name.to_owned()));
        }
    }

    /// Returns the registrations that have any of `keys`, sorted by name.
    pub(crate) fn with_keys(&self, keys: &[&str]) -> Vec<&Registration> {
        let mut names = BTreeSet::new();
        for wanted in keys {
            let pairs = self.by_key.range(((*wanted).to_owned(), String::new())..);
            names.extend(pairs.take_while(|(key, _)| key == wanted).map(|(_, name)| name));
        }
        names.into_iter().filter_map(|name| self.by_name.get(name)).collect()
    }
}

impl Deref for KnownRegistrations {
    type Target = BTreeMap<String, Registration>;

    fn deref(&self) -> &Self::Target {
        &self.by_name
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn register(known: &mut KnownRegistrations, name: &str, source: &str, host_id: &str) {
        let (source, host_id) = (source.to_owned(), host_id.to_owned());
        let registration =
            Registration { name: name.into(), source, host_id, ..Default::default() };
        known.extend([(name.to_owned(), registration)].into());
    }

    fn names(known: &KnownRegistrations, keys: &[&str]) -> String {
        known
            .with_keys(keys)
            .iter()
            .map(|registration| registration.name.as_str())
            .collect::<Vec<_>>()
            .join(" ")
    }

    #[test]
    fn index_follows_additions_changes_and_removals() {
        let mut known = KnownRegistrations::default();
        register(&mut known, "acme/API", "/srv/mirror", "");
        register(&mut known, "api2", "/srv/api2", "");
        register(&mut known, "shop", "git@host:acme/Api.git", "host/7");
        assert_eq!(names(&known, &["api", "host/7"]), "acme/API shop");
        assert_eq!(names(&known, &["host/7"]), "shop");
        assert_eq!(names(&known, &[""]), "", "a missing host ID is not a key");

        register(&mut known, "shop", "https://host/acme/store/", "host/8");
        assert_eq!(names(&known, &["api", "host/7"]), "acme/API");
        assert_eq!(names(&known, &["store"]), "shop");

        for name in ["acme/API", "api2", "shop"] {
            known.remove(name);
        }
        assert!(known.is_empty() && known.by_key.is_empty());
    }
}
