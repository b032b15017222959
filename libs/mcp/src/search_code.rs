//! The tool `search_code`.

use crate::{
    answer::{Answer, Cursor, Entry, counted, limit_or},
    scope::{Scope, why_nothing},
};
use ax_model::{Code, Fault};
use ax_proto::search::{FileMatch, Line, SearchOptions, SearchRequest, Summary};
use ax_query::{Atom, CaseMode, Expr, Field, Pattern, Query};
use ax_query_node_http::HttpState;
use ax_query_node_search::{excerpt, query_parsing, root::Root};
use schemars::JsonSchema;
use serde::Deserialize;

/// Searches the text of all repositories. Lists the best files first, with their best lines.
/// When only one file matches, lists all of its matches.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// What to find.
    query: String,
    /// `literal` (default): exactly this text. `regex`: a regular expression, without look-around.
    /// `keyword`: files ranked by any of the words; for a description of a task.
    /// `query`: the query language, as in `a b -file:test`; for queries that an answer proposes.
    #[serde(default)]
    mode: Mode,
    /// Default: all repositories.
    #[serde(default)]
    repo: String,
    /// Default: the default branch; `*` for all.
    #[serde(default)]
    branch: String,
    /// As in `rust`.
    #[serde(default)]
    language: String,
    /// A file, a folder, or a glob such as `src/**/*.rs`.
    #[serde(default)]
    path: String,
    /// Default: false.
    #[serde(default)]
    case_sensitive: bool,
    /// Lines around each match, 0 to 10.
    #[serde(default)]
    context_lines: u32,
    /// Files of a page; default 20.
    #[serde(default)]
    limit: usize,
    /// Size of the answer; default 4000.
    #[serde(default)]
    max_tokens: usize,
    /// From the last answer, to go on.
    #[serde(default)]
    cursor: String,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum Mode {
    #[default]
    Literal,
    Regex,
    Keyword,
    Query,
}

/// Matched lines shown of each of many files.
const FEW_LINES: usize = 3;
/// So many matched lines are shown whichever files they are in.
const ALL_LINES: u32 = 60;
/// Most bytes shown of a line.
const LINE_BYTES: usize = 160;
/// Time to count all matches, in milliseconds.
const COUNT_MS: u32 = 1_000;
/// As many as the ranking weighs.
const MOST_KEYWORDS: usize = 16;
/// Words of a description that tell no file from another.
const FILLERS: &str = "the and for that this with from when \
    not are was but its into has have does should where how what which";

pub(super) async fn run(state: &HttpState, args: Arguments) -> Result<String, Fault> {
    let (root, cursor, limit) =
        (&state.root, Cursor::read(&args.cursor, &state.root)?, limit_or(args.limit, 20));
    let query = query_of(root, &args).await?;
    let is_own = args.mode == Mode::Query && args.branch.is_empty(); // a query means the same everywhere
    let scope = Scope::of(state, &args.repo, if is_own { "*" } else { &args.branch }).await?;
    let filters = scope.filters(&args.path, &args.language)?;
    let query = query.and(filters.iter().map(|(_, atom)| atom.clone()));
    // Places and other readings come from the text as it was typed, so that is sent where it means the same.
    let typed = filters.iter().fold(args.query.clone(), |text, (_, atom)| format!("{text} {atom}"));
    let is_typed = args.mode == Mode::Query
        && query_parsing::parse(&typed, root.deadline())
            .await
            .is_ok_and(|it| it.to_string() == query.to_string());
    let query = if is_typed { typed } else { query.to_string() };
    let context_lines = args.context_lines.min(10);
    let options =
        SearchOptions { context_lines, max_lines_per_file: ALL_LINES, ..Default::default() };
    let request =
        SearchRequest { query: query.clone(), options: Some(options), ..Default::default() };
    let (files, summary) = root.first_files(request, cursor.before + limit).await?;
    let mut answer = Answer {
        totals: totals(root, &query, &summary, args.mode).await,
        unit: "files",
        more: summary.more,
        missing: summary.missing.clone(),
        ..Answer::default()
    };
    if summary.num_files == 0 {
        answer.notes.extend(why_nothing(root, &filters).await);
    }
    answer.notes.extend(summary.advice.iter().filter_map(|it| {
        match it.query.as_str() {
            "" => Some(it.text.clone()),
            query => (is_typed || summary.num_files == 0)
                .then(|| format!("{} mode=query, query={query}", it.text)),
        }
    }));
    if files.len() == 1 && !summary.more && !files[0].lines.is_empty() {
        let options =
            SearchOptions { max_lines_per_file: root.limits().max_lines_per_file, ..options };
        let whole = root.search_auxiliary(&query, options).await?.files;
        list_lines(&mut answer, &scope, whole.first().unwrap_or(&files[0]));
        return Ok(answer.ranked(&cursor, usize::MAX, args.max_tokens));
    }
    let are_few = !summary.more && summary.num_lines <= u64::from(ALL_LINES);
    let num = if are_few { usize::MAX } else { FEW_LINES };
    answer.is_excerpt = files.iter().any(|file| file.num_matched_lines > num as u64);
    if answer.is_excerpt {
        answer
            .notes
            .push("For all lines of one file, add its repo, and its path after a `/`.".to_owned());
    }
    answer.entries.extend(files.iter().map(|file| entry(&scope, file, num, context_lines.into())));
    let groups = summary
        .groups
        .iter()
        .map(|it| format!("{} ({})", it.name, counted(it.num_files, "file", true)));
    answer.entries.extend(groups.map(Entry::plain));
    Ok(answer.ranked(&cursor, limit, args.max_tokens))
}

async fn query_of(root: &Root, args: &Arguments) -> Result<Query, Fault> {
    let text = |pattern, field| Expr::Atom(Atom::Text { pattern, field });
    let expr = match args.mode {
        _ if args.query.is_empty() => None,
        Mode::Literal => Some(text(Pattern::text(&args.query), Field::Content)),
        Mode::Regex => Some(text(Pattern::regex(&args.query)?, Field::Content)),
        Mode::Keyword => Expr::any(
            keywords(&args.query).into_iter().map(|it| text(Pattern::text(it), Field::Either)),
        ),
        Mode::Query => {
            let mut query =
                Query::clone(&*query_parsing::parse(&args.query, root.deadline()).await?);
            query.shape.count = None; // pages have their own
            query.case = if args.case_sensitive { CaseMode::Yes } else { query.case };
            return Ok(query);
        }
    };
    let expr =
        expr.ok_or_else(|| Fault::new(Code::QuerySyntax, "`query` has nothing to look for"))?;
    Ok(Query {
        case: if args.case_sensitive { CaseMode::Yes } else { CaseMode::No },
        ..Query::of(expr)
    })
}

/// The first words that say something, or else the first words.
fn keywords(text: &str) -> Vec<&str> {
    let words =
        || text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|it| !it.is_empty());
    let mut seen: std::collections::HashSet<String> =
        FILLERS.split(' ').map(String::from).collect();
    let telling = words().filter(|it| it.len() > 2 && seen.insert(it.to_lowercase()));
    let telling: Vec<&str> = telling.take(MOST_KEYWORDS).collect();
    if telling.is_empty() { words().take(MOST_KEYWORDS).collect() } else { telling }
}

/// A search ends when it has the best files; the others are counted here. Nearly every file has one of many keywords.
async fn totals(root: &Root, query: &str, found: &Summary, mode: Mode) -> String {
    let mut all = None;
    if found.more && mode != Mode::Keyword {
        let options =
            SearchOptions { count_only: true, timeout_ms: COUNT_MS, ..Default::default() };
        all = root.search_auxiliary(query, options).await.ok().and_then(|it| it.summary);
    }
    let all = all.as_ref().filter(|all| all.num_files >= found.num_files).unwrap_or(found);
    let is_all = !all.more && !all.partial;
    if all.num_lines == 0 && all.num_files > 0 {
        return counted(all.num_files, "file", is_all); // by their paths or by filters
    }
    format!(
        "{} in {}",
        counted(all.num_lines, "line", is_all),
        counted(all.num_files, "file", true)
    )
}

/// With context, without, with fewer lines, and as its path alone.
fn entry(scope: &Scope, file: &FileMatch, num: usize, context: u64) -> Entry {
    let form = |(num, context)| {
        let mut runs = excerpt::best_runs(file, num, context);
        runs.sort_by_key(|run| run.first().map(|line| line.number));
        let lines: String =
            runs.iter().flatten().map(|line| format!("\n{}", printed(line))).collect();
        match excerpt::num_left(file, &runs) {
            0 => format!("{}{lines}", file.path),
            left => format!("{} (+{}){lines}", file.path, counted(left, "line", true)),
        }
    };
    let forms = [(num, context), (num, 0), (FEW_LINES, 0), (1, 0), (0, 0)].map(form).to_vec();
    Entry { heading: scope.heading(&file.repo, &file.branches), forms }
}

fn list_lines(answer: &mut Answer, scope: &Scope, file: &FileMatch) {
    let heading = format!("{}\n{}", scope.heading(&file.repo, &file.branches), file.path);
    let entries = file
        .lines
        .iter()
        .map(|line| Entry { heading: heading.clone(), forms: vec![printed(line)] });
    answer.entries = entries.collect();
    answer.is_excerpt = excerpt::num_left(file, &[file.lines.iter().collect()]) > 0;
    answer.unit = "rows";
}

/// As grep has it.
fn printed(line: &Line) -> String {
    let sign = if line.ranges.is_empty() { '-' } else { ':' };
    format!("{}{sign} {}", line.number, excerpt::shortened(line, LINE_BYTES).text.trim_end())
}
