//! Finds out where fuel goes. The stack is looked at where a function or a turn of a loop begins, and gets the fuel that
//! is used until the next look.

use super::imports::Host;
use std::collections::BTreeMap;
use wasmtime::{StoreContextMut, WasmBacktrace};

/// After so many looks, every second one is left out; and so on.
const LOOKS_PER_STAGE: u64 = 20_000;

#[derive(Default)]
pub(super) struct Profile {
    stacks: BTreeMap<Vec<String>, u64>,
    /// The stack at the last look, and the fuel that was used before it.
    last: (Vec<String>, u64),
    num_chances: u64,
    num_looks: u64,
}

impl Profile {
    fn turn_to(&mut self, stack: Vec<String>, used: u64) {
        let (before, used_before) = std::mem::replace(&mut self.last, (stack, used));
        *self.stacks.entry(before).or_default() += used.saturating_sub(used_before);
    }

    /// The stacks of a call that has used this fuel.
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

/// Looks at the stack, if the call is profiled.
pub(super) fn sample(store: &mut StoreContextMut<'_, Host>) {
    let Some(mut profile) = store.data_mut().profile.take() else { return };
    profile.num_chances += 1;
    // Odd, so that it does not keep step with a loop of two or four calls.
    let every = (1 << (profile.num_looks / LOOKS_PER_STAGE).min(30)) | 1;
    if profile.num_chances.is_multiple_of(every) {
        profile.num_looks += 1;
        let stack = WasmBacktrace::capture(&*store);
        let names = stack.frames().iter().rev().map(|frame| {
            frame
                .func_name()
                .map_or_else(|| format!("function {}", frame.func_index()), str::to_owned)
        });
        profile.turn_to(names.collect(), super::imports::fuel_used(store));
    }
    store.data_mut().profile = Some(profile);
}

/// A function's name as its author wrote it.
pub(super) fn readable(name: &str) -> String {
    crate::printable(&format!("{:#}", rustc_demangle::demangle(name))).replace(';', ",")
}
