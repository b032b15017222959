//! Starts server processes. [`roles`] connects one role to the configured backends and runs it until
//! shutdown. [`serve`] runs all roles in one process, on embedded backends.

pub mod roles;
pub mod serve;
