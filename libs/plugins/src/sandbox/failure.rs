//! Failures of plugin calls.

use crate::{Limits, printable};
use std::fmt;
use wasmtime::{Trap, WasmBacktrace};

/// The cause of a failed call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// The call ran out of fuel.
    Fuel,
    /// The call timed out.
    Deadline,
    /// The call exceeded its memory limit.
    Memory,
    /// The call exceeded its table size limit.
    Table,
    /// The call overflowed its stack.
    Stack,
    /// The output was too large.
    Answer,
    /// The plugin used a capability that it was not granted.
    Capability,
    /// The plugin trapped, for example after a panic or an exception.
    Trap,
    /// The output violates the rules of the plugin's world.
    Invalid,
    /// The plugin was not called, because it is throttled or switched off.
    Budget,
}

/// A failed plugin call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The cause of the failure.
    pub cause: Cause,
    /// A human-readable, single-line message.
    pub message: String,
}

impl Cause {
    /// Returns the metric label value.
    pub fn name(self) -> &'static str {
        match self {
            Self::Fuel => "fuel",
            Self::Deadline => "deadline",
            Self::Memory => "memory",
            Self::Table => "table",
            Self::Stack => "stack",
            Self::Answer => "answer",
            Self::Capability => "capability",
            Self::Trap => "trap",
            Self::Invalid => "invalid",
            Self::Budget => "budget",
        }
    }
}

impl Failure {
    /// Creates a failure, reducing `message` to one printable line.
    pub fn new(cause: Cause, message: impl AsRef<str>) -> Self {
        Self { cause, message: printable(message.as_ref()) }
    }

    pub(super) fn of(error: &wasmtime::Error, limits: &Limits) -> Self {
        if let Some(own) = error.downcast_ref::<Self>() {
            return own.clone();
        }
        let root = error.root_cause().to_string();
        match error.downcast_ref::<Trap>() {
            Some(Trap::OutOfFuel) => Self::new(
                Cause::Fuel,
                format!("the plugin exceeded its fuel limit of {}", limits.fuel),
            ),
            Some(Trap::StackOverflow) => Self::new(
                Cause::Stack,
                format!("the plugin exceeded its stack limit of {} bytes", limits.stack_bytes),
            ),
            Some(_) => Self::new(Cause::Trap, root + &format_backtrace(error)),
            // Wasmtime's error type is private, so match on the message. A test covers the wording.
            None if root.starts_with("too much data is being copied") => Self::new(
                Cause::Answer,
                format!("the plugin passed more than {} bytes to the host", limits.answer_bytes),
            ),
            None => Self::new(Cause::Invalid, root),
        }
    }
}

/// Formats the three innermost stack frames, skipping Rust's panic machinery.
fn format_backtrace(error: &wasmtime::Error) -> String {
    let frames = error.downcast_ref::<WasmBacktrace>().map_or(&[][..], WasmBacktrace::frames);
    let names = frames.iter().filter_map(|it| it.func_name()).map(super::profile::readable);
    let is_own = |name: &String| {
        !["panic", "abort", "backtrace", "unwind"].iter().any(|it| name.contains(it))
    };
    names.filter(is_own).take(3).map(|name| format!(", in {name}")).collect()
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Failure {}
