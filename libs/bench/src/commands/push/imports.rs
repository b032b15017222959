//! Runs background imports while pushes are measured.

use crate::commands::error::PerfError;
use ax_api::{endpoints::ADD_REPOSITORY, repos::RegisterBody};
use ax_cli::wait::wait_until_searchable;
use ax_client::{ApiError, Client};
use std::{
    path::PathBuf,
    time::{Duration, Instant},
};
use tokio::task::JoinHandle;

/// Imports of repositories and directories that run concurrently with the pushes.
pub struct Imports(Option<JoinHandle<Result<Duration, ApiError>>>);

impl Imports {
    /// Starts importing all `sources` into the server at `url`.
    pub fn begin(url: &str, sources: &[PathBuf]) -> Result<Self, PerfError> {
        if sources.is_empty() {
            return Ok(Self(None));
        }
        let api = Client::new(url)?;
        let whole = |source| std::path::absolute(source).map(|path| path.display().to_string());
        let sources: Result<Vec<String>, _> = sources.iter().map(whole).collect();
        let sources = sources.map_err(|error| PerfError::Other(error.to_string()))?;
        Ok(Self(Some(tokio::spawn(import(api, sources)))))
    }

    /// Checks whether the imports have finished. Returns false if there were none.
    pub fn are_over(&self) -> bool {
        self.0.as_ref().is_some_and(JoinHandle::is_finished)
    }

    /// Waits for the imports. Returns the time until all were searchable, or `None` if there were
    /// none.
    pub async fn took(self) -> Result<Option<Duration>, PerfError> {
        let Some(task) = self.0 else { return Ok(None) };
        let took = task.await.map_err(|error| PerfError::Other(error.to_string()))?;
        Ok(Some(took?))
    }
}

async fn import(api: Client, sources: Vec<String>) -> Result<Duration, ApiError> {
    let began = Instant::now();
    let mut names = Vec::new();
    for (number, source) in sources.iter().enumerate() {
        let name = format!("beside/{number}");
        let body =
            RegisterBody { source: source.clone(), name: Some(name.clone()), ..Default::default() };
        api.call(ADD_REPOSITORY, []).send_body(&body).await?;
        names.push(name);
    }
    for name in &names {
        wait_until_searchable(&api, name).await?;
    }
    Ok(began.elapsed())
}
