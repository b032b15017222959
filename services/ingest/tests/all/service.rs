//! The ingest service: registrations, removals, pushes and webhooks.

use crate::support::{Faults, Fixture, Gate, Repo, eventually, silent};
use ax_ingest::{IngestHandle, IngestService, WebhookSecrets, webhook};
use ax_proto::cluster::{IngestCheckpoint, IngestProgress, Overtaken, Registration};
use axum::{
    body::Body,
    http::{Request, StatusCode},
};
use hmac::{Hmac, KeyInit, Mac};
use std::{sync::atomic::Ordering, time::Duration};
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

fn start(fixture: &Fixture) -> (IngestHandle, CancellationToken, tokio::task::JoinHandle<()>) {
    let (service, handle) = IngestService::new(fixture.deps.clone(), fixture.config.clone());
    let shutdown = CancellationToken::new();
    let task = tokio::spawn(service.run(shutdown.clone()));
    (handle, shutdown, task)
}

#[tokio::test(flavor = "multi_thread")]
async fn repositories_are_followed_until_they_are_removed() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let mut fixture = Fixture::new(repo.path());
    fixture.config.local_poll = Duration::from_millis(20);
    let (handle, shutdown, task) = start(&fixture);
    fixture.records.register(fixture.registration.clone());
    let missing =
        Registration { name: "gone".into(), source: "/none".into(), ..Default::default() };
    fixture.records.register(missing);

    let shown = |fixture: &Fixture| fixture.fold().shown(&fixture.name());
    eventually("the first import", async || shown(&fixture) == repo.shown()).await;
    repo.write("a", "2").write("b", "3").commit("two");
    eventually("a commit", async || shown(&fixture) == repo.shown()).await;
    repo.git(&["branch", "-q", "x"]);
    eventually("a branch", async || shown(&fixture) == repo.shown()).await;
    let phase = |name: &str| handle.progress().borrow().get(name).map(|now| now.phase.clone());
    eventually("progress", async || phase("repo").as_deref() == Some("done")).await;
    eventually("a failure", async || phase("gone").as_deref() == Some("failed")).await;
    let failed = fixture.records.progress("gone").unwrap();
    assert!(failed.failure.starts_with("AX-R001"), "{}", failed.failure);

    fixture.records.register(Registration { removed: true, ..fixture.registration.clone() });
    eventually("the removal", async || shown(&fixture).is_empty()).await;
    eventually("no registration", async || !handle.registrations().contains_key("repo")).await;
    shutdown.cancel();
    task.await.unwrap();
}

/// The next check corrects a stale status in the coordination store, so a recovered repository does
/// not stay failing.
#[tokio::test(flavor = "multi_thread")]
async fn next_check_corrects_a_stale_repository_status() {
    let repo = Repo::new();
    repo.write("a", "1").write("b", "2").commit("one");
    let away = repo.path().with_extension("away");
    let fixture = Fixture::new(repo.path());
    fixture.records.register(fixture.registration.clone());
    let said = || fixture.records.progress("repo").unwrap_or_default();
    let is_well = |said: &IngestProgress| {
        said.phase == "done" && said.failure.is_empty() && !said.version.is_empty()
    };
    let (_, shutdown, task) = start(&fixture);
    eventually("the import", async || is_well(&said())).await;
    std::fs::rename(repo.path(), &away).unwrap();
    eventually("it is missed", async || said().failure.starts_with("AX-R001")).await;
    shutdown.cancel();
    task.await.unwrap();

    std::fs::rename(&away, repo.path()).unwrap();
    let (handle, shutdown, task) = start(&fixture);
    eventually("it is back", async || is_well(&said())).await;
    for failure in ["", "AX-R001: from a backup"] {
        let (name, failure) = ("repo".into(), failure.into());
        let stored = IngestProgress { name, failure, ..Default::default() };
        fixture.deps.records.show(stored).await.unwrap();
        assert!(handle.kick("repo", None));
        eventually("it is said again", async || is_well(&said())).await;
    }
    shutdown.cancel();
    task.await.unwrap();
}

/// A former owner may emit stale changes and crash before it reports them. The affected paths are
/// emitted again.
#[tokio::test(flavor = "multi_thread")]
async fn paths_overwritten_by_a_former_owner_are_emitted_again() {
    let repo = Repo::new();
    repo.write("a", "1").write("b", "1").commit("one");
    let fixture = Fixture::new(repo.path());
    let (_, shutdown, task) = start(&fixture);
    fixture.records.register(fixture.registration.clone());
    eventually("the first import", async || fixture.fold().shown(&fixture.name()) == repo.shown())
        .await;
    let records = || fixture.log.records().len();
    let before = records();
    let takeover = u64::MAX / 2; // whatever the clocks say
    fixture.records.overtake(Overtaken { name: "repo".into(), takeover, ..Default::default() });
    eventually("all of it is emitted again", async || records() >= before + 2).await;
    let name = fixture.name();
    let load = || fixture.deps.records.load(&name);
    eventually("it is done", async || {
        let checkpoint = load().await.unwrap().unwrap().value;
        !checkpoint.lost && checkpoint.takeover > takeover
    })
    .await;
    assert!(fixture.deps.records.overtaken().await.unwrap().is_empty());
    shutdown.cancel();
    task.await.unwrap();
}

/// Checkpoints of the first release lack stream positions. The loss of their changes is still
/// detected after an upgrade.
#[tokio::test(flavor = "multi_thread")]
async fn checkpoints_of_the_first_release_are_protected_after_an_upgrade() {
    let repo = Repo::new();
    repo.write("a", "1").write("b", "1").commit("one");
    let fixture = Fixture::new(repo.path());
    let (_, shutdown, task) = start(&fixture);
    fixture.records.register(fixture.registration.clone());
    let load = async || fixture.deps.records.load(&fixture.name()).await.unwrap();
    eventually("the import is done", async || {
        load().await.is_some_and(|known| known.value.at_ms != 0 && known.value.pending.is_empty())
    })
    .await;
    shutdown.cancel();
    task.await.unwrap();
    let known = load().await.unwrap();
    let old = IngestCheckpoint { marks: Vec::new(), ..known.value };
    fixture.deps.records.save(old, Some(known.revision)).await.unwrap();
    let (_, shutdown, task) = start(&fixture);
    eventually("it gets watermarks", async || !load().await.unwrap().value.marks.is_empty()).await;
    fixture.log.trim();
    eventually("all of it is emitted again", async || {
        fixture.fold().shown(&fixture.name()) == repo.shown()
    })
    .await;
    shutdown.cancel();
    task.await.unwrap();
}

/// Trimming a topic causes no leader change, but the loss must still be detected.
#[tokio::test(flavor = "multi_thread")]
async fn trimmed_records_are_emitted_again() {
    let repo = Repo::new();
    repo.write("a", "1").write("b", "1").commit("one");
    let fixture = Fixture::new(repo.path());
    let (_, shutdown, task) = start(&fixture);
    fixture.records.register(fixture.registration.clone());
    for _ in 0..2 {
        eventually("all is there", async || fixture.fold().shown(&fixture.name()) == repo.shown())
            .await;
        let load = async || fixture.deps.records.load(&fixture.name()).await.unwrap();
        eventually("it is noted", async || load().await.unwrap().value.pending.is_empty()).await;
        fixture.log.trim();
    }
    shutdown.cancel();
    task.await.unwrap();
}

/// A panic delays its own repository, and does not affect the others.
#[tokio::test(flavor = "multi_thread")]
async fn panic_in_a_step_is_reported_and_the_repository_recovers() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let mut fixture = Fixture::new(repo.path());
    fixture.config.local_poll = Duration::from_millis(20);
    fixture.config.retry_first = Duration::from_millis(20);
    let flaky = Faults::of(&fixture.records, i64::MAX, true);
    fixture.deps.records = flaky.clone();
    let (_, shutdown, task) = start(&fixture);
    fixture.records.register(fixture.registration.clone());
    let failure = || fixture.records.progress("repo").map(|now| now.failure).unwrap_or_default();
    eventually("the panic is shown", async || failure().starts_with("AX-X001")).await;
    assert!(failure().contains("told to panic"), "{}", failure());
    flaky.hook.panics.store(false, Ordering::SeqCst);
    let shown = || fixture.fold().shown(&fixture.name());
    eventually("the import after it", async || shown() == repo.shown()).await;
    eventually("the failure is gone", async || failure().is_empty()).await;
    shutdown.cancel();
    task.await.unwrap();
}

/// A removal does not wait for the import to finish.
#[tokio::test(flavor = "multi_thread")]
async fn a_removal_stops_the_import_under_way() {
    const NUM_FILES: usize = 200;
    let repo = Repo::new();
    for i in 0..NUM_FILES {
        repo.write(&format!("f{i}"), "x".repeat(2000)); // a batch of its own each
    }
    repo.commit("many");
    let mut fixture = Fixture::new(repo.path());
    let gated = Gate::before(fixture.log.clone());
    fixture.deps.log = gated.clone();
    let (handle, shutdown, task) = start(&fixture);
    fixture.records.register(fixture.registration.clone());
    let waiting = || gated.hook.num_arrived.load(Ordering::SeqCst);
    eventually("the import has begun", async || waiting() > 0).await;
    fixture.records.register(Registration { removed: true, ..fixture.registration.clone() });
    let seen = || handle.registrations().get("repo").is_some_and(|known| known.removed);
    eventually("the removal is known", async || seen()).await;
    gated.hook.permits.add_permits(100);
    eventually("no registration", async || !handle.registrations().contains_key("repo")).await;
    let texts = fixture
        .log
        .records()
        .iter()
        .filter(|(_, record)| record.value.as_ref().is_some_and(|text| text.len() > 1000))
        .count();
    assert!(texts < NUM_FILES / 2, "{texts} files were imported for nothing");
    assert!(fixture.fold().shown(&fixture.name()).is_empty());
    shutdown.cancel();
    task.await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn two_processes_share_the_work_and_one_takes_over() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let mut fixture = Fixture::new(repo.path());
    fixture.config.local_poll = Duration::from_millis(20);
    fixture.config.retry_first = Duration::from_millis(20);
    fixture.records.register(fixture.registration.clone());
    let (_, first, first_task) = start(&fixture);
    let (_, second, second_task) = start(&fixture);
    let shown = |fixture: &Fixture| fixture.fold().shown(&fixture.name());
    eventually("the first import", async || shown(&fixture) == repo.shown()).await;
    first.cancel();
    first_task.await.unwrap();
    repo.write("a", "2").commit("two");
    eventually("the other goes on", async || shown(&fixture) == repo.shown()).await;
    second.cancel();
    second_task.await.unwrap();
    fixture.compare(&repo);
}

/// Hanging clones cannot occupy every slot, so pushes to other remotes do not wait for them.
#[tokio::test(flavor = "multi_thread")]
async fn hanging_clones_do_not_delay_pushes() {
    const NUM_CLONES: usize = 12; // more than there are places
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let mut fixture = Fixture::of(&format!("file://{}", repo.path().display()));
    fixture.config.remote_poll = Duration::from_secs(3600);
    fixture.config.access.idle_timeout = Duration::from_secs(3600);
    let (handle, shutdown, task) = start(&fixture);
    fixture.records.register(fixture.registration.clone());
    let shown = || fixture.fold().shown(&fixture.name());
    eventually("the first import", async || shown() == repo.shown()).await;

    let (port, silence) = silent().await;
    for n in 0..NUM_CLONES {
        let (name, source) = (format!("hangs/{n}"), format!("http://127.0.0.1:{port}/{n}"));
        fixture.records.register(Registration { name, source, ..Default::default() });
    }
    let phases = || handle.progress().borrow().values().map(|now| now.phase.clone()).collect();
    eventually("all places for clones are taken", async || {
        let phases: Vec<String> = phases();
        phases.iter().filter(|phase| *phase == "cloning").count() >= 8
    })
    .await;
    repo.write("a", "2").commit("two");
    assert!(handle.kick("repo", None));
    eventually("the push", async || shown() == repo.shown()).await;
    shutdown.cancel();
    drop(silence);
    task.await.unwrap();
}

async fn push(
    app: &axum::Router,
    path: &str,
    signature: Option<&str>,
    body: &[u8],
) -> (u16, String) {
    let mut request = Request::post(path);
    if let Some(signature) = signature {
        request = request.header("X-Hub-Signature-256", signature);
    }
    let request = request.body(Body::from(body.to_vec())).unwrap();
    let response = app.clone().oneshot(request).await.unwrap();
    let status = response.status().as_u16();
    let body = axum::body::to_bytes(response.into_body(), 1 << 20).await.unwrap();
    (status, String::from_utf8(body.to_vec()).unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn signed_webhook_triggers_an_immediate_check() {
    let repo = Repo::new();
    repo.write("a", "1").commit("one");
    let mut fixture = Fixture::new(repo.path());
    fixture.config.local_poll = Duration::from_secs(3600);
    fixture.registration.name = "acme/api".into();
    fixture.records.register(fixture.registration.clone());
    let (handle, shutdown, task) = start(&fixture);
    let name = ax_model::RepoName::new("acme/api").unwrap();
    let shown = |fixture: &Fixture| fixture.fold().shown(&name);
    eventually("the first import", async || shown(&fixture) == repo.shown()).await;

    let secrets = WebhookSecrets(vec!["s".into()]);
    let app = webhook::router(handle, secrets);
    let body = br#"{"repository": {"full_name": "Acme/api"}}"#;
    let mut mac = Hmac::<sha2::Sha256>::new_from_slice(b"s").unwrap();
    mac.update(body);
    let good = format!("sha256={}", hex::encode(mac.finalize().into_bytes()));

    repo.write("a", "2").commit("two");
    let (status, answer) = push(&app, "/webhooks/github", Some(&good), body).await;
    assert_eq!((status, answer.as_str()), (202, r#"{"kicked":["acme/api"]}"#));
    eventually("the push", async || shown(&fixture) == repo.shown()).await;

    let (status, answer) = push(&app, "/webhooks/github", Some("sha256=00"), body).await;
    assert_eq!(status, StatusCode::UNAUTHORIZED.as_u16());
    assert!(answer.contains("AX-A009"), "{answer}");
    let (status, answer) = push(&app, "/webhooks/gitlab", None, body).await;
    assert!(status == 401 && answer.contains("the header is missing"), "{answer}");
    let (status, answer) = push(&app, "/webhooks/other", None, body).await;
    assert!(status == 404 && answer.contains("AX-A004"), "{answer}");
    let large = vec![b' '; webhook::MAX_BODY_BYTES + 1];
    let (status, answer) = push(&app, "/webhooks/github", Some(&good), &large).await;
    assert!(status == 413 && answer.contains("AX-A006"), "{answer}");
    shutdown.cancel();
    task.await.unwrap();
}
