//! Reading parts of large segments.

use super::segments::text_file;
use crate::{contract::places::Place, support::shard};
use ax_model::{Code, SegmentEntry, Stored};
use ax_store::SMALL_FRAME_BYTES;

const SEGMENT_BYTES: usize = (8 << 20) + 12_345;

fn object_name(entry: &SegmentEntry) -> String {
    format!("g1/s00003/segments/{}.seg", entry.id)
}

pub async fn frames_are_read_and_verified(place: Place) {
    let (dir, shard) = (tempfile::tempdir().unwrap(), shard(&place.store));
    let (source, entry) = text_file(dir.path(), SEGMENT_BYTES);
    let (raw, entry) = (std::fs::read(&source).unwrap(), shard.put_segment(&source, &entry).await);
    let entry = entry.unwrap();
    let reader = shard.frame_reader(&entry).await.unwrap().unwrap();
    assert_eq!(reader.num_frames(), SEGMENT_BYTES.div_ceil(SMALL_FRAME_BYTES));
    for frames in [0..1, 3..40, 64..65] {
        assert!(reader.read(frames.clone()).await.unwrap() == raw[reader.byte_range(&frames)]);
    }
    let object = place.read(&object_name(&entry)).await;
    assert!(zstd::decode_all(&object[..]).unwrap() == raw, "any zstd decoder skips the table");

    let flipped = |at: usize| {
        let mut object = object.clone();
        object[at] ^= 4;
        object
    };
    place.write(&object_name(&entry), flipped(100)).await;
    assert_eq!(reader.read(0..2).await.unwrap_err().code(), Code::SegmentCorrupt);
    assert!(reader.read(1..2).await.is_ok(), "other frames are still readable");

    // The table's header, an entry, its checksum and its magic bytes.
    let table_bytes = 8 + 20 * reader.num_frames() + 40;
    for from_end in [table_bytes, 100, 20, 1] {
        place.write(&object_name(&entry), flipped(object.len() - from_end)).await;
        assert_eq!(shard.frame_reader(&entry).await.unwrap_err().code(), Code::SegmentCorrupt);
    }
    assert!(!shard.is_intact(&entry).await.unwrap(), "the audit checks the table too");
    assert!(shard.replace_segment(&source, &entry).await.unwrap());
    assert!(shard.is_intact(&entry).await.unwrap());
}

pub async fn segment_without_a_frame_table_is_read_and_repaired(place: Place) {
    let (dir, shard) = (tempfile::tempdir().unwrap(), shard(&place.store));
    let (source, entry) = text_file(dir.path(), SEGMENT_BYTES);
    let raw = std::fs::read(&source).unwrap();
    let frames = raw.chunks(4 << 20).flat_map(|chunk| zstd::bulk::compress(chunk, 3).unwrap());
    let object: Vec<u8> = frames.collect();
    let entry = SegmentEntry { stored: Stored::Zstd { num_bytes: object.len() as u64 }, ..entry };
    place.write(&object_name(&entry), object).await;
    assert!(shard.frame_reader(&entry).await.unwrap().is_none());
    assert!(shard.is_intact(&entry).await.unwrap());

    place.remove(&object_name(&entry)).await;
    assert!(shard.replace_segment(&source, &entry).await.unwrap());
    assert!(shard.is_intact(&entry).await.unwrap());
}
