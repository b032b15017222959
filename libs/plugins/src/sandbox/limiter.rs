//! Limits the total size of an instance's memories and tables. Wasmtime's built-in limiter only
//! limits each one individually.

use super::{Cause, Failure};
use crate::Limits;
use wasmtime::ResourceLimiter;

/// Maximum number of core instances. An interpreter has dozens of modules that share one memory.
const MAX_INSTANCES: usize = 200;
/// Maximum number of memories. Each reserves 4 GiB of address space.
const MAX_MEMORIES: usize = 8;
const MAX_TABLES: usize = 200;

pub(super) struct Limiter {
    limits: Limits,
    pub(super) memory_bytes: u64,
    table_elements: u64,
}

impl Limiter {
    pub(super) fn new(limits: Limits) -> Self {
        Self { limits, memory_bytes: 0, table_elements: 0 }
    }
}

impl ResourceLimiter for Limiter {
    fn memory_growing(
        &mut self,
        from: usize,
        to: usize,
        _: Option<usize>,
    ) -> wasmtime::Result<bool> {
        grow(
            &mut self.memory_bytes,
            to - from,
            self.limits.memory_bytes,
            Cause::Memory,
            "bytes of memory",
        )
    }

    fn table_growing(
        &mut self,
        from: usize,
        to: usize,
        _: Option<usize>,
    ) -> wasmtime::Result<bool> {
        grow(
            &mut self.table_elements,
            to - from,
            self.limits.table_elements,
            Cause::Table,
            "table elements",
        )
    }

    fn instances(&self) -> usize {
        MAX_INSTANCES
    }

    fn tables(&self) -> usize {
        MAX_TABLES
    }

    fn memories(&self) -> usize {
        MAX_MEMORIES
    }
}

/// Adds `more` to `sum`, or aborts the call if that would exceed `most`. Merely denying the growth
/// would lead to a trap with no clear cause.
fn grow(sum: &mut u64, more: usize, most: u64, cause: Cause, what: &str) -> wasmtime::Result<bool> {
    if sum.saturating_add(more as u64) > most {
        return Err(Failure::new(
            cause,
            format!("the plugin tried to allocate more than {most} {what}"),
        )
        .into());
    }
    *sum += more as u64;
    Ok(true)
}
