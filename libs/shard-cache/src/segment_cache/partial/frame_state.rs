//! The state of one frame of a partial file, packed into an atomic so that a cache hit takes no lock.
//!
//! ```text
//!            claim            finish_load          begin_eviction         release
//! absent ──────────▶ busy ──────────────▶ present ───────────────▶ busy ─────────▶ absent
//!    ▲────────────────┘ release, if the load failed
//! ```
//!
//! A reader pins a frame first, and then checks whether it is present. An eviction can only begin
//! while there are no pins. A frame that a reader has seen as present therefore stays in the file.

use std::sync::atomic::{
    AtomicU32,
    Ordering::{AcqRel, Acquire, Relaxed, Release},
};

const PRESENT: u32 = 1 << 31;
/// The frame is being loaded or evicted.
const BUSY: u32 = 1 << 30;
/// The frame was read since the evictor last looked at it.
const USED: u32 = 1 << 29;
/// The frame is never evicted.
const KEPT: u32 = 1 << 28;

/// The flags, and in the low bits the number of pins.
#[derive(Debug, Default)]
pub(super) struct FrameState(AtomicU32);

/// The result of an attempt to evict a frame.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Eviction {
    /// The caller must remove the frame from the file, and then release it.
    Begun,
    /// The frame is pinned, or was used recently.
    Later,
    /// The frame is kept.
    Never,
}

impl FrameState {
    /// Adds a pin, and returns whether the frame is present.
    pub(super) fn pin(&self) -> bool {
        let before = self.0.fetch_add(1, Acquire);
        // The read that causes a load does not count as a use, so a scan is evicted first.
        if before & (PRESENT | USED) == PRESENT {
            self.0.fetch_or(USED, Relaxed);
        }
        before & PRESENT != 0
    }

    /// Like `pin`, but does not protect the frame from the next eviction after it is unpinned.
    pub(super) fn pin_without_use(&self) -> bool {
        self.0.fetch_add(1, Acquire) & PRESENT != 0
    }

    pub(super) fn unpin(&self) {
        self.0.fetch_sub(1, Release);
    }

    /// Protects a pinned, present frame from eviction for good.
    pub(super) fn keep(&self) {
        self.0.fetch_or(KEPT, Relaxed);
    }

    pub(super) fn is_present(&self) -> bool {
        self.0.load(Acquire) & PRESENT != 0
    }

    /// Checks whether the frame is neither present nor busy.
    pub(super) fn is_absent(&self) -> bool {
        self.0.load(Acquire) & (PRESENT | BUSY) == 0
    }

    /// Takes the job of loading an absent frame. Returns false if it is not absent.
    pub(super) fn claim(&self) -> bool {
        let claim = |state: u32| (state & (PRESENT | BUSY) == 0).then_some(state | BUSY);
        self.0.fetch_update(AcqRel, Acquire, claim).is_ok()
    }

    /// Makes a claimed frame present.
    pub(super) fn finish_load(&self) {
        self.0.fetch_xor(BUSY | PRESENT, Release);
    }

    /// Makes a busy frame absent.
    pub(super) fn release(&self) {
        self.0.fetch_and(!BUSY, Release);
    }

    /// Starts to evict the frame, unless it is in use. A recently used frame gets a second chance.
    pub(super) fn begin_eviction(&self) -> Eviction {
        match self.0.compare_exchange(PRESENT, BUSY, AcqRel, Acquire) {
            Ok(_) => Eviction::Begun,
            Err(state) if state & KEPT != 0 => Eviction::Never,
            Err(_) => {
                self.0.fetch_and(!USED, Relaxed);
                Eviction::Later
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frame_is_evicted_only_when_unpinned_and_unused() {
        let frame = FrameState::default();
        assert!(!frame.pin());
        assert!(frame.claim() && !frame.claim());
        frame.finish_load();
        assert_eq!(frame.begin_eviction(), Eviction::Later, "the pin from before the load counts");
        frame.unpin();
        assert!(frame.pin());
        frame.unpin();
        assert_eq!(frame.begin_eviction(), Eviction::Later, "second chance");
        assert_eq!(frame.begin_eviction(), Eviction::Begun);
        assert!(!frame.pin() && !frame.claim(), "a reader waits for the eviction to end");
        frame.release();
        assert!(frame.claim());
        frame.finish_load();
        frame.keep();
        frame.unpin();
        assert_eq!(frame.begin_eviction(), Eviction::Never);
    }
}
