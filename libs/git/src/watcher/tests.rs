use super::*;
use crate::{SourceConfig, source::Source};
use ax_model::RepoName;
use std::{process::Command, time::Duration};
use tempfile::TempDir;
use tokio::time::timeout;

const NAME: &str = "r";
/// Guards against a hang.
const LONG: Duration = Duration::from_secs(60);

/// A shell's work in `folder`, as somebody who commits.
fn run(folder: &Path, script: &str) {
    let who = ["GIT_AUTHOR_NAME", "GIT_AUTHOR_EMAIL", "GIT_COMMITTER_NAME", "GIT_COMMITTER_EMAIL"];
    let mut shell = Command::new("sh");
    shell.args(["-ec", script]).current_dir(folder).envs(who.map(|key| (key, "a")));
    let output = shell.env("GIT_CONFIG_GLOBAL", "/dev/null").output().unwrap();
    assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
}

/// A folder with a repository `r`, a work tree of it, a link to it, and a plain folder `f`.
fn places() -> TempDir {
    let places = tempfile::tempdir().unwrap();
    run(
        places.path(),
        "git init -q -b main r; cd r; git commit -q --allow-empty -m one; git branch side
         git worktree add -q ../tree side; cd ..; ln -s r link
         mkdir -p f/d/.git; echo 1 > f/d/a; ln -s f now",
    );
    places
}

/// Whether the system reports every change of the repository at `path`.
fn watch(watcher: &Watcher, places: &TempDir, path: &str) -> bool {
    let name = RepoName::new(NAME).unwrap();
    let config = SourceConfig {
        max_file_bytes: 64 << 20,
        submodules: true,
        data_dir: places.path().join("f/data"),
        ..Default::default()
    };
    let path = places.path().join(path).display().to_string();
    let source = Source::open(&config, &name, &path).unwrap();
    let mut renewal = watcher.renew(NAME);
    source.watch(&mut renewal);
    renewal.finish()
}

async fn is_reported(watcher: &Watcher, within: Duration) -> bool {
    timeout(within, watcher.changed()).await.is_ok_and(|names| names.contains(NAME))
}

/// A watched repository need not be checked before the system reports a change.
#[tokio::test]
async fn watches_hold_until_something_is_reported() {
    let (places, watcher) = (places(), Watcher::new().unwrap());
    assert!(!watcher.is_watched(NAME));
    assert!(watch(&watcher, &places, "r") && watcher.is_watched(NAME));
    run(places.path(), "git -C r branch new");
    assert!(is_reported(&watcher, LONG).await && !watcher.is_watched(NAME));
    assert!(watch(&watcher, &places, "r") && watcher.is_watched(NAME));
    watcher.retain(|_| false);
    assert!(!watcher.is_watched(NAME));
}

#[tokio::test]
async fn changes_are_reported() {
    for (path, script) in [
        ("r", "git -C r commit -q --allow-empty -m two"),
        ("r", "git -C r branch new"),
        ("r", "git -C r tag v1"),
        ("r", "git -C r branch deep/er/new"),
        (
            "r",
            "git -C r branch -D side -q || git -C tree checkout -q --detach; git -C r branch -q -D side",
        ),
        ("r", "git -C r pack-refs --all"),
        ("r", "git -C r checkout -q -b other"),
        ("r", "git -C r config zoekt.archived 1"),
        ("r", "git -C tree commit -q --allow-empty -m two"),
        (
            "r",
            "git push -q --force r/.git main:refs/heads/pushed 2>&1 || git -C r push -q . main:pushed",
        ),
        ("r", "mv r away"),
        ("r", "rm -rf r"),
        ("tree", "git -C r commit -q --allow-empty -m two"),
        ("link", "git -C r commit -q --allow-empty -m two"),
        ("link", "ln -s tree new; mv -T new link"),
        ("f", "echo 2 > f/d/a"),
        ("f", "echo 2 >> f/d/b"),
        ("f", "mkdir f/new"),
        ("f", "chmod +x f/d/a"),
        ("f", "rm f/d/a"),
        ("now", "echo 2 > f/d/a"),
        ("now", "mkdir g; ln -s g new; mv -T new now"),
    ] {
        let (places, watcher) = (places(), Watcher::new().unwrap());
        assert!(watch(&watcher, &places, path), "{path}");
        run(places.path(), script);
        assert!(is_reported(&watcher, LONG).await, "{path}: {script}");
    }
}

#[tokio::test]
async fn other_work_is_not_reported() {
    for (path, script) in [
        ("r", "echo 1 > r/a; git -C r add a; git -C r status"),
        ("f", "echo 1 > f/d/.git/index; echo 1 > f/data/listing; echo 1 > other"),
    ] {
        let (places, watcher) = (places(), Watcher::new().unwrap());
        std::fs::create_dir_all(places.path().join("f/data")).unwrap();
        assert!(watch(&watcher, &places, path), "{path}");
        run(places.path(), script);
        assert!(!is_reported(&watcher, Duration::ZERO).await, "{path}: {script}");
    }
}

#[tokio::test]
async fn links_within_a_repository_cannot_be_watched() {
    let places = places();
    run(
        places.path(),
        "mv r/.git/packed-refs refs || touch refs; ln -s ../../refs r/.git/packed-refs",
    );
    assert!(!watch(&Watcher::new().unwrap(), &places, "r"));
}

#[tokio::test]
async fn watches_end_with_their_repository() {
    let (places, watcher) = (places(), Watcher::new().unwrap());
    assert!(watch(&watcher, &places, "f"));
    watcher.retain(|_| true);
    assert!(!watcher.watches.lock().by_id.is_empty());
    watcher.retain(|_| false);
    let watches = watcher.watches.lock();
    assert!(watches.by_id.is_empty() && watches.by_repo.is_empty());
}

#[tokio::test]
async fn without_room_nothing_is_half_watched() {
    let (places, mut watcher) = (places(), Watcher::new().unwrap());
    watcher.max_watches = 3;
    assert!(!watch(&watcher, &places, "f"));
    assert!(watcher.watches.lock().by_id.is_empty(), "others may have them");
}
