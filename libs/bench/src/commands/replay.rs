//! `ax perf replay`: sends recorded queries to a server.

use super::{
    error::PerfError,
    files::OutputArgs,
    load_generator::LoadRules,
    machine,
    query_client::{LONGEST, Query, TIMEOUT},
    run::{LoadTest, RunMetadata, digest, searched, show},
    shadow,
};
use crate::perf::{
    ClassMetadata, CorpusMetadata, Feed, ServerMetadata, WorkloadMetadata,
    workload::{Kind, RequestMode},
};
use ax_cli::query_log::Recorded;
use clap::Args;
use std::{
    path::{Path, PathBuf},
    process::ExitCode,
    time::Duration,
};

/// Arguments of `ax perf replay`.
#[derive(Debug, Args)]
pub struct ReplayArgs {
    /// A query log, or a file written by `ax perf record`.
    pub file: PathBuf,
    /// Server to send the queries to.
    #[arg(long, env = "AX_SERVER", default_value = "http://127.0.0.1:7080", value_name = "URL")]
    pub server: String,
    /// Replay speed, relative to the recording.
    #[arg(long, value_name = "FACTOR", default_value = "1x", value_parser = factor)]
    pub speed: f64,
    /// Ignore the recorded timing and send queries as fast as possible.
    #[arg(long, conflicts_with = "speed")]
    pub fast: bool,
    /// Maximum number of concurrent queries.
    #[arg(long, value_name = "N", default_value_t = 16, value_parser = clap::value_parser!(u16).range(1..=4096))]
    pub clients: u16,
    /// Allow the server to use its result cache.
    #[arg(long)]
    pub cache: bool,
    /// Also send each query to this server and compare the responses. Exit status: 0 all match, 1
    /// differences, 2 error.
    #[arg(long, value_name = "URL")]
    pub shadow: Option<String>,
    /// Output files for the result. Not used with `--shadow`.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs the command.
pub async fn run(args: ReplayArgs) -> Result<ExitCode, PerfError> {
    let recorded = ax_cli::query_log::read(
        &args.file.display().to_string(),
        &ax_terminal::files::read_text(&args.file)?,
    )?;
    let queries: Vec<Query> =
        recorded.iter().map(|query| Query::recorded(query, TIMEOUT, args.cache)).collect();
    if let Some(shadow) = &args.shadow {
        if args.output.json.is_some() || args.output.html.is_some() {
            eprintln!("warning: `--shadow` writes no report, so `--json` and `--html` are ignored");
        }
        let clients = usize::from(args.clients);
        return shadow::replay(&args.server, shadow, queries, clients).await;
    }
    let speed = (!args.fast).then_some(args.speed);
    let facts = facts(&args, &queries);
    let (num_files, version) = searched(&args.server).await?;
    let machine = machine::facts();
    let asked = LoadTest {
        feed: Feed::recorded(&recorded.iter().map(|query| query.at_ms).collect::<Vec<_>>(), speed),
        queries: vec![queries],
        rules: LoadRules {
            clients: args.clients.into(),
            warm_up: Duration::ZERO,
            total: None,
            grace: LONGEST,
        },
        timeout: LONGEST,
        stages: Vec::new(),
    };
    let num_queries = ax_common::plural(recorded.len(), "query");
    let what = match speed.and_then(|speed| length(&recorded).map(|length| length / speed)) {
        Some(seconds) => format!("replaying {num_queries} over {seconds:.0} s"),
        None => format!("replaying {num_queries}"),
    };
    let (collected, measured, cost, started_at_ms) = asked.run(&args.server, &facts, &what).await?;
    let server = ServerMetadata { url: args.server.clone(), started_here: false, version };
    let corpus = CorpusMetadata { num_files, ..CorpusMetadata::default() };
    let known = RunMetadata { facts, corpus, server, machine, measured, cost, started_at_ms };
    show(&known.into_result(collected), &args.output)?;
    Ok(ExitCode::SUCCESS)
}

/// Returns the number of seconds between the first and the last query.
fn length(recorded: &[Recorded]) -> Option<f64> {
    let (first, last) = (recorded.first()?, recorded.last()?);
    Some((last.at_ms - first.at_ms) as f64 / 1e3)
}

fn facts(args: &ReplayArgs, queries: &[Query]) -> WorkloadMetadata {
    let name = args.file.file_stem().unwrap_or_else(|| Path::new("replay").as_os_str());
    let class = ClassMetadata {
        name: "recorded".to_owned(),
        weight: 1.0,
        kind: Kind::Query,
        ask: RequestMode::Page(0), // each recorded query has its own limit
        num_queries: queries.len(),
        digest: digest(queries),
    };
    let pace = match args.fast {
        true => "closed loop, each recorded query once".to_owned(),
        false => format!("open loop, as recorded, {}x", args.speed),
    };
    WorkloadMetadata {
        name: format!("replay of {}", name.to_string_lossy()),
        pace,
        clients: args.clients.into(),
        warm_up_seconds: 0.0,
        timeout_ms: 0,
        cache: args.cache,
        seed: 0,
        classes: vec![class],
    }
}

fn factor(text: &str) -> Result<f64, String> {
    let number = text.trim().trim_end_matches('x').parse::<f64>();
    number
        .ok()
        .filter(|number| (0.001..=1000.0).contains(number))
        .ok_or_else(|| "expected a factor, such as `2x` or `0.5x`".to_owned())
}
