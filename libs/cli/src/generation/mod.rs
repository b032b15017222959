//! `ax generation`.

mod compare;
mod listing;
use crate::{ServerArgs, jobs};
use ax_api::endpoints::LIST_GENERATIONS;
use ax_client::{ApiError, Client};
use ax_cluster::jobs::{NamedGeneration, Outcome, StartGeneration, SwitchGeneration, job::Task};
use ax_model::Code;
use ax_terminal::out::{line, visible};
use clap::{Args, Subcommand};
use listing::Listing;
use serde_json::json;
use std::{path::PathBuf, process::ExitCode, time::Duration};
use tokio::time::{Instant, sleep};

/// So many changes are on their way in a generation that has caught up.
const ON_THEIR_WAY: u64 = 1000;
/// How long a generation may stand still, or a switch be refused, before the command gives up.
const PATIENCE: Duration = Duration::from_secs(120);

/// Arguments of `ax generation`.
#[derive(Debug, Args)]
pub struct GenerationArgs {
    #[command(subcommand)]
    action: Action,
    /// JSON instead of sentences and tables.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Begin to build one, from the change stream or from the segments that are served.
    Start {
        /// Its number of shards: a multiple of `cluster.shards`. By default as many as are served.
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
        shards: Option<u32>,
        /// Where they go: one of `store.others`, or `own`. By default where those that are served are.
        #[arg(long, value_name = "URL")]
        store: Option<String>,
        /// How texts are split into words for ranking: `code`, or `cjk` for Chinese, Japanese and Korean, too. By default
        /// as those that are served are.
        #[arg(long, value_name = "NAME")]
        tokenizer: Option<String>,
        /// Begin with the texts and definitions that are served, which is quicker. The number of shards must be a
        /// multiple of theirs.
        #[arg(long)]
        from_segments: bool,
    },
    /// List them, with how far each is.
    Status,
    /// Ask one the same as the one that is served. Exit status: 0 alike, 1 differences, 2 error.
    Compare(Candidate),
    /// Wait until one has caught up, compare it, and serve it unless it differs (exit status 1).
    Switch {
        #[command(flatten)]
        candidate: Candidate,
        /// Neither wait nor compare.
        #[arg(long)]
        force: bool,
    },
    /// Serve the one before the last switch again.
    Back {
        /// Even if it is behind.
        #[arg(long)]
        force: bool,
    },
    /// Let a frozen one catch up with the change stream.
    Resume {
        /// Its number; by default the one that is served.
        generation: Option<u32>,
    },
    /// Give one up that is not served.
    Drop {
        /// Its number; not needed when there is only one.
        generation: Option<u32>,
    },
}

#[derive(Debug, Args)]
struct Candidate {
    /// Its number; not needed when there is one new one.
    generation: Option<u32>,
    /// Also ask these queries: a query log, or what `ax perf record` wrote.
    #[arg(long, value_name = "FILE")]
    queries: Option<PathBuf>,
}

/// Runs the command.
pub async fn run(args: GenerationArgs) -> Result<ExitCode, ApiError> {
    let api = &Client::with_timeout(&args.server.server, PATIENCE + Duration::from_secs(10))?;
    let answer = api.call(LIST_GENERATIONS, []).send().await?;
    let all = Listing(answer.body);
    let outcome = match args.action {
        Action::Status => {
            if args.json {
                line(answer.json)
            } else {
                all.print()
            }
            return Ok(ExitCode::SUCCESS);
        }
        Action::Start { shards, store, tokenizer, from_segments } => {
            let mut begun = jobs::ask(
                api,
                Task::StartGeneration(StartGeneration {
                    shards: shards.unwrap_or(0),
                    store: store.unwrap_or_default(),
                    tokenizer: tokenizer.unwrap_or_default(),
                    from_segments,
                }),
            )
            .await?;
            begun.summary += "; `ax generation switch` waits for it and serves it";
            begun
        }
        Action::Compare(Candidate { generation, queries }) => {
            let (generation, queries) =
                (all.other(generation)?, compare::queries(queries.as_deref())?);
            wait_until_built(api, generation).await?;
            return Ok(report(
                &compare::differences(api, &all, generation, &queries).await?,
                args.json,
            ));
        }
        Action::Switch { candidate: Candidate { generation, queries }, force } => {
            let (generation, queries) =
                (all.next(generation)?, compare::queries(queries.as_deref())?);
            if !force && generation != all.0.served {
                wait_until_built(api, generation).await?;
                let differences = match all.are_in_step(generation) {
                    true => compare::differences(api, &all, generation, &queries).await?,
                    false => Vec::new(),
                };
                if !differences.is_empty() {
                    eprintln!(
                        "ax: not switched, since the answers differ; --force switches anyway"
                    );
                    return Ok(report(&differences, args.json));
                }
            }
            switch_when_ready(api, generation, force).await?
        }
        Action::Back { force } => {
            let generation = all.0.previous.filter(|it| *it < all.0.served).ok_or_else(|| {
                ApiError::GivenUp(format!(
                    "generation {} is served, and there is no switch to undo",
                    all.0.served
                ))
            })?;
            jobs::ask(api, Task::SwitchGeneration(SwitchGeneration { generation, force })).await?
        }
        Action::Resume { generation } => {
            jobs::ask(
                api,
                Task::ResumeGeneration(NamedGeneration {
                    generation: generation.unwrap_or(all.0.served),
                }),
            )
            .await?
        }
        Action::Drop { generation } => {
            jobs::ask(
                api,
                Task::DropGeneration(NamedGeneration { generation: all.to_drop(generation)? }),
            )
            .await?
        }
    };
    Ok(jobs::tell(&outcome, args.json))
}

/// Shows a generation's progress until it has about caught up, and the query nodes have loaded it.
pub async fn wait_until_built(api: &Client, generation: u32) -> Result<(), ApiError> {
    let (bar, mut well_at) = (jobs::bar("{human_pos} of {human_len} changes"), Instant::now());
    loop {
        let all = Listing(jobs::patiently(|| api.call(LIST_GENERATIONS, []).send()).await?.body);
        let entry = all.entry(generation)?;
        let Some(what) = listing::waits_for(entry, ON_THEIR_WAY) else { return Ok(()) };
        if !listing::is_stalled(entry) {
            well_at = Instant::now();
        } else if well_at.elapsed() > PATIENCE {
            return Err(ApiError::GivenUp(format!(
                "generation {generation} stands still: {}\n`ax generation switch` waits for it again",
                visible(&what)
            )));
        }
        bar.set_message(visible(&what).into_owned());
        jobs::advance(&bar, (entry.position, entry.position + entry.lag));
        sleep(5 * jobs::POLL).await;
    }
}

/// Asks for the switch, and again while the leader says that it is too early.
pub async fn switch_when_ready(
    api: &Client,
    generation: u32,
    force: bool,
) -> Result<Outcome, ApiError> {
    let (began, mut said) = (Instant::now(), String::new());
    loop {
        match jobs::ask(api, Task::SwitchGeneration(SwitchGeneration { generation, force })).await {
            Err(ApiError::Refused(why))
                if why.code == Code::GenerationNotReady.as_str() && began.elapsed() < PATIENCE =>
            {
                if said != why.message {
                    eprintln!("{}", visible(&why.message));
                    said = why.message;
                }
                sleep(10 * jobs::POLL).await;
            }
            outcome => {
                let mut outcome = outcome?;
                outcome.summary +=
                    "; `ax generation back` undoes that, `ax generation drop` gives the other up";
                return Ok(outcome);
            }
        }
    }
}

fn report(differences: &[String], as_json: bool) -> ExitCode {
    match differences {
        _ if as_json => line(json!({"differences": differences})),
        [] => line("both generations answer alike"),
        _ => differences.iter().for_each(|difference| line(visible(difference))),
    }
    ExitCode::from(u8::from(!differences.is_empty()))
}
