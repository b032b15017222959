//! The `ax symbols` command, which finds symbol definitions by name.

use crate::{
    ServerArgs,
    output::branches::{BranchNotes, Printed, file_name},
    query_args, suggestions,
};
use ax_api::{
    endpoints::FIND_SYMBOLS,
    navigate::{SymbolBody, SymbolsBody},
};
use ax_client::{ApiError, Client, Reply};
use ax_terminal::{
    out::line,
    table::{Align, lines},
};
use clap::Args;

use std::process::ExitCode;

/// Arguments of `ax symbols`.
#[derive(Debug, Args)]
pub struct SymbolsArgs {
    /// Symbol name, in the same syntax as `sym:`. Use a substring, optionally anchored with `^` and
    /// `$`, a qualified name such as `Store::open`, or a `/regex/`. You can add filters such as
    /// `file:` after it.
    #[arg(required = true)]
    pub query: Vec<String>,
    /// Search only the repository with this exact name.
    #[arg(long, value_name = "NAME")]
    pub repo: Option<String>,
    /// Search only files in this language.
    #[arg(long, value_name = "LANGUAGE")]
    pub lang: Option<String>,
    /// Comma-separated symbol kinds to include, such as `function,method`.
    #[arg(long, value_name = "KINDS")]
    pub kind: Option<String>,
    /// Maximum number of definitions to print.
    #[arg(long, short = 'n', value_name = "N")]
    pub limit: Option<u32>,
    /// Print one JSON object per definition.
    #[arg(long)]
    pub json: bool,
    /// Print every version of a definition, as `repo@branch:path`. By default, a definition that is
    /// the same on several branches is printed once.
    #[arg(long)]
    pub show_branch: bool,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// The highest limit that the server accepts.
const MOST: u32 = 10_000;

/// Runs `ax symbols`. Exit status: 0 matches found, 1 no matches, 2 error.
pub async fn run(args: SymbolsArgs) -> ExitCode {
    let done = async {
        let api = Client::new(&args.server.server)?;
        let mut notes = BranchNotes::default();
        let status = print(&args, &ask(&api, &args).await?, &mut notes);
        notes.print(&api).await;
        Ok::<_, ApiError>(status)
    };
    done.await.unwrap_or_else(ax_terminal::out::fail)
}

async fn ask(api: &Client, args: &SymbolsArgs) -> Result<Reply<SymbolsBody>, ApiError> {
    api.call(FIND_SYMBOLS, [])
        .query("q", query_args::query(&args.query))
        .query_opt("repo", args.repo.as_ref())
        .query_opt("lang", args.lang.as_ref())
        .query_opt("kind", args.kind.as_ref())
        .query_opt("limit", args.limit)
        .send()
        .await
}

fn print(args: &SymbolsArgs, answer: &Reply<SymbolsBody>, notes: &mut BranchNotes) -> ExitCode {
    let symbols = &answer.symbols;
    if args.json {
        answer.json_items("symbols").iter().for_each(line);
    } else if !symbols.is_empty() {
        table(symbols, args.show_branch, notes).iter().for_each(line);
    }
    let summary = &answer.summary;
    suggestions::print_gaps(&summary.coverage, &summary.missing);
    suggestions::print_symbol_suggestions(&summary.advice);
    if summary.more {
        let how = match args.limit {
            Some(MOST) => "narrow the query with a filter such as repo:, file: or symkind:",
            _ => "use --limit N to see more",
        };
        eprintln!("ax: there are more results; {how}");
    }
    match (symbols.is_empty(), summary.partial) {
        (false, _) => ExitCode::SUCCESS,
        (true, false) => ExitCode::from(1),
        // The missing shards might contain matches.
        (true, true) => ExitCode::from(2),
    }
}

/// Formats a table with one row per distinct definition, and records the branches that it omits.
fn table(symbols: &[SymbolBody], show_branch: bool, notes: &mut BranchNotes) -> Vec<String> {
    let header = [
        ("NAME", Align::Left),
        ("KIND", Align::Left),
        ("CONTAINER", Align::Left),
        ("LOCATION", Align::Left),
        ("SIGNATURE", Align::Prose),
    ];
    let (mut rows, mut printed) = (Vec::new(), Printed::default());
    for symbol in symbols {
        let branch = if show_branch { symbol.branch.as_str() } else { "" };
        let place = format!("{}:{}", file_name(&symbol.repo, branch, &symbol.path), symbol.line);
        let SymbolBody { name, kind, container, signature, .. } = symbol.clone();
        let row = vec![name, kind, container.unwrap_or_default(), place, signature];
        if !printed.insert(&row) {
            continue;
        }
        rows.push(row);
        if !show_branch {
            notes.add(&symbol.repo, &symbol.path, &symbol.branches);
        }
    }
    lines(&header, &rows)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn newline_in_path_is_escaped_in_table() {
        let symbol = json!({
            "name": "load", "kind": "method", "container": null, "repo": "acme/api",
            "path": "a\nb.rs", "line": 7, "signature": "fn load() {",
        });
        let told =
            table(&[serde_json::from_value(symbol).unwrap()], false, &mut BranchNotes::default());
        assert_eq!(told[0], "NAME  KIND    CONTAINER  LOCATION            SIGNATURE");
        assert_eq!(told[1], r"load  method             acme/api:a\nb.rs:7  fn load() {");
    }
}
