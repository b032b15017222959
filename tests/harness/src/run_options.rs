//! The options of `tests/run.sh` that tests can read.

/// Returns `quick` in `make test`, and `full` in `tests/run.sh --full`, which the release checks run.
/// Use it for the number of seeds or the size of an input.
pub fn quick_or_full<T>(quick: T, full: T) -> T {
    if std::env::var_os("AX_FULL").is_some_and(|value| value == "1") { full } else { quick }
}

/// Returns the seed of this run: `AX_SEED`, which `tests/run.sh --seed` sets, or else 1.
pub fn seed() -> u64 {
    let seed = std::env::var_os("AX_SEED");
    seed.map_or(1, |text| text.to_string_lossy().parse().expect("AX_SEED must be a number"))
}

/// Returns `count` consecutive seeds, which start at 0 by default. Up to 100 of them differ from
/// those of a run with another [`seed`].
pub fn seeds(count: u64) -> std::ops::Range<u64> {
    let first = seed().wrapping_sub(1) % (1 << 48) * 100;
    first..first + count
}
