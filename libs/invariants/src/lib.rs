//! The system's invariants ([`Invariant`]), and the checks that the simulation, the drills and
//! running nodes share.
//!
//! There are checks for response metadata ([`Coverage`]), returned files ([`Model`]), manifests
//! ([`check_order`]), the object store ([`check_kept`]) and shard ownership ([`check_owned`]). They
//! do not reuse the product's own logic, because that is where the bug may be. Each caller runs the
//! checks that it has enough data for, and decides how to handle a [`Violation`].

mod coverage;
mod invariant;
mod manifests;
mod model;
mod ownership;
mod storage;

pub use coverage::{Coverage, Gap, Part};
pub use invariant::{Invariant, Violation};
pub use manifests::check_order;
pub use model::{Files, Model, check_pushed, distinct_files};
pub use ownership::{check_caught_up, check_owned, check_term};
pub use storage::{
    Arrival, check_boundary, check_kept, check_published, check_restored, check_retained,
};

#[cfg(test)]
mod tests;
