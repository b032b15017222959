//! `ax shadow` and `ax perf replay --shadow`: send the same queries to two servers and compare the
//! responses.
//!
//! The command queries both servers itself, instead of having a node mirror its requests. An older
//! release may not support mirroring, and a slow candidate would increase the node's memory use.

mod pair;
mod tally;
use super::{
    error::PerfError,
    live_queries::{self, Live},
    query_client::{Query, TIMEOUT},
};
use ax_api::endpoints::GET_STATUS;
use ax_cli::{ServerArgs, jobs, query_log::Recorded};
use ax_client::Client;
use ax_terminal::{
    options::parse_duration,
    out::{fail, line},
};
use clap::Args;
use futures::{StreamExt, TryStreamExt, future::ready, stream};
use pair::Pair;
use serde_json::Value;
use std::{
    process::ExitCode,
    time::{Duration, Instant},
};
use tally::Tally;

/// Maximum number of live queries to compare concurrently. If more arrive, the node drops some from
/// the stream.
const AT_ONCE: usize = 8;

/// Arguments of `ax shadow`.
#[derive(Debug, Args)]
pub struct ShadowArgs {
    /// URL of the candidate node. Run it outside the load balancer, with `query.local_only = true`.
    #[arg(value_name = "URL")]
    candidate: String,
    /// Percentage of the queries received by `--server` to send to the candidate. The `--server`
    /// node needs `query_log.live = true`.
    #[arg(long, value_name = "PERCENT", default_value = "10%", value_parser = percent)]
    share: f64,
    /// How long to run for.
    #[arg(long = "for", value_name = "TIME", default_value = "5m", value_parser = parse_duration)]
    duration: Duration,
    /// Stop early after comparing this many queries.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    queries: Option<u32>,
    /// Percentage of responses that are allowed to differ.
    #[arg(long, value_name = "PERCENT", default_value = "0%", value_parser = percent)]
    tolerate: f64,
    /// Print JSON instead of text.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

/// Runs `ax shadow`.
pub async fn run(args: ShadowArgs) -> ExitCode {
    let mut tally = Tally::default();
    let followed = follow(&args, &mut tally).await;
    if tally.num_asked() > 0 {
        if args.json { line(serde_json::json!(tally)) } else { tally.print() }
    }
    match followed {
        Err(error) => fail(error),
        Ok(()) if tally.has_no_results() => {
            fail("no query succeeded on both servers; increase --share or --for")
        }
        Ok(()) => tally.status(args.tolerate),
    }
}

/// Sends recorded queries to two servers and compares the responses.
pub(super) async fn replay(
    first: &str,
    second: &str,
    queries: Vec<Query>,
    clients: usize,
) -> Result<ExitCode, PerfError> {
    let (pair, mut tally) = (Pair::new(first, second)?, Tally::default());
    eprintln!("sending {} to {first} and {second}", ax_common::plural(queries.len(), "query"));
    let mut answers = stream::iter(queries).map(|query| pair.ask(query, false)).buffered(clients);
    while let Some(answered) = answers.next().await {
        tally.add(answered);
    }
    tally.print();
    Ok(tally.status(0.0))
}

async fn follow(args: &ShadowArgs, tally: &mut Tally) -> Result<(), PerfError> {
    let ShadowArgs { candidate, share, duration, server: ServerArgs { server }, .. } = args;
    if candidate.trim_end_matches('/') == server.trim_end_matches('/') {
        return Err(PerfError::Other(
            "the candidate is the same node as --server; pass the current node with --server"
                .into(),
        ));
    }
    Client::new(candidate)?.call(GET_STATUS, []).send().await?; // fail fast on a mistyped URL
    let (api, pair) = (Client::new(server)?, &Pair::new(server, candidate)?);
    let live = live_queries::follow(&api).await?;
    eprintln!("mirroring {share}% of the queries from {server} to {candidate} for {duration:?}");
    let (bar, began) = (jobs::bar("{elapsed}"), Instant::now());
    let most = args.queries.map_or(usize::MAX, |most| most as usize);
    let drawn = live
        .take_until(tokio::time::sleep(*duration))
        .try_filter_map(|told| {
            ready(Ok(real_query(told).filter(|_| rand::random_bool(share / 100.0))))
        })
        .take(most);
    let mut answers = Box::pin(
        drawn
            .map_ok(|query| async move { Ok(pair.ask(query, true).await) })
            .try_buffer_unordered(AT_ONCE),
    );
    while let Some(answered) = answers.try_next().await? {
        tally.add(answered);
        bar.set_message(tally.summary());
        jobs::advance(&bar, (began.elapsed().as_secs(), duration.as_secs()));
    }
    match began.elapsed() >= *duration || tally.num_asked() == most as u64 {
        true => Ok(()),
        false => Err(PerfError::Other(format!("{server} closed the query stream early"))),
    }
}

/// Returns the query in a live event, unless this command sent it.
fn real_query(told: Live) -> Option<Query> {
    let Live::Query(line) = told else { return None };
    let logged = serde_json::from_str::<Value>(&line)
        .ok()
        .filter(|it| it["request_id"] != pair::REQUEST_ID)?;
    // Allow caching: the current node has just cached this result, so it does little extra work.
    Some(Query::recorded(&serde_json::from_value::<Recorded>(logged).ok()?, TIMEOUT, true))
}

fn percent(text: &str) -> Result<f64, String> {
    let number = text.trim().trim_end_matches('%').trim().replace(',', ".").parse().ok();
    number
        .filter(|it| (0.0..=100.0).contains(it))
        .ok_or_else(|| "expected a percentage from 0% to 100%".to_owned())
}
