//! Name-based code navigation: definitions, references and the identifier at a position.
//!
//! A [`Snapshot`](crate::Snapshot) offers three lookups, which use only the index and the text:
//! - [`symbols`](crate::Snapshot::symbols) lists definitions by exact name or by pattern.
//! - [`place`](crate::Snapshot::place) returns the identifier at a line and column, and the file's
//!   imports.
//! - [`references`](crate::Snapshot::references) lists whole-word occurrences of a name in code.
//!
//! Lookups compare names and ignore types. If two methods have the same name, both are returned,
//! with the more likely one first (see [`Origin::distance`]). `ax-resolve` builds on these
//! lookups to tell such symbols apart.

mod definition_filter;
mod imports;
mod lazy_sort;
mod name_class;
mod name_matcher;
mod name_search;
mod place;
mod position;
mod proximity;
mod references;
mod symbol_query;
mod symbols;

pub use name_class::NameClass;
pub use place::{NameAtPosition, PlaceQuery};
pub use proximity::{Distance, Nearby, Origin};
pub use references::{FileReferences, Occurrence, ReferenceQuery, References};
pub use symbol_query::{SymbolName, SymbolQuery};
pub use symbols::{FoundSymbols, Symbol};

use crate::{segment::docs::flag, snapshot::LiveSegment};

/// Maximum length of a symbol name that can be looked up.
pub const MAX_NAME_BYTES: usize = 512;

/// The document metadata needed to order results, borrowed from the segment.
struct Facts<'a> {
    repo: &'a str,
    path: &'a str,
    language: &'a str,
    /// Ranking penalty for test, vendored and generated files.
    penalty: u8,
}

fn facts(part: &LiveSegment, doc: u32) -> Facts<'_> {
    let docs = &part.segment.docs;
    let (flags, _) = docs.prior_facts(doc);
    let count = |bit: u8| u8::from(flags & bit != 0);
    Facts {
        repo: docs.strings.repos.get(docs.repo(doc) as usize).map_or("", String::as_str),
        path: std::str::from_utf8(part.segment.keys.path(docs.key(doc))).unwrap_or_default(),
        language: docs.strings.language(docs.language(doc)),
        penalty: count(flag::TEST) + 2 * count(flag::VENDORED) + 2 * count(flag::GENERATED),
    }
}

impl Facts<'_> {
    fn nearby<'f>(&'f self, container: Option<&'f str>, on_branch: bool) -> Nearby<'f> {
        let Self { repo, path, language, .. } = *self;
        Nearby { repo, path, language, container, on_branch }
    }
}

/// Returns a predicate that checks whether a document is on the origin's branch. It is always true
/// if the origin has no branch.
fn is_on<'p>(
    part: &'p LiveSegment,
    scorer: &proximity::ProximityScorer<'p>,
) -> impl FnMut(u32) -> bool + 'p {
    let branch = scorer.origin().branch.as_str();
    let mut shows =
        part.repositories.on_matching_branch(&part.segment.docs, move |name| name == branch);
    move |doc| branch.is_empty() || shows(doc)
}

/// Returns a predicate that checks whether [`Origin::one_branch`] allows a document.
fn is_allowed<'p>(part: &'p LiveSegment, origin: &'p Origin) -> impl FnMut(u32) -> bool + 'p {
    let mut branches = origin.one_branch.then(|| (part.shows(&origin.branch), part.shows("")));
    move |doc| match &mut branches {
        None => true,
        Some((on_branch, _)) if facts(part, doc).repo == origin.repo => on_branch(doc),
        Some((_, on_default)) => on_default(doc),
    }
}
