//! Rewrites segments beside indexing: merges small ones, expunges dead documents from large ones, and parses files that
//! were published without their definitions.
//!
//! | in this order | |
//! |---|---|
//! | [`scheduler`] | with each new manifest, starts what is due: a merge or an expunging, and beside it one parsing |
//! | [`plan`] | decides for it which segments to merge or to parse, without IO |
//! | [`analysis`] | tells it which segments other analysers than today's have seen |
//! | [`retry_backoff`] | leaves out segments on which work failed lately |
//! | [`merge`], [`expunge`] | do the work: open the segments, write new ones, upload them |
//! | [`scratch`] | the local folder for all that, cleaned after each publication |
//!
//! Only the worker publishes the outcome ([`put_in_place`]), so that a shard has one writer. After a crash before
//! that, the uploads are orphans, which the collector removes, and the work is done again.

mod analysis;
mod expunge;
#[cfg(test)]
mod fixtures;
mod merge;
mod plan;
mod retry_backoff;
mod scheduler;
mod scratch;

#[cfg(test)]
pub(crate) use fixtures::{entry, manifest};
pub(crate) use merge::{Merged, Rewriter, put_in_place};
pub(crate) use scheduler::Scheduler;
pub(crate) use scratch::Scratch;
