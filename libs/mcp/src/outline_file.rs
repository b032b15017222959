//! The `outline_file` tool.

use crate::{
    answer::{Answer, Cursor, Entry, counted, cut},
    find_symbol::LINE_BYTES,
    scope::Scope,
};
use ax_api::navigate::OutlineSymbolBody;
use ax_http_api::HttpState;
use ax_model::CodedError;
use ax_search::lookups::NavigateOptions;
use schemars::JsonSchema;
use serde::Deserialize;

/// Maximum nesting depth that indentation shows.
const MAX_DEPTH: usize = 16;

/// Lists the types, functions and other definitions in a file, with their line ranges. Use it to
/// choose the lines for read_file.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Repository name.
    repo: String,
    /// File path, relative to the repository root.
    path: String,
    /// Branch of the file. Default: the default branch.
    #[serde(default)]
    branch: String,
    /// Maximum response size in tokens. Default: 4000.
    #[serde(default)]
    max_tokens: usize,
    /// Cursor from the previous response, to get the next page.
    #[serde(default)]
    cursor: String,
}

pub(super) async fn run(state: &HttpState, args: Arguments) -> Result<String, CodedError> {
    let cursor = Cursor::read(&args.cursor, &state.root)?;
    let file = Scope::single(state, &args.repo, &args.branch).await?.file(&args.path);
    let outline = state.navigator().outline(&file, &NavigateOptions::default()).await?;
    let unparsed = outline.unparsed.map(|_| "Use read_file.".to_owned());
    let answer = Answer {
        totals: counted(outline.symbols.len() as u64, "definition", !outline.more),
        unit: "definitions",
        entries: outline.symbols.iter().map(entry).collect(),

        notes: Vec::from_iter(unparsed),
        ..Answer::default()
    };
    Ok(answer.ranked(&state.root, &cursor, usize::MAX, args.max_tokens))
}

fn entry(symbol: &OutlineSymbolBody) -> Entry {
    let OutlineSymbolBody { name, kind, line, end_line, signature, depth, .. } = symbol;
    let indent = "  ".repeat(MAX_DEPTH.min(*depth as usize));
    let short = format!("{indent}{line}-{end_line} {kind} {name}");
    let long = format!("{short}: {}", cut(signature, LINE_BYTES));
    let forms = if signature.is_empty() { vec![short] } else { vec![long, short] };
    Entry { heading: String::new(), forms }
}
