//! The `find_symbol` tool.

use crate::{
    answer::{Answer, Cursor, Entry, counted, cut, limit_or},
    scope::{Scope, why_nothing},
};
use ax_engine::{FileReferences, NameClass, Origin, Symbol};
use ax_model::{Code, CodedError};
use ax_proto::search::ReferenceQuestion;
use ax_query::{Atom, CaseMode, Expr, Pattern, Query};
use ax_query_node_http::HttpState;
use ax_query_node_search::root::{NameSearch, NavigateOptions, Root, describe_stale};
use schemars::JsonSchema;
use serde::Deserialize;

/// Finds the definitions of a function, type or other symbol, with their line ranges, or the
/// references to it. Matches by name, without type resolution. If no name matches exactly, lists
/// symbols whose names contain it.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Symbol name, such as `parse`. `Config.parse` lists definitions in `Config` first.
    name: String,
    /// List references instead of definitions, excluding comments and strings.
    #[serde(default)]
    references: bool,
    /// Repository to search. Default: all repositories.
    #[serde(default)]
    repo: String,
    /// Branch to search, or `*` for all. Default: the default branch.
    #[serde(default)]
    branch: String,
    /// Language filter, such as `rust`.
    #[serde(default)]
    language: String,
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

/// Results are fetched in batches of this size and sorted only within each batch, so that later
/// pages are consistent with earlier ones.
const COUNTED: usize = 500;
/// Maximum number of references shown per file.
const USES: u32 = 10;
/// Maximum number of bytes shown per line.
const LINE_BYTES: usize = 160;

pub(super) async fn run(state: &HttpState, args: Arguments) -> Result<String, CodedError> {
    let (root, cursor, limit) =
        (&state.root, Cursor::read(&args.cursor, &state.root)?, limit_or(args.limit, 30));
    let mut parts =
        args.name.trim().trim_end_matches("()").rsplit(['.', ':', '#']).filter(|it| !it.is_empty());
    let name = parts.next().ok_or_else(|| CodedError::new(Code::QuerySyntax, "`name` is empty"))?;
    let container = parts.next();
    let scope = Scope::of(state, &args.repo, &args.branch).await?;
    let filters = scope.filters("", &args.language)?;
    let named =
        Query::of(Expr::Atom(Atom::Sym { pattern: Pattern::text(name), kinds: Vec::new() }));
    let query =
        Query { case: CaseMode::No, ..named }.and(filters.iter().map(|(_, atom)| atom.clone()));
    let search = NameSearch::of(&query, root.deadline()).await?; // also rejects an unknown language
    let wanted =
        (cursor.before + limit).next_multiple_of(COUNTED).min(root.limits().max_limit as usize);
    let options = NavigateOptions { limit: wanted as u32, ..Default::default() };
    let (mut answer, version) = match args.references {
        true => uses(root, &scope, name, &args.language, &options).await?,
        false => definitions(root, &scope, search, container, &options).await?,
    };
    if args.references && container.is_some() {
        answer.notes.push(format!(
            "Showing references to every symbol named `{name}`, because types are not resolved."
        ));
    }
    if answer.entries.is_empty() {
        answer.notes.extend(root.about_imports(&query, &version).await.map(|advice| advice.text));
        answer.notes.extend(why_nothing(root, &filters).await);
        answer.notes.push(match args.references {
            true => "No code contains this exact identifier (case-sensitive). Use search_code to \
                     also match substrings, comments and strings."
                .into(),
            false => "No symbol name contains this text. Definitions are indexed only for \
                      languages with a grammar, and not if a macro generates them; try \
                      search_code."
                .into(),
        });
    }
    Ok(answer.ranked(&cursor, limit, args.max_tokens))
}

/// Finds definitions. Also returns the index version that was searched.
async fn definitions(
    root: &Root,
    scope: &Scope,
    search: NameSearch,
    container: Option<&str>,
    options: &NavigateOptions,
) -> Result<(Answer, String), CodedError> {
    let answer = root.symbols(search.question, &Origin::default(), options).await?;
    let (mut found, mut more, mut notes) = (answer.found, answer.summary.more, Vec::new());
    match found.iter().position(|it| it.class != NameClass::Exact) {
        Some(0) => notes.push("No exact match; showing symbols that contain this name.".to_owned()),
        Some(exact) => {
            found.truncate(exact);
            more = false;
        }
        None => {}
    }
    let is_elsewhere = |it: &Symbol| container.is_some() && it.container.as_deref() != container;
    found.chunks_mut(COUNTED).for_each(|lot| lot.sort_by_key(is_elsewhere));
    if let Some(container) = container {
        let num = found.iter().filter(|it| it.container.as_deref() == Some(container)).count();
        notes.extend((num < found.len()).then(|| format!("Definitions in `{container}`: {num}.")));
    }
    let entry = |it: &Symbol| {
        let within = it.container.as_ref().map(|name| format!(" in {name}")).unwrap_or_default();
        let place =
            format!("{}:{}-{} {} {}{within}", it.path, it.line, it.end_line, it.kind, it.name);
        let forms = vec![format!("{place}\n  {}", cut(&it.signature, LINE_BYTES)), place];
        Entry { heading: scope.heading(&it.repo, &it.branches), forms }
    };
    let told = Answer {
        totals: counted(found.len() as u64, "definition", !more && !answer.summary.partial),
        unit: "definitions",
        entries: found.iter().map(entry).collect(),
        more,
        missing: answer.summary.missing,
        notes: notes.into_iter().chain(describe_stale(&answer.summary.stale)).collect(),
        ..Answer::default()
    };
    Ok((told, answer.summary.version))
}

/// Finds references. Also returns the index version that was searched.
async fn uses(
    root: &Root,
    scope: &Scope,
    name: &str,
    language: &str,
    options: &NavigateOptions,
) -> Result<(Answer, String), CodedError> {
    let question = ReferenceQuestion {
        name: name.to_owned(),
        language: language.to_owned(),
        repo: scope.repo.clone(),
        branch: Some(scope.branch.clone()).filter(|branch| branch != "*"),
        max_per_file: USES,
        ..Default::default()
    };
    let answer = root.references(question, &Origin::default(), options).await?;
    let (mut files, summary) = (answer.found, answer.summary);
    files.chunks_mut(COUNTED).for_each(|lot| lot.sort_by_key(|file| !file.by_syntax));
    let entry = |file: &FileReferences| {
        let form = |num: usize| {
            let lines = file.occurrences.chunk_by(|a, b| a.line == b.line).take(num);
            let lines: String = lines
                .map(|it| format!("\n{}: {}", it[0].line, cut(&it[0].text, LINE_BYTES)))
                .collect();
            let kind = if file.by_syntax { "" } else { ", matched as plain text" };
            format!("{} ({}{kind}){lines}", file.path, counted(file.num_occurrences, "use", true))
        };
        Entry {
            heading: scope.heading(&file.repo, &file.branches),
            forms: [usize::MAX, 3, 1, 0].map(form).to_vec(),
        }
    };
    let total = counted(
        files.iter().map(|it| it.num_occurrences).sum(),
        "use",
        !summary.more && !summary.partial,
    );
    let told = Answer {
        totals: format!("{total} in {}", counted(files.len() as u64, "file", true)),
        unit: "files",
        entries: files.iter().map(entry).collect(),
        more: summary.more,
        is_excerpt: files.iter().any(|it| it.num_occurrences > u64::from(USES)),
        missing: summary.missing,
        notes: Vec::from_iter(describe_stale(&summary.stale)),
        ..Answer::default()
    };
    Ok((told, summary.version))
}
