//! The `ax def` command, which finds the definition of the symbol at a position.

use crate::{
    ServerArgs,
    checkout::Checkout,
    output::branches::file_name,
    position::{self, Position},
    suggestions,
};
use ax_api::{
    endpoints::{FIND_DEFINITIONS, FIND_IMPLEMENTATIONS},
    navigate::{NamesBody, SymbolBody},
};
use ax_client::{ApiError, Client};
use ax_terminal::{
    out::{line, visible},
    table::{Align, lines},
};
use clap::Args;
use serde_json::Value;
use std::process::ExitCode;

/// Arguments of `ax def`.
#[derive(Debug, Args)]
pub struct DefArgs {
    /// Position of the symbol, as `REPO:PATH:LINE:COLUMN` or `REPO@BRANCH:PATH:LINE:COLUMN`.
    /// Columns count characters, starting at 1.
    pub position: String,
    /// Read the position as `PATH:LINE:COLUMN` in the checkout in the current directory, and print
    /// relative paths for that repository.
    #[arg(long)]
    pub local: bool,
    /// List the implementations of a type or method instead.
    #[arg(long)]
    pub implementations: bool,
    /// Maximum number of definitions to print.
    #[arg(long, short = 'n', value_name = "N")]
    pub limit: Option<u32>,
    /// Print one JSON object per definition.
    #[arg(long)]
    pub json: bool,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Runs `ax def`. Exit status: 0 definitions found, 1 no definitions, 2 error.
pub async fn run(args: DefArgs) -> Result<ExitCode, ApiError> {
    let position = Position::parse(&args.position).ok_or_else(position::usage)?;
    let api = Client::new(&args.server.server)?;
    let checkout = if args.local { Some(Checkout::find(&api).await?) } else { None };
    let checkout = checkout.as_ref();
    // A location is also a valid position, so it names the branch that its line number refers to.
    let location = |symbol: &SymbolBody| {
        let file = match checkout.filter(|checkout| checkout.repo == symbol.repo) {
            Some(checkout) => checkout.relative_path(&symbol.path),
            None => file_name(&symbol.repo, position.branch_in(&symbol.repo), &symbol.path),
        };
        format!("{file}:{}:{}", symbol.line, symbol.col)
    };
    if args.implementations {
        let request = || api.call(FIND_IMPLEMENTATIONS, []).query_opt("limit", args.limit);
        let found = position.send(checkout, request).await?;
        print(&args, location, &found.implementations, found.json_items("implementations"));
        if found.limited {
            eprintln!("ax: results may be missing, because the name is too common");
        }
        return Ok(conclude(&found.implementations, &found.summary));
    }
    let request = || api.call(FIND_DEFINITIONS, []).query_opt("limit", args.limit);
    let found = position.send(checkout, request).await?;
    print(&args, location, &found.definitions, found.json_items("definitions"));
    if let Some(library) = &found.external {
        let note = format!("`{}` is defined in {library}, which is not indexed", found.name);
        eprintln!("ax: {}", visible(&note));
    }
    Ok(conclude(&found.definitions, &found.summary))
}

fn print(
    args: &DefArgs,
    location: impl Fn(&SymbolBody) -> String,
    symbols: &[SymbolBody],
    json: &[Value],
) {
    if args.json || symbols.is_empty() {
        return json.iter().for_each(line);
    }
    let header = [
        ("LOCATION", Align::Left),
        ("CERTAINTY", Align::Left),
        ("KIND", Align::Left),
        ("SIGNATURE", Align::Prose),
    ];
    let row = |symbol: &SymbolBody| {
        let certainty = symbol.certainty.label().to_owned();
        vec![location(symbol), certainty, symbol.kind.clone(), symbol.signature.clone()]
    };
    lines(&header, &symbols.iter().map(row).collect::<Vec<_>>()).iter().for_each(line);
}

/// Reports incomplete results, and returns the exit status.
fn conclude(symbols: &[SymbolBody], summary: &NamesBody) -> ExitCode {
    suggestions::print_gaps(&summary.coverage, &summary.missing);
    if summary.more {
        eprintln!("ax: there are more results; use --limit N to see more");
    }
    ExitCode::from(if symbols.is_empty() { 1 + u8::from(summary.partial) } else { 0 })
}
