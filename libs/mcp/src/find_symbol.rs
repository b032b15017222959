//! The tool `find_symbol`.

use crate::{
    answer::{Answer, Cursor, Entry, counted, cut, limit_or},
    scope::{Scope, why_nothing},
};
use ax_engine::{FileReferences, NameClass, Origin, Symbol};
use ax_model::{Code, Fault};
use ax_proto::search::ReferenceQuestion;
use ax_query::{Atom, CaseMode, Expr, Pattern, Query};
use ax_query_node_http::HttpState;
use ax_query_node_search::root::{NameSearch, NavigateOptions, Root, describe_stale};
use schemars::JsonSchema;
use serde::Deserialize;

/// Finds where a function, type or other name is defined, with the lines of the definition, or where it is used.
/// Names are not resolved by types. If none is exactly so, lists names that contain it.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// As in `parse`; `Config.parse` puts those of `Config` first.
    name: String,
    /// List uses instead of definitions; in code, without comments and strings.
    #[serde(default)]
    references: bool,
    /// Default: all repositories.
    #[serde(default)]
    repo: String,
    /// Default: the default branch; `*` for all.
    #[serde(default)]
    branch: String,
    /// As in `rust`.
    #[serde(default)]
    language: String,
    /// Definitions or files of a page; default 30.
    #[serde(default)]
    limit: usize,
    /// Size of the answer; default 4000.
    #[serde(default)]
    max_tokens: usize,
    /// From the last answer, to go on.
    #[serde(default)]
    cursor: String,
}

/// Results are asked for in lots of so many, and sorted within each only, so that later pages continue earlier ones.
const COUNTED: usize = 500;
/// Most uses shown of a file.
const USES: u32 = 10;
/// Most bytes shown of a line.
const LINE_BYTES: usize = 160;

pub(super) async fn run(state: &HttpState, args: Arguments) -> Result<String, Fault> {
    let (root, cursor, limit) =
        (&state.root, Cursor::read(&args.cursor, &state.root)?, limit_or(args.limit, 30));
    let mut parts =
        args.name.trim().trim_end_matches("()").rsplit(['.', ':', '#']).filter(|it| !it.is_empty());
    let name = parts.next().ok_or_else(|| Fault::new(Code::QuerySyntax, "`name` is empty"))?;
    let container = parts.next();
    let scope = Scope::of(state, &args.repo, &args.branch).await?;
    let filters = scope.filters("", &args.language)?;
    let named =
        Query::of(Expr::Atom(Atom::Sym { pattern: Pattern::text(name), kinds: Vec::new() }));
    let query =
        Query { case: CaseMode::No, ..named }.and(filters.iter().map(|(_, atom)| atom.clone()));
    let search = NameSearch::of(&query, root.deadline()).await?; // also refuses an unknown language
    let wanted =
        (cursor.before + limit).next_multiple_of(COUNTED).min(root.limits().max_limit as usize);
    let options = NavigateOptions { limit: wanted as u32, ..Default::default() };
    let (mut answer, version) = match args.references {
        true => uses(root, &scope, name, &args.language, &options).await?,
        false => definitions(root, &scope, search, container, &options).await?,
    };
    if args.references && container.is_some() {
        answer.notes.push(format!("These are uses of any `{name}`: types are not resolved."));
    }
    if answer.entries.is_empty() {
        answer.notes.extend(root.about_imports(&query, &version).await.map(|advice| advice.text));
        answer.notes.extend(why_nothing(root, &filters).await);
        answer.notes.push(match args.references {
            true => "No code has this whole word in this case. \
                search_code also finds parts, comments and strings."
                .into(),
            false => {
                "No name contains it. Definitions are known in languages with a grammar only, \
                and not if a macro makes them: try search_code."
                    .into()
            }
        });
    }
    Ok(answer.ranked(&cursor, limit, args.max_tokens))
}

/// With the version that was read.
async fn definitions(
    root: &Root,
    scope: &Scope,
    search: NameSearch,
    container: Option<&str>,
    options: &NavigateOptions,
) -> Result<(Answer, String), Fault> {
    let answer = root.symbols(search.question, &Origin::default(), options).await?;
    let (mut found, mut more, mut notes) = (answer.found, answer.summary.more, Vec::new());
    match found.iter().position(|it| it.class != NameClass::Exact) {
        Some(0) => notes.push("No name is exactly so; these contain it.".to_owned()),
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
        notes.extend((num < found.len()).then(|| format!("In `{container}`: {num} of them.")));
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

/// With the version that was read.
async fn uses(
    root: &Root,
    scope: &Scope,
    name: &str,
    language: &str,
    options: &NavigateOptions,
) -> Result<(Answer, String), Fault> {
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
            let kind = if file.by_syntax { "" } else { ", as plain text" };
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
