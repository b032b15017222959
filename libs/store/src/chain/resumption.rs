//! The rules for resuming after the change stream has lost records (rule g of [`super`]). A stream
//! can lose its end, for example when a broker loses power, or its start, when someone trims it.
//!
//! The lost records that the shard has already applied are still valid, and ingest re-emits them.
//! The shard therefore needs no rebuild. It resumes at the end of the intact part of the stream, or
//! at the stream's first record. A single manifest records this and changes nothing else:
//!
//! | field               | value                                              |
//! |---------------------|----------------------------------------------------|
//! | `resumptions`       | incremented by one                                 |
//! | `applied`           | empty, at any position                             |
//! | `segments`          | the same, with positions clamped to the new one    |
//! | `log_id`, `rebuild` | unchanged, and `None`                              |
//!
//! A rebuild would be worse: it would read the whole stream because of a few records, and those
//! records would be missing from the index until they were re-emitted.

use super::{BrokenChain, Link};
use ax_model::{Manifest, Offset, OffsetRange, SegmentEntry};

impl Link {
    /// Returns the manifest that makes the shard resume at `at`.
    pub fn resume(&self, at: Offset, now_ms: i64) -> Manifest {
        let next = self.next(now_ms);
        Manifest {
            applied: OffsetRange::empty_at(at),
            resumptions: next.resumptions.saturating_add(1),
            segments: next.segments.into_iter().map(|entry| cut(entry, at)).collect(),
            ..next
        }
    }
}

/// Clamps an entry's positions to `at`, because later positions now refer to different changes.
fn cut(entry: SegmentEntry, at: Offset) -> SegmentEntry {
    let OffsetRange { from, to } = entry.range;
    let range = OffsetRange { from: from.min(at), to: to.min(at) };
    let expunged_to = entry.expunged_to.min(at).max(range.to);
    SegmentEntry { range, expunged_to, removed_to: entry.removed_to.min(at), ..entry }
}

pub(super) fn check(before: &Manifest, next: &Manifest) -> Result<(), BrokenChain> {
    let broken = |why| Err(BrokenChain::Resumption(why));
    if next.resumptions != before.resumptions.saturating_add(1) {
        return broken("the resumption count did not increase by exactly one");
    }
    if !next.applied.is_empty() {
        return broken("the applied range is not empty");
    }
    if (&next.log_id, next.rebuilt) != (&before.log_id, before.rebuilt) {
        return broken("the stream ID or rebuild number changed");
    }
    if before.rebuild.is_some() || next.rebuild.is_some() {
        return broken("a rebuild is in progress");
    }
    let ids =
        |manifest: &Manifest| manifest.segments.iter().map(|s| s.id.clone()).collect::<Vec<_>>();
    if ids(before) != ids(next) {
        return broken("the list of segments changed");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::{check, first};
    use super::*;
    use ax_model::{Epoch, Generation, ShardId};
    use uuid::Uuid;

    fn segment(n: u128, from: u64, to: u64, expunged_to: u64) -> SegmentEntry {
        let id = crate::segment_id(Epoch(5), Uuid::from_u128(n));
        let range = OffsetRange { from: Offset(from), to: Offset(to) };
        SegmentEntry { expunged_to: Offset(expunged_to), ..SegmentEntry::new(id, range) }
    }

    fn at_28() -> Link {
        let mut manifest = first(ShardId(1), Generation(1), Epoch(5), "a", 10);
        manifest.log_id = "log".into();
        manifest.leader_epoch = Some(3);
        manifest.applied = OffsetRange { from: Offset(20), to: Offset(28) };
        manifest.segments = vec![segment(1, 0, 20, 28), segment(2, 20, 28, 28)];
        Link::seal(manifest).0
    }

    #[test]
    fn positions_go_back_and_the_segments_stay() {
        let link = at_28();
        let next = link.resume(Offset(7), 20);
        assert_eq!(check(&link, &next), Ok(()));
        let ranges: Vec<_> =
            next.segments.iter().map(|s| (s.range.from.0, s.range.to.0, s.expunged_to.0)).collect();
        assert_eq!(ranges, [(0, 7, 7), (7, 7, 7)]);
        assert_eq!((next.position(), next.leader_epoch), (Offset(7), Some(3)));
        let ahead = link.resume(Offset(40), 20);
        assert_eq!(check(&link, &ahead), Ok(()), "as after a trimmed beginning");
        assert_eq!(ahead.segments, link.manifest.segments);
    }

    #[test]
    fn nothing_else_changes_with_it() {
        let link = at_28();
        let refuse = |change: &dyn Fn(&mut Manifest)| {
            let mut next = link.resume(Offset(7), 20);
            change(&mut next);
            assert!(matches!(check(&link, &next), Err(BrokenChain::Resumption(_))), "{next:?}");
        };
        refuse(&|next| next.resumptions += 1);
        refuse(&|next| next.applied.to = Offset(8));
        refuse(&|next| next.log_id = "other".into());
        refuse(&|next| drop(next.segments.pop()));
        let mut silent = link.resume(Offset(7), 20);
        silent.resumptions = 0;
        assert!(
            matches!(check(&link, &silent), Err(BrokenChain::Applied { .. })),
            "it has to say so"
        );
    }
}
