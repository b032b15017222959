//! `ax shadow` and `ax perf replay --shadow`: two servers are asked the same, and their answers compared.
//!
//! The command asks both. Rejected: that a node mirrors its requests. The release before could not, and a slow candidate
//! would cost the node memory.

mod pair;
mod tally;
use super::{
    ask::Query,
    error::PerfError,
    live_queries::{self, Live},
    replay::TIMEOUT,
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

/// Real queries that are compared at the same time. If more come, the node leaves some out.
const AT_ONCE: usize = 8;

/// Arguments of `ax shadow`.
#[derive(Debug, Args)]
pub struct ShadowArgs {
    /// The node on trial: outside the load balancer, with `query.local_only = true`.
    #[arg(value_name = "URL")]
    candidate: String,
    /// How many of the queries to --server it gets. That node needs `query_log.live = true`.
    #[arg(long, value_name = "PERCENT", default_value = "10%", value_parser = percent)]
    share: f64,
    /// For how long.
    #[arg(long = "for", value_name = "TIME", default_value = "5m", value_parser = parse_duration)]
    duration: Duration,
    /// End sooner, when so many are compared.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    queries: Option<u32>,
    /// How many of the answers may differ.
    #[arg(long, value_name = "PERCENT", default_value = "0%", value_parser = percent)]
    tolerate: f64,
    /// JSON instead of sentences.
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
            fail("no query came that both could answer; raise --share or --for")
        }
        Ok(()) => tally.status(args.tolerate),
    }
}

/// Compares the answers to recorded queries.
pub(super) async fn replay(
    first: &str,
    second: &str,
    queries: Vec<Query>,
    clients: usize,
) -> Result<ExitCode, PerfError> {
    let (pair, mut tally) = (Pair::new(first, second)?, Tally::default());
    eprintln!("asking {} queries of {first} and {second}", queries.len());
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
            "that is the present node itself; name the other with --server".into(),
        ));
    }
    Client::new(candidate)?.call(GET_STATUS, []).send().await?; // or a typo shows only after minutes
    let (api, pair) = (Client::new(server)?, &Pair::new(server, candidate)?);
    let live = live_queries::follow(&api).await?;
    eprintln!("{candidate} also gets {share} % of the queries to {server}, for {duration:?}");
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
        false => Err(PerfError::Other(format!("{server} ended before the time was up"))),
    }
}

/// A query, unless this command asked it.
fn real_query(told: Live) -> Option<Query> {
    let Live::Query(line) = told else { return None };
    let logged = serde_json::from_str::<Value>(&line)
        .ok()
        .filter(|it| it["request_id"] != pair::REQUEST_ID)?;
    // The present node has just cached its answer, so that it has little to do.
    Some(Query::recorded(&serde_json::from_value::<Recorded>(logged).ok()?, TIMEOUT, true))
}

fn percent(text: &str) -> Result<f64, String> {
    let number = text.trim().trim_end_matches('%').trim().replace(',', ".").parse().ok();
    number.filter(|it| (0.0..=100.0).contains(it)).ok_or_else(|| "expected 0% to 100%".to_owned())
}
