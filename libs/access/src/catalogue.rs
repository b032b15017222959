//! The catalogue of registered repositories. This is the only place where permissions are compiled
//! into a readable set.

use crate::{
    Digest, Globs, HostRights, Readable, Rights, Rule,
    entry::Entry,
    readable::{Id, hash_name},
};
use parking_lot::Mutex;
use std::{collections::HashMap, sync::Arc};

/// A snapshot of the registered repositories. A compiled set never contains an unregistered
/// repository.
#[derive(Debug, Default)]
pub struct Catalogue {
    /// Sorted by id, which is also the order within a readable set.
    entries: Vec<(Id, Entry)>,
    by_host_id: HashMap<String, Vec<u32>>,
    /// Cached indices of the entries that each rule selects, because many users share a rule.
    selected: Mutex<HashMap<Digest, Arc<[u32]>>>,
}

impl Catalogue {
    /// Builds a catalogue of the given repositories.
    pub fn new(entries: impl Iterator<Item = Entry>) -> Self {
        let mut entries: Vec<_> = entries.map(|it| (hash_name(&it.name), it)).collect();
        entries.sort_unstable_by_key(|it| it.0);
        let mut by_host_id: HashMap<_, Vec<_>> = HashMap::new();
        for (at, (_, entry)) in (0..).zip(&entries).filter(|it| !it.1.1.host_id.is_empty()) {
            by_host_id.entry(entry.host_id.clone()).or_default().push(at);
        }
        Self { entries, by_host_id, selected: Mutex::default() }
    }

    /// Returns the repositories that `rights` allow reading. Takes time linear in the number of
    /// repositories.
    pub fn readable(&self, rights: &Rights) -> Readable {
        if rights.is_unlimited() {
            return Readable::everything();
        }
        // Take the union of all rules and linked accounts, then intersect it with the key's globs.
        let mut is_in = vec![rights.reads_all; self.entries.len()];
        let mut add = |places: &[u32]| places.iter().for_each(|at| is_in[*at as usize] = true);
        rights.rules.iter().for_each(|rule| add(&self.selected_by(rule)));
        rights.hosts.iter().flat_map(|host| self.host_repositories(host)).for_each(add);
        // Fail closed: stored globs that do not compile on this node match nothing.
        let within = (!rights.within.is_empty()).then(|| Globs::new(&rights.within));
        let is_within =
            |name| within.as_ref().is_none_or(|it| it.as_ref().is_ok_and(|it| it.is_match(name)));
        let entries = self.entries.iter().zip(is_in);
        let ids: Vec<Id> = entries
            .filter(|((_, it), is_in)| *is_in && is_within(&it.name))
            .map(|it| it.0.0)
            .collect();
        Readable::from_sorted(ids.into_flattened().into_boxed_slice().into())
    }

    fn selected_by(&self, rule: &Rule) -> Arc<[u32]> {
        if let Some(known) = self.selected.lock().get(&rule.digest) {
            return known.clone();
        }
        let places: Arc<[u32]> =
            (0..).zip(&self.entries).filter(|it| rule.selects(&it.1.1)).map(|it| it.0).collect();
        self.selected.lock().insert(rule.digest, places.clone());
        places
    }

    fn host_repositories<'a>(&'a self, host: &'a HostRights) -> impl Iterator<Item = &'a [u32]> {
        let ids = std::str::from_utf8(&host.repositories).unwrap_or_default().split_whitespace();
        ids.filter(|id| host.withheld.iter().all(|it| it != id)).filter_map(|id| {
            self.by_host_id.get(&format!("{}/{id}", host.server)).map(Vec::as_slice)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Scope;
    use ax_proto::access::{Grant, Person};

    const NAMES: [&str; 4] = ["a/open", "a/shut", "b/open", "b/shut"];

    fn read(rights: &Rights) -> Vec<&'static str> {
        let entry = |(id, name): (usize, &str)| Entry {
            name: name.into(),
            connection: name[..1].into(),
            host_id: format!("host/{id}"),
            is_public: name.ends_with("open"),
        };
        let readable = Catalogue::new(NAMES.into_iter().enumerate().map(entry)).readable(rights);
        NAMES.into_iter().filter(|it| readable.has(it)).collect()
    }

    fn rules(grants: &[Grant]) -> Vec<Arc<Rule>> {
        let rule =
            |it: &Grant| Arc::new(Rule::new(Grant { everybody: true, ..it.clone() }).unwrap());
        grants.iter().map(rule).collect()
    }

    #[test]
    fn conditions_narrow_a_grant_and_grants_and_hosts_add_up() {
        let open_of_a = Grant { public: true, connections: vec!["a".into()], ..Grant::default() };
        let of_b = Grant { repositories: vec!["b/s*".into()], ..Grant::default() };
        let operator = Grant { role: "operator".into(), ..Grant::default() };
        let of =
            |grants: &[Grant], hosts| Rights::for_person(&Person::default(), &rules(grants), hosts);
        assert_eq!(read(&of(&[open_of_a, of_b], vec![])), ["a/open", "b/shut"]);
        assert!(read(&of(&[operator], vec![])).is_empty());
        let host = HostRights {
            server: "host".into(),
            repositories: "1 2 9".into(),
            withheld: vec!["2".into()],
        };
        let other =
            HostRights { server: "other".into(), repositories: "0".into(), withheld: vec![] };
        assert_eq!(read(&of(&[], vec![host, other])), ["a/shut"]);
    }

    #[test]
    fn a_key_reaches_no_further_than_its_owner() {
        let rules = rules(&[Grant { public: true, ..Grant::default() }]);
        let key = Rights::for_person(&Person::default(), &rules, vec![])
            .narrowed(Scope::Admin, &["a/*".into()]);
        assert_eq!((key.scope, read(&key)), (Scope::Search, vec!["a/open"]));
        assert_eq!(
            read(&Rights::for_service(Scope::Search, &["a/*".into()], &rules)),
            ["a/open", "a/shut"]
        );
        assert_eq!(read(&Rights::for_service(Scope::Ingest, &[], &rules)), ["a/open", "b/open"]);
    }
}
