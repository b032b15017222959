//! Repository metadata reaches every shard of the repository, without emitting its paths again.

use crate::support::{Fixture, Repo, eventually, killed};
use ax_changes::codec;
use ax_ingest::{IngestService, WebhookSecrets, webhook};
use ax_model::{ChangeBody, RepositoryFacts, ShardId};
use ax_proto::cluster::RepositoryFacts as FactsMessage;
use axum::{body::Body, http::Request};
use std::{collections::BTreeMap, time::Duration};
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

const NONE: RepositoryFacts =
    RepositoryFacts { archived: false, fork: false, public: false, rank: 0 };

fn repository() -> Repo {
    let repo = Repo::new();
    for n in 0..20 {
        repo.write(&format!("f{n}"), format!("{n}\n"));
    }
    repo.commit("one");
    repo
}

/// Returns the newest metadata in each shard, and whether it is a copy.
fn known(fixture: &Fixture) -> BTreeMap<ShardId, (RepositoryFacts, bool)> {
    let mut known = BTreeMap::new();
    for (shard, record) in fixture.log.records() {
        match codec::decode(&record).unwrap().body {
            ChangeBody::Repository(info) => drop(known.insert(shard, (info.facts, info.is_copy))),
            ChangeBody::DeleteRepository => drop(known.remove(&shard)),
            _ => {}
        }
    }
    known
}

/// Checks that every shard of the spread has this metadata, or none if it is the default.
#[track_caller]
fn check(fixture: &Fixture, facts: RepositoryFacts) {
    let known = known(fixture);
    let home = fixture.deps.router.home_of_repo(&fixture.name());
    for shard in fixture.deps.router.shards_of_repo(&fixture.name(), fixture.config.default_spread)
    {
        let (there, is_copy) = known.get(&shard).copied().unwrap_or((NONE, shard != home));
        assert_eq!((there, is_copy), (facts, shard != home), "shard {shard}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn metadata_reaches_every_shard_and_changes_without_emitting_paths() {
    let repo = repository();
    let mut fixture = Fixture::new(repo.path());
    fixture.registration.facts = Some(FactsMessage { archived: Some(true), ..Default::default() });
    fixture.check(&repo).await;
    check(&fixture, RepositoryFacts { archived: true, ..NONE });

    fixture.registration.heard = Some(FactsMessage {
        archived: Some(false),
        fork: Some(true),
        rank: Some(5),
        ..Default::default()
    });
    assert_eq!(fixture.check(&repo).await.files_emitted, 0);
    check(&fixture, RepositoryFacts { archived: true, fork: true, rank: 5, ..NONE });
    let num_records = fixture.log.records().len();
    fixture.check(&repo).await;
    assert_eq!(fixture.log.records().len(), num_records, "nothing changed, nothing is emitted");

    (fixture.registration.facts, fixture.registration.heard) = (None, None);
    assert_eq!(fixture.check(&repo).await.files_emitted, 0);
    check(&fixture, NONE);
}

/// Every record has to be indexed, so extra records would be costly with thousands of small
/// repositories.
#[tokio::test(flavor = "multi_thread")]
async fn a_first_import_appends_its_files_and_a_record_for_each_shard_of_its_spread() {
    let repo = repository();
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    assert_eq!(fixture.log.records().len(), 20 + fixture.config.default_spread as usize);
    check(&fixture, NONE);
}

#[tokio::test(flavor = "multi_thread")]
async fn local_repository_takes_metadata_from_its_git_config() {
    let repo = repository();
    repo.git(&["config", "zoekt.public", "1"]);
    repo.git(&["config", "zoekt.fork", "true"]);
    repo.git(&["config", "zoekt.github-stars", "300"]);
    let mut fixture = Fixture::new(repo.path());
    fixture.registration.facts = Some(FactsMessage { fork: Some(false), ..Default::default() });
    fixture.check(&repo).await;
    check(&fixture, RepositoryFacts { public: true, rank: 300, ..NONE });
    repo.git(&["config", "zoekt.public", "0"]);
    assert_eq!(fixture.check(&repo).await.files_emitted, 0);
    check(&fixture, RepositoryFacts { rank: 300, ..NONE });
}

/// If a process is killed at any step of a metadata change, the next process emits the change.
#[tokio::test(flavor = "multi_thread")]
async fn interrupted_metadata_change_is_emitted_again() {
    let repo = repository();
    for at in 0..8 {
        let mut fixture = Fixture::new(repo.path());
        fixture.check(&repo).await;
        fixture.registration.facts = Some(FactsMessage { fork: Some(true), ..Default::default() });
        killed(&fixture, at, at % 2 == 0).await;
        fixture.registration.facts =
            Some(FactsMessage { archived: Some(true), ..Default::default() });
        fixture.check(&repo).await;
        check(&fixture, RepositoryFacts { archived: true, ..NONE });
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn webhook_updates_repository_metadata() {
    let repo = repository();
    let mut fixture = Fixture::new(repo.path());
    fixture.config.local_poll = Duration::from_secs(3600);
    fixture.registration.facts = Some(FactsMessage { fork: Some(false), ..Default::default() });
    fixture.records.register(fixture.registration.clone());
    let (service, handle) = IngestService::new(fixture.deps.clone(), fixture.config.clone());
    let shutdown = CancellationToken::new();
    let task = tokio::spawn(service.run(shutdown.clone()));
    let home = fixture.deps.router.home_of_repo(&fixture.name());
    let facts = || known(&fixture).get(&home).map(|(facts, _)| *facts);
    eventually("the first import", async || facts() == Some(NONE)).await;

    let secrets = WebhookSecrets(vec!["s".into()]);
    let app = webhook::router(handle.clone(), secrets);
    let body = r#"{"project": {"path_with_namespace": "repo", "visibility_level": 20,
        "archived": true, "fork": true}}"#;
    let request = Request::post("/webhooks/gitlab").header("X-Gitlab-Token", "s");
    let response = app.oneshot(request.body(Body::from(body)).unwrap()).await.unwrap();
    assert_eq!(response.status().as_u16(), 202);
    let both = RepositoryFacts { archived: true, public: true, ..NONE };
    eventually("the facts of the push", async || facts() == Some(both)).await;
    let registration = handle.registrations().remove("repo").unwrap();
    assert_eq!(registration.facts, fixture.registration.facts, "what was typed stays");
    shutdown.cancel();
    task.await.unwrap();
}
