//! Why a call has no output.

use crate::{Limits, printable};
use std::fmt;
use wasmtime::{Trap, WasmBacktrace};

/// The kinds of failures.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// It used all its fuel.
    Fuel,
    /// It used all its time.
    Deadline,
    /// It wanted more memory.
    Memory,
    /// It wanted larger tables.
    Table,
    /// It used all its stack.
    Stack,
    /// It returned too much.
    Answer,
    /// It used a capability without the grant.
    Capability,
    /// It trapped, as after a panic or an exception.
    Trap,
    /// What it returned is against the rules of its world.
    Invalid,
    /// It was not called, because it is throttled or switched off.
    Budget,
}

/// A call without an output.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// Its kind.
    pub cause: Cause,
    /// For people, on one line.
    pub message: String,
}

impl Cause {
    /// The label in metrics.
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
    /// A failure with this message.
    pub fn new(cause: Cause, message: impl AsRef<str>) -> Self {
        Self { cause, message: printable(message.as_ref()) }
    }

    pub(super) fn of(error: &wasmtime::Error, limits: &Limits) -> Self {
        if let Some(own) = error.downcast_ref::<Self>() {
            return own.clone();
        }
        let root = error.root_cause().to_string();
        match error.downcast_ref::<Trap>() {
            Some(Trap::OutOfFuel) => {
                Self::new(Cause::Fuel, format!("it used all of its {} fuel", limits.fuel))
            }
            Some(Trap::StackOverflow) => Self::new(
                Cause::Stack,
                format!("it used all of its {} bytes of stack", limits.stack_bytes),
            ),
            Some(_) => Self::new(Cause::Trap, root + &functions_of(error)),
            // The type of this error is private. A test has its text.
            None if root.starts_with("too much data is being copied") => Self::new(
                Cause::Answer,
                format!("it handed over more than {} bytes", limits.answer_bytes),
            ),
            None => Self::new(Cause::Invalid, root),
        }
    }
}

/// The innermost functions, without those by which Rust panics.
fn functions_of(error: &wasmtime::Error) -> String {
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
