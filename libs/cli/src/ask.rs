//! The `ax ask` command, which prints a chat model's answer as it arrives.

use crate::{ServerArgs, output::written, spinner::spinner};
use ax_api::{
    ask::{AskEvent, AskRequest},
    endpoints::ASK,
};
use ax_client::{ApiError, Client, sse::SseParser};
use ax_terminal::out::{line, visible};
use clap::Args;
use std::{
    io::{self, Write},
    process::ExitCode,
};

/// Arguments of `ax ask`.
#[derive(Debug, Args)]
pub struct AskArgs {
    /// The question, in plain language.
    #[arg(required_unless_present = "explain")]
    pub question: Vec<String>,
    /// Start the search in this repository.
    #[arg(long, value_name = "NAME", conflicts_with = "explain")]
    pub repo: Option<String>,
    /// Explain a file or some of its lines, given as `REPO:PATH` or `REPO:PATH:FIRST-LAST`.
    #[arg(long, value_name = "PLACE", value_parser = parse_place)]
    pub explain: Option<AskRequest>,
    /// Print each event as a line of JSON.
    #[arg(long)]
    pub json: bool,
    /// The server.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Runs `ax ask`.
pub async fn run(args: AskArgs) -> Result<ExitCode, ApiError> {
    let api = Client::new(&args.server.server)?;
    let start = args
        .explain
        .unwrap_or(AskRequest { repo: args.repo.unwrap_or_default(), ..Default::default() });
    let mut response = api
        .call(ASK, [])
        .stream_body(&AskRequest { question: args.question.join(" "), ..start })
        .await?;
    let (mut parser, mut links, mut waiting) = (SseParser::default(), Vec::new(), None);
    while let Some(bytes) = response.chunk().await.map_err(|error| api.connection_error(&error))? {
        for data in parser.push(&bytes).into_iter().map(|event| event.data) {
            // A newer server may send other types of events.
            let Ok(event) = serde_json::from_str::<AskEvent>(&data) else { continue };
            drop(waiting.take());
            if args.json {
                line(&data)
            } else {
                print(&event, &mut links, &args.server.server)?
            }
            match event {
                AskEvent::Step { .. } => waiting = Some(spinner("waiting for the model")),
                AskEvent::Done { .. } => return Ok(ExitCode::SUCCESS),
                AskEvent::Error { code, text } => {
                    return Err(ApiError::Aborted(format!("{code}: {}", visible(&text))));
                }
                _ => {}
            }
        }
    }
    Err(ApiError::Unreadable("the answer ended unexpectedly".to_owned()))
}

fn print(event: &AskEvent, links: &mut Vec<String>, server: &str) -> Result<(), ApiError> {
    let text = event.answer_text().split('\n').map(visible).collect::<Vec<_>>().join("\n");
    written(io::stdout().write_all(text.as_bytes()).and_then(|()| io::stdout().flush()))?;
    match event {
        AskEvent::Step { text } => eprintln!("· {}", visible(text)),
        AskEvent::Citation(it) if !it.link.is_empty() => {
            let link = format!(
                "{} {}{}",
                it.text,
                ax_model::without_secrets(server).trim_end_matches('/'),
                it.link
            );
            links.extend((!links.contains(&link)).then_some(link));
        }
        AskEvent::Done { num_tokens, truncated } => {
            line(if links.is_empty() { "" } else { "\n" });
            links.iter().for_each(|link| line(visible(link)));
            let cut = if *truncated { " The token limit cut it short." } else { "" };
            eprintln!(
                "A model wrote this answer with {num_tokens} tokens, and it may be wrong.{cut}"
            );
        }
        AskEvent::Error { .. } => line(""),
        _ => {}
    }
    Ok(())
}

fn parse_place(text: &str) -> Result<AskRequest, String> {
    let (repo, rest) = text.split_once(':').ok_or("expected REPO:PATH or REPO:PATH:FIRST-LAST")?;
    let with_lines = rest.rsplit_once(':').and_then(|(path, lines)| {
        let (first, last) = lines.split_once('-').unwrap_or((lines, lines));
        Some((path, first.parse().ok()?, last.parse().ok()?))
    });
    let (path, start_line, end_line) = with_lines.unwrap_or((rest, 0, 0));
    Ok(AskRequest {
        repo: repo.into(),
        path: path.into(),
        start_line,
        end_line,
        ..Default::default()
    })
}
