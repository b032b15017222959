//! Fuel profiler. It samples the stack at function entries and loop iterations, and attributes the
//! fuel used until the next sample to that stack.

use std::collections::BTreeMap;
use wasmtime::{AsContext, WasmBacktrace};

/// Number of samples after which the sampling interval roughly doubles.
const LOOKS_PER_STAGE: u64 = 20_000;

#[derive(Default)]
pub(super) struct Profile {
    stacks: BTreeMap<Vec<String>, u64>,
    /// The last sampled stack, and the fuel used before that sample.
    last: (Vec<String>, u64),
    num_chances: u64,
    num_looks: u64,
}

impl Profile {
    /// Samples the stack if a sample is due. `fuel_used` returns the fuel used by the call so far.
    pub(super) fn sample(&mut self, store: impl AsContext, fuel_used: impl FnOnce() -> u64) {
        self.num_chances += 1;
        // Use an odd interval, so that sampling does not alias with a loop of two or four calls.
        let every = (1 << (self.num_looks / LOOKS_PER_STAGE).min(30)) | 1;
        if self.num_chances.is_multiple_of(every) {
            self.num_looks += 1;
            let stack = WasmBacktrace::capture(store);
            let names = stack.frames().iter().rev().map(|frame| {
                frame
                    .func_name()
                    .map_or_else(|| format!("function {}", frame.func_index()), str::to_owned)
            });
            self.turn_to(names.collect(), fuel_used());
        }
    }

    fn turn_to(&mut self, stack: Vec<String>, used: u64) {
        let (before, used_before) = std::mem::replace(&mut self.last, (stack, used));
        *self.stacks.entry(before).or_default() += used.saturating_sub(used_before);
    }

    /// Returns the fuel per stack, given the total fuel `used` by the call.
    pub(super) fn finish(mut self, used: u64) -> BTreeMap<String, u64> {
        self.turn_to(Vec::new(), used);
        let mut folded = BTreeMap::new();
        for (stack, fuel) in self.stacks.into_iter().filter(|(_, fuel)| *fuel > 0) {
            let names: Vec<_> = stack.iter().map(|name| readable(name)).collect();
            let stack = if names.is_empty() { "(start)".to_owned() } else { names.join(";") };
            *folded.entry(stack).or_default() += fuel;
        }
        folded
    }
}

/// Demangles a function name.
pub(super) fn readable(name: &str) -> String {
    crate::printable(&format!("{:#}", rustc_demangle::demangle(name))).replace(';', ",")
}
