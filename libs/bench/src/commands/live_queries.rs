//! Streams the queries that a node receives.

use super::error::PerfError;
use ax_client::{Client, sse::SseParser};
use futures::{Stream, StreamExt, TryStreamExt, stream};

/// An event in a node's live query stream.
pub enum Live {
    /// A line of the query log.
    Query(String),
    /// The number of queries that were dropped because the reader fell behind.
    Lost(u64),
}

/// Subscribes to the node's queries. The stream ends when the node shuts down.
pub async fn follow(
    api: &Client,
) -> Result<impl Stream<Item = Result<Live, PerfError>>, PerfError> {
    let pieces = api
        .call_path::<(), String>(ax_api::Method::Get, "/debug/queries")
        .stream()
        .await?
        .bytes_stream();
    let mut parser = SseParser::default();
    let events = pieces.map_err(|error| PerfError::from(api.connection_error(&error))).map_ok(
        move |piece| {
            let known =
                parser.push(&piece).into_iter().filter_map(|event| match event.name.as_str() {
                    "query" => Some(Live::Query(event.data)),
                    "lost" => Some(Live::Lost(event.data.parse().unwrap_or(1))),
                    _ => None, // ignore events added by newer servers
                });
            stream::iter(known).map(Ok)
        },
    );
    Ok(events.try_flatten())
}
