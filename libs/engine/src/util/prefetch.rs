//! CPU cache prefetching. A search jumps around gigabytes of memory, and would otherwise stall on a
//! cache miss at every jump.

/// Number of bytes to prefetch.
const AHEAD: usize = 1024;
const CACHE_LINE: usize = 64;
const PAGE: usize = 4096;
/// Number of list items to prefetch ahead of the current one.
const ITEMS_AHEAD: usize = 4;

/// Prefetches the start of a slice.
#[inline]
pub fn prefetch<T>(items: &[T]) {
    let (start, len) = (items.as_ptr().cast::<u8>(), size_of_val(items).min(AHEAD));
    if len > 0 {
        // Add the offset within the first cache line, so that the last line is covered too.
        let end = start.addr() % CACHE_LINE + len;
        (0..end).step_by(CACHE_LINE).for_each(|at| load(start.wrapping_add(at)));
    }
}

/// Prefetches the first cache line of a value.
#[inline(always)]
pub(crate) fn prefetch_start<T>(value: &T) {
    load(std::ptr::from_ref(value).cast());
}

/// Iterates over a vector or slice, calling `prefetch_data` a few items ahead so that it can
/// [`prefetch`] the data each item points to. This helps because result files are read on a
/// different core, and in a different order, from how they were created.
#[inline]
pub fn prefetching<T, I: Iterator + AsRef<[T]>>(
    mut items: I,
    prefetch_data: impl Fn(&T),
) -> impl ExactSizeIterator<Item = I::Item> {
    items.as_ref().iter().take(ITEMS_AHEAD).for_each(&prefetch_data);
    (0..items.as_ref().len()).map(move |_| {
        items.as_ref().get(ITEMS_AHEAD).inspect(|later| prefetch_data(later));
        items.next().expect("the range has the same length as the iterator")
    })
}

/// Prefetches a byte from each page of a block. A TLB miss costs more than reading [`AHEAD`] bytes.
pub(crate) fn prefetch_pages(block: &[u8]) {
    block.iter().step_by(PAGE).take(2).chain(block.last()).for_each(prefetch_start);
}

/// Prefetches ahead of a reader that scans one text and then the next. Prefetching many cache lines
/// at once would stall the CPU.
#[derive(Clone, Copy)]
pub(crate) struct ReadAhead {
    /// Base addresses for the current and next text. The read position is added to one of them.
    within: *const u8,
    behind: *const u8,
    /// The read position at which prefetching switches to the next text.
    turn: usize,
}

impl ReadAhead {
    /// Starts reading ahead in `text`. `following` is the next text, or empty if unknown.
    #[inline(always)]
    pub(crate) fn new(text: &[u8], following: &[u8]) -> Self {
        prefetch(&following[..following.len().min(AHEAD.saturating_sub(text.len()))]);
        let next = if following.is_empty() { text } else { following };
        Self {
            within: text.as_ptr().wrapping_add(AHEAD),
            behind: next.as_ptr().wrapping_add(AHEAD).wrapping_sub(text.len()),
            turn: text.len().saturating_sub(AHEAD),
        }
    }

    /// Prefetches ahead of position `place` in the first text.
    #[inline(always)]
    pub(crate) fn at(self, place: usize) {
        load(
            std::hint::select_unpredictable(place < self.turn, self.within, self.behind)
                .wrapping_add(place),
        );
    }
}

/// Prefetches one cache line. This is safe for any address.
#[cfg(target_arch = "x86_64")]
#[inline(always)]
fn load(address: *const u8) {
    if let Some(sse) = pulp::core_arch::x86::Sse::try_new() {
        sse._mm_prefetch::<{ std::arch::x86_64::_MM_HINT_T0 }>(address.cast());
    }
}

/// Does nothing: stable Rust has no prefetch intrinsic for other architectures.
#[cfg(not(target_arch = "x86_64"))]
fn load(_address: *const u8) {}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::RefCell;

    #[test]
    fn each_item_is_announced_once_and_early() {
        for num in [0, 1, ITEMS_AHEAD, ITEMS_AHEAD + 1, 20] {
            let (all, seen) = (Vec::from_iter(0..num), RefCell::new(Vec::new()));
            let items = prefetching(all.iter(), |it| seen.borrow_mut().push(*it));
            let items =
                items.inspect(|it| assert_eq!(seen.borrow().len(), num.min(*it + 1 + ITEMS_AHEAD)));
            assert!(items.eq(&all));
            assert_eq!(seen.into_inner(), all);
        }
    }
}
