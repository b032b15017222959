//! Segments of a release get the current symbol extraction rules without any action by the user.

use super::{answers, releases};
use anyhow::{Context as _, ensure};
use ax_engine::{RULES_VERSION, Segment};
use ax_harness::eventually;
use std::{collections::BTreeSet, fs, path::Path, time::Duration};

const WITHIN: Duration = Duration::from_secs(180);

/// Returns the rules versions of the segments with documents in the query node's cache.
fn cached_versions(data: &Path) -> anyhow::Result<BTreeSet<u32>> {
    let mut versions = BTreeSet::new();
    for shard in fs::read_dir(data.join("query/g1"))? {
        for file in fs::read_dir(shard?.path())? {
            let entry = Segment::open(&file?.path())?.entry()?;
            versions.extend((entry.num_docs > 0).then_some(entry.rules));
        }
    }
    Ok(versions)
}

#[tokio::test(flavor = "multi_thread")]
async fn definitions_are_extracted_again_while_the_old_ones_are_served() {
    let mut num_outdated = 0;
    for (release, recorded) in releases() {
        let folder = answers::unpack(&recorded.join("data.tar.xz")).unwrap();
        let (data, current) = (folder.path().join("data"), BTreeSet::from([RULES_VERSION]));
        num_outdated += usize::from(cached_versions(&data).unwrap() != current);
        let server = answers::start_server(&data, &[]).await.unwrap();
        server.api().wait_for_count("content:acquire_lock", 1, WITHIN).await.unwrap();
        let is_updated = async || {
            let found = server.api().search("sym:^LockTable$", &[]).await?;
            assert_eq!(found["summary"]["num_files"], 1, "{release}: {found}");
            let status = server.api().status().await?;
            for shard in status["shards"].as_array().context("shards is a list")? {
                ensure!(shard["published"]["outdated_bytes"] == 0, "{shard}");
            }
            let versions = cached_versions(&data)?;
            ensure!(versions == current, "{versions:?}");
            Ok(())
        };
        eventually(WITHIN, &format!("{release} has the current rules"), is_updated).await.unwrap();
        assert_eq!(server.api().count("sym:^LockTable$").await.unwrap(), 1, "{release}");
        server.no_panics().unwrap();
    }
    assert!(num_outdated > 0, "no release has older rules");
}
