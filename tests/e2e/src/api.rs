//! The HTTP API as a client sees it.

use crate::{Documents, documents::Key};
use anyhow::{Context as _, bail, ensure};
use ax_harness::eventually;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use std::time::Duration;

/// The request timeout, which exceeds every query deadline in the tests.
const ANSWER_WITHIN: Duration = Duration::from_secs(180);

/// A client of one address: a query node's, or the balancer's. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Api {
    base: String,
    http: reqwest::Client,
    token: String,
}

impl Api {
    /// A client of `base`, as in `http://127.0.0.1:7080`.
    pub fn new(base: impl Into<String>) -> anyhow::Result<Self> {
        Self::with_headers(base.into(), &[])
    }

    /// Returns a client that sends an API key or the admin token.
    pub fn with_token(&self, token: &str) -> anyhow::Result<Self> {
        let api = Self::with_headers(
            self.base.clone(),
            &[("authorization", &format!("Bearer {token}"))],
        )?;
        Ok(Self { token: token.to_owned(), ..api })
    }

    /// Returns a client that identifies a user with proxy headers.
    pub fn as_person(&self, name: &str, groups: &str) -> anyhow::Result<Self> {
        Self::with_headers(
            self.base.clone(),
            &[("x-forwarded-user", name), ("x-forwarded-groups", groups)],
        )
    }

    fn with_headers(base: String, headers: &[(&'static str, &str)]) -> anyhow::Result<Self> {
        let mut all = reqwest::header::HeaderMap::new();
        for (name, value) in headers {
            all.insert(*name, value.parse()?);
        }
        let http = reqwest::Client::builder()
            .no_proxy()
            .timeout(ANSWER_WITHIN)
            .redirect(reqwest::redirect::Policy::none());
        Ok(Self { base, http: http.default_headers(all).build()?, token: String::new() })
    }

    /// Builds a request. Redirects are not followed.
    pub fn request(&self, method: reqwest::Method, path: &str) -> reqwest::RequestBuilder {
        self.http.request(method, self.url(path, &[]))
    }

    /// Runs a client command against its server, with its token.
    pub async fn command(&self, args: &[&str]) -> anyhow::Result<std::process::Output> {
        let mut command = tokio::process::Command::new(crate::ax::binary().await?);
        command.args(args).args(["--server", &self.base]).env("AX_TOKEN", &self.token);
        command.kill_on_drop(true).output().await.context("run ax")
    }

    /// Returns the server's base URL.
    pub fn base(&self) -> &str {
        &self.base
    }

    /// Sends a GET request, and returns the status and the JSON body, even for an error.
    pub async fn get(&self, path: &str, query: &[(&str, &str)]) -> anyhow::Result<(u16, Value)> {
        let answer = self.http.get(self.url(path, query)).send().await?;
        let (status, text) = (answer.status().as_u16(), answer.text().await?);
        let body = serde_json::from_str(&text).with_context(|| format!("{status}: {text:?}"))?;
        Ok((status, body))
    }

    /// Sends a GET request without parsing the body, because a large response could take gigabytes
    /// as a JSON tree.
    pub async fn get_text(
        &self,
        path: &str,
        query: &[(&str, &str)],
    ) -> anyhow::Result<(u16, String)> {
        let answer = self.http.get(self.url(path, query)).send().await?;
        Ok((answer.status().as_u16(), answer.text().await?))
    }

    /// Sends a GET request that must return 200.
    pub async fn get_ok(&self, path: &str, query: &[(&str, &str)]) -> anyhow::Result<Value> {
        match self.get(path, query).await? {
            (200, body) => Ok(body),
            (status, body) => bail!("{path} {query:?} answered {status}: {body}"),
        }
    }

    /// Searches with additional API parameters, such as `("wait_for", token)`.
    pub async fn search(&self, q: &str, options: &[(&str, &str)]) -> anyhow::Result<Value> {
        let query = [&[("q", q)], options].concat();
        self.get_ok("/api/v1/search", &query).await
    }

    /// Returns all matches. The response must be complete.
    pub async fn search_all(&self, q: &str) -> anyhow::Result<Value> {
        let answer = self.search(q, &[("all", "true")]).await?;
        let summary = &answer["summary"];
        ensure!(summary["partial"] == false && summary["more"] == false, "{q}: {summary}");
        Ok(answer)
    }

    /// How many files match; an incomplete answer is an error.
    pub async fn count(&self, q: &str) -> anyhow::Result<u64> {
        let answer = self.search(q, &[("all", "true"), ("count", "true")]).await?;
        let summary = &answer["summary"];
        ensure!(summary["partial"] == false, "{q}: {summary}");
        summary["num_files"].as_u64().context("num_files is a number")
    }

    /// Registers a repository under a name.
    pub async fn register(&self, source: &str, name: &str) -> anyhow::Result<()> {
        let body = json!({ "source": source, "name": name }).to_string();
        let request = self.http.post(self.url("/api/v1/repos", &[]));
        let request = request.header("content-type", "application/json").body(body);
        let answer = request.send().await?;
        let status = answer.status();
        ensure!(status == 202, "registering {name} answered {status}: {}", answer.text().await?);
        Ok(())
    }

    /// Asks for a repository's removal.
    pub async fn remove(&self, name: &str) -> anyhow::Result<()> {
        let answer = self.http.delete(self.url(&repo_path(name), &[])).send().await?;
        let status = answer.status();
        ensure!(status == 202, "removing {name} answered {status}: {}", answer.text().await?);
        Ok(())
    }

    /// Returns a repository's details.
    pub async fn repo(&self, name: &str) -> anyhow::Result<Value> {
        self.get_ok(&repo_path(name), &[]).await
    }

    /// The version token of everything that ingest emitted of a repository so far.
    pub async fn version_of(&self, name: &str) -> anyhow::Result<String> {
        let repo = self.repo(name).await?;
        let progress = &repo["progress"];
        ensure!(progress["phase"] == "done", "{name}: {progress}");
        let version = progress["version"].as_str().unwrap_or_default();
        ensure!(!version.is_empty(), "{name} has no version yet: {progress}");
        Ok(version.to_owned())
    }

    /// The cluster as the node sees it.
    pub async fn status(&self) -> anyhow::Result<Value> {
        self.get_ok("/api/v1/status", &[]).await
    }

    /// Every document that the cluster shows, by listing all files of all repositories.
    pub async fn documents(&self) -> anyhow::Result<Documents> {
        documents_of(&self.search_all("repo:*").await?)
    }

    /// Like [`documents`](Self::documents), but allows the response to report an unavailable
    /// stream.
    pub async fn documents_without_stream(&self) -> anyhow::Result<Documents> {
        let answer = self.search("repo:*", &[("all", "true")]).await?;
        let summary = &answer["summary"];
        let is_whole = summary["partial"] == false || stream_is_away(summary);
        ensure!(is_whole && summary["more"] == false, "{summary}");
        documents_of(&answer)
    }

    /// Waits until exactly `num_files` files match `q`, in a complete answer.
    pub async fn wait_for_count(
        &self,
        q: &str,
        num_files: u64,
        within: Duration,
    ) -> anyhow::Result<()> {
        eventually(within, &format!("{num_files} files match {q}"), async || {
            let found = self.count(q).await?;
            ensure!(found == num_files, "{found} files match");
            Ok(())
        })
        .await
    }

    fn url(&self, path: &str, query: &[(&str, &str)]) -> String {
        let pairs = query.iter().map(|(name, value)| format!("{name}={}", encode(value)));
        let pairs = pairs.collect::<Vec<_>>().join("&");
        let mark = if pairs.is_empty() { "" } else { "?" };
        format!("{}{path}{mark}{pairs}", self.base)
    }
}

fn repo_path(name: &str) -> String {
    format!("/api/v1/repos/{}", encode(name))
}

fn encode(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

fn documents_of(answer: &Value) -> anyhow::Result<Documents> {
    let mut documents = Documents::default();
    for file in answer["files"].as_array().context("files is a list")? {
        let text = |field: &str| file[field].as_str().unwrap_or_default().to_owned();
        let branches = file["branches"].as_array().context("branches is a list")?;
        let branches = branches.iter().filter_map(|name| name.as_str()).map(str::to_owned);
        let key = Key { repo: text("repo"), path: text("path") };
        documents.add(key, text("blob"), branches)?;
    }
    Ok(documents)
}

/// Checks whether a search is complete, or has only gaps with these codes.
pub(crate) fn is_complete_except(summary: &Value, codes: &[&str]) -> bool {
    let is_allowed = |gap: &Value| codes.iter().any(|code| gap["code"] == *code);
    let gaps = summary["coverage"]["gaps"].as_array().filter(|gaps| !gaps.is_empty());
    summary["partial"] == false || gaps.is_some_and(|gaps| gaps.iter().all(is_allowed))
}

/// Checks whether the only gaps come from an unavailable stream or ingest. Responses report these
/// after 15 s and 30 s, and a restart can take longer on a busy machine.
pub(crate) fn stream_is_away(summary: &Value) -> bool {
    let says_so = |missing: &Value| {
        let reason = missing["reason"].as_str().unwrap_or_default();
        missing["code"] == "AX-S010" && reason.contains("AX-C003") || missing["code"] == "AX-R009"
    };
    summary["missing"].as_array().is_some_and(|all| !all.is_empty() && all.iter().all(says_so))
}
