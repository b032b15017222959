//! Facets are links that narrow a query by repository, language or tag. Chips remove a filter.
//!
//! A search stops once it has the best files, and counting all matches can take 100 times as long.
//! So the page shows the counts known so far, and a script or link requests the full counts.

use crate::{
    Visit,
    html::{Name, address, number, plural},
    layout,
};
use ax_model::CodedError;
use ax_proto::search::{FileMatch, SearchOptions, Summary};
use ax_query::{Atom, Expr, LabelFilter, Matcher, OutputOptions, Query, Select};
use ax_search::{query_parsing::ParsedText, root::Root, search::Searcher};
use axum::response::Response;
use maud::{Markup, html};
use std::collections::HashMap;

/// Maximum number of values per facet, and of chips.
const SHOWN: usize = 12;

/// Values with their file counts, in descending order of count.
type Counts = Vec<(String, u64)>;

/// The match counts known so far.
pub(super) struct Facets {
    repos: Counts,
    languages: Counts,
    labels: Counts,
    num_files: u64,
    num_lines: u64,
    /// Whether the counts cover all matches.
    is_all: bool,
}

/// Renders the facets and totals for all matches of `q`.
pub(super) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let parsed = visit.parsed().await?;
    let facets = Facets::count_all(&visit.state.root, &parsed.query).await?;
    Ok(layout::part(html! { (facets.totals()) (facets.aside(visit.query(), &parsed)) }))
}

impl Facets {
    pub(super) fn from_files(files: &[FileMatch], summary: &Summary) -> Self {
        Self {
            repos: counted(files.iter().map(|file| &file.repo)),
            languages: counted(files.iter().map(|file| &file.language)),
            labels: counted(files.iter().flat_map(|file| &file.labels)),
            num_files: summary.num_files,
            num_lines: summary.num_lines,
            // Group counts cover all files, even if the list of groups is truncated.
            is_all: !summary.partial && (!summary.more || !summary.groups.is_empty()),
        }
    }

    pub(super) async fn count_all(root: &Root, query: &Query) -> Result<Self, CodedError> {
        let options = SearchOptions { limit: SHOWN as u32 + 2, ..Default::default() };
        let count = |select| Searcher::new(root).search_auxiliary(listing(query, select), options);
        let labels = async {
            if root.has_analysers() { count(Select::Label).await } else { Ok(Default::default()) }
        };
        let (repos, languages, labels) =
            futures::try_join!(count(Select::Repo), count(Select::Language), labels)?;
        let [repos, languages, labels] =
            [repos, languages, labels].map(|response| response.summary.unwrap_or_default());
        let counts = |of: &Summary| {
            of.groups
                .iter()
                .filter(|group| !group.name.is_empty())
                .map(|group| (group.name.clone(), group.num_files))
                .collect()
        };
        let is_all = !repos.partial && !languages.partial;
        Ok(Self {
            repos: counts(&repos),
            languages: counts(&languages),
            labels: counts(&labels),
            is_all,
            ..Self::from_files(&[], &repos)
        })
    }

    /// Renders the line and file counts. A query with only filters matches no lines.
    pub(super) fn totals(&self) -> Markup {
        let (lines, files) = (self.num_lines, self.num_files);
        html! {
            span id="totals" {
                @if !self.is_all { "At least " }
                @if lines > 0 { b { (number(lines)) } (plural(lines, " line in ", " lines in ")) }
                b { (number(files)) } (plural(files, " file", " files"))
            }
        }
    }

    pub(super) fn aside(&self, typed: &str, parsed: &ParsedText) -> Markup {
        // The links put pasted code in quotes, so that an added filter is not read as part of it.
        let query = if parsed.place.is_some() { typed } else { parsed.text.trim() };
        let facets = [
            ("Repositories", &self.repos, Select::Repo),
            ("Languages", &self.languages, Select::Language),
            ("Tags", &self.labels, Select::Label),
        ];
        html! {
            nav id="facets" aria-label="Filters" {
                @for (title, values, select) in facets.into_iter().filter(|facet| !facet.1.is_empty()) {
                    h2 { (title) }
                    ul {
                        (self.items(values, select, query, &parsed.query))
                        @if values.len() > SHOWN {
                            @let link = address("/", &[("q", &listing(&parsed.query, select))]);
                            li class="note" { a href=(link) { "All " (title.to_lowercase()) } }
                        }
                    }
                }
                @if !self.is_all {
                    @let link = address("/", &[("q", typed), ("facets", "all")]);
                    a id="count-all" href=(link) { "Count all matches" }
                }
            }
        }
    }

    /// Renders the values of one facet, each as a link that narrows `query`.
    fn items(&self, values: &Counts, select: Select, query: &str, parsed: &Query) -> Markup {
        html! {
            @for (value, count) in values.iter().take(SHOWN) {
                @let filter = facet_filter(select, value).unwrap_or_default();
                @let link = address("/", &[("q", &narrowed(query, parsed, &filter))]);
                @let text = if select == Select::Label { &label_words(value) } else { value };
                li {
                    a href=(link) title=(Name(value)) { (Name(text)) }
                    span { (number(*count)) @if !self.is_all { "+" } }
                }
            }
        }
    }
}

/// Renders each filter of the query as a link to the same page without that filter.
pub(super) fn chips(parsed: &ParsedText, page: &str) -> Markup {
    let (query, mut words) =
        (&*parsed.query, parsed.text.split(' ').filter(|word| word.contains(':')));
    let members = query.expr.clone().into_conjuncts();
    let filters = members.iter().filter_map(|member| Some((member, label(member)?)));
    let chips = filters.take(SHOWN).map(|(filter, label)| {
        let word = words.next().unwrap_or_default();
        let rest = Expr::all(members.iter().filter(|member| *member != filter).cloned());
        let rest = rest
            .map(|expr| Query { expr, ..query.clone() }.written_like(&parsed.text, word))
            .unwrap_or_default();
        chip(&address(page, &[("q", &rest)]), &label)
    });
    html! { p class="chips" { @for chip in chips { (chip) } } }
}

/// Renders an active filter as a link that removes the filter.
pub(super) fn chip(link: &str, label: &str) -> Markup {
    html! { a class="chip" href=(link) { span class="unseen" { "Remove " } (Name(label)) } }
}

/// Formats a filter for display. Returns `None` for a search term.
fn label(expr: &Expr) -> Option<String> {
    let named = |filter: &str, value: &Matcher| {
        let whole = value.source().strip_prefix('^').and_then(|rest| rest.strip_suffix('$'));
        format!(
            "{filter}:{}",
            whole.map_or_else(|| value.source().to_owned(), |name| name.replace("\\.", "."))
        )
    };
    Some(match expr {
        Expr::Not(inner) => format!("-{}", label(inner)?),
        Expr::Or(members) => members.iter().map(label).collect::<Option<Vec<_>>>()?.join(" or "),
        Expr::And(_) | Expr::Atom(Atom::Text { .. } | Atom::Sym { .. }) => return None,
        Expr::Atom(Atom::Repo(value)) if value.set_name().is_none() => named("repo", value),
        Expr::Atom(Atom::File(value)) => named("file", value),
        Expr::Atom(Atom::Branch(value)) => named("branch", value),
        Expr::Atom(atom) => atom.to_string(),
    })
}

/// Returns the query that lists all values of a facet.
fn listing(query: &Query, select: Select) -> String {
    Query { shape: OutputOptions { select, count: None, ..query.shape.clone() }, ..query.clone() }
        .to_string()
}

/// Appends `filter` to the text `query`, which was parsed as `parsed`. An `or` needs parentheses,
/// or the filter would apply only to its last operand. A query with a trailing backslash is written
/// in canonical form, because the backslash would escape the next character.
pub(super) fn narrowed(query: &str, parsed: &Query, filter: &str) -> String {
    match parsed.expr {
        _ if query.ends_with('\\') => format!("({parsed}) {filter}"),
        Expr::Or(_) => format!("({query}) {filter}"),
        _ => format!("{query} {filter}"),
    }
}

fn counted<'a>(values: impl Iterator<Item = &'a String>) -> Counts {
    let mut counts: HashMap<&str, u64> = HashMap::new();
    for value in values.filter(|value| !value.is_empty()) {
        *counts.entry(value).or_default() += 1;
    }
    let mut counts: Vec<_> = counts.into_iter().collect();
    counts.sort_by(|a, b| b.1.cmp(&a.1).then_with(|| a.0.cmp(b.0)));
    counts.into_iter().map(|(value, count)| (value.to_owned(), count)).collect()
}

/// Returns the filter for a repository, language or label, if there is one.
pub(super) fn facet_filter(select: Select, name: &str) -> Option<String> {
    match select {
        Select::Repo => Some(repo_filter(name)),
        Select::Language if !name.is_empty() => Some(lang_filter(name)),
        Select::Label => Some(LabelFilter::for_label(name).to_string()),
        _ => None,
    }
}

/// Formats a label for display: `generated`, `team: web`.
pub(super) fn label_words(label: &str) -> String {
    match label.strip_prefix("field.") {
        Some(field) => field.replacen(':', ": ", 1),
        None => label.strip_prefix("tag:").unwrap_or(label).to_owned(),
    }
}

/// Returns a filter that matches exactly this repository name.
pub(super) fn repo_filter(name: &str) -> String {
    match is_plain(name) {
        true => format!("repo:^{}$", name.replace('.', "\\.")),
        false => Matcher::whole(name).map(|name| Atom::Repo(name).to_string()).unwrap_or_default(),
    }
}

pub(super) fn lang_filter(name: &str) -> String {
    format!("lang:{}", quoted(name))
}

/// Quotes `value`, if necessary, so that it is one word of the query language.
fn quoted(value: &str) -> String {
    if is_plain(value) {
        return value.to_owned();
    }
    format!("\"{}\"", value.replace('\\', r"\\").replace('"', "\\\""))
}

/// Returns true if `value` has no special characters of the query language, except the regex dot.
fn is_plain(value: &str) -> bool {
    value.chars().all(|c| c.is_alphanumeric() || "-_./".contains(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(query: &str) -> Query {
        ax_query::parse(query, &ax_query::Limits::default()).unwrap()
    }

    #[test]
    fn facets_show_counts_and_narrow_the_query() {
        let file = |repo: &str| FileMatch { repo: repo.into(), ..Default::default() };
        let files = [file("b"), file("a b"), file("b")];
        assert_eq!(
            counted(files.iter().map(|file| &file.repo)),
            [("b".into(), 2), ("a b".into(), 1)]
        );
        let aside = |text: &str, files: &[FileMatch]| {
            let parsed = ParsedText {
                text: text.into(),
                query: parse(text).into(),
                place: None,
                others: Vec::new(),
            };
            Facets::from_files(files, &Summary::default()).aside(text, &parsed).into_string()
        };
        let html = aside("x", &files);
        assert!(html.contains("/?q=x%20repo%3A%5Eb%24\""), "{html}");
        assert!(html.contains("repo%3A/%5Ea%20b%24/"), "{html}");
        assert!(!html.contains("Languages"));
        let files: Vec<_> = (0..15).map(|number| file(&format!("r{number}"))).collect();
        let html = aside("x select:file", &files);
        assert!(html.contains("<a href=\"/?q=x%20select%3Arepo\">All repositories</a>"), "{html}");
    }

    #[track_caller]
    fn check(query: &str, expected: &str) {
        let narrowed = narrowed(query, &parse(query), "repo:x");
        assert_eq!(narrowed, expected);
        let Expr::And(parts) = parse(&narrowed).expr else {
            panic!("{narrowed}: the filter must apply to the whole query")
        };
        assert!(matches!(parts.last(), Some(Expr::Atom(ax_query::Atom::Repo(_)))), "{narrowed}");
    }

    #[test]
    fn a_filter_narrows_the_whole_query() {
        check("a b", "a b repo:x");
        check("a or b", "(a or b) repo:x");
        check("case:no A or /b\\/c/", "(case:no A or /b\\/c/) repo:x");
        check("(a or b) c", "(a or b) c repo:x");
        check("a OR \"or\"", "(a OR \"or\") repo:x");
    }

    #[test]
    fn trailing_backslash_does_not_escape_the_filter() {
        for query in ["a\\", "a or b\\"] {
            let narrowed = narrowed(query, &parse(query), "repo:x");
            let Expr::And(parts) = parse(&narrowed).expr else { panic!("{query}") };
            assert_eq!(parts.len(), 2, "{query}");
        }
    }
}
