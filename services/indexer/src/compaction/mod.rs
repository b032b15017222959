//! Rewrites segments in the background during indexing: merges small ones, expunges dead documents
//! from large ones, and parses files that were published without their definitions.
//!
//! | module | purpose |
//! |---|---|
//! | [`scheduler`] | starts due work after each new manifest: one merge or expunge job, and one parse job in parallel |
//! | [`plan`] | chooses the segments to merge or parse, without I/O |
//! | [`imports`] | chooses the provisional segments of an import to rewrite, without I/O |
//! | [`work`] | tracks the running job and the failures of one kind of work |
//! | [`analysis`] | finds the segments that the current analysers have not processed |
//! | [`rules`] | finds the segments whose definitions come from older extraction rules |
//! | [`removals`] | limits how often repository removals trigger a check for dead documents |
//! | [`retry_backoff`] | skips segments on which work recently failed |
//! | [`merge`], [`expunge`] | open the segments, write new ones, and upload them |
//! | [`scratch`] | manages the local working directory, which is cleaned after each publish |
//!
//! Only the worker publishes the result ([`put_in_place`]), so each shard has a single writer.
//! After a crash before that step, the collector removes the orphaned uploads and the work is
//! repeated.

mod analysis;
mod expunge;
#[cfg(test)]
mod fixtures;
mod imports;
mod merge;
mod plan;
mod removals;
mod retry_backoff;
mod rules;
mod scheduler;
mod scratch;
mod work;

#[cfg(test)]
pub(crate) use fixtures::{entry, manifest};
pub(crate) use merge::{Merged, Rewriter, put_in_place};
pub(crate) use rules::outdated_bytes;
pub(crate) use scheduler::Scheduler;
pub(crate) use scratch::Scratch;
