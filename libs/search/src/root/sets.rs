//! Named sets of repositories. The root replaces `set:NAME` with a `repo:` filter, so leaves do not
//! know about sets, and their result caches notice a changed set.
//!
//! A set's name and globs can reveal repositories. A restricted reader therefore sees a set only if
//! it has a member that they may read, and the replacement must not appear in a response.

use crate::{
    query_parsing,
    root::{ResolvedSearch, Root},
};
use ax_cluster::Rows;
use ax_model::{Code, CodedError};
use ax_proto::{access::RepositorySet, search::Summary};
use ax_query::{Atom, Matcher, Query};
use ax_telemetry::blocking;
use futures::future::BoxFuture;
use quick_cache::sync::Cache;
use std::{
    sync::{Arc, LazyLock},
    time::Instant,
};

/// Maximum number of `set:` filters in a query. Each is replaced with a copy of the set's globs.
const MAX_FILTERS: usize = 16;

/// Compiled matchers, keyed by their globs.
static MATCHERS: LazyLock<Cache<Vec<String>, Arc<Matcher>>> = LazyLock::new(|| Cache::new(256));

/// A query whose sets have been replaced.
pub struct Expanded {
    /// The query, with `repo:` filters instead of sets.
    pub query: Arc<Query>,
    /// The text that `query` was parsed from.
    pub(crate) text: String,
    replacements: Vec<Replacement>,
}

/// A search as the caller wrote it, before its sets were replaced.
#[derive(Debug)]
pub(crate) struct Unexpanded {
    query: Arc<Query>,
    text: Arc<str>,
    replacements: Vec<Replacement>,
}

#[derive(Debug)]
struct Replacement {
    name: String,
    /// The `repo:` filter in canonical form.
    filter: String,
}

/// The sets of repositories that one caller can see.
pub struct Sets<'a> {
    root: &'a Root,
}

impl<'r> Sets<'r> {
    /// Uses the permissions of `root`, and records gaps in it.
    pub fn new(root: &'r Root) -> Self {
        Self { root }
    }

    /// Returns the sets that the caller may use, sorted by name. Do not show their globs to a
    /// restricted reader.
    pub async fn sets(&self) -> Result<Vec<RepositorySet>, CodedError> {
        let (root, rows) = (self.root.clone(), self.set_rows()?);
        if rows.is_empty() {
            return Ok(Vec::new());
        }
        let listing = blocking(move || {
            let visible = rows.values().filter(|set| Sets::new(&root).is_set_visible(set));
            visible.cloned().collect::<Vec<_>>()
        });
        Ok(listing.await?)
    }

    /// Returns a set and the registered members that the caller may read, sorted by name. Returns
    /// `None` if there is no such set, or if the caller may not use it.
    pub async fn set_with_members(
        &self,
        name: &str,
    ) -> Result<Option<(RepositorySet, Vec<String>)>, CodedError> {
        let Some(set) = self.set_rows()?.get(name).cloned() else { return Ok(None) };
        let root = self.root.clone();
        let found = blocking(move || {
            let members = Sets::new(&root).readable_members(&set, usize::MAX);
            Sets::new(&root).is_set_visible(&set).then_some((set, members))
        });
        Ok(found.await?)
    }

    /// Replaces the sets in a search. Returns other searches unchanged.
    pub(crate) async fn expand_search(
        &self,
        search: ResolvedSearch,
    ) -> Result<ResolvedSearch, CodedError> {
        let Some(expanded) = self.expand_sets(&search.query, search.deadline).await? else {
            return Ok(search);
        };
        let Expanded { query, text, replacements } = expanded;
        let written =
            Unexpanded { query: search.query.clone(), text: search.text.clone(), replacements };
        let unexpanded = Some(Arc::new(written));
        Ok(ResolvedSearch { query, text: text.into(), unexpanded, ..search })
    }

    /// Replaces the sets in a query. Returns `None` if it has none.
    pub fn expand_sets<'a>(
        &'a self,
        query: &'a Arc<Query>,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<Option<Expanded>, CodedError>> {
        Box::pin(async move {
            match query.set_names().len() {
                0 => return Ok(None),
                1..=MAX_FILTERS => {}
                _ => return Err(too_large()),
            }
            let (root, query) = (self.root.clone(), query.clone());
            let (text, replacements) =
                blocking(move || Sets::new(&root).replace_sets(&query)).await??;
            // Parse the text as a leaf would, to apply the limits here. An error's span would refer to
            // text that the caller has not written.
            let query = query_parsing::parse(&text, deadline).await.map_err(|fault| {
                if fault.code == Code::QueryDeadline { fault } else { too_large() }
            })?;
            Ok(Some(Expanded { query, text, replacements }))
        })
    }

    fn replace_sets(&self, query: &Query) -> Result<(String, Vec<Replacement>), CodedError> {
        let rows = self.set_rows()?;
        let (mut expanded, mut replacements) = (query.clone(), Vec::new());
        for name in query.set_names() {
            let set = rows.get(name).filter(|set| self.is_set_visible(set));
            let members = set.and_then(compile).ok_or_else(|| unknown_set(name))?;
            expanded = expanded.with_set(name, &members);
            let filter = Atom::Repo(Matcher::clone(&members)).to_string();
            replacements.push(Replacement { name: name.to_owned(), filter });
        }
        Ok((expanded.to_string(), replacements))
    }

    fn set_rows(&self) -> Result<Rows<RepositorySet>, CodedError> {
        match self.root.cluster() {
            None => Ok(Rows::default()),
            Some(view) if view.sets.is_loaded() => Ok(view.sets.rows()),
            Some(_) => Err(CodedError::new(
                Code::CoordinationUnavailable,
                "this node has not loaded the repository sets yet",
            )),
        }
    }

    fn is_set_visible(&self, set: &RepositorySet) -> bool {
        !set.removed
            && (self.root.num_readable().is_none() || !self.readable_members(set, 1).is_empty())
    }

    fn readable_members(&self, set: &RepositorySet, limit: usize) -> Vec<String> {
        let (Some(view), Some(matcher)) = (self.root.cluster(), compile(set)) else {
            return Vec::new();
        };
        let registrations = view.registrations.rows();
        let readable = self.root.readable_registrations(&registrations, "");
        let members =
            readable.filter(|repo| !repo.removed && matcher.is_match(repo.name.as_bytes()));
        members.take(limit).map(|repo| repo.name.clone()).collect()
    }
}

impl ResolvedSearch {
    /// Returns the query with its `set:` filters, for suggestions.
    pub(crate) fn written_query(&self) -> &Query {
        match &self.unexpanded {
            Some(written) => &written.query,
            None => &self.query,
        }
    }

    /// Returns the text with its `set:` filters, for the query log and for plugins.
    pub(crate) fn written_text(&self) -> &str {
        match &self.unexpanded {
            Some(written) => &written.text,
            None => &self.text,
        }
    }

    /// Puts the `set:` filters back into the conditions that `explain` reports.
    pub(crate) fn restore_set_names(&self, summary: &mut Summary) {
        let Some(written) = &self.unexpanded else { return };
        let segments = summary.explanation.iter_mut().flat_map(|plan| &mut plan.segments);
        for step in segments.flat_map(|segment| &mut segment.steps) {
            for Replacement { name, filter } in &written.replacements {
                step.condition = step.condition.replace(filter.as_str(), &format!("set:{name}"));
            }
        }
    }
}

fn compile(set: &RepositorySet) -> Option<Arc<Matcher>> {
    if let Some(matcher) = MATCHERS.get(&set.repositories) {
        return Some(matcher);
    }
    let matcher = Arc::new(Matcher::any_glob(&set.repositories)?);
    MATCHERS.insert(set.repositories.clone(), matcher.clone());
    Some(matcher)
}

fn unknown_set(name: &str) -> CodedError {
    CodedError::new(Code::QueryBadValue, format!("unknown repository set `{name}`"))
        .in_field("q")
        .hint("run `ax sets` to list the sets; to search for the text, put it in quotes")
}

fn too_large() -> CodedError {
    CodedError::new(Code::QueryTooLarge, "the query's repository sets are too many or too large")
        .in_field("q")
        .hint("use fewer set: filters")
}
