//! The search engine for one shard: builds, searches and merges segments.
//!
//! A [`SegmentBuilder`] writes changes to an immutable file called a segment. A [`Snapshot`]
//! searches the segments in a manifest: the trigram index selects candidate documents, which are
//! then verified against their text. [`merge()`] combines several segments into one. This crate
//! does no network I/O: `ax-changes`, `ax-store` and the services read changes, transfer files and
//! publish manifests. A segment that is only partly on disk is read through a [`Pager`].

mod analysers;
mod builder;
mod error;
mod grams;
mod layout;
mod merge;
mod navigate;
mod rank;
mod scan;
mod scheduling;
mod search;
mod segment;
mod snapshot;
mod symbols;
mod types;
mod util;
mod words;

pub use analysers::{AnalysedFile, Analyser, Analysers};
pub use ax_syntax::RULES_VERSION;
pub use builder::{SegmentBuilder, reuse::KnownSegment};
pub use error::EngineError;
pub use layout::on_demand::Pager;
pub use merge::{
    MergePolicy, convert, merge, merge_provisional, merge_with_reuse, plan_expunging, plan_merges,
    plan_settling,
};
pub use navigate::{
    Distance, FileReferences, FoundSymbols, NameAtPosition, NameClass, Nearby, Occurrence, Origin,
    PlaceQuery, ReferenceQuery, References, Symbol, SymbolName, SymbolQuery,
};
pub use rank::file_role::is_test_path;
pub use search::{
    file_search::{FileSearch, UnindexedHit},
    history::{CommitMatcher, CommitPrefilter, CommitSource, HistoryOutcome, Trigrams},
    repository_filters::WantedRepositories,
    structure::structural_pattern,
    unindexed::matching_lines,
    validate::check_names,
};
pub use segment::{Segment, StoredText, repositories::repository_to_proto};
pub use snapshot::{
    Snapshot,
    browse::{FolderQuery, FoundPath, Letters},
    each_definition::DefinedName,
    mask::Mask,
};
pub use types::{
    BuildOptions, BuiltSegment, Doc, Extraction, FileHit, FileView, GroupBy, GroupCount, LiveDoc,
    LongSearchCallback, Result, SearchOptions, SearchOutcome, SkippedDoc, Stats, Stop, Texts,
    UnindexedFile,
    explain::{ExplainedSegment, Explanation, PlannedPattern, Signal, Step},
    lines::{LineHit, Lines, unpack_lines},
    ranking_parameters::{Parameter, ParameterError, RankingParameters},
};
pub use util::{
    name_trigrams::NameTrigrams,
    prefetch::{prefetch, prefetching},
};
