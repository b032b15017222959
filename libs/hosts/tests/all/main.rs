//! The integration tests of `ax-hosts`.

#![cfg(test)]

mod reference;
mod rules;
