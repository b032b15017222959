//! A repository that is registered again while its removal is still ending.

use crate::support::{Call, Fixture, Hook, HookedRecords, Repo, eventually};
use ax_ingest::{IngestError, IngestService, ports::Records as _};
use ax_proto::cluster::Registration;
use futures::future::BoxFuture;
use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};
use tokio_util::sync::CancellationToken;

/// Stops a removal after it has deleted the registration, and counts claims. Each new worker makes one.
#[derive(Clone, Default)]
struct Stall {
    released: CancellationToken,
    num_claims: Arc<AtomicUsize>,
}

#[async_trait::async_trait]
impl Hook<IngestError> for Stall {
    async fn around<T: Send>(
        &self,
        call: Call,
        made: BoxFuture<'_, Result<T, IngestError>>,
    ) -> Result<T, IngestError> {
        self.num_claims.fetch_add((call == Call::Claim).into(), Ordering::SeqCst);
        let result = made.await;
        if call == Call::Write {
            self.released.cancelled().await;
        }
        result
    }
}

/// The removal deletes the mirror last. An import that read it meanwhile would index its files as unreadable.
#[tokio::test(flavor = "multi_thread")]
async fn import_waits_for_the_end_of_the_removal() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let (mut fixture, stall) = (Fixture::new(repo.path()), Stall::default());
    let records = fixture.records.clone();
    fixture.deps.records = Arc::new(HookedRecords { inner: records.clone(), hook: stall.clone() });
    let (service, _handle) = IngestService::new(fixture.deps.clone(), fixture.config.clone());
    let shutdown = CancellationToken::new();
    let task = tokio::spawn(service.run(shutdown.clone()));
    let is_imported = async || fixture.fold().shown(&fixture.name()) == repo.shown();
    records.register(fixture.registration.clone());
    eventually("the first import", is_imported).await;
    records.register(Registration { removed: true, ..fixture.registration.clone() });
    eventually("no registration", async || records.registrations().await.unwrap().is_empty()).await;
    // When another repository has been imported, the service has seen all earlier changes.
    let import_another = async |name: &str| {
        records.register(Registration { name: name.into(), ..fixture.registration.clone() });
        eventually(name, async || records.progress(name).is_some_and(|it| it.phase == "done"))
            .await;
    };
    import_another("earlier").await;

    let before = stall.num_claims.load(Ordering::SeqCst);
    records.register(fixture.registration.clone());
    import_another("later").await;
    assert_eq!(stall.num_claims.load(Ordering::SeqCst), before + 1);

    stall.released.cancel();
    eventually("the second import", is_imported).await;
    shutdown.cancel();
    task.await.unwrap();
}
