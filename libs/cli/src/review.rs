//! The `ax review` command.

use crate::{
    ServerArgs,
    checkout::{self, Checkout},
    spinner::spinner,
};
use ax_api::endpoints::REVIEW;
use ax_client::{ApiError, Client};
use ax_model::Code;
use ax_terminal::{
    options::parse_duration,
    out::{line, visible},
};
use clap::{Args, ValueEnum};
use std::{
    process::ExitCode,
    time::{Duration, Instant},
};

/// Arguments of `ax review`.
#[derive(Debug, Args)]
pub struct ReviewArgs {
    /// `BASE..HEAD` reviews the changes in HEAD since it diverged from BASE. A single revision
    /// reviews one commit. The server must have fetched both, so push them first.
    pub range: String,
    /// The repository. By default it is that of the current directory, whose git resolves the range.
    #[arg(long, value_name = "NAME")]
    pub repo: Option<String>,
    /// The format of the report.
    #[arg(long, value_enum, default_value_t = Format::Text)]
    pub format: Format,
    /// The same as `--format json`.
    #[arg(long, conflicts_with = "format")]
    pub json: bool,
    /// Do not ask the server's chat model for a summary.
    #[arg(long)]
    pub no_summary: bool,
    /// Exit with 1 if the change adds a secret or affects another repository, and otherwise with 2
    /// if not all secrets and callers could be checked.
    #[arg(long)]
    pub check: bool,
    /// Wait this long for the server to fetch the commits, such as `5m`.
    #[arg(long, value_name = "TIME", value_parser = parse_duration)]
    pub wait: Option<Duration>,
    /// Time limit for the review, such as `2m`. The default is one minute.
    #[arg(long, value_name = "TIME")]
    pub timeout: Option<String>,
    /// The server.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// The format of a report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// For a terminal.
    Text,
    /// For scripts.
    Json,
    /// For a pull request comment.
    Markdown,
    /// For code scanning.
    Sarif,
}

/// Runs `ax review`.
pub async fn run(args: ReviewArgs) -> Result<ExitCode, ApiError> {
    let api = Client::with_timeout(&args.server.server, Duration::from_secs(3_900))?;
    let ([repo, base, head], began, progress) =
        (resolve(&api, &args).await?, Instant::now(), spinner("reviewing"));
    let report = loop {
        let request =
            api.call(REVIEW, []).query("repo", &repo).query("base", &base).query("rev", &head);
        let request = request.query("summary", !args.no_summary && args.format != Format::Sarif);
        match request.query_opt("timeout", args.timeout.as_ref()).send().await {
            Err(error)
                if [Code::NoHistory, Code::HistoryUnavailable, Code::NotImported]
                    .into_iter()
                    .any(|code| error.is(code))
                    && began.elapsed() < args.wait.unwrap_or_default() =>
            {
                progress.set_message("waiting for the server to fetch the commits");
                tokio::time::sleep(Duration::from_secs(2)).await;
            }
            Err(error) if error.is(Code::NoHistory) => {
                return Err(ApiError::Aborted(format!(
                    "{error}\nIf the commits are new, push them and add `--wait 5m`."
                )));
            }
            result => break result?,
        }
    };
    drop(progress);
    match if args.json { Format::Json } else { args.format } {
        Format::Text => report.to_text().lines().for_each(|text| line(visible(text))),
        Format::Json => line(&report.json),
        Format::Markdown => line(report.to_markdown().trim_end()),
        Format::Sarif => line(format!("{:#}", report.to_sarif())),
    }
    let status = if report.has_findings() {
        1
    } else if report.conclusive || report.gaps.is_empty() {
        0
    } else {
        2
    };
    Ok(ExitCode::from(if args.check { status } else { 0 }))
}

/// Returns the repository, the base and the head.
async fn resolve(api: &Client, args: &ReviewArgs) -> Result<[String; 3], ApiError> {
    let range = args.range.trim();
    let [base, head] = match range.split_once("...").or(range.split_once("..")) {
        Some((base, head)) => [base, head].map(|it| if it.is_empty() { "HEAD" } else { it }),
        None => ["", range],
    };
    if let Some(repo) = &args.repo {
        return Ok([repo, base, head].map(str::to_owned));
    }
    let outside = "the current directory is not in an indexed repository; add `--repo NAME`";
    let found = Checkout::containing(api, &std::env::current_dir().unwrap_or_default()).await?;
    let Checkout { repo, root, .. } = found.ok_or_else(|| ApiError::Aborted(outside.to_owned()))?;
    let commit = |name: &str| {
        let id = checkout::sources::git(
            &root,
            &[
                "rev-parse",
                "--verify",
                "--quiet",
                "--end-of-options",
                &format!("{name}^{{commit}}"),
            ],
        );
        id.as_deref().unwrap_or(name).trim().to_owned()
    };
    Ok([repo, commit(base), commit(head)])
}
