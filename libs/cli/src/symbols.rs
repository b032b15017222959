//! `ax symbols`: definitions by name.

use crate::{ServerArgs, advice, query_args};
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
use serde_json::json;
use std::process::ExitCode;

/// Arguments of `ax symbols`.
#[derive(Debug, Args)]
pub struct SymbolsArgs {
    /// Name as after `sym:` in a query: a part of it, `^` before its beginning and `$` behind its end, or a
    /// `/regex/`; filters such as `file:` may follow.
    #[arg(required = true)]
    pub query: Vec<String>,
    /// Only this repository, by its whole name.
    #[arg(long, value_name = "NAME")]
    pub repo: Option<String>,
    /// Only files of this language.
    #[arg(long, value_name = "LANGUAGE")]
    pub lang: Option<String>,
    /// Only these kinds, with commas, as in `function,method`.
    #[arg(long, value_name = "KINDS")]
    pub kind: Option<String>,
    /// Most definitions to print.
    #[arg(long, short = 'n', value_name = "N")]
    pub limit: Option<u32>,
    /// One JSON object per definition.
    #[arg(long)]
    pub json: bool,
    /// Which server to ask.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// The highest limit that the server takes.
const MOST: u32 = 10_000;

/// Asks and prints. Exit status as a search's: 0 found, 1 nothing found, 2 error.
pub async fn run(args: SymbolsArgs) -> ExitCode {
    match ask(&args).await {
        Ok(answer) => print(&args, &answer),
        Err(error) => {
            eprintln!("ax: {error}");
            ExitCode::from(2)
        }
    }
}

async fn ask(args: &SymbolsArgs) -> Result<Reply<SymbolsBody>, ApiError> {
    Client::new(&args.server.server)?
        .call(FIND_SYMBOLS, [])
        .query("q", query_args::query(&args.query))
        .query_opt("repo", args.repo.as_ref())
        .query_opt("lang", args.lang.as_ref())
        .query_opt("kind", args.kind.as_ref())
        .query_opt("limit", args.limit)
        .send()
        .await
}

fn print(args: &SymbolsArgs, answer: &SymbolsBody) -> ExitCode {
    let symbols = &answer.symbols;
    if args.json {
        symbols.iter().for_each(|symbol| line(json!(symbol)));
    } else if !symbols.is_empty() {
        table(symbols).iter().for_each(line);
    }
    let summary = &answer.summary;
    advice::print_missing_shards(&summary.missing);
    advice::tell_of_names(&summary.advice);
    if summary.more {
        let how = match args.limit {
            Some(MOST) => "a filter such as repo:, file: or symkind: in the query shows others",
            _ => "--limit N shows N of them",
        };
        eprintln!("ax: there are more; {how}");
    }
    match (symbols.is_empty(), summary.partial) {
        (false, _) => ExitCode::SUCCESS,
        (true, false) => ExitCode::from(1),
        // what is missing might hold it
        (true, true) => ExitCode::from(2),
    }
}

/// One line per definition.
fn table(symbols: &[SymbolBody]) -> Vec<String> {
    let header = ["NAME", "KIND", "IN", "PLACE", "SIGNATURE"].map(|name| (name, Align::Left));
    let row = |symbol: &SymbolBody| {
        let place = format!("{}:{}:{}", symbol.repo, symbol.path, symbol.line);
        let SymbolBody { name, kind, container, signature, .. } = symbol.clone();
        vec![name, kind, container.unwrap_or_default(), place, signature]
    };
    lines(&header, &symbols.iter().map(row).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_definition_is_a_line_whatever_its_names_hold() {
        let symbol = json!({
            "name": "load", "kind": "method", "container": null, "repo": "acme/api",
            "path": "a\nb.rs", "line": 7, "signature": "fn load() {",
        });
        let told = table(&[serde_json::from_value(symbol).unwrap()]);
        assert_eq!(told[0], "NAME  KIND    IN  PLACE               SIGNATURE");
        assert_eq!(told[1], r"load  method      acme/api:a\nb.rs:7  fn load() {");
    }
}
