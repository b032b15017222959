//! Collects the trace contexts of the pushes that caused one piece of work.

use std::{
    collections::HashSet,
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
};

/// A set of distinct trace contexts. Stores the first few, and only counts the rest.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Causes {
    contexts: Vec<String>,
    /// Hashes of the contexts beyond [`Causes::MAX`].
    beyond: HashSet<u64>,
    hasher: BuildHasherDefault<DefaultHasher>,
}

impl Causes {
    /// Maximum number of contexts to store. A batch can contain thousands of pushes, which would
    /// make a trace unreadable.
    pub const MAX: usize = 32;

    /// Adds a `traceparent` unless it is already present.
    pub fn note(&mut self, context: &str) {
        // Search from the end, because the changes of one push are consecutive.
        if self.contexts.iter().rev().any(|known| known == context) {
            return;
        }
        if self.contexts.len() < Self::MAX {
            self.contexts.push(context.to_owned());
        } else {
            self.beyond.insert(self.hasher.hash_one(context));
        }
    }

    /// Returns the stored contexts, in insertion order.
    pub fn contexts(&self) -> &[String] {
        &self.contexts
    }

    /// Returns the number of contexts that were omitted.
    pub fn left_out(&self) -> usize {
        self.beyond.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_cause_once_and_a_bounded_number() {
        let mut causes = Causes::default();
        for round in 0..3 {
            for number in 0..Causes::MAX + 5 {
                causes.note(&format!("{number}"));
            }
            assert_eq!(causes.contexts().len(), Causes::MAX, "round {round}");
            assert_eq!(causes.left_out(), 5, "round {round}");
        }
        assert_eq!(causes.contexts()[..2], ["0", "1"]);
    }
}
