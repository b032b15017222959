//! The `find_symbol` tool.

use crate::{
    answer::{Answer, Cursor, Entry, counted, cut, limit_or},
    scope::{Scope, why_nothing},
};
use ax_api::navigate::Certainty;
use ax_engine::{NameClass, Origin, Symbol};
use ax_http_api::HttpState;
use ax_model::{Code, CodedError};
use ax_navigation::{ReferenceFile, ReferenceFilter, References};
use ax_query::{Atom, CaseMode, Expr, Pattern, Query};
use ax_search::{
    lookups::{Lookups, NameSearch, NavigateOptions},
    root::{
        Root,
        index_state::{IndexState, describe_stale},
    },
};
use schemars::JsonSchema;
use serde::Deserialize;

/// Finds the definitions of a function, type or other symbol, with their line ranges, or the
/// references to it. Matches by name only; resolve_symbol tells apart symbols that have the same
/// name. If no name matches exactly, lists symbols whose names contain it.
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
pub(super) const USES: u32 = 10;
/// Maximum number of bytes shown per line.
pub(super) const LINE_BYTES: usize = 160;

pub(super) async fn run(state: &HttpState, args: Arguments) -> Result<String, CodedError> {
    let (root, cursor, limit) =
        (&state.root, Cursor::read(&args.cursor, &state.root)?, limit_or(args.limit, 30));
    let mut parts = args
        .name
        .trim()
        .trim_end_matches("()")
        .rsplit(['.', ':', '#'])
        .filter(|part| !part.is_empty());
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
        true => uses(state, &scope, name, &args.language, &options).await?,
        false => definitions(root, &scope, search, container, &options).await?,
    };
    if args.references && container.is_some() {
        answer.notes.push(format!(
            "Showing references to every symbol named `{name}`. Use resolve_symbol for one of them."
        ));
    }
    if answer.entries.is_empty() && root.coverage().complete {
        answer
            .notes
            .extend(IndexState::new(root).about_pushes(&query, &version).map(|advice| advice.text));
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
    Ok(answer.ranked(&state.root, &cursor, limit, args.max_tokens))
}

/// Finds definitions. Also returns the index version that was searched.
async fn definitions(
    root: &Root,
    scope: &Scope,
    search: NameSearch,
    container: Option<&str>,
    options: &NavigateOptions,
) -> Result<(Answer, String), CodedError> {
    let answer = Lookups::new(root).symbols(search.question, &Origin::default(), options).await?;
    let (mut found, mut more, mut notes) = (answer.found, answer.summary.more, Vec::new());
    match found.iter().position(|symbol| symbol.class != NameClass::Exact) {
        Some(0) => notes.push("No exact match; showing symbols that contain this name.".to_owned()),
        Some(exact) => {
            found.truncate(exact);
            more = false;
        }
        None => {}
    }
    let is_elsewhere =
        |symbol: &Symbol| container.is_some() && symbol.container.as_deref() != container;
    found.chunks_mut(COUNTED).for_each(|lot| lot.sort_by_key(is_elsewhere));
    if let Some(container) = container {
        let num =
            found.iter().filter(|symbol| symbol.container.as_deref() == Some(container)).count();
        notes.extend((num < found.len()).then(|| format!("Definitions in `{container}`: {num}.")));
    }
    let told = Answer {
        totals: counted(found.len() as u64, "definition", !more && !answer.summary.partial),
        unit: "definitions",
        entries: found.iter().map(|symbol| definition_entry(scope, symbol, "")).collect(),
        more,
        notes: notes.into_iter().chain(describe_stale(&answer.summary.stale)).collect(),
        ..Answer::default()
    };
    Ok((told, answer.summary.version))
}

/// Finds references. Also returns the index version that was searched.
async fn uses(
    state: &HttpState,
    scope: &Scope,
    name: &str,
    language: &str,
    options: &NavigateOptions,
) -> Result<(Answer, String), CodedError> {
    let (language, repo) = (language.to_owned(), scope.repo.clone());
    let filter = ReferenceFilter { language, repo, max_per_file: USES, ..Default::default() };
    let branch = Some(scope.branch.clone()).filter(|branch| branch != "*");
    let mut found = state.navigator().references_by_name(name, branch, &filter, options).await?;
    found.files.chunks_mut(COUNTED).for_each(|lot| lot.sort_by_key(|found| !found.file.by_syntax));
    let version = found.summary.version.clone();
    Ok((references_answer(scope, found, false), version))
}

/// Renders a definition, with `suffix` after its name and container.
pub(super) fn definition_entry(scope: &Scope, symbol: &Symbol, suffix: &str) -> Entry {
    let Symbol { path, line, end_line, kind, name, container, .. } = symbol;
    let within = container.as_ref().map(|name| format!(" in {name}")).unwrap_or_default();
    let place = format!("{path}:{line}-{end_line} {kind} {name}{within}{suffix}");
    let forms = vec![format!("{place}\n  {}", cut(&symbol.signature, LINE_BYTES)), place];
    Entry { heading: scope.heading(&symbol.repo, &symbol.branches), forms }
}

/// Renders references. With `shows_certainty`, each file has its highest certainty, and so has each
/// line that is less certain.
pub(super) fn references_answer(scope: &Scope, found: References, shows_certainty: bool) -> Answer {
    let References { files, summary, .. } = found;
    let entry = |found: &ReferenceFile| {
        let (file, best) =
            (&found.file, found.certainties.iter().copied().max().unwrap_or_default());
        let mut about = counted(file.num_occurrences, "use", true);
        about.extend(shows_certainty.then(|| format!(", {}", best.label())));
        about += if file.by_syntax { "" } else { ", matched as plain text" };
        let label = |certainty: Certainty| {
            if certainty < best { format!(" ({})", certainty.label()) } else { String::new() }
        };
        let form = |num: usize| {
            let lines = found.lines().take(num).map(|(on_line, certainty)| {
                let first = &on_line[0];
                format!("\n{}{}: {}", first.line, label(certainty), cut(&first.text, LINE_BYTES))
            });
            format!("{} ({about}){}", file.path, lines.collect::<String>())
        };
        Entry {
            heading: scope.heading(&file.repo, &file.branches),
            forms: [usize::MAX, 3, 1, 0].map(form).to_vec(),
        }
    };
    let total = counted(
        files.iter().map(|found| found.file.num_occurrences).sum(),
        "use",
        !summary.more && !summary.partial,
    );
    Answer {
        totals: format!("{total} in {}", counted(files.len() as u64, "file", true)),
        unit: "files",
        entries: files.iter().map(entry).collect(),
        more: summary.more,
        is_excerpt: files.iter().any(|found| found.file.num_occurrences > u64::from(USES)),
        notes: Vec::from_iter(describe_stale(&summary.stale)),
        ..Answer::default()
    }
}
