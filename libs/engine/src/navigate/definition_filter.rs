//! Filters the definitions in one segment by a query's conditions other than the symbol name.

use super::{SymbolName, SymbolQuery};
use crate::{
    Result, Stop,
    builder::languages,
    scan::stop_poller::StopPoller,
    search::{finder::FinderCache, path_filter::PathFilter},
    snapshot::LiveSegment,
    symbols::{DefinitionLocation, StoredName},
    util::bit_set::BitSet,
};
use std::{cell::Cell, sync::Arc};

/// The conditions of a query, prepared for one segment.
pub(super) struct DefinitionFilter<'a, 'q> {
    pub(super) part: &'a LiveSegment,
    /// Whether each symbol kind passes, indexed by kind number; `None` if all pass.
    kinds: Option<Vec<bool>>,
    /// Whether each repository passes; `None` if all pass.
    repos: Option<Vec<bool>>,
    /// Whether each language passes; `None` if all pass.
    languages: Option<Vec<bool>>,
    /// The documents that pass all conditions that could be resolved from the index.
    docs: Arc<BitSet>,
    /// Path filters that cannot use the index. They are evaluated for each definition.
    paths: Vec<&'q PathFilter>,
    /// True if there are no conditions, so every live definition passes.
    all: bool,
    stop: &'q Stop,
}

impl<'a, 'q> DefinitionFilter<'a, 'q> {
    /// Prepares the filter for one segment. `files` holds the query's compiled path filters.
    pub(super) fn new(
        part: &'a LiveSegment,
        query: &SymbolQuery<'_>,
        files: &'q [PathFilter],
        stop: &'q Stop,
    ) -> Result<Self> {
        let strings = &part.segment.docs.strings;
        let kinds = query.kinds.as_ref().map(|kinds| {
            let is_wanted = |name: &String| kinds.iter().any(|kind| kind.as_str() == name);
            strings.symbol_kinds.iter().map(is_wanted).collect()
        });
        let repos: Option<Vec<bool>> = query.restricts_repositories().then(|| {
            let is_wanted = |name: &String| {
                !stop.is_due()
                    && query.wants_repository(name, part.repositories.repo_metadata(name))
            };
            strings.repos.iter().map(is_wanted).collect()
        });
        let languages: Option<Vec<bool>> = (!query.languages.is_empty()).then(|| {
            let is_wanted = |name: &String| {
                query.languages.iter().all(|wanted| languages::counts_as(name, wanted))
            };
            strings.languages.iter().map(is_wanted).collect()
        });
        let (mut docs, mut paths) = (Arc::clone(&part.live), Vec::new());
        for file in files {
            match file.look_up(part, &docs, stop)? {
                Some(found) => docs = Arc::new(found),
                None => paths.push(file),
            }
        }
        let in_docs = &part.segment.docs;
        // Checking every document is cheap relative to a symbol scan, but not to an exact lookup.
        if let SymbolName::Matching(_) = query.name {
            if let Some(repos) = &repos {
                Arc::make_mut(&mut docs).retain(|doc| is(repos, in_docs.repo(doc)));
            }
            if let Some(languages) = &languages {
                Arc::make_mut(&mut docs).retain(|doc| is(languages, in_docs.language(doc)));
            }
        }
        let all = kinds.is_none() && repos.is_none() && languages.is_none() && files.is_empty();
        Ok(Self { part, kinds, repos, languages, docs, paths, all, stop })
    }

    /// Returns true if no document passes.
    pub(super) fn is_nothing(&self) -> bool {
        self.docs.is_empty()
    }

    /// Returns the segment that this filter applies to.
    pub(super) fn part(&self) -> &'a LiveSegment {
        self.part
    }

    /// Calls `ask` with a checker for the calling thread.
    pub(super) fn with_checker<T>(
        &self,
        ask: impl FnOnce(&mut DefinitionChecker<'_, '_, 'q>) -> T,
    ) -> T {
        let late = Cell::new(false);
        let stop = || {
            late.set(self.stop.is_due());
            late.get()
        };
        let caches = self.paths.iter().map(|_| FinderCache::default()).collect();
        ask(&mut DefinitionChecker {
            filter: self,
            poller: StopPoller::new(&stop),
            late: &late,
            caches,
        })
    }
}

/// Checks definitions on one thread.
pub(super) struct DefinitionChecker<'w, 'a, 'q> {
    filter: &'w DefinitionFilter<'a, 'q>,
    poller: StopPoller<'w>,
    /// Set when the search has to stop.
    late: &'w Cell<bool>,
    caches: Vec<FinderCache>,
}

impl DefinitionChecker<'_, '_, '_> {
    /// Checks whether a definition passes. Returns false if the search has to stop.
    pub(super) fn is_wanted(&mut self, place: &DefinitionLocation) -> bool {
        let Self { filter, poller, late, caches } = self;
        let DefinitionFilter { part, kinds, repos, languages, docs, paths, .. } = filter;
        let of = |all: &Option<Vec<bool>>, number: u32| {
            all.as_ref().is_none_or(|wanted| is(wanted, number))
        };
        let in_docs = &part.segment.docs;
        let path = || part.segment.keys.path(in_docs.key(place.doc));
        !late.get()
            && docs.has(place.doc)
            && of(kinds, place.kind)
            && of(repos, in_docs.repo(place.doc))
            && of(languages, in_docs.language(place.doc))
            && paths
                .iter()
                .zip(caches)
                .all(|(filter, cache)| filter.is_match(cache, path(), poller))
    }

    /// Checks whether any definition of a name passes. Reads nothing if there are no conditions.
    pub(super) fn has_any(&mut self, named: &StoredName<'_>) -> Result<bool> {
        if self.filter.all {
            return Ok(true);
        }
        let mut any = false;
        named.each_place(|place| any = any || self.is_wanted(&place))?;
        Ok(any)
    }
}

fn is(wanted: &[bool], number: u32) -> bool {
    wanted.get(number as usize).copied().unwrap_or(false)
}
