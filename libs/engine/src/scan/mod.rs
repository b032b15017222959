//! Scans bytes for literals. Both text search and symbol search use these routines.

pub(crate) mod literal;
pub(crate) mod probes;
pub(crate) mod stop_poller;
