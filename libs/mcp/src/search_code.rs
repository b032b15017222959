//! The `search_code` tool.

use crate::{
    answer::{Answer, Cursor, Entry, counted, limit_or},
    scope::{Scope, why_nothing},
};
use ax_http_api::HttpState;
use ax_model::{Code, CodedError};
use ax_proto::search::{FileMatch, Line, SearchOptions, SearchRequest, Summary};
use ax_query::{Atom, CaseMode, Expr, Field, Pattern, Query};
use ax_search::{excerpt, query_parsing, root::Root, search::Searcher};
use schemars::JsonSchema;
use serde::Deserialize;

/// Searches file contents in all repositories. Lists the most relevant files first, with their best
/// matching lines. If only one file matches, lists all of its matches.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Arguments {
    /// Text, regex, keywords or query to search for, depending on `mode`.
    query: String,
    /// `literal` (default): exact text. `regex`: a regular expression, without look-around.
    /// `question`: plain language; returns each file's best function. `keyword`: any of the words.
    /// `structural`: code with `$A` for a node and `$$$A` for several. `query`:
    /// the query language, such as `a b -file:test`; use it for queries that a response suggests,
    /// and with `rev:` to search a tag, a commit or a date.
    #[serde(default)]
    mode: Mode,
    /// Repository to search. Default: all repositories.
    #[serde(default)]
    repo: String,
    /// Branch to search, or `*` for all. Default: the default branch.
    #[serde(default)]
    branch: String,
    /// Language filter, such as `rust`.
    #[serde(default)]
    language: String,
    /// Path filter: a file, a directory, or a glob such as `src/**/*.rs`.
    #[serde(default)]
    path: String,
    /// Match case. Default: false.
    #[serde(default)]
    case_sensitive: bool,
    /// Number of context lines around each match, from 0 to 10.
    #[serde(default)]
    context_lines: u32,
    /// Count all matches, which takes longer. Later pages always do. Default: false.
    #[serde(default)]
    count: bool,
    /// Maximum files per page. Default: 20.
    #[serde(default)]
    limit: usize,
    /// Maximum response size in tokens. Default: 4000.
    #[serde(default)]
    max_tokens: usize,
    /// Cursor from the previous response, to get the next page.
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
    Question,
    Structural,
    Query,
}

/// Number of matching lines shown per file when there are many matches.
const FEW_LINES: usize = 3;
/// If there are at most this many matching lines in total, all of them are shown.
const ALL_LINES: u32 = 60;
/// Maximum number of bytes shown per line.
const LINE_BYTES: usize = 160;
/// Timeout for counting all matches, in milliseconds.
const COUNT_MS: u32 = 1_000;
/// Maximum number of keywords, equal to the number of terms that ranking scores.
const MOST_KEYWORDS: usize = 16;
/// Stop words, which are too common to distinguish between files.
const FILLERS: &str = "the and for that this with from when \
    not are was but its into has have does should where how what which";

pub(super) async fn run(state: &HttpState, args: Arguments) -> Result<String, CodedError> {
    let (root, cursor, limit) =
        (&state.root, Cursor::read(&args.cursor, &state.root)?, limit_or(args.limit, 20));
    let query = build_query(root, &args).await?;
    let (query_mode, is_question) =
        (query.shape.mode, query.shape.mode == Some(ax_query::Mode::Question));
    let is_own = args.mode == Mode::Query && args.branch.is_empty(); // the query picks branches
    let scope = Scope::of(state, &args.repo, if is_own { "*" } else { &args.branch }).await?;
    let filters = scope.filters(&args.path, &args.language)?;
    let query = query.and(filters.iter().map(|(_, atom)| atom.clone()));
    // File locations and alternative interpretations are derived from the query as typed, so send
    // the original text whenever it is equivalent.
    let typed = filters.iter().fold(args.query.clone(), |text, (_, atom)| format!("{text} {atom}"));
    let is_typed = args.mode == Mode::Query
        && query_parsing::parse(&typed, root.deadline())
            .await
            .is_ok_and(|parsed| parsed.to_string() == query.to_string());
    let query = if is_typed { typed } else { query.to_string() };
    let context_lines = args.context_lines.min(10);
    let options = SearchOptions {
        context_lines,
        max_lines_per_file: excerpt::CANDIDATE_LINES,
        ..Default::default()
    };
    let request =
        SearchRequest { query: query.clone(), options: Some(options), ..Default::default() };
    let (mut files, summary) =
        Searcher::new(root).first_files(request, cursor.before + limit).await?;
    let may_count =
        (args.count || cursor.before > 0) && args.mode != Mode::Keyword && query_mode.is_none();
    let mut answer = Answer {
        totals: totals(root, &query, &summary, may_count).await,
        unit: "files",
        more: summary.more,
        ..Answer::default()
    };
    if summary.num_files == 0 {
        answer.notes.extend(why_nothing(root, &filters).await);
        let is_sentence = args.mode == Mode::Literal && args.query.split_whitespace().count() > 2;
        if is_sentence && ax_query::as_question(&args.query, true).is_some() {
            answer.notes.push(
                "If this is a description and not exact text, use mode=question or mode=keyword."
                    .to_owned(),
            );
        }
    }
    answer.notes.extend(summary.advice.iter().filter_map(|advice| {
        match advice.query.as_str() {
            "" => Some(advice.text.clone()),
            query => (is_typed || summary.num_files == 0)
                .then(|| format!("{} mode=query, query={query}", advice.text)),
        }
    }));
    if is_question && summary.groups.is_empty() {
        answer.totals = format!("the best {}", counted(summary.num_files, "file", true));
        answer.entries.extend(files.iter().map(|file| block(&scope, file)));
        return Ok(answer.ranked(&state.root, &cursor, limit_or(args.limit, 10), args.max_tokens));
    }
    if files.len() == 1 && !summary.more && !files[0].lines.is_empty() {
        let options =
            SearchOptions { max_lines_per_file: root.limits().max_lines_per_file, ..options };
        let whole = Searcher::new(root).search_auxiliary(&query, options).await?.files;
        list_lines(&mut answer, &scope, whole.first().unwrap_or(&files[0]));
        return Ok(answer.ranked(&state.root, &cursor, usize::MAX, args.max_tokens));
    }
    let are_few = !summary.more && summary.num_lines <= u64::from(ALL_LINES);
    let is_cut = |file: &FileMatch| file.num_matched_lines > u64::from(excerpt::CANDIDATE_LINES);
    if are_few && files.iter().any(is_cut) {
        let options = SearchOptions { max_lines_per_file: ALL_LINES, limit: ALL_LINES, ..options };
        let whole = Searcher::new(root).search_auxiliary(&query, options).await?.files;
        for file in files.iter_mut().filter(|file| is_cut(file)) {
            let same = whole.iter().find(|other| {
                (&other.repo, &other.path, &other.blob) == (&file.repo, &file.path, &file.blob)
            });
            same.into_iter().for_each(|other| file.lines.clone_from(&other.lines));
        }
    }
    let num = if are_few { usize::MAX } else { FEW_LINES };
    answer.is_excerpt = files.iter().any(|file| file.num_matched_lines > num as u64);
    if answer.is_excerpt {
        answer.notes.push(
            "To see all matches in one file, set `repo`, and set `path` to the file's path with \
             a leading `/`."
                .to_owned(),
        );
    }
    // Files after this page only show that there is another page.
    let (formatted, later) = files.split_at(files.len().min(cursor.before + limit));
    answer
        .entries
        .extend(formatted.iter().map(|file| entry(&scope, file, num, context_lines.into())));
    answer.entries.extend(later.iter().map(|file| Entry::plain(file.path.clone())));
    let groups = summary
        .groups
        .iter()
        .map(|group| format!("{} ({})", group.name, counted(group.num_files, "file", true)));
    answer.entries.extend(groups.map(Entry::plain));
    Ok(answer.ranked(&state.root, &cursor, limit, args.max_tokens))
}

async fn build_query(root: &Root, args: &Arguments) -> Result<Query, CodedError> {
    let text = |pattern, field| Expr::Atom(Atom::Text { pattern, field });
    let expr = match args.mode {
        _ if args.query.is_empty() => None,
        Mode::Literal => Some(text(Pattern::text(&args.query), Field::Content)),
        Mode::Regex => Some(text(Pattern::regex(&args.query)?, Field::Content)),
        Mode::Keyword => Expr::any(
            keywords(&args.query).into_iter().map(|word| text(Pattern::text(word), Field::Either)),
        ),
        Mode::Question => return Ok(Query::with_mode(ax_query::Mode::Question, &args.query)),
        Mode::Structural => return Ok(Query::with_mode(ax_query::Mode::Structural, &args.query)),
        Mode::Query => {
            let mut query =
                Query::clone(&*query_parsing::parse(&args.query, root.deadline()).await?);
            if query.shape.history.is_some() {
                return Err(CodedError::new(
                    Code::QueryBadValue,
                    "use search_history to search commits",
                ));
            }
            query.shape.count = None; // pagination sets its own limit
            query.case = if args.case_sensitive { CaseMode::Yes } else { query.case };
            return Ok(query);
        }
    };
    let expr = expr.ok_or_else(|| {
        CodedError::new(Code::QuerySyntax, "`query` contains nothing to search for")
    })?;
    Ok(Query {
        case: if args.case_sensitive { CaseMode::Yes } else { CaseMode::No },
        ..Query::of(expr)
    })
}

/// Returns the first significant words of `text`, or its first words if none is significant.
fn keywords(text: &str) -> Vec<&str> {
    let words =
        || text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty());
    let mut seen: std::collections::HashSet<String> =
        FILLERS.split(' ').map(String::from).collect();
    let telling = words().filter(|word| word.len() > 2 && seen.insert(word.to_lowercase()));
    let telling: Vec<&str> = telling.take(MOST_KEYWORDS).collect();
    if telling.is_empty() { words().take(MOST_KEYWORDS).collect() } else { telling }
}

/// Formats the totals. A search stops once it has the best files, so a second search counts the
/// rest. Keyword mode skips the count, because nearly every file contains one of the keywords.
async fn totals(root: &Root, query: &str, found: &Summary, may_count: bool) -> String {
    let mut all = None;
    if found.more && may_count {
        let options =
            SearchOptions { count_only: true, timeout_ms: COUNT_MS, ..Default::default() };
        all = Searcher::new(&root.detached())
            .search_auxiliary(query, options)
            .await
            .ok()
            .and_then(|response| response.summary);
    }
    let all = all.as_ref().filter(|all| all.num_files >= found.num_files).unwrap_or(found);
    let is_all = !all.more && !all.partial;
    if all.num_lines == 0 && all.num_files > 0 {
        return counted(all.num_files, "file", is_all); // matched only by path or by filters
    }
    format!(
        "{} in {}",
        counted(all.num_lines, "line", is_all),
        counted(all.num_files, "file", true)
    )
}

/// Renders a file in several forms: with context, without context, with fewer lines, and path only.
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
    let sizes = [(num, context), (num, 0), (FEW_LINES, 0), (1, 0), (0, 0)];
    let forms =
        sizes.chunk_by(|a, b| a == b).flat_map(|same| vec![form(same[0]); same.len()]).collect();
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

/// Formats the block that answers a question.
fn block(scope: &Scope, file: &FileMatch) -> Entry {
    let form = |num| {
        excerpt::block_runs(file, num)
            .iter()
            .flatten()
            .fold(file.path.clone(), |text, line| format!("{text}\n{}", printed(line)))
    };
    Entry {
        heading: scope.heading(&file.repo, &file.branches),
        forms: [100, 25, 12, 5, 1].map(form).to_vec(),
    }
}

/// Formats a line like grep: `:` follows the number of a match, and `-` that of a context line.
fn printed(line: &Line) -> String {
    let sign = if line.ranges.is_empty() { '-' } else { ':' };
    format!("{}{sign} {}", line.number, excerpt::shortened(line, LINE_BYTES).text.trim_end())
}
