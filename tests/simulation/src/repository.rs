//! Real git repositories with one branch, whose content is known.

use crate::{kernel, random, roles::INLINE_BYTES, trace, world::world};
use crate::{mirrors, monitors};
use anyhow::{Result, anyhow};
use gix::{
    ObjectId,
    objs::{Kind, Write},
};
use std::{collections::BTreeMap, fs};

/// Every file has this word, so that one search returns the whole index.
pub const WORD: &str = "needle";

pub struct Repository {
    pub name: String,
    /// The blob of each path.
    pub files: BTreeMap<String, ObjectId>,
    /// The files before the last push.
    before: BTreeMap<String, ObjectId>,
    git: gix::Repository,
    /// The commits of the branch, oldest first. Empty unless the seed has monitors.
    pub commits: Vec<String>,
}

impl Repository {
    pub fn create(name: &str) -> Result<Self> {
        fs::create_dir_all(format!("{name}/objects"))?;
        fs::create_dir_all(format!("{name}/refs/heads"))?;
        fs::create_dir_all(format!("{name}/refs/tags"))?;
        fs::write(format!("{name}/HEAD"), "ref: refs/heads/main\n")?;
        fs::write(format!("{name}/config"), "[core]\nbare = true\n")?;
        let git = gix::open_opts(name, gix::open::Options::isolated())?;
        let (files, before) = Default::default();
        let mut repository =
            Self { name: name.to_owned(), files, before, git, commits: Vec::new() };
        repository.edit(8)?;
        repository.commit()?;
        Ok(repository)
    }

    /// The path or URL of a repository. It gets into segments, and so has to be the same in every run.
    pub fn source(name: &str) -> String {
        let scheme = if world().mirrors.is_enabled { "file://" } else { "" };
        format!("{scheme}/proc/self/cwd/{name}")
    }

    /// Changes some files, or reverts the last push: then what was half emitted differs from both states.
    pub fn push(&mut self) -> Result<()> {
        let before = std::mem::replace(&mut self.before, self.files.clone());
        match random::chance(25) {
            true => self.files = before,
            false => self.edit(random::number(1..=3))?,
        }
        self.commit()
    }

    fn edit(&mut self, num_files: u64) -> Result<()> {
        for _ in 0..num_files {
            let path = format!("f{:02}.go", random::number(0..=15));
            if self.files.remove(&path).is_some() && random::chance(50) {
                continue;
            }
            let line = format!("{WORD} {}", random::number(0..=999_999));
            let padding = "\n".repeat(if random::chance(15) { INLINE_BYTES } else { 1 });
            let blob = self.write(Kind::Blob, format!("{line}{padding}").as_bytes())?;
            world().checker.lines.insert(blob.to_string(), line);
            self.files.insert(path, blob);
        }
        Ok(())
    }

    fn commit(&mut self) -> Result<()> {
        let (mut tree, mut shown) = (Vec::new(), String::new());
        for (path, blob) in &self.files {
            tree.extend_from_slice(format!("100644 {path}\0").as_bytes());
            tree.extend_from_slice(blob.as_bytes());
            shown += &format!(" {path}={}", blob.to_hex_with_len(6));
        }
        let tree = self.write(Kind::Tree, &tree)?;
        let who = format!("A <a@example.com> {} +0000", kernel::true_ms() / 1000);
        let has_history = world().commits.is_enabled;
        if has_history && self.name != monitors::WATCHED && random::chance(30) {
            self.commits.pop(); // a force push
        }
        let parent = self.commits.last().map(|id| format!("parent {id}\n")).unwrap_or_default();
        // With mirrors, even a revert within the same second must be another commit.
        let has_mirrors = world().mirrors.is_enabled;
        let body = if has_mirrors { format!("\n{:?}\n", kernel::now()) } else { String::new() };
        let commit = format!("tree {tree}\n{parent}author {who}\ncommitter {who}\n\nPush\n{body}");
        let commit = self.write(Kind::Commit, commit.as_bytes())?;
        trace::note(format_args!("PUSH {}:{shown}", self.name));
        trace::count("pushes");
        if has_history {
            self.commits.push(commit.to_string());
            monitors::note_push(self);
        }
        if has_mirrors {
            world().mirrors.note_push(&self.name, commit);
            fs::write(format!("{}/refs/tags/{}", self.name, mirrors::TAG), format!("{commit}\n"))?;
        }
        Ok(fs::write(format!("{}/refs/heads/main", self.name), format!("{commit}\n"))?)
    }

    fn write(&self, kind: Kind, bytes: &[u8]) -> Result<ObjectId> {
        self.git.objects.write_buf(kind, bytes).map_err(|error| anyhow!("{error}"))
    }
}
