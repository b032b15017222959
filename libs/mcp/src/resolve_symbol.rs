//! The `resolve_symbol` tool.

use crate::{
    answer::{Answer, Cursor, counted, cut, limit_or},
    find_symbol::{LINE_BYTES, USES, definition_entry, references_answer},
    scope::Scope,
};
use ax_http_api::HttpState;
use ax_model::{Code, CodedError};
use ax_navigation::{Definition, Definitions, Navigator, ReferenceFilter};
use ax_proto::search::PlaceQuestion;
use ax_search::{lookups::NavigateOptions, root::index_state::describe_stale};
use schemars::JsonSchema;
use serde::Deserialize;

/// Maximum number of bytes shown of a doc comment.
const DOCUMENTATION_BYTES: usize = 600;

/// Finds the definition, references or implementations of the symbol at a position in a file.
/// Follows scopes, types and imports, also into other repositories. Each result is `precise` (from
/// a compiler), `resolved`, or only a `name match`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Repository that contains the file.
    repo: String,
    /// File path, relative to the repository root.
    path: String,
    /// Line number, starting at 1.
    line: u64,
    /// The identifier, as written on that line. Its first occurrence there is used.
    #[serde(default)]
    name: String,
    /// Column in characters, starting at 1. Use it instead of `name` to select a later occurrence.
    #[serde(default)]
    column: u32,
    /// The results to list. Default: `definition`.
    #[serde(default)]
    find: Find,
    /// Only list references in this repository.
    #[serde(default)]
    in_repo: String,
    /// Minimum certainty of references: `precise`, `resolved` or `name`. Default: `name`.
    #[serde(default)]
    certainty: String,
    /// Branch of the file. Default: the default branch.
    #[serde(default)]
    branch: String,
    /// Maximum definitions or files per page. Default: 30.
    #[serde(default)]
    limit: usize,
    /// Maximum response size in tokens. Default: 4000.
    #[serde(default)]
    max_tokens: usize,
    /// Cursor from the previous response, to get the next page.
    #[serde(default)]
    cursor: String,
}

#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum Find {
    #[default]
    Definition,
    References,
    Implementations,
}

pub(super) async fn run(state: &HttpState, args: Arguments) -> Result<String, CodedError> {
    let (page, limit) = (Cursor::read(&args.cursor, &state.root)?, limit_or(args.limit, 30));
    let (scope, navigator) =
        (Scope::single(state, &args.repo, &args.branch).await?, state.navigator());
    let wanted = (page.before + limit).min(state.root.limits().max_limit as usize);
    let options = NavigateOptions { limit: wanted as u32, ..Default::default() };
    let mut position =
        PlaceQuestion { line: args.line, column: args.column, ..scope.file(&args.path) };
    if position.column == 0 {
        position.column = find_column(&navigator, &position, &args.name).await?;
    }
    let cursor = navigator.cursor(position, options).await?;
    let answer = match args.find {
        Find::Definition => {
            let found = navigator.definitions(&cursor, "").await?;
            let mut answer = definitions_answer(&scope, found, "definition");
            if let Some(first) = answer.entries.first_mut() {
                let text = navigator.hover(&cursor).await?.description.documentation;
                let text = cut(&text, DOCUMENTATION_BYTES);
                let lines: String = text.lines().map(|line| format!("\n  | {line}")).collect();
                first.forms[0] += &lines;
            }
            answer
        }
        Find::Implementations => {
            let found = navigator.implementations(&cursor, "").await?;
            definitions_answer(&scope, found, "implementation")
        }
        Find::References => {
            let filter = ReferenceFilter {
                repo: Scope::of(state, &args.in_repo, "").await?.repo,
                certainty: args.certainty.parse()?,
                max_per_file: USES,
                ..Default::default()
            };
            let found = navigator.references(&cursor, &filter).await?;
            let limited = found.limited.then(|| "Use `in_repo` to narrow the search.".to_owned());
            let mut answer = references_answer(&scope, found, true);
            answer.notes.extend(limited);
            answer
        }
    };
    Ok(answer.ranked(&state.root, &page, limit, args.max_tokens))
}

fn definitions_answer(scope: &Scope, definitions: Definitions, noun: &str) -> Answer {
    let Definitions { found, external, summary, .. } = definitions;
    let entry = |definition: &Definition| {
        definition_entry(scope, &definition.symbol, &format!(" ({})", definition.certainty.label()))
    };
    let external = external.map(|library| format!("Defined in `{library}`, which is not indexed."));
    let notes = [external, describe_stale(&summary.stale)];
    Answer {
        totals: counted(found.len() as u64, noun, !summary.more && !summary.partial),
        unit: "definitions",
        entries: found.iter().map(entry).collect(),
        more: summary.more,

        notes: notes.into_iter().flatten().collect(),
        ..Answer::default()
    }
}

/// Finds `name` as a whole word on the position's line. Agents are unreliable at counting columns.
async fn find_column(
    navigator: &Navigator,
    position: &PlaceQuestion,
    name: &str,
) -> Result<u32, CodedError> {
    let name = name.trim().trim_end_matches("()");
    if name.is_empty() {
        return Err(CodedError::new(Code::BadRequest, "either `name` or `column` is required"));
    }
    let file = navigator.read(position, &NavigateOptions::default()).await?;
    let line = String::from_utf8_lossy(file.line(position.line));
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    let is_whole = |at: &usize| {
        !line[..*at].ends_with(is_word) && !line[at + name.len()..].starts_with(is_word)
    };
    let Some(start) = line.match_indices(name).map(|(at, _)| at).find(is_whole) else {
        let message = format!("line {} does not contain `{name}`", position.line);
        let hint = format!("the line is: {}", cut(line.trim(), LINE_BYTES));
        return Err(CodedError::new(Code::NoName, message).hint(hint));
    };
    // The last character, so that `Config.parse` selects `parse`.
    Ok(line[..start + name.len()].chars().count() as u32)
}
