//! What must always hold ([`Invariant`]), and the checks that the simulation, the drills and running nodes share: of
//! what an answer says about itself ([`Coverage`]), of its files ([`Model`]), of manifests ([`check_order`]), of the
//! store ([`check_kept`]) and of ownership ([`check_owned`]). They use none of the product's own rules, which may be what
//! is wrong. Each caller runs those for which it sees enough, and decides what follows from a [`Violation`].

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
