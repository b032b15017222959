//! The indexed files of each branch must match `git clone --recurse-submodules`.

use crate::support::{Fixture, git_in, killed};
use ax_ingest::{Control, Outcome, Worker};
use ax_model::SkipReason;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::Command,
};
use tempfile::TempDir;

/// `app` with the submodule `vendor/lib`, which has the submodule `deep`. All addresses are relative.
struct Project {
    dir: TempDir,
}

impl Project {
    fn new() -> Self {
        let project = Self { dir: tempfile::tempdir().unwrap() };
        for name in ["deep", "lib", "app"] {
            std::fs::create_dir(project.path(name)).unwrap();
            project.git(name, &["init", "-q", "-b", "main"]);
            project.commit(name, &format!("{name}.txt"), &format!("first of {name}\n"));
        }
        project.git("lib", &["submodule", "add", "-q", "../deep", "deep"]);
        project.commit("lib", "lib.txt", "with deep\n");
        project.git("app", &["submodule", "add", "-q", "../lib", "vendor/lib"]);
        project.git("app", &["submodule", "update", "-q", "--init", "--recursive"]);
        // `vendor/lib` sorts before `vendor/lib.rs` as a file, and after it as a directory.
        project.commit("app", "vendor/lib.rs", "mod lib;\n");
        project
    }

    fn path(&self, repo: &str) -> PathBuf {
        self.dir.path().join(repo)
    }

    fn git(&self, repo: &str, args: &[&str]) -> String {
        String::from_utf8(git_in(&self.path(repo), args)).unwrap().trim().to_owned()
    }

    fn commit(&self, repo: &str, file: &str, text: &str) -> String {
        std::fs::write(self.path(repo).join(file), text).unwrap();
        self.git(repo, &["add", "-A"]);
        self.git(repo, &["commit", "-q", "--allow-empty", "-m", file]);
        self.git(repo, &["rev-parse", "HEAD"])
    }

    /// Moves `vendor/lib` of `app` to a commit, which it fetches, and commits that.
    fn move_lib(&self, commit: &str) -> String {
        let lib = "app/vendor/lib";
        self.git(lib, &["fetch", "-q", "origin", commit]);
        self.git(lib, &["checkout", "-q", commit]);
        self.git(lib, &["submodule", "update", "-q", "--init", "--recursive"]);
        self.commit("app", "moved.txt", commit)
    }

    /// Returns the files of a recursive clone of a branch.
    fn cloned(&self, branch: &str) -> BTreeMap<String, String> {
        let to = tempfile::tempdir().unwrap();
        let app = self.path("app").display().to_string();
        git_in(to.path(), &["clone", "-q", "--recurse-submodules", "-b", branch, &app, "."]);
        let listed = git_in(to.path(), &["ls-files", "-z", "--recurse-submodules"]);
        let paths = String::from_utf8(listed).unwrap();
        let read = |path: &str| std::fs::read_to_string(to.path().join(path)).unwrap();
        paths.split_terminator('\0').map(|path| (path.to_owned(), read(path))).collect()
    }

    fn compare(&self, fixture: &Fixture) {
        for branch in
            self.git("app", &["for-each-ref", "--format=%(refname:short)", "refs/heads"]).lines()
        {
            assert_eq!(indexed(fixture, branch), self.cloned(branch), "{branch}");
        }
        fixture.fold().check_totals(&fixture.name());
    }
}

/// The texts of a branch in the stream.
fn indexed(fixture: &Fixture, branch: &str) -> BTreeMap<String, String> {
    let fold = fixture.fold();
    let mut texts = BTreeMap::new();
    for (path, versions) in fold.versions(&fixture.name()) {
        let of_branch =
            versions.iter().filter(|version| version.branches.iter().any(|name| name == branch));
        for version in of_branch {
            let text = fold.text(version).map(|text| String::from_utf8(text.to_vec()).unwrap());
            texts.insert(path.clone(), text.unwrap_or_else(|reason| reason.as_str().to_owned()));
        }
    }
    texts
}

/// Applies each kind of submodule change, and checks that the next sync detects it.
async fn follow(fixture: &Fixture, project: &Project) {
    fixture.sync().await;
    project.compare(fixture);
    assert_eq!(indexed(fixture, "main")["vendor/lib/deep/deep.txt"], "first of deep\n");
    assert_eq!(fixture.sync().await.outcome, Outcome::UpToDate);
    let second = project.commit("lib", "lib.txt", "second\n");
    project.move_lib(&second);
    // The file, `moved.txt`, and nothing else.
    assert_eq!(fixture.sync().await.files_emitted, 2);
    project.compare(fixture);
    project.git("app", &["checkout", "-q", "-b", "topic"]);
    project.git("lib", &["checkout", "-q", "--detach"]);
    let on_no_branch = project.commit("lib", "lib.txt", "on no branch\n");
    project.git("lib", &["tag", "kept"]);
    project.git("lib", &["checkout", "-q", "main"]);
    project.move_lib(&on_no_branch);
    fixture.sync().await;
    project.compare(fixture);
    project.git("app", &["rm", "-q", "vendor/lib"]);
    project.commit("app", "gone.txt", "removed from topic\n");
    fixture.sync().await;
    project.compare(fixture);
    project.git("app", &["checkout", "-q", "-f", "--recurse-submodules", "main"]);
    project.git("app", &["branch", "-q", "-D", "topic"]);
    fixture.sync().await;
    project.compare(fixture);
}

#[tokio::test(flavor = "multi_thread")]
async fn submodules_of_a_local_repository_are_indexed() {
    let project = Project::new();
    follow(&Fixture::new(&project.path("app")), &project).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn submodules_of_a_remote_are_indexed() {
    let project = Project::new();
    let mut fixture = Fixture::of(&format!("file://{}", project.path("app").display()));
    follow(&fixture, &project).await;
    // Simulate a move to another machine, or a lost disk.
    std::fs::remove_dir_all(&fixture.config.data_dir).unwrap();
    project.commit("app", "app.txt", "on another machine\n");
    fixture.sync().await;
    project.compare(&fixture);

    fixture.registration.removed = true;
    fixture.records.register(fixture.registration.clone());
    fixture.sync().await;
    assert!(fixture.fold().versions(&fixture.name()).is_empty());
    let kept = std::fs::read_dir(fixture.config.data_dir.join("submodules")).unwrap().count();
    assert_eq!(kept, 0, "its mirrors are deleted");
}

/// An unreachable submodule is reported as missing, and does not stop its parent.
#[tokio::test(flavor = "multi_thread")]
async fn unreachable_submodule_is_indexed_when_it_recovers() {
    let project = Project::new();
    let fixture = Fixture::of(&format!("file://{}", project.path("app").display()));
    std::fs::rename(project.path("lib"), project.path("away")).unwrap();
    let control = Control::alone(&fixture.name(), &fixture.config);
    let mut worker = Worker::new(fixture.registration.clone()).unwrap();
    worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
    let expected =
        [("vendor/lib", SkipReason::Submodule.as_str()), ("vendor/lib.rs", "mod lib;\n")];
    let found = indexed(&fixture, "main");
    for (path, text) in expected {
        assert_eq!(found[path], text);
    }
    let failure = control.progress.publish().failure;
    assert!(failure.starts_with("the submodule vendor/lib is missing: "), "{failure}");
    std::fs::rename(project.path("away"), project.path("lib")).unwrap();
    fixture.sync().await;
    project.compare(&fixture);
}

/// A submodule with a missing tree does not make its parent repository count as damaged.
#[tokio::test(flavor = "multi_thread")]
async fn damaged_submodule_does_not_stop_its_parent() {
    let project = Project::new();
    std::fs::create_dir(project.path("lib/src")).unwrap();
    let commit = project.commit("lib", "src/x.txt", "x\n");
    project.move_lib(&commit);
    let tree = project.git("app/vendor/lib", &["rev-parse", "HEAD:src"]);
    let objects = project.path("app/.git/modules/vendor/lib/objects");
    let object = objects.join(&tree[..2]).join(&tree[2..]);
    let saved = std::fs::read(&object).unwrap();
    std::fs::remove_file(&object).unwrap();
    let fixture = Fixture::new(&project.path("app"));
    fixture.sync().await;
    let found = indexed(&fixture, "main");
    assert_eq!(found["moved.txt"], commit);
    assert_eq!(found["vendor/lib"], SkipReason::Submodule.as_str());
    std::fs::write(&object, saved).unwrap();
    fixture.sync().await;
    project.compare(&fixture);
}

/// Each push leaves obsolete joined trees, and a removed submodule leaves its mirror.
#[tokio::test(flavor = "multi_thread")]
async fn unused_joined_trees_and_mirrors_are_deleted() {
    let project = Project::new();
    let fixture = Fixture::of(&format!("file://{}", project.path("app").display()));
    let control = Control::alone(&fixture.name(), &fixture.config);
    let mut worker = Worker::new(fixture.registration.clone()).unwrap();
    let own = fixture.config.data_dir.join("submodules");
    let mut most = [0, 0];
    for n in 0..64 {
        if n == 5 {
            project.git("app", &["rm", "-q", "vendor/lib"]);
        }
        project.commit("app", "n.txt", &format!("{n}\n"));
        worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
        let own = std::fs::read_dir(&own).unwrap().next().unwrap().unwrap().path();
        let count = |pattern: &str| glob(&own, pattern);
        let now = [count("trees.git/objects/??/*"), count("mirrors/*")];
        if n == 63 {
            assert_eq!((now, most[0] > 5, most[1]), ([0, 0], true, 2));
        }
        most = [most[0].max(now[0]), most[1].max(now[1])];
    }
    project.compare(&fixture);
}

/// Counts the files that match a pattern, in which `*` matches one path component.
fn glob(folder: &Path, pattern: &str) -> usize {
    let script = format!("ls -d {pattern} 2> /dev/null | wc -l");
    let counted = Command::new("sh").args(["-c", &script]).current_dir(folder).output().unwrap();
    String::from_utf8(counted.stdout).unwrap().trim().parse().unwrap()
}

/// A user clones a repository and fetches its submodules later, without a new commit.
#[tokio::test(flavor = "multi_thread")]
async fn submodule_that_is_fetched_later_is_indexed() {
    let project = Project::new();
    let app = project.path("app").display().to_string();
    git_in(project.dir.path(), &["clone", "-q", &app, "clone"]);
    let fixture = Fixture::new(&project.path("clone"));
    let control = Control::alone(&fixture.name(), &fixture.config);
    let mut worker = Worker::new(fixture.registration.clone()).unwrap();
    let mut step = async || worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
    step().await;
    assert_eq!(indexed(&fixture, "main")["vendor/lib"], SkipReason::Submodule.as_str());
    assert_eq!(control.progress.publish().failure, "", "nobody asked for them");
    assert_eq!(step().await.outcome, Outcome::UpToDate);
    project.git("clone", &["submodule", "update", "-q", "--init", "--recursive"]);
    step().await;
    project.compare(&fixture);
}

/// Other search engines use bare clones as mirrors, and those have no submodule checkouts.
#[tokio::test(flavor = "multi_thread")]
async fn submodules_of_a_bare_clone_are_indexed() {
    let project = Project::new();
    let url = format!("file://{}", project.path("app").display());
    git_in(project.dir.path(), &["clone", "-q", "--mirror", &url, "mirror.git"]);
    let fixture = Fixture::new(&project.path("mirror.git"));
    std::fs::rename(project.path("lib"), project.path("away")).unwrap();
    let control = Control::alone(&fixture.name(), &fixture.config);
    let mut worker = Worker::new(fixture.registration.clone()).unwrap();
    for _ in 0..2 {
        worker.step(&fixture.deps, &fixture.config, &control).await.unwrap();
        control.progress.rest();
        assert_ne!(control.progress.publish().failure, "", "it says so until it is there");
    }
    std::fs::rename(project.path("away"), project.path("lib")).unwrap();
    fixture.sync().await;
    project.compare(&fixture);
}

#[tokio::test(flavor = "multi_thread")]
async fn submodules_can_be_disabled() {
    let project = Project::new();
    let mut fixture = Fixture::new(&project.path("app"));
    fixture.sync().await;
    fixture.config.submodules = false;
    fixture.sync().await;
    let found = indexed(&fixture, "main");
    assert_eq!(found["vendor/lib"], SkipReason::Submodule.as_str());
    assert!(found.keys().all(|path| !path.starts_with("vendor/lib/")), "{found:?}");
}

/// If a process is killed while a submodule is added, moved or removed, the next process completes
/// the change.
#[tokio::test(flavor = "multi_thread")]
async fn submodule_changes_recover_from_a_kill() {
    let project = Project::new();
    let first = project.git("app", &["rev-parse", "HEAD"]);
    let second = project.commit("lib", "lib.txt", "second\n");
    let second = project.move_lib(&second);
    project.git("app", &["rm", "-q", "vendor/lib"]);
    let without = project.commit("app", "gone.txt", "no submodule\n");
    let set = |commit: &str| project.git("app", &["update-ref", "refs/heads/main", commit]);
    for (n, [from, to, then]) in [
        [&first, &second, &without],
        [&second, &without, &first],
        [&without, &first, &second],
        [&first, &second, &first],
        [&second, &without, &second],
        [&without, &first, &without],
    ]
    .into_iter()
    .enumerate()
    {
        let fixture = Fixture::new(&project.path("app"));
        set(from);
        fixture.sync().await;
        set(to);
        assert!(killed(&fixture, n as i64 % 3, n % 2 == 0).await);
        set(then);
        fixture.sync().await;
        project.compare(&fixture);
    }
}
