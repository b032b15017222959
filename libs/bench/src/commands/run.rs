//! `ax perf run`: measures a server under a workload.

use super::{
    corpus,
    error::PerfError,
    files::{self, OutputArgs},
    load_generator::{LoadRules, generate_load},
    locations, machine,
    metrics_sampler::MetricsSampler,
    progress::Progress,
    query_client::{Query, QueryClient},
    ripgrep,
    target::Server,
};
use crate::{
    perf::{
        ClassMetadata, CorpusMetadata, Draw, Feed, MachineMetadata, RunResult, Schedule,
        ServerMetadata, WorkloadMetadata,
        collect::{Collected, collect},
        judge::{self, Judged, Verdict},
        table,
        workload::{self, Arrivals, Class, Load, Pace, Stage, Thresholds, Workload},
    },
    report,
};
use ax_api::endpoints::SEARCH;
use ax_client::Client;
use ax_terminal::{
    out::line,
    table::{Align, lines},
};
use clap::Args;
use std::{
    path::{Path, PathBuf},
    process::ExitCode,
    time::{Duration, Instant},
};

/// Arguments of `ax perf run`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// Workload file; see tests/bench/workloads for examples. Multiple files are concatenated, for
    /// example `loadtests/people.toml loadtests/spike.toml`.
    #[arg(required = true)]
    pub workload: Vec<PathBuf>,
    /// Override a workload setting, for example `--set corpus.path=/src/linux`. Can be repeated.
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub settings: Vec<crate::perf::workload::Setting>,
    /// Output files for the result.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs the command.
pub async fn run(args: RunArgs) -> Result<ExitCode, PerfError> {
    let texts: Vec<String> = args
        .workload
        .iter()
        .map(|file| ax_terminal::files::read_text(file))
        .collect::<Result<_, _>>()?;
    let (text, last) = (texts.join("\n"), args.workload.last());
    let stem = last.and_then(|file| file.file_stem()).unwrap_or_default().to_string_lossy();
    let workload = workload::read(&stem, &text, &args.settings)?;
    let folder = args.workload.first().and_then(|file| file.parent()).unwrap_or(Path::new("."));
    let mut patterns = corpus::patterns(&workload, folder)?;
    let machine = machine::facts();
    let server = Server::of(&workload).await?;
    locations::find(&server.url, &workload, &mut patterns).await?;
    let classes = || workload.classes.iter().zip(&patterns);
    let of_class = |(class, patterns): (&Class, &Vec<String>)| {
        patterns.iter().map(|pattern| Query::for_class(class, pattern, &workload.load)).collect()
    };
    let queries: Vec<Vec<Query>> = classes().map(of_class).collect();
    let facts = workload_facts(&workload, &queries);
    let searched = searched_corpus(&workload, &server.url).await?;
    if searched.0.num_files == 0 && workload.thresholds != Thresholds::default() {
        return Err(PerfError::Other(format!(
            "{} has no indexed files, so it would meet any threshold\nAdd a repository with `ax \
             repos add SOURCE --wait`.",
            server.url
        )));
    }
    let mut result =
        measure(&workload.load, queries.clone(), facts, (&server, searched, machine)).await?;
    if let Some(baseline) = &workload.baseline {
        let (classes, results) = (&workload.classes, &result.classes);
        result.baseline = ripgrep::measure(baseline, classes, results, &patterns, &queries).await?;
    }
    result.judged = judge::judge(&workload.thresholds, &result);
    show(&result, &args.output)?;
    Ok(decide(&result))
}

/// Prints the verdict for a run with thresholds. Exit status: 0 met, 1 not met, 2 invalid because
/// the clients fell behind.
fn decide(result: &RunResult) -> ExitCode {
    let late = result.late_p99_us.filter(|late| *late > judge::MOST_LATE_US);
    if let Some(late) = late {
        eprintln!(
            "ax: this machine sent queries up to {} late (p99), so latencies include client-side \
             delay. Run the clients on another machine, or reduce the load",
            workload::format_micros(late as f64)
        );
    }
    if result.judged.is_empty() {
        return ExitCode::SUCCESS;
    }
    let row = |judged: &Judged| {
        let verdict = match (judged.is_kept, judged.decides) {
            (true, _) => "met",
            (false, true) => "not met",
            (false, false) => "not met (not required)",
        };
        let Judged { stage, what, limit, found, .. } = judged;
        [stage, what, limit, found, verdict].map(ToString::to_string).to_vec()
    };
    line("");
    let header = ["stage", "threshold", "limit", "measured", ""].map(|name| (name, Align::Left));
    lines(&header, &result.judged.iter().map(row).collect::<Vec<_>>()).iter().for_each(line);
    match judge::verdict(result) {
        Verdict::Passed => ExitCode::SUCCESS,
        Verdict::Failed => ExitCode::from(1),
        Verdict::Invalid => {
            line("invalid run: the clients fell behind schedule");
            ExitCode::from(2)
        }
    }
}

async fn measure(
    load: &Load,
    queries: Vec<Vec<Query>>,
    facts: WorkloadMetadata,
    (server, searched, machine): (&Server, (CorpusMetadata, String), MachineMetadata),
) -> Result<RunResult, PerfError> {
    let sizes: Vec<(f64, usize)> =
        facts.classes.iter().map(|class| (class.weight, class.num_queries)).collect();
    let draw = Draw::new(&sizes, load.seed);
    let feed = match load.pace {
        Pace::Closed => Feed::Closed(draw),
        Pace::Open { rate, arrivals } => {
            let schedule = Schedule::new(rate, arrivals, load.seed);
            Feed::Open(draw, Box::new(schedule.with_stages(load.warm_up, &load.stages)))
        }
    };
    let rules = LoadRules {
        clients: load.clients,
        warm_up: load.warm_up,
        total: Some(load.warm_up + load.duration),
        grace: load.timeout,
    };
    let stages = load.stages.clone();
    let asked = LoadTest { queries, feed, rules, timeout: load.timeout, stages };
    let what = format!("measuring {}", facts.name);
    let (collected, measured, cost, started_at_ms) = asked.run(&server.url, &facts, &what).await?;
    let (corpus, version) = searched;
    let server =
        ServerMetadata { url: server.url.clone(), started_here: server.is_started_here(), version };
    let known = RunMetadata { facts, corpus, server, machine, measured, cost, started_at_ms };
    Ok(known.into_result(collected))
}

/// The queries and settings of a load test.
pub struct LoadTest {
    /// The queries of each class.
    pub queries: Vec<Vec<Query>>,
    /// The source of the order and timing of the queries.
    pub feed: Feed,
    /// The number of clients and the duration of the test.
    pub rules: LoadRules,
    /// The maximum query timeout.
    pub timeout: Duration,
    /// The stages of the test, each with its own rate.
    pub stages: Vec<Stage>,
}

impl LoadTest {
    /// Runs the load test against the server at `url`.
    pub async fn run(
        self,
        url: &str,
        facts: &WorkloadMetadata,
        what: &str,
    ) -> Result<(Collected, Duration, Option<crate::perf::Cost>, u64), PerfError> {
        let client = QueryClient::new(url, self.timeout)?;
        let began = Instant::now();
        let started_at_ms = ax_model::now_ms().cast_unsigned();
        let sampler = MetricsSampler::start(client.clone(), began + self.rules.warm_up);
        let progress = Progress::start(what, began, self.rules.total);
        let texts: Vec<Vec<String>> = self
            .queries
            .iter()
            .map(|queries| queries.iter().map(|query| query.text.clone()).collect())
            .collect();
        let (samples, measured) =
            generate_load(self.feed, self.queries, client, self.rules, (began, progress)).await;
        let cost = sampler.finish().await;
        let names: Vec<String> = facts.classes.iter().map(|class| class.name.clone()).collect();
        let text = |class: usize, query: u32| texts[class][query as usize].clone();
        let collected = collect(samples, &names, text, measured, &self.stages);
        Ok((collected, measured, cost, started_at_ms))
    }
}

/// The metadata of a run's result.
pub struct RunMetadata {
    /// The workload that was run.
    pub facts: WorkloadMetadata,
    /// The corpus that was searched.
    pub corpus: CorpusMetadata,
    /// The server under test.
    pub server: ServerMetadata,
    /// The machine that sent the queries.
    pub machine: MachineMetadata,
    /// The duration of the measurement.
    pub measured: Duration,
    /// The server's resource usage.
    pub cost: Option<crate::perf::Cost>,
    /// The start of the run, in milliseconds since the Unix epoch.
    pub started_at_ms: u64,
}

impl RunMetadata {
    /// Combines this metadata with the metrics in `collected`.
    pub fn into_result(self, collected: Collected) -> RunResult {
        let Collected { overall, classes, series, slowest, stages, late_p99_us } = collected;
        RunResult {
            format: crate::perf::FORMAT,
            ax: ax_common::version::current().to_owned(),
            started_at_ms: self.started_at_ms,
            workload: self.facts,
            corpus: self.corpus,
            server: self.server,
            machine: self.machine,
            seconds: self.measured.as_secs_f64(),
            overall,
            classes,
            cost: self.cost,
            series,
            slowest,
            baseline: Vec::new(),
            stages,
            judged: Vec::new(),
            late_p99_us,
        }
    }
}

/// Writes the output files, then prints the result. The files come first because the process exits
/// if standard output is closed early.
pub fn show(result: &RunResult, output: &OutputArgs) -> Result<(), PerfError> {
    files::write_outputs(output, result, || report::run(result))?;
    let side = |name| if name == "class" { Align::Left } else { Align::Right };
    let header = table::CLASS_COLUMNS.map(|name| (name, side(name)));
    lines(&header, &table::class_rows(result)).iter().for_each(line);
    for (code, number) in &result.overall.errors {
        line(format_args!("{number} × {code}"));
    }
    line("");
    for row in &result.baseline {
        line(format_args!(
            "{}: latency relative to {}: median {:.3}x, worst {:.3}x ({})",
            row.class, row.tool, row.ratio_median, row.ratio_worst, row.worst_query
        ));
    }
    let facts = table::facts(result).into_iter().filter(|(_, value)| !value.is_empty());
    let facts: Vec<_> = facts.map(|(name, value)| vec![name.to_owned(), value]).collect();
    lines(&[("", Align::Left), ("", Align::Left)], &facts).iter().skip(1).for_each(line);
    Ok(())
}

/// Returns the corpus metadata and the version token of the index.
async fn searched_corpus(
    workload: &Workload,
    url: &str,
) -> Result<(CorpusMetadata, String), PerfError> {
    let (num_files, version) = searched(url).await?;
    let revision = match &workload.corpus.path {
        Some(path) => machine::revision(path).await,
        None => String::new(),
    };
    let label = workload.corpus.label.clone();
    Ok((CorpusMetadata { label, revision, num_files }, version))
}

/// Returns the number of files that a server has indexed, and the version token of its response.
pub async fn searched(url: &str) -> Result<(u64, String), PerfError> {
    let api = Client::new(url)?;
    let counted = api.call(SEARCH, []).query("q", "repo:.").query("count", true).send().await?;
    Ok((counted.summary.num_files, counted.body.summary.version))
}

fn workload_facts(workload: &Workload, queries: &[Vec<Query>]) -> WorkloadMetadata {
    let load = &workload.load;
    let classes = workload.classes.iter().zip(queries).map(|(class, queries)| ClassMetadata {
        name: class.name.clone(),
        weight: class.weight,
        kind: class.kind,
        ask: class.ask,
        num_queries: queries.len(),
        digest: digest(queries),
    });
    WorkloadMetadata {
        name: workload.name.clone(),
        pace: match load.pace {
            Pace::Closed => "closed loop".to_owned(),
            Pace::Open { rate, arrivals: Arrivals::Even } => format!("open loop, {rate}/s, even"),
            Pace::Open { rate, arrivals: Arrivals::Poisson } => {
                format!("open loop, {rate}/s, Poisson")
            }
        },
        clients: load.clients,
        warm_up_seconds: load.warm_up.as_secs_f64(),
        timeout_ms: u64::try_from(load.timeout.as_millis()).unwrap_or(u64::MAX),
        cache: load.cache,
        seed: load.seed,
        classes: classes.collect(),
    }
}

/// Hashes the query texts, in order.
pub fn digest(queries: &[Query]) -> String {
    let texts: Vec<&str> = queries.iter().map(|query| query.text.as_str()).collect();
    crate::perf::digest(&texts)
}
