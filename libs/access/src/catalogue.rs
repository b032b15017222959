//! The catalogue of registered repositories. This is the only place where permissions are compiled
//! into a readable set.

use crate::{
    Digest, Globs, HostRights, Readable, Rights, Rule,
    entry::Entry,
    readable::{Id, hash_name},
};
use parking_lot::Mutex;
use std::{collections::HashMap, sync::Arc};

/// Maximum size of a set that keeps its names. A listing finds the members of a larger set soon enough by testing
/// every name.
const MAX_NAMED: usize = 10_000;

/// A snapshot of the registered repositories. A compiled set never contains an unregistered
/// repository.
#[derive(Debug, Default)]
pub struct Catalogue {
    /// Sorted by `folded_name`, so that a glob reads only the names that begin as it does.
    rows: Vec<Row>,
    by_host_id: HashMap<String, Vec<u32>>,
    /// Cached indices of the rows that each rule selects, because many users share a rule.
    selected: Mutex<HashMap<Digest, Arc<[u32]>>>,
}

#[derive(Debug)]
struct Row {
    id: Id,
    name: Arc<str>,
    folded_name: String,
    entry: Entry,
}

impl Catalogue {
    /// Builds a catalogue of the given repositories.
    pub fn new(entries: impl Iterator<Item = Entry>) -> Self {
        Self::index(entries.collect())
    }

    /// Not generic, so that it is compiled in this crate, which is optimised.
    fn index(entries: Vec<Entry>) -> Self {
        let row = |entry: Entry| {
            let name = entry.name.as_str();
            Row {
                id: hash_name(name),
                name: name.into(),
                folded_name: name.to_ascii_lowercase(),
                entry,
            }
        };
        let mut rows: Vec<_> = entries.into_iter().map(row).collect();
        rows.sort_by(|a, b| a.folded_name.cmp(&b.folded_name));
        let mut by_host_id: HashMap<_, Vec<_>> = HashMap::new();
        for (at, row) in (0..).zip(&rows).filter(|(_, row)| !row.entry.host_id.is_empty()) {
            by_host_id.entry(row.entry.host_id.clone()).or_default().push(at);
        }
        Self { rows, by_host_id, selected: Mutex::default() }
    }

    /// Returns the repositories that `rights` allow reading. The time depends on their number, unless a glob begins
    /// with a wildcard, or a grant without globs is used for the first time.
    pub fn readable(&self, rights: &Rights) -> Readable {
        if rights.is_unlimited() {
            return Readable::everything();
        }
        // Fail closed: stored globs that do not compile on this node match nothing.
        let Ok(within) = Globs::new(&rights.within) else { return Readable::nothing() };
        // Take the union of all rules and linked accounts, then intersect it with the key's globs.
        let mut places = Vec::new();
        if rights.reads_all {
            places = self.candidates(&within);
        } else {
            rights.rules.iter().for_each(|rule| places.extend_from_slice(&self.selected_by(rule)));
            places.extend(
                rights.hosts.iter().flat_map(|host| self.host_repositories(host)).flatten(),
            );
            places.sort_unstable();
            places.dedup();
        }
        let rows = places.into_iter().map(|at| &self.rows[at as usize]);
        let rows: Vec<_> =
            rows.filter(|row| rights.within.is_empty() || within.is_match(&row.name)).collect();
        let mut ids: Vec<Id> = rows.iter().map(|row| row.id).collect();
        ids.sort_unstable();
        let readable = Readable::from_sorted(ids.into_flattened().into_boxed_slice().into());
        if rows.len() > MAX_NAMED {
            return readable;
        }
        let mut names: Vec<_> = rows.iter().map(|row| row.name.clone()).collect();
        names.sort();
        readable.with_names(names.into())
    }

    /// Returns the rows that `globs` may match, or all rows if there are no globs.
    fn candidates(&self, globs: &Globs) -> Vec<u32> {
        if globs.prefixes.is_empty() {
            return (0..self.rows.len() as u32).collect();
        }
        let with_prefix = |prefix: &String| {
            let start = self.rows.partition_point(|row| row.folded_name < *prefix);
            let len = self.rows[start..].partition_point(|row| row.folded_name.starts_with(prefix));
            start as u32..(start + len) as u32
        };
        globs.prefixes.iter().flat_map(with_prefix).collect()
    }

    fn selected_by(&self, rule: &Rule) -> Arc<[u32]> {
        if let Some(known) = self.selected.lock().get(&rule.digest) {
            return known.clone();
        }
        let candidates = self.candidates(&rule.globs).into_iter();
        let places: Arc<[u32]> =
            candidates.filter(|at| rule.selects(&self.rows[*at as usize].entry)).collect();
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
            stored: None,
        };
        let other = HostRights {
            server: "other".into(),
            repositories: "0".into(),
            ..HostRights::default()
        };
        assert_eq!(read(&of(&[], vec![host, other])), ["a/shut"]);
    }

    #[test]
    fn prefixes_of_globs_lose_no_repository() {
        let names = ["A/x", "a-b/x", "a/X/y", "ab", "b/é", "b/x", "c[1]"];
        let catalogue = Catalogue::new(
            names.into_iter().map(|name| Entry { name: name.into(), ..Entry::default() }),
        );
        for globs in
            ["a/*", "A/**", "a* a/x", "**/x", " b/é", "{a,b}/x", "?/x ab", r"c\[1\]", "[ab]/x"]
        {
            let globs: Vec<_> =
                globs.split_inclusive(' ').filter(|glob| *glob != " ").map(String::from).collect();
            let matcher = Globs::new(&globs).unwrap();
            let expected: Vec<_> =
                names.into_iter().filter(|name| matcher.is_match(name)).collect();
            let readable = catalogue.readable(&Rights::for_service(Scope::Search, &globs, &[]));
            let found: Vec<&str> = readable.names().unwrap().iter().map(|name| &**name).collect();
            assert!(!expected.is_empty() && found == expected, "{globs:?}: {found:?}");
        }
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
