//! Repositories that the real git creates.

use ax_history::Graph;
use gix::ObjectId;
use rand::{Rng as _, SeedableRng as _, rngs::StdRng};
use std::{
    cell::Cell,
    path::Path,
    process::Command,
    time::{Duration, Instant},
};
use tempfile::TempDir;

pub struct Repo {
    pub dir: TempDir,
    /// Gives each commit its own time, so that the order of a log is defined.
    clock: Cell<u32>,
}

impl Repo {
    pub fn new() -> Self {
        let repo = Self { dir: tempfile::tempdir().unwrap(), clock: Cell::new(1_700_000_000) };
        repo.git("init -q -b main");
        repo
    }

    /// Creates a history of edits and merges on two branches. Every written line is distinct.
    pub fn random(seed: u64) -> Self {
        let (repo, mut rng) = (Self::new(), StdRng::seed_from_u64(seed));
        for path in PATHS {
            repo.write(path, numbered(path, 30));
        }
        repo.commit();
        repo.git("branch side");
        for step in 0..24 {
            let (ours, theirs) = if rng.random() { ("main", "side") } else { ("side", "main") };
            repo.git(&format!("checkout -q {ours}"));
            if step % 5 == 4 {
                repo.git(&format!("merge -q --no-edit -X ours {theirs}"));
            }
            let path = PATHS[rng.random_range(0..PATHS.len())];
            let text = std::fs::read_to_string(repo.dir.path().join(path)).unwrap();
            let mut lines: Vec<_> = text.split_inclusive('\n').map(str::to_owned).collect();
            for edit in 0..2 {
                let at = rng.random_range(0..lines.len());
                let end = lines.len().min(at + rng.random_range(0..3));
                lines
                    .splice(at..end, [numbered(&format!("{step}.{edit}"), rng.random_range(0..3))]);
            }
            repo.write(path, lines.concat()).commit();
        }
        repo.git("repack -adq");
        repo
    }

    pub fn git(&self, arguments: &str) -> String {
        let time = format!("{} +0100", self.clock.replace(self.clock.get() + 1));
        let output = Command::new("git")
            .args(["-c", "user.name=Former", "-c", "user.email=former@example.org"])
            .args(arguments.split_whitespace())
            .current_dir(&self.dir)
            .envs([("GIT_CONFIG_GLOBAL", "/dev/null"), ("GIT_CONFIG_SYSTEM", "/dev/null")])
            .envs([("GIT_AUTHOR_NAME", "Former"), ("GIT_AUTHOR_EMAIL", "former@example.org")])
            .envs([("GIT_AUTHOR_DATE", &time), ("GIT_COMMITTER_DATE", &time)])
            .output()
            .unwrap();
        assert!(output.status.success(), "git {arguments}: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    pub fn write(&self, path: impl AsRef<Path>, text: impl AsRef<[u8]>) -> &Self {
        let path = self.dir.path().join(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
        self
    }

    pub fn commit(&self) -> ObjectId {
        self.git("add -A");
        self.git("commit -q --allow-empty -m change");
        self.head()
    }

    pub fn head(&self) -> ObjectId {
        self.git("rev-parse HEAD").trim().parse().unwrap()
    }

    pub fn read<T>(&self, read: impl FnOnce(&Graph<'_>) -> T) -> T {
        let mut repo = gix::open_opts(self.dir.path(), gix::open::Options::isolated()).unwrap();
        ax_history::add_delta_cache(&mut repo);
        read(&Graph::new(&repo, later()))
    }
}

pub const PATHS: [&str; 3] = ["a.txt", "dir/b.txt", "dir/deep/c.txt"];

pub fn later() -> Instant {
    Instant::now() + Duration::from_secs(3600)
}

pub fn numbered(prefix: &str, count: u32) -> String {
    (0..count).map(|number| format!("{prefix} line {number}\n")).collect()
}
