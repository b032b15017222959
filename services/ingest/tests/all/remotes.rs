//! Remotes on real SSH and HTTPS servers, including servers that deny access, stall or are
//! unreachable.

use crate::support::{Fixture, Repo, git_in, stalling};
use ax_git::source::{Mirror, MirrorStamp};
use ax_harness::{GitHttps, Sshd};
use ax_ingest::{IngestError, Outcome};
use ax_model::Code;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use std::{path::Path, time::Duration};

fn some_files() -> Repo {
    let repo = Repo::new();
    repo.write("a", "1").write("d/b", "2").commit("one");
    repo
}

/// Applies each kind of branch change, and checks that the next fetch detects it.
async fn follow(fixture: &Fixture, repo: &Repo) {
    fixture.check(repo).await;
    assert_eq!(fixture.sync().await.outcome, Outcome::UpToDate);
    repo.write("a", "changed").write("new", "n").commit("a push");
    assert_eq!(fixture.check(repo).await.files_emitted, 2);
    repo.git(&["checkout", "-q", "-b", "feature/ü"]);
    repo.write("only", "here").commit("a branch");
    fixture.check(repo).await;
    repo.git(&["commit", "-q", "--amend", "--allow-empty", "-m", "another history"]);
    repo.write("only", "forced").commit("a force-push");
    fixture.check(repo).await;
    repo.git(&["checkout", "-q", "main"]);
    repo.git(&["branch", "-q", "-D", "feature/ü"]);
    fixture.check(repo).await;
    repo.git(&["gc", "-q", "--prune=now"]);
    repo.write("last", "l").commit("after a repack there");
    fixture.check(repo).await;
}

fn with_account(url: &str, account: &str) -> String {
    url.replacen("://", &format!("://{account}@"), 1)
}

fn escaped_password() -> String {
    utf8_percent_encode(GitHttps::PASSWORD, NON_ALPHANUMERIC).to_string()
}

async fn error(fixture: &Fixture) -> IngestError {
    let error = fixture.try_sync().await.unwrap_err();
    let shown = format!("{error} {error:?} {:?}", error.fault());
    for secret in [GitHttps::PASSWORD, &escaped_password(), "wr0ng"] {
        assert!(!shown.contains(secret), "{shown}");
    }
    assert!(error.is_retryable(), "{shown}");
    error
}

#[tokio::test(flavor = "multi_thread")]
async fn remote_is_followed_over_ssh() {
    let repo = some_files();
    let mut sshd = Sshd::start().await.unwrap();
    let mut fixture = Fixture::of(&sshd.url(sshd.port(), repo.path()).unwrap());
    fixture.config.access.ssh_command = sshd.command();
    follow(&fixture, &repo).await;

    fixture.config.access.ssh_command = sshd.command_of_a_stranger().unwrap();
    let refused = error(&fixture).await;
    assert_eq!(refused.code(), Code::RepositoryRefused, "{refused}");
    assert!(refused.to_string().contains("Permission denied"), "{refused}");

    fixture.config.access.ssh_command = sshd.command().replace("known_hosts", "none");
    let unknown = error(&fixture).await;
    assert_eq!(unknown.code(), Code::RepositoryUnreachable);
    assert!(unknown.to_string().contains("Host key verification failed"), "{unknown}");

    fixture.config.access.ssh_command = "/does/not/exist".to_owned();
    assert_eq!(error(&fixture).await.code(), Code::RepositoryUnreachable);

    fixture.config.access.ssh_command = sshd.command();
    sshd.process().kill9().unwrap();
    assert_eq!(error(&fixture).await.code(), Code::RepositoryUnreachable);
    sshd.restart().await.unwrap();
    repo.write("back", "b").commit("the server is back");
    fixture.check(&repo).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn remote_is_followed_over_https() {
    let repo = some_files();
    let server = GitHttps::start(repo.path()).await.unwrap();
    let mut fixture = Fixture::of(&server.open_url(".git"));
    let untrusted = error(&fixture).await;
    assert_eq!(untrusted.code(), Code::RepositoryUnreachable);
    assert!(untrusted.to_string().to_lowercase().contains("certificate"), "{untrusted}");
    fixture.config.access.ca_file = Some("/does/not/exist.pem".into());
    let no_ca = error(&fixture).await;
    assert!(no_ca.to_string().contains("/does/not/exist.pem"), "{no_ca}");
    fixture.config.access.ca_file = Some(server.ca_file());
    follow(&fixture, &repo).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn remote_is_followed_over_https_with_a_password() {
    let repo = some_files();
    let server = GitHttps::start(repo.path()).await.unwrap();
    let url = server.private_url(".git");
    let account = format!("{}:{}", GitHttps::USER, escaped_password());
    let mut fixture = Fixture::of(&with_account(&url, &account));
    fixture.config.access.ca_file = Some(server.ca_file());
    follow(&fixture, &repo).await;
    assert_eq!(fixture.fold().info(&fixture.name()).unwrap().source, url, "without the password");

    let file = fixture.dir.path().join("credentials");
    fixture.config.access.credentials_file = Some(file.clone());
    fixture.registration.source = url.clone();
    for (line, is_let_in) in [
        (format!("https://reader:wr0ng@127.0.0.1:{}\n", server.port()), false),
        (format!("https://{account}@127.0.0.1:{}\n", server.port()), true),
        (format!("https://{account}@127.0.0.1:{}/private/.git\n", server.port()), true),
        (format!("https://{account}@127.0.0.1:{}/git\n", server.port()), false),
    ] {
        std::fs::write(&file, line).unwrap();
        match is_let_in {
            true => {
                repo.commit("another");
                fixture.check(&repo).await;
            }
            false => {
                let refused = error(&fixture).await;
                assert_eq!(refused.code(), Code::RepositoryRefused, "{refused}");
            }
        }
    }
    for account in ["reader:wr0ng", "wr0ng", ":wr0ng"] {
        fixture.registration.source = with_account(&url, account);
        let refused = error(&fixture).await;
        assert_eq!(refused.code(), Code::RepositoryRefused, "{refused}");
    }
    std::fs::remove_file(&file).unwrap();
    fixture.registration.source = url;
    let no_file = error(&fixture).await;
    assert!(no_file.to_string().contains("credentials"), "{no_file}");
    assert!(!keeps(&fixture.config.data_dir, GitHttps::PASSWORD));
    assert!(!keeps(&fixture.config.data_dir, &escaped_password()));
}

/// Whether any file below `dir` holds `text`.
fn keeps(dir: &Path, text: &str) -> bool {
    std::fs::read_dir(dir).unwrap().any(|entry| {
        let path = entry.unwrap().path();
        match path.is_dir() {
            true => keeps(&path, text),
            false => std::fs::read(&path)
                .unwrap()
                .windows(text.len())
                .any(|window| window == text.as_bytes()),
        }
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn fetch_fails_if_the_server_stalls_during_a_pack() {
    let repo = some_files();
    // Random bytes do not compress, which keeps the pack large.
    let noise: Vec<u8> = (0..100_000_u64).flat_map(|n| blake3_of(n).into_iter()).collect();
    repo.write("noise", noise).commit("large");
    let (ssh, https) = tokio::try_join!(Sshd::start(), GitHttps::start(repo.path())).unwrap();
    for num_bytes in [0, 1_000_000] {
        let relays =
            [stalling(ssh.port(), num_bytes).await, stalling(https.port(), num_bytes).await];
        let sources = [
            ssh.url(relays[0], repo.path()).unwrap(),
            https.open_url(".git").replace(&https.port().to_string(), &relays[1].to_string()),
        ];
        for source in sources {
            let mut fixture = Fixture::of(&source);
            fixture.config.access.ssh_command = ssh.command();
            fixture.config.access.ca_file = Some(https.ca_file());
            fixture.config.access.idle_timeout = Duration::from_secs(2);
            let stalled = error(&fixture).await;
            assert_eq!(stalled.code(), Code::RepositoryUnreachable, "{stalled}");
            // The partial download is deleted.
            assert!(!keeps(&fixture.config.data_dir, "PACK"), "{source}");
        }
    }
}

fn blake3_of(n: u64) -> [u8; 32] {
    *blake3::hash(&n.to_le_bytes()).as_bytes()
}

/// A remote with SHA-256 object names can be imported.
#[tokio::test(flavor = "multi_thread")]
async fn sha256_remote_is_imported() {
    let repo = Repo::of_sha256();
    repo.write("a", "1").write("d/b", "2").commit("one");
    let mut fixture = Fixture::of(&format!("file://{}", repo.path().display()));
    follow(&fixture, &repo).await;
    let server = GitHttps::start(repo.path()).await.unwrap();
    fixture.registration.source = server.open_url(".git");
    fixture.config.access.ca_file = Some(server.ca_file());
    repo.write("c", "3").commit("over https");
    fixture.check(&repo).await;
}

/// The remote is recreated with a different hash algorithm.
#[tokio::test(flavor = "multi_thread")]
async fn remote_that_changes_its_object_format_is_followed() {
    let (old, new) = (some_files(), Repo::of_sha256());
    new.write("a", "other").commit("again");
    let place = tempfile::tempdir().unwrap();
    let link = place.path().join("repo");
    std::os::unix::fs::symlink(old.path(), &link).unwrap();
    let fixture = Fixture::of(&format!("file://{}", link.display()));
    fixture.check(&old).await;
    for repo in [&new, &old] {
        std::fs::remove_file(&link).unwrap();
        std::os::unix::fs::symlink(repo.path(), &link).unwrap();
        fixture.check(repo).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn one_worker_can_fetch_many_times() {
    let repo = some_files();
    let fixture = Fixture::of(&format!("file://{}", repo.path().display()));
    let mut worker = ax_ingest::Worker::new(fixture.registration.clone()).unwrap();
    let control = ax_ingest::Control::alone(&fixture.name(), &fixture.config);
    for n in 0..100 {
        repo.write("a", format!("{n}")).write(&format!("d/{n}"), "new").commit("a push");
        worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
    }
    fixture.compare(&repo);
}

#[tokio::test(flavor = "multi_thread")]
async fn fetch_succeeds_after_a_crash_left_lock_files() {
    let repo = some_files();
    repo.git(&["branch", "topic/old"]);
    let sshd = Sshd::start().await.unwrap();
    let source = sshd.url(sshd.port(), repo.path()).unwrap();
    let mut fixture = Fixture::of(&source);
    fixture.config.access.ssh_command = sshd.command();
    fixture.check(&repo).await;

    let mirror = Mirror::folder(&fixture.config.data_dir, &fixture.name(), &source);
    let stale = [
        "packed-refs.lock",
        "HEAD.lock",
        "refs/heads/main.lock",
        "refs/heads/topic/old.lock",
        "objects/pack/.tmpAbC123",
    ]
    .map(|name| mirror.join(name));
    for path in &stale {
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, "partial").unwrap();
    }
    repo.write("a", "after the crash").commit("two");
    repo.git(&["branch", "-q", "-D", "topic/old"]);
    fixture.check(&repo).await;
    assert!(stale.iter().all(|path| !path.exists()));
}

#[tokio::test(flavor = "multi_thread")]
async fn mirror_names_its_repository_although_the_clone_failed() {
    let fixture = Fixture::of("file:///does/not/exist");
    fixture.try_sync().await.unwrap_err();
    let (data_dir, source) = (&fixture.config.data_dir, &fixture.registration.source);
    assert_eq!(MirrorStamp::read(&Mirror::folder(data_dir, &fixture.name(), source)).name, "repo");
}

#[tokio::test(flavor = "multi_thread")]
async fn poll_repacks_the_objects_of_many_pushes() {
    let repo = some_files();
    let source = format!("file://{}", repo.path().display());
    let fixture = Fixture::of(&source);
    let mirror = Mirror::folder(&fixture.config.data_dir, &fixture.name(), &source);
    let count_objects = || String::from_utf8(git_in(&mirror, &["count-objects", "-v"])).unwrap();
    let mut worker = ax_ingest::Worker::new(fixture.registration.clone()).unwrap();
    let control = ax_ingest::Control::alone(&fixture.name(), &fixture.config);
    // The number of loose objects is estimated from those whose IDs start with 17.
    let blob_id = |text: &String| {
        gix::objs::compute_hash(gix::hash::Kind::Sha1, gix::objs::Kind::Blob, text.as_bytes())
    };
    let texts = (0..).map(|number| format!("{number}\n"));
    let mut sampled = texts.filter(|text| blob_id(text).unwrap().first_byte() == 0x17);
    for text in sampled.by_ref().take(4) {
        repo.write("a", text).commit("a push");
        worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
    }
    assert!(count_objects().contains("packs: 0"), "a push does not wait for a repack");
    worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
    assert!(count_objects().starts_with("count: 0") && count_objects().contains("packs: 1"));

    repo.write("a", sampled.next().unwrap()).commit("after the repack");
    worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
    fixture.compare(&repo);
    git_in(&mirror, &["fsck", "--full"]);
}
