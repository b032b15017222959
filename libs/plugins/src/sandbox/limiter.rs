//! Bounds the memories and tables of an instance together. Wasmtime's own limiter bounds each alone.

use super::{Cause, Failure};
use crate::Limits;
use wasmtime::ResourceLimiter;

/// An interpreter is some dozen modules, which share one memory.
const MAX_INSTANCES: usize = 200;
/// Each takes 4 GiB of addresses.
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
            "elements of tables",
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

/// Ends the call, where a mere refusal would end in a trap that names no cause.
fn grow(sum: &mut u64, more: usize, most: u64, cause: Cause, what: &str) -> wasmtime::Result<bool> {
    if sum.saturating_add(more as u64) > most {
        return Err(Failure::new(cause, format!("it wanted more than {most} {what}")).into());
    }
    *sum += more as u64;
    Ok(true)
}
