//! The `ax generation` command, which rebuilds the index without downtime.

mod compare;
mod listing;
use crate::{ServerArgs, jobs};
use ax_api::endpoints::LIST_GENERATIONS;
use ax_client::{ApiError, Client};
use ax_model::Code;
use ax_proto::jobs::{NamedGeneration, Outcome, StartGeneration, SwitchGeneration, job::Task};
use ax_terminal::out::{line, visible};
use clap::{Args, Subcommand};
use listing::Listing;
use serde_json::json;
use std::{path::PathBuf, process::ExitCode, time::Duration};
use tokio::time::{Instant, sleep};

/// Maximum lag, in changes, at which a generation is considered to have caught up.
const ON_THEIR_WAY: u64 = 1000;
/// How long to tolerate a stalled generation or a rejected switch before giving up.
const STALL_TIMEOUT: Duration = Duration::from_secs(120);

/// Arguments of `ax generation`.
#[derive(Debug, Args)]
pub struct GenerationArgs {
    #[command(subcommand)]
    action: Action,
    /// Print JSON instead of text.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Start building a new generation from the change stream or from the served segments.
    Start {
        /// Number of shards, which must be a multiple of `cluster.shards`. Defaults to the served
        /// generation's shard count.
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
        shards: Option<u32>,
        /// Object store for the shards: one of `store.others`, or `own`. Defaults to the served
        /// generation's store.
        #[arg(long, value_name = "URL")]
        store: Option<String>,
        /// Tokenizer that splits text into words for ranking: `code`, or `cjk` to also handle
        /// Chinese, Japanese and Korean. Defaults to the served generation's tokenizer.
        #[arg(long, value_name = "NAME")]
        tokenizer: Option<String>,
        /// Reuse the served generation's file contents and symbols, which is faster. The number of
        /// shards must be a multiple of the served generation's shard count.
        #[arg(long)]
        from_segments: bool,
    },
    /// List generations and their progress.
    Status,
    /// Compare a generation's search results with those of the served generation. Exit status: 0 no
    /// differences, 1 differences found, 2 error.
    Compare(Candidate),
    /// Wait for a generation to catch up, compare its results, and start serving it. If the results
    /// differ, exit with status 1 instead of switching.
    Switch {
        #[command(flatten)]
        candidate: Candidate,
        /// Switch immediately, without waiting or comparing.
        #[arg(long)]
        force: bool,
    },
    /// Switch back to the previously served generation.
    Back {
        /// Switch back even if the previous generation has not caught up.
        #[arg(long)]
        force: bool,
    },
    /// Let a frozen generation catch up with the change stream.
    Resume {
        /// Generation number. Defaults to the served generation.
        generation: Option<u32>,
    },
    /// Delete a generation that is not being served.
    Drop {
        /// Generation number. Optional if there is only one besides the served generation.
        generation: Option<u32>,
    },
}

#[derive(Debug, Args)]
struct Candidate {
    /// Generation number. Optional if there is only one new generation.
    generation: Option<u32>,
    /// Also compare the queries in this file: a query log, or the output of `ax perf record`.
    #[arg(long, value_name = "FILE")]
    queries: Option<PathBuf>,
}

/// Runs `ax generation`.
pub async fn run(args: GenerationArgs) -> Result<ExitCode, ApiError> {
    let api = &Client::with_timeout(&args.server.server, STALL_TIMEOUT + Duration::from_secs(10))?;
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
            let mut begun = jobs::submit_and_wait(
                api,
                Task::StartGeneration(StartGeneration {
                    shards: shards.unwrap_or(0),
                    store: store.unwrap_or_default(),
                    tokenizer: tokenizer.unwrap_or_default(),
                    from_segments,
                }),
            )
            .await?;
            begun.summary += "; run `ax generation switch` to serve it when it is ready";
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
                        "ax: not switching, because the results differ; use --force to switch \
                         anyway"
                    );
                    return Ok(report(&differences, args.json));
                }
            }
            switch_when_ready(api, generation, force).await?
        }
        Action::Back { force } => {
            let generation =
                all.0.previous.filter(|previous| *previous < all.0.served).ok_or_else(|| {
                    ApiError::Aborted(format!(
                        "generation {} is being served, and there is no switch to undo",
                        all.0.served
                    ))
                })?;
            jobs::submit_and_wait(
                api,
                Task::SwitchGeneration(SwitchGeneration { generation, force }),
            )
            .await?
        }
        Action::Resume { generation } => {
            jobs::submit_and_wait(
                api,
                Task::ResumeGeneration(NamedGeneration {
                    generation: generation.unwrap_or(all.0.served),
                }),
            )
            .await?
        }
        Action::Drop { generation } => {
            jobs::submit_and_wait(
                api,
                Task::DropGeneration(NamedGeneration { generation: all.to_drop(generation)? }),
            )
            .await?
        }
    };
    Ok(jobs::print_outcome(&outcome, args.json))
}

/// Shows a generation's progress until it has nearly caught up and the query nodes have loaded it.
pub async fn wait_until_built(api: &Client, generation: u32) -> Result<(), ApiError> {
    let (bar, mut well_at) = (jobs::bar("{human_pos} of {human_len} changes"), Instant::now());
    loop {
        let all = Listing(jobs::with_retries(|| api.call(LIST_GENERATIONS, []).send()).await?.body);
        let entry = all.entry(generation)?;
        let Some(what) = listing::waits_for(entry, ON_THEIR_WAY) else { return Ok(()) };
        if !listing::is_stalled(entry) {
            well_at = Instant::now();
        } else if well_at.elapsed() > STALL_TIMEOUT {
            return Err(ApiError::Aborted(format!(
                "generation {generation} is stalled: {}\nrun `ax generation switch` to resume \
                 waiting",
                visible(&what)
            )));
        }
        bar.set_message(visible(&what).into_owned());
        jobs::advance(&bar, (entry.position, entry.position + entry.lag));
        sleep(5 * jobs::POLL).await;
    }
}

/// Requests a switch, and retries while the leader reports that the generation is not ready.
pub async fn switch_when_ready(
    api: &Client,
    generation: u32,
    force: bool,
) -> Result<Outcome, ApiError> {
    let (began, mut said) = (Instant::now(), String::new());
    loop {
        match jobs::submit_and_wait(
            api,
            Task::SwitchGeneration(SwitchGeneration { generation, force }),
        )
        .await
        {
            Err(ApiError::Refused(why))
                if why.code == Code::GenerationNotReady.as_str()
                    && began.elapsed() < STALL_TIMEOUT =>
            {
                if said != why.message {
                    eprintln!("{}", visible(&why.message));
                    said = why.message;
                }
                sleep(10 * jobs::POLL).await;
            }
            outcome => {
                let mut outcome = outcome?;
                outcome.summary += "; run `ax generation back` to undo this, or `ax generation \
                                    drop` to delete the other generation";
                return Ok(outcome);
            }
        }
    }
}

fn report(differences: &[String], as_json: bool) -> ExitCode {
    match differences {
        _ if as_json => line(json!({"differences": differences})),
        [] => line("both generations return the same results"),
        _ => differences.iter().for_each(|difference| line(visible(difference))),
    }
    ExitCode::from(u8::from(!differences.is_empty()))
}
