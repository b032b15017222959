//! What must always hold ([`Invariant`]), and the checks that the simulation, the drills and running nodes share: of
//! what an answer says about itself ([`Coverage`]), of its files ([`Model`]), and of manifests ([`check_order`]). They
//! use none of the product's own rules, which may be what is wrong. What follows from a [`Violation`] is left to the
//! caller.

mod coverage;
mod invariant;
mod manifests;
mod model;

pub use coverage::{Coverage, Gap, Part};
pub use invariant::{Invariant, Violation};
pub use manifests::check_order;
pub use model::{Files, Model, check_pushed, distinct_files};

#[cfg(test)]
mod tests;
