//! Runs judged queries against a server, using its ranking parameters and bypassing its cache.

use super::{error::Result, evaluate::result, progress::Progress, sets::Question};
use crate::relevance::{DEPTH, FileId, QueryResult};
use ax_api::endpoints::SEARCH;
use ax_client::{ApiError, Client};
use futures::{StreamExt, TryStreamExt, stream};

/// Number of concurrent queries: enough to keep a few cores busy without overloading the server.
const AT_ONCE: usize = 4;

/// Runs all queries. Uses its own thread and runtime, so it can be called inside another runtime.
pub fn ask(url: &str, questions: &[Question]) -> Result<Vec<QueryResult>> {
    let progress = Progress::of("querying the server", questions.len() as u64);
    let on_thread = || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| ApiError::Aborted(error.to_string()))?;
        runtime.block_on(ask_all(url, questions, &progress))
    };
    let done = std::thread::scope(|scope| scope.spawn(on_thread).join());
    let done =
        done.unwrap_or_else(|_| Err(ApiError::Aborted("the query thread panicked".to_owned())));
    Ok(done?)
}

async fn ask_all(
    url: &str,
    questions: &[Question],
    progress: &Progress,
) -> Result<Vec<QueryResult>, ApiError> {
    let api = &Client::new(url)?;
    let asked = stream::iter(questions).map(|question| async move {
        let search = api.call(SEARCH, []).query("q", &question.judged.query);
        let answer = search.query("limit", DEPTH).query("cache", false).send().await?.body;
        progress.add(1);
        let files = answer.files.into_iter().map(|file| FileId::new(file.repo, file.path));
        Ok(result(question, &files.collect::<Vec<_>>(), answer.summary.partial))
    });
    asked.buffered(AT_ONCE).try_collect().await
}
