//! Shares the CPU cores between searches and background work.

pub(crate) mod activity;
pub(crate) mod cores;
pub(crate) mod priority;
