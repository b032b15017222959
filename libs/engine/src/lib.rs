//! The search engine for one shard: builds, searches and merges segments.
//!
//! A [`SegmentBuilder`] writes changes to an immutable file called a segment. A [`Snapshot`]
//! searches the segments in a manifest: the trigram index selects candidate documents, which are
//! then verified against their text. [`merge()`] combines several segments into one. This crate
//! does no network I/O: `ax-changes`, `ax-store` and the services read changes, transfer files and
//! publish manifests.

mod activity;
mod analysers;
mod bit_set;
mod blocks;
mod browse;
mod builder;
mod cores;
mod current_repositories;
mod definitions;
mod docs;
mod each_definition;
mod error;
mod explain;
mod findings;
mod format;
mod grams;
mod kept;
mod keys;
mod languages;
mod leb128;
mod lines;
mod mask;
mod merge;
mod mmap;
mod navigate;
mod path;
mod prefetch;
mod priority;
mod rank;
mod ranking_parameters;
mod repositories;
mod reuse;
mod search;
mod sections;
mod segment;
mod snapshot;
mod symbols;
mod syntax_ranges;
mod types;
mod words;

pub use analysers::{AnalysedFile, Analyser, Analysers};
pub use browse::{FolderQuery, FoundPath, Letters};
pub use builder::SegmentBuilder;
pub use each_definition::DefinedName;
pub use error::EngineError;
pub use explain::{ExplainedSegment, Explanation, PlannedPattern, Signal, Step};
pub use languages::check_names;
pub use lines::{LineHit, Lines, unpack_lines};
pub use mask::Mask;
pub use merge::{
    MergePolicy, convert, merge, merge_knowing, plan_expunging, plan_merges, plan_settling,
};
pub use navigate::{
    Distance, FileReferences, FoundSymbols, NameAtPosition, NameClass, Nearby, Occurrence, Origin,
    PlaceQuery, ReferenceQuery, References, Symbol, SymbolName, SymbolQuery,
};
pub use prefetch::{announced, prefetch};
pub use ranking_parameters::{Parameter, ParameterError, RankingParameters};
pub use repositories::repository_to_proto;
pub use reuse::KnownSegment;
pub use search::unindexed::matching_lines;
pub use segment::{Segment, StoredText};
pub use snapshot::Snapshot;
pub use types::{
    BuildOptions, BuiltSegment, Doc, Extraction, FileHit, FileView, GroupBy, GroupCount, LiveDoc,
    LongSearchCallback, Result, SearchOptions, SearchOutcome, SkippedDoc, Stats, Stop, Texts,
};
