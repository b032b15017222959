//! Parses queries on blocking threads.
//!
//! `ax_query::Limits` bounds the cost of parsing, but still allows tens of milliseconds, which
//! would delay other requests on a runtime thread. Concurrency is limited to the number of cores,
//! separately for short and long queries, so that short ones do not wait behind long ones. Recent
//! results are cached, because a remote root sends the same query once per shard, and the web UI
//! uses it several times per page.

use ax_model::{Code, CodedError};
use ax_query::{Interpretation, Limits, Location, Query, Suggestion};
use ax_telemetry::blocking;
use quick_cache::sync::Cache;
use std::{
    sync::{Arc, LazyLock},
    time::Instant,
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Maximum length of a short query, in bytes.
const MAX_SHORT_BYTES: usize = 512;
/// Number of short queries to cache. In the worst case, the character classes of one query take 1.5
/// MB.
const CACHED: usize = 64;

/// The interpretation of a query string.
#[derive(Debug)]
pub struct ParsedText {
    /// The text that `query` was parsed from: either the input or its reinterpretation.
    pub text: String,
    /// The parsed query.
    pub query: Arc<Query>,
    /// The file location that the input refers to, if it was interpreted as one.
    pub place: Option<Location>,
    /// Alternative interpretations of the input.
    pub others: Vec<Suggestion>,
}

/// Parser state shared by all roots and leaves in the process.
struct Parser {
    cache: Cache<Box<str>, Arc<ParsedText>>,
    short: Arc<Semaphore>,
    long: Arc<Semaphore>,
}

static PARSER: LazyLock<Parser> = LazyLock::new(|| {
    let cores = std::thread::available_parallelism().map_or(2, usize::from);
    let permits = || Arc::new(Semaphore::new(cores));
    Parser { cache: Cache::new(CACHED), short: permits(), long: permits() }
});

/// Parses `text` and checks that the names it uses exist. Fails with `AX-Q006` if the deadline
/// expires.
pub async fn parse(text: &str, deadline: Instant) -> Result<Arc<Query>, CodedError> {
    interpret(text, deadline).await.map(|parsed| parsed.query.clone())
}

/// Like `parse`, but also returns alternative interpretations.
pub async fn interpret(text: &str, deadline: Instant) -> Result<Arc<ParsedText>, CodedError> {
    if let Some(query) = PARSER.cache.get(text) {
        return Ok(query);
    }
    if text.len() > Limits::default().max_bytes {
        return parse_now(text); // rejected immediately as too long
    }
    let parsing = parse_on_blocking_thread(text.to_owned());
    let query = tokio::time::timeout_at(deadline.into(), parsing).await;
    let late =
        || CodedError::new(Code::QueryDeadline, "the deadline expired before the query was parsed");
    let query = query.map_err(|_| late())??;
    if text.len() <= MAX_SHORT_BYTES {
        PARSER.cache.insert(text.into(), query.clone());
    }
    Ok(query)
}

async fn parse_on_blocking_thread(text: String) -> Result<Arc<ParsedText>, CodedError> {
    let permits = if text.len() <= MAX_SHORT_BYTES { &PARSER.short } else { &PARSER.long };
    // Move the permit into the task, which may outlive a cancelled caller.
    let permit: Option<OwnedSemaphorePermit> = permits.clone().acquire_owned().await.ok();
    blocking(move || {
        let _permit = permit;
        parse_now(&text)
    })
    .await?
}

fn parse_now(text: &str) -> Result<Arc<ParsedText>, CodedError> {
    let found = ax_query::interpret(text, &Limits::default())?;
    ax_engine::check_names(&found.query).map_err(|error| found.in_typed(text, error))?;
    let Interpretation { text, query, place, others } = found;
    Ok(Arc::new(ParsedText { text, query: Arc::new(query), place, others }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    fn soon() -> Instant {
        Instant::now() + Duration::from_secs(60)
    }

    #[tokio::test]
    async fn a_text_is_parsed_once_and_an_error_is_not_cached() {
        let first = parse("needle file:once", soon()).await.unwrap();
        assert!(Arc::ptr_eq(&first, &parse("needle file:once", soon()).await.unwrap()));
        for _ in 0..2 {
            assert_eq!(parse("needle (", soon()).await.unwrap_err().code, Code::QuerySyntax);
        }
        assert_eq!(parse("x lang:nope", soon()).await.unwrap_err().code, Code::QueryBadValue);
        let long = "x".repeat(10 << 20);
        assert_eq!(parse(&long, soon()).await.unwrap_err().code, Code::QueryTooLarge);
    }

    #[tokio::test]
    async fn a_text_waits_for_its_permit_no_longer_than_the_deadline() {
        // Wait for all permits, including any that other tests hold at the moment.
        let cores = std::thread::available_parallelism().map_or(2, usize::from) as u32;
        let held = PARSER.long.clone().acquire_many_owned(cores).await.unwrap();
        let text = "word ".repeat(MAX_SHORT_BYTES);
        let fault = parse(&text, Instant::now()).await.unwrap_err();
        assert_eq!(fault.code, Code::QueryDeadline);
        assert!(parse("short texts go by", soon()).await.is_ok());
        drop(held);
        assert!(parse(&text, soon()).await.is_ok());
    }
}
