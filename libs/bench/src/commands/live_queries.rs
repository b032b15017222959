//! The queries of a node, as they come.

use super::error::PerfError;
use ax_client::{Client, sse::SseParser};
use futures::{Stream, StreamExt, TryStreamExt, stream};

/// What a node tells.
pub enum Live {
    /// A line of the query log.
    Query(String),
    /// So many came faster than they could be read.
    Lost(u64),
}

/// Follows them until the node ends.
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
                    _ => None, // an event of a newer server
                });
            stream::iter(known).map(Ok)
        },
    );
    Ok(events.try_flatten())
}
