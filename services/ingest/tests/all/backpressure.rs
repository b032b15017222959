//! Imports wait for the indexers, pushes do not.

use crate::support::{Fixture, Repo, eventually};
use ax_changes::codec;
use ax_ingest::{IngestService, PublishedOffsets};
use ax_model::ShardId;
use ax_proto::cluster::Registration;
use std::time::Duration;
use tokio_util::sync::CancellationToken;

const NUM_FILES: usize = 600;
const FILE_BYTES: usize = 50_000;

/// An import is throttled, so that a push does not wait until the whole import is indexed.
#[tokio::test(flavor = "multi_thread")]
async fn push_is_appended_before_most_of_an_import() {
    let (pushed, imported) = (Repo::new(), Repo::new());
    pushed.write("a", "1").commit("one");
    for i in 0..NUM_FILES {
        imported.write(&format!("f{i}"), format!("{i} ").repeat(FILE_BYTES / 4));
    }
    imported.commit("much");
    let mut fixture = Fixture::new(pushed.path());
    fixture.config.local_poll = Duration::from_millis(20);
    fixture.config.batch_bytes = 64 << 10;
    let publish = |upto: u64| {
        let positions = (0..4).map(|shard| (ShardId(shard), upto));
        fixture.records.publish(positions.collect::<PublishedOffsets>());
    };
    publish(0); // the indexers are busy with something
    let (service, _handle) = IngestService::new(fixture.deps.clone(), fixture.config.clone());
    let shutdown = CancellationToken::new();
    let task = tokio::spawn(service.run(shutdown.clone()));

    fixture.records.register(fixture.registration.clone());
    let shown = || fixture.fold().shown(&fixture.name()) == pushed.shown();
    eventually("the first import", async || shown()).await;
    let source = imported.path().display().to_string();
    let registration = Registration { name: "import".into(), source, ..Default::default() };
    fixture.records.register(registration);
    let num_imported = || {
        let records = fixture.log.records();
        let repo = |record| codec::decode(record).unwrap().key.repo;
        records.iter().filter(|(_, record)| repo(record).as_str() == "import").count()
    };
    eventually("the import has begun", async || num_imported() > 10).await;
    pushed.write("a", "2").commit("two");
    eventually("the push", async || shown()).await;
    let before = num_imported();
    assert!(before < NUM_FILES / 2, "{before} files of the import came first");

    publish(u64::MAX);
    eventually("all of the import", async || num_imported() > NUM_FILES).await;
    shutdown.cancel();
    task.await.unwrap();
}
