//! A snapshot of a shard that is known to be damaged is refused.

use crate::support::{Bucket, create, run};
use ax_model::{Code, Offset, RebuildNumber};
use ax_snapshots::named;
use ax_store::RebuildStart;

async fn rebuilding(reason: &str) -> Bucket {
    let bucket = Bucket::formed().await;
    bucket.publish(10).await;
    let head = bucket.shard().head().await.unwrap().unwrap();
    let start = RebuildStart {
        number: RebuildNumber(1),
        log_id: "log".into(),
        from: Offset(0),
        target: Offset(5),
        reason: reason.into(),
    };
    bucket.shard().publish(&head, head.begin_rebuild(start, 20)).await.unwrap();
    bucket
}

#[tokio::test]
async fn snapshot_is_refused_while_a_damaged_segment_is_replaced() {
    let home = rebuilding("AX-S002: a segment is damaged").await;
    let fault = run(&home.backups(&Bucket::empty()), 1, create("a", "")).await.unwrap_err();
    assert_eq!(fault.code, Code::SegmentCorrupt);
    assert!(named(&home.store, "a").await.is_err());
}

#[tokio::test]
async fn snapshot_is_taken_during_any_other_rebuild() {
    let home = rebuilding("an operator requested it").await;
    run(&home.backups(&Bucket::empty()), 1, create("a", "")).await.unwrap();
    assert_eq!(named(&home.store, "a").await.unwrap().manifests.len(), 1);
}
