//! Chooses the function that the load reads, and detects a push that changes its file.

use ax_api::endpoints::{GET_FILE, GET_OUTLINE, LIST_COMMITS, LIST_REPOSITORIES, SEARCH};
use ax_client::{ApiError, Client};
use ax_model::Code;
use std::time::{Duration, Instant};

/// Number of repositories in which to look for a function.
const MAX_REPOSITORIES: usize = 20;
/// Selects small files, so that the load is light.
const CANDIDATES: &str = "sym:/./ symkind:function branch:HEAD size:<16k";

/// A function on the default branch of a repository.
#[derive(Debug, Default)]
pub struct Subject {
    pub repo: String,
    pub path: String,
    blob: String,
    name: String,
    line: u64,
    column: u32,
    /// The last commit that changed the file. `None` if history is unavailable.
    pub commit: Option<String>,
    /// Today's date, which is fixed so that trends do not change at midnight.
    day: String,
}

impl Subject {
    /// Finds a function in `repo`, or else in one of the first repositories.
    pub async fn find(api: &Client, repo: Option<&str>) -> Result<Option<Self>, ApiError> {
        if let Some(repo) = repo {
            return Self::find_in(api, repo).await;
        }
        let listed =
            api.call(LIST_REPOSITORIES, []).query("limit", MAX_REPOSITORIES).send().await?;
        for repo in &listed.repositories {
            if let Some(subject) = Self::find_in(api, &repo.name).await? {
                return Ok(Some(subject));
            }
        }
        Ok(None)
    }

    async fn find_in(api: &Client, repo: &str) -> Result<Option<Self>, ApiError> {
        let query = format!("{CANDIDATES} repo:{}", exactly(repo));
        let found = api.call(SEARCH, []).query("q", query).query("limit", 1).send().await?;
        let Some(file) = found.body.files.into_iter().next() else { return Ok(None) };
        let outline = api.call(GET_OUTLINE, []).query("repo", repo).query("path", &file.path);
        let is_plain = |name: &str| name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        let mut symbols = outline.send().await?.body.symbols.into_iter();
        let Some(symbol) = symbols.find(|it| it.kind == "function" && is_plain(&it.name)) else {
            return Ok(None);
        };
        let mut subject = Self {
            repo: file.repo,
            path: file.path,
            blob: file.blob,
            name: symbol.name,
            line: symbol.line,
            column: symbol.col,
            commit: None,
            day: ax_common::time::format(ax_model::now_ms()).chars().take(10).collect(),
        };
        subject.commit = subject.last_commit(api).await;
        Ok(Some(subject))
    }

    /// Checks whether a push has changed the file. The log decides, because the index may be the cause of a wrong
    /// response. The log starts at the last indexed commit, which another shard publishes, so a changed file can
    /// appear before its commit. `patience` limits the wait for that commit.
    pub async fn has_changed(&self, api: &Client, patience: Duration) -> bool {
        let Some(before) = &self.commit else { return self.differs_in_index(api).await };
        let began = Instant::now();
        loop {
            if self.last_commit(api).await.is_some_and(|now| now != *before) {
                return true;
            }
            if began.elapsed() >= patience {
                return false;
            }
            tokio::time::sleep(super::PAUSE).await;
        }
    }

    async fn differs_in_index(&self, api: &Client) -> bool {
        let file = api.call(GET_FILE, []).query("repo", &self.repo).query("path", &self.path);
        match file.send().await {
            Ok(file) => file.blob != self.blob,
            Err(error) => error.is(Code::UnknownFile),
        }
    }

    async fn last_commit(&self, api: &Client) -> Option<String> {
        let log = api.call(LIST_COMMITS, []).query("repo", &self.repo).query("path", &self.path);
        Some(log.query("limit", 1).send().await.ok()?.body.commits.into_iter().next()?.id)
    }

    /// Replaces the placeholders in a template of `reads.rs`.
    pub fn fill(&self, template: &str) -> String {
        let (directory, file) = self.path.rsplit_once('/').unwrap_or(("", &self.path));
        let commit = self.commit.as_deref().unwrap_or_default();
        let mut filled = String::new();
        for piece in template.split_inclusive('}') {
            let (text, placeholder) = piece.split_once('{').unwrap_or((piece, ""));
            filled += text;
            filled += &match placeholder.trim_end_matches('}') {
                "repo" => self.repo.clone(),
                "path" => self.path.clone(),
                "directory" => directory.to_owned(),
                "file" => file.to_owned(),
                "scope" => format!("repo:{} file:{}", exactly(&self.repo), exactly(&self.path)),
                "blob" => self.blob.clone(),
                "name" => self.name.clone(),
                "line" => self.line.to_string(),
                "column" => self.column.to_string(),
                "commit" => commit.to_owned(),
                "short" => commit.chars().take(7).collect(),
                "day" => self.day.clone(),
                _ => String::new(),
            };
        }
        filled
    }
}

/// Returns the value of a filter that matches only `name`.
fn exactly(name: &str) -> String {
    format!("/^{}$/", regex::escape(name))
}
