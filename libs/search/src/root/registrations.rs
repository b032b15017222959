//! Finds the registrations that concern a request, without visiting all others.

use super::Root;
use ax_cluster::{Registration, Rows};
use ax_engine::{NameTrigrams, WantedRepositories};
use ax_query::Query;
use parking_lot::Mutex;
use std::{
    collections::BTreeMap,
    ops::Bound,
    sync::{Arc, Weak},
};

/// With fewer registrations, testing every name is quicker than keeping an index up to date.
const MIN_INDEXED: usize = 1_000;

/// The names of the registrations, indexed when a `repo:` filter first needs them.
#[derive(Default)]
pub(super) struct RegisteredNames(Mutex<Option<Index>>);

struct Index {
    /// A table gives its rows a new address when they change.
    rows: Weak<BTreeMap<String, Registration>>,
    names: Vec<String>,
    trigrams: NameTrigrams,
}

impl RegisteredNames {
    fn like<'a>(
        &self,
        rows: &'a Rows<Registration>,
        wanted: &WantedRepositories,
    ) -> Vec<&'a Registration> {
        let mut index = self.0.lock();
        index.take_if(|index| index.rows.as_ptr() != Arc::as_ptr(rows));
        let index = index.get_or_insert_with(|| Index {
            rows: Arc::downgrade(rows),
            names: rows.keys().cloned().collect(),
            trigrams: NameTrigrams::new(&mut rows.keys().map(String::as_str)),
        });
        wanted
            .among(&index.trigrams)
            .into_iter()
            .filter_map(|at| rows.get(&index.names[at as usize]))
            .collect()
    }
}

impl Root {
    /// Iterates over the registrations after `after` that the caller may read, in the order of their names.
    pub fn readable_registrations<'a>(
        &'a self,
        rows: &'a BTreeMap<String, Registration>,
        after: &str,
    ) -> Box<dyn Iterator<Item = &'a Registration> + 'a> {
        if let Some(names) = self.visibility.readable.names() {
            let later = &names[names.partition_point(|name| **name <= *after)..];
            return Box::new(later.iter().filter_map(|name| rows.get(&**name)));
        }
        let later = rows.range::<str, _>((Bound::Excluded(after), Bound::Unbounded));
        Box::new(
            later.filter(|(name, _)| self.may_read(name)).map(|(_, registration)| registration),
        )
    }

    /// Iterates over the readable registrations that the `repo:` filters of `query` allow, in the order of their
    /// names.
    pub(crate) fn searched_registrations<'a>(
        &'a self,
        rows: &'a Rows<Registration>,
        query: &'a Query,
    ) -> impl Iterator<Item = &'a Registration> {
        let is_worthwhile = rows.len() >= MIN_INDEXED && self.visibility.readable.names().is_none();
        let candidates: Box<dyn Iterator<Item = &Registration>> =
            match is_worthwhile.then(|| WantedRepositories::of(query)).flatten() {
                Some(wanted) => {
                    let similar = self.inner.registered_names.like(rows, &wanted);
                    Box::new(similar.into_iter().filter(|row| self.may_read(&row.name)))
                }
                None => self.readable_registrations(rows, ""),
            };
        candidates.filter(|row| query.expr.may_match_repository(&row.name))
    }
}
