//! Downloads frames into a partial file.

use super::{MAX_FRAMES_PER_REQUEST, PartialFile};
use crate::segment_cache::{CacheError, error::disk};
use ax_model::{Code, CodedError};
use ax_telemetry::try_blocking;
use futures::{StreamExt, stream::FuturesUnordered};
use std::{
    io,
    ops::Range,
    os::unix::fs::FileExt as _,
    sync::{Arc, atomic::Ordering::Relaxed},
};

/// Number of concurrent requests when a file is completed in the background.
const FILL_REQUESTS: usize = 4;
/// Maximum number of unwanted frames that are loaded to join two requests. A request has a fixed
/// cost in CPU time and fees, whereas a frame has only about 20 KiB in the store.
const MAX_GAP_FRAMES: usize = 4;

/// The duty to load adjacent frames. Dropping it wakes the readers, even if the task is cancelled.
struct Claim {
    file: Arc<PartialFile>,
    frames: Range<usize>,
    /// Whether the load only completes the file. It then leaves the shared requests to searches.
    is_background: bool,
    /// `None` until the load has ended.
    outcome: Option<Result<(), CodedError>>,
}

impl PartialFile {
    /// Starts loading those of `frames` that are absent, without waiting for them.
    pub(super) fn start_loading(&self, frames: impl Iterator<Item = usize>) {
        for claim in self.claim(frames, false) {
            self.runtime.spawn(claim.load());
        }
    }

    /// Loads every absent frame. Stops early once `is_wanted` returns false, or the store or the
    /// disk fails. A corrupt frame is reported at the end, so that all other frames are loaded.
    pub(crate) async fn fill(&self, is_wanted: impl Fn() -> bool + Sync) -> Result<(), CodedError> {
        let (num_frames, mut result) = (self.frames.len(), Ok(()));
        let mut starts = (0..num_frames).step_by(MAX_FRAMES_PER_REQUEST);
        let mut running = FuturesUnordered::new();
        loop {
            let may_continue = |error: &CodedError| error.code == Code::SegmentCorrupt;
            while running.len() < FILL_REQUESTS
                && result.as_ref().err().is_none_or(may_continue)
                && let Some(start) = starts.next().filter(|_| is_wanted())
            {
                let frames = start..num_frames.min(start + MAX_FRAMES_PER_REQUEST);
                running.extend(self.claim(frames, true).into_iter().map(Claim::load));
            }
            match running.next().await {
                Some(Ok(())) => {}
                Some(failed) => result = failed,
                None => return result,
            }
        }
    }

    /// Claims those of `frames` that are absent, grouped into requests.
    fn claim(&self, frames: impl Iterator<Item = usize>, is_background: bool) -> Vec<Claim> {
        let Some(file) = self.this.upgrade() else { return Vec::new() };
        let mut claimed: Vec<usize> = frames.filter(|frame| self.frames[*frame].claim()).collect();
        claimed.sort_unstable();
        if !is_background {
            self.claim_gaps(&mut claimed);
            self.budget.num_claimed.fetch_add(claimed.len(), Relaxed);
        }
        let adjacent = claimed.chunk_by(|a, b| a + 1 == *b);
        let requests = adjacent.flat_map(|run| run.chunks(MAX_FRAMES_PER_REQUEST));
        let claim = |run: &[usize]| Claim {
            file: file.clone(),
            frames: run[0]..run[0] + run.len(),
            is_background,
            outcome: None,
        };
        requests.map(claim).collect()
    }

    /// Adds the short gaps between the `claimed` frames, which are and remain in ascending order.
    fn claim_gaps(&self, claimed: &mut Vec<usize>) {
        // A corrupt frame fails its whole request, so it must not be added to requests again.
        if self.failures.lock().lasting.is_some() {
            return;
        }
        let room = self.budget.room_for_gaps().saturating_sub(claimed.len());
        let gaps = frames_in_gaps(claimed, room, |frame| self.frames[frame].is_absent());
        claimed.extend(gaps.into_iter().filter(|frame| self.frames[*frame].claim()));
        claimed.sort_unstable();
    }

    /// Writes verified frames to the file, after making room for them. This call blocks.
    fn write(&self, frames: &Range<usize>, bytes: &[u8]) -> Result<(), CacheError> {
        let (start, num_bytes) = (self.reader.byte_range(frames).start as u64, bytes.len() as u64);
        self.budget.reserve(num_bytes);
        let mut written = self.file.write_all_at(bytes, start);
        if written.as_ref().is_err_and(is_disk_full) {
            self.budget.shrink(num_bytes);
            written = self.file.write_all_at(bytes, start);
        }
        if written.is_ok() {
            self.num_bytes.fetch_add(num_bytes, Relaxed);
        } else {
            self.punch(frames);
            self.budget.release(num_bytes);
        }
        written.map_err(disk(&self.path))
    }
}

impl Claim {
    async fn load(mut self) -> Result<(), CodedError> {
        let file = self.file.clone();
        let _permit =
            if self.is_background { None } else { file.budget.admit(self.frames.len()).await };
        let bytes = match file.reader.read(self.frames.clone()).await {
            Ok(bytes) => bytes,
            Err(error) => return self.end(Err(error.into())),
        };
        // The thread owns the claim, so that a cancelled task cannot release frames in mid-write.
        try_blocking(move || {
            let written = self.file.write(&self.frames, &bytes);
            self.end(written)
        })
        .await
    }

    fn end(&mut self, result: Result<(), CacheError>) -> Result<(), CodedError> {
        let outcome = result.map_err(|error| {
            let code = error.code();
            metrics::counter!("ax_query_frame_failures_total", "code" => code.as_str())
                .increment(1);
            tracing::warn!(path = ?self.file.path, %error, "cannot load a part of a segment");
            CodedError::new(code, error.to_string())
        });
        self.outcome.insert(outcome).clone()
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        let Self { file, frames, is_background, outcome } = self;
        if !*is_background {
            file.budget.num_claimed.fetch_sub(frames.len(), Relaxed);
        }
        let cancelled = || Err(CodedError::new(Code::NotReady, "this node is shutting down"));
        let mut failures = file.failures.lock();
        match outcome.take().unwrap_or_else(cancelled) {
            Ok(()) => {
                file.frames[frames.clone()].iter().for_each(|frame| frame.finish_load());
                file.budget.add(file, frames.clone());
                file.budget.is_stalled.store(false, Relaxed);
                metrics::counter!("ax_query_frame_loads_total").increment(frames.len() as u64);
            }
            Err(error) => {
                file.frames[frames.clone()].iter().for_each(|frame| frame.release());
                failures.record(frames.clone(), error);
            }
        }
        file.changed.notify_all();
    }
}

/// Returns up to `room` frames that close short gaps between the ascending `wanted` frames. A gap is
/// closed completely or not at all.
fn frames_in_gaps(wanted: &[usize], room: usize, is_absent: impl Fn(usize) -> bool) -> Vec<usize> {
    let mut frames = Vec::new();
    for (before, after) in wanted.iter().zip(wanted.iter().skip(1)) {
        let gap = *before + 1..*after;
        if gap.len() <= MAX_GAP_FRAMES.min(room - frames.len()) && gap.clone().all(&is_absent) {
            frames.extend(gap);
        }
    }
    frames
}

fn is_disk_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

#[cfg(test)]
mod tests {
    use super::frames_in_gaps;

    #[test]
    fn only_short_absent_gaps_are_closed_within_the_room() {
        let wanted = [0, 1, 6, 12, 14];
        assert_eq!(frames_in_gaps(&wanted, 99, |_| true), [2, 3, 4, 5, 13]);
        assert_eq!(frames_in_gaps(&wanted, 99, |frame| frame != 4), [13]);
        assert_eq!(frames_in_gaps(&wanted, 4, |_| true), [2, 3, 4, 5]);
        assert_eq!(frames_in_gaps(&wanted, 3, |_| true), [13]);
        assert!(frames_in_gaps(&wanted, 0, |_| true).is_empty());
    }
}
