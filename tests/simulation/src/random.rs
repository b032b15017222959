//! The scenario's draws from the seed.

use parking_lot::Mutex;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::{ops::RangeInclusive, time::Duration};

static RANDOM: Mutex<Option<ChaCha8Rng>> = Mutex::new(None);

pub fn start(seed: u64) {
    *RANDOM.lock() = Some(ChaCha8Rng::seed_from_u64(seed));
}

pub fn number(range: RangeInclusive<u64>) -> u64 {
    RANDOM.lock().as_mut().expect("the simulation has started").random_range(range)
}

pub fn millis(range: RangeInclusive<u64>) -> Duration {
    Duration::from_millis(number(range))
}

pub fn chance(percent: u64) -> bool {
    percent > 0 && number(1..=100) <= percent
}

/// A place in a list that is not empty.
pub fn index(len: usize) -> usize {
    number(0..=len as u64 - 1) as usize
}

/// One of at least one.
pub fn pick<T: Clone>(items: &[T]) -> T {
    items[index(items.len())].clone()
}

/// Flips a bit, or cuts the end off.
pub fn damage(bytes: &mut Vec<u8>) {
    match bytes.len() {
        0 => {}
        len if chance(25) => bytes.truncate(index(len)),
        len => bytes[index(len)] ^= 1 << index(8),
    }
}
