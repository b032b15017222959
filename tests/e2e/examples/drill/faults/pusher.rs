//! Commits to three repositories, and registers each file's text with the checker first.

use super::{Run, every};
use anyhow::Result;
use ax_e2e::GitRepo;
use ax_invariants::Files;
use rand::{Rng as _, SeedableRng as _, rngs::StdRng};
use std::time::Duration;
use tokio_util::sync::CancellationToken;

/// A word in the first line of every file.
pub const WORD: &str = "needle";
const PUSH_EVERY: Duration = Duration::from_millis(500);
/// Paths of a repository that are written and deleted again and again.
const HOT_PATHS: u32 = 12;

pub struct Pusher<'a> {
    run: &'a Run,
    repos: Vec<GitRepo>,
    random: StdRng,
    num_pushes: u64,
}

impl<'a> Pusher<'a> {
    pub async fn new(run: &'a Run, seed: u64) -> Result<Self> {
        let mut repos = Vec::new();
        for name in ["one", "two", "three"] {
            repos.push(GitRepo::init(run.testbed.folder.join("repos").join(name), name).await?);
        }
        let mut pusher = Self { run, repos, random: StdRng::seed_from_u64(seed), num_pushes: 0 };
        pusher.begin_round().await?;
        // A URL makes ingest keep mirrors. One repository is local, and so is polled faster.
        for (repo, scheme) in pusher.repos.iter().zip(["", "file://", "file://"]) {
            let source = format!("{scheme}{}", repo.path().display());
            run.testbed.node("query-1")?.api.register(&source, repo.name()).await?;
        }
        Ok(pusher)
    }

    /// Pushes to each repository, and deletes what the last round added, so that answers stay small.
    pub async fn begin_round(&mut self) -> Result<()> {
        for repo in self.repos.clone() {
            repo.git(&["rm", "-r", "--ignore-unmatch", "once"]).await?;
            self.push(&repo).await?;
        }
        Ok(())
    }

    pub async fn push_until(&mut self, end: &CancellationToken) -> Result<()> {
        let mut pace = every(PUSH_EVERY);
        while end.run_until_cancelled(pace.tick()).await.is_some() {
            let repo = self.repos[self.random.random_range(0..self.repos.len())].clone();
            self.push(&repo).await?;
        }
        Ok(())
    }

    /// Returns the files in git.
    pub async fn files(&self) -> Result<Files> {
        let mut files = Files::new();
        for repo in &self.repos {
            for (key, versions) in repo.documents().await?.files {
                files.extend(
                    versions.into_keys().map(|blob| (format!("{}/{}", key.repo, key.path), blob)),
                );
            }
        }
        Ok(files)
    }

    /// Returns the name and the newest commit of each repository.
    pub async fn heads(&self) -> Result<Vec<(&str, String)>> {
        let mut heads = Vec::new();
        for repo in &self.repos {
            heads.push((repo.name(), repo.git(&["rev-parse", "HEAD"]).await?.trim().to_owned()));
        }
        Ok(heads)
    }

    /// One of its files is written only once, so that no later push can hide its loss.
    async fn push(&mut self, repo: &GitRepo) -> Result<()> {
        self.num_pushes += 1;
        let [deleted, written] =
            [(); 2].map(|()| format!("hot/{}.txt", self.random.random_range(0..HOT_PATHS)));
        if repo.path().join(&deleted).exists() {
            repo.remove(&deleted)?;
        }
        let line = format!("{WORD} of push {}", self.num_pushes);
        for path in [&written, &format!("once/{}.txt", self.num_pushes)] {
            repo.write(path, format!("{line}\n"))?;
        }
        let blob = repo.git(&["hash-object", &written]).await?;
        self.run.checker.note_push(blob.trim(), &line);
        repo.commit(&line).await
    }
}
