//! Has the processor load bytes before they are read. A search jumps about in gigabytes, and would wait at each jump.

/// Bytes that are asked for in advance.
const AHEAD: usize = 1024;
const CACHE_LINE: usize = 64;
const PAGE: usize = 4096;

/// Asks for the beginning of bytes that are read soon.
pub(crate) fn prefetch(bytes: &[u8]) {
    bytes.chunks(CACHE_LINE).take(AHEAD / CACHE_LINE).for_each(|line| load(line.as_ptr()));
}

/// Asks for a byte of each page of a block. To find a page takes longer than to read [`AHEAD`] bytes.
pub(crate) fn prefetch_pages(block: &[u8]) {
    block.iter().step_by(PAGE).take(2).chain(block.last()).for_each(|byte| load(byte));
}

/// Stays ahead of who reads a text and then another. To ask for many lines at once would stall the processor.
#[derive(Clone, Copy)]
pub(crate) struct ReadAhead {
    /// To either, the reader's place is added.
    within: *const u8,
    behind: *const u8,
    /// The first place for which the other text is asked for.
    turn: usize,
}

impl ReadAhead {
    /// `following` is empty if it is not known.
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

    /// Notes that the reader is at a place of the first text.
    #[inline(always)]
    pub(crate) fn at(self, place: usize) {
        load(
            std::hint::select_unpredictable(place < self.turn, self.within, self.behind)
                .wrapping_add(place),
        );
    }
}

/// Any address is safe.
#[cfg(target_arch = "x86_64")]
#[inline(always)]
fn load(address: *const u8) {
    if let Some(sse) = pulp::core_arch::x86::Sse::try_new() {
        sse._mm_prefetch::<{ std::arch::x86_64::_MM_HINT_T0 }>(address.cast());
    }
}

/// Stable Rust has no such instruction for other processors.
#[cfg(not(target_arch = "x86_64"))]
fn load(_address: *const u8) {}
