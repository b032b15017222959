//! Facets: the repositories, languages and tags of the matches, as links that narrow the query; and chips that widen it again.
//!
//! A search ends when it has the best files, and to count all may take a hundred times as long. So a page comes with the
//! counts that are known, and a script or a link asks for the whole ones.

use crate::{
    Visit,
    html::{Html, address, plural},
    layout,
};
use ax_model::Fault;
use ax_proto::search::{FileMatch, SearchOptions, Summary};
use ax_query::{Atom, Expr, LabelFilter, Matcher, OutputOptions, Query, Select};
use ax_query_node_search::{query_parsing::ParsedText, root::Root};
use axum::response::Response;
use std::collections::HashMap;

/// Values shown per facet, and most chips.
const SHOWN: usize = 12;

/// Values and how many files have them, most first.
type Counts = Vec<(String, u64)>;

/// What is known of the numbers of matches.
pub(super) struct Facets {
    repos: Counts,
    languages: Counts,
    labels: Counts,
    num_files: u64,
    num_lines: u64,
    /// There are no other matches.
    is_all: bool,
}

/// The facets and totals of all matches of `q`.
pub(super) async fn show(visit: Visit) -> Result<Response, Fault> {
    let (parsed, mut html) = (visit.parsed().await?, Html::default());
    let facets = Facets::of_all(&visit.state.root, &parsed.query).await?;
    facets.totals(&mut html);
    facets.aside(&mut html, visit.query(), &parsed);
    Ok(layout::part(html))
}

impl Facets {
    pub(super) fn of_files(files: &[FileMatch], summary: &Summary) -> Self {
        Self {
            repos: counted(files.iter().map(|file| &file.repo)),
            languages: counted(files.iter().map(|file| &file.language)),
            labels: counted(files.iter().flat_map(|file| &file.labels)),
            num_files: summary.num_files,
            num_lines: summary.num_lines,
            // Groups are counted over all files, so that only their list is cut.
            is_all: !summary.partial && (!summary.more || !summary.groups.is_empty()),
        }
    }

    pub(super) async fn of_all(root: &Root, query: &Query) -> Result<Self, Fault> {
        let options = SearchOptions { limit: SHOWN as u32 + 2, ..Default::default() };
        let count = |select| root.search_auxiliary(listing(query, select), options);
        let labels = async {
            if root.has_analysers() { count(Select::Label).await } else { Ok(Default::default()) }
        };
        let (repos, languages, labels) =
            futures::try_join!(count(Select::Repo), count(Select::Language), labels)?;
        let [repos, languages, labels] =
            [repos, languages, labels].map(|it| it.summary.unwrap_or_default());
        let counts = |of: &Summary| {
            of.groups
                .iter()
                .filter(|it| !it.name.is_empty())
                .map(|it| (it.name.clone(), it.num_files))
                .collect()
        };
        let is_all = !repos.partial && !languages.partial;
        Ok(Self {
            repos: counts(&repos),
            languages: counts(&languages),
            labels: counts(&labels),
            is_all,
            ..Self::of_files(&[], &repos)
        })
    }

    /// Lines and files. Filters alone find no lines.
    pub(super) fn totals(&self, html: &mut Html) {
        html.raw(if self.is_all {
            "<span id=\"totals\"><b>"
        } else {
            "<span id=\"totals\">At least <b>"
        });
        if self.num_lines > 0 {
            html.number(self.num_lines).raw(plural(
                self.num_lines,
                "</b> line in <b>",
                "</b> lines in <b>",
            ));
        }
        html.number(self.num_files).raw(plural(
            self.num_files,
            "</b> file</span>",
            "</b> files</span>",
        ));
    }

    pub(super) fn aside(&self, html: &mut Html, typed: &str, parsed: &ParsedText) {
        // Pasted code stands in quotes in the links, so that no filter can become a part of it.
        let query = if parsed.place.is_some() { typed } else { parsed.text.trim() };
        html.raw("<nav id=\"facets\" aria-label=\"Filters\">");
        for (title, values, select) in [
            ("Repositories", &self.repos, Select::Repo),
            ("Languages", &self.languages, Select::Language),
            ("Tags", &self.labels, Select::Label),
        ] {
            if values.is_empty() {
                continue;
            }
            html.fill("<h2>{}</h2><ul>", &[&title]);
            for (value, count) in values.iter().take(SHOWN) {
                let filter = filter_of(select, value).unwrap_or_default();
                let shown =
                    if select == Select::Label { label_words(value) } else { value.clone() };
                let link = address("/", &[("q", &narrowed(query, &parsed.query, &filter))]);
                html.fill("<li><a href=\"{}\" title=\"{}\">{}</a><span>", &[&link, value, &shown])
                    .number(*count);
                html.raw(if self.is_all { "</span></li>" } else { "+</span></li>" });
            }
            if values.len() > SHOWN {
                let link = address("/", &[("q", &listing(&parsed.query, select))]);
                html.fill(
                    "<li class=\"note\"><a href=\"{}\">All {}</a></li>",
                    &[&link, &title.to_lowercase()],
                );
            }
            html.raw("</ul>");
        }
        if !self.is_all {
            html.fill(
                "<a id=\"count-all\" href=\"{}\">Count all matches</a>",
                &[&address("/", &[("q", typed), ("facets", "all")])],
            );
        }
        html.raw("</nav>");
    }
}

/// The filters of a query, each as a link to the same page without it.
pub(super) fn chips(html: &mut Html, parsed: &ParsedText, page: &str) {
    let (query, mut words) = (&*parsed.query, parsed.text.split(' ').filter(|it| it.contains(':')));
    let members = query.expr.clone().into_conjuncts();
    let filters = members.iter().filter_map(|member| Some((member, label(member)?)));
    html.raw("<p class=\"chips\">");
    for (filter, label) in filters.take(SHOWN) {
        let word = words.next().unwrap_or_default();
        let rest = Expr::all(members.iter().filter(|member| *member != filter).cloned());
        let rest = rest
            .map(|expr| Query { expr, ..query.clone() }.written_like(&parsed.text, word))
            .unwrap_or_default();
        html.fill(
            "<a class=\"chip\" href=\"{}\"><span class=\"unseen\">Remove </span>{}</a>",
            &[&address(page, &[("q", &rest)]), &label],
        );
    }
    html.raw("</p>");
}

/// A filter as people read it; `None` for what is searched for.
fn label(expr: &Expr) -> Option<String> {
    let named = |filter: &str, value: &Matcher| {
        let whole = value.source().strip_prefix('^').and_then(|it| it.strip_suffix('$'));
        format!(
            "{filter}:{}",
            whole.map_or_else(|| value.source().to_owned(), |it| it.replace("\\.", "."))
        )
    };
    Some(match expr {
        Expr::Not(inner) => format!("-{}", label(inner)?),
        Expr::Or(members) => members.iter().map(label).collect::<Option<Vec<_>>>()?.join(" or "),
        Expr::And(_) | Expr::Atom(Atom::Text { .. } | Atom::Sym { .. }) => return None,
        Expr::Atom(Atom::Repo(value)) => named("repo", value),
        Expr::Atom(Atom::File(value)) => named("file", value),
        Expr::Atom(Atom::Branch(value)) => named("branch", value),
        Expr::Atom(atom) => atom.to_string(),
    })
}

/// The query for the repositories or languages of the matches.
fn listing(query: &Query, select: Select) -> String {
    Query { shape: OutputOptions { select, count: None, ..query.shape.clone() }, ..query.clone() }
        .to_string()
}

/// Adds `filter` to the text `query`, which was parsed as `parsed`. An `or` needs parentheses, or the filter
/// would apply only to its last part. A backslash at the end needs the canonical form, or it would escape what
/// follows.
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

/// The filter for the files of a repository, a language or a label; `None` if there is none.
pub(super) fn filter_of(select: Select, name: &str) -> Option<String> {
    match select {
        Select::Repo => Some(repo_filter(name)),
        Select::Language if !name.is_empty() => Some(lang_filter(name)),
        Select::Label => Some(LabelFilter::of_label(name).to_string()),
        _ => None,
    }
}

/// A label as people read it: `generated`, `team: web`.
pub(super) fn label_words(label: &str) -> String {
    match label.strip_prefix("field.") {
        Some(field) => field.replacen(':', ": ", 1),
        None => label.strip_prefix("tag:").unwrap_or(label).to_owned(),
    }
}

/// A filter for this repository, not for others whose names contain its name.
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

/// True when nothing in it is special in the query language, except the dot of a regular expression.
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
    fn counts_and_narrows() {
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
            let mut html = Html::default();
            Facets::of_files(files, &Summary::default()).aside(&mut html, text, &parsed);
            html.into_string()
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
            panic!("{narrowed}: the filter is for all of it")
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
    fn a_backslash_at_the_end_stays_what_it_is() {
        for query in ["a\\", "a or b\\"] {
            let narrowed = narrowed(query, &parse(query), "repo:x");
            let Expr::And(parts) = parse(&narrowed).expr else { panic!("{query}") };
            assert_eq!(parts.len(), 2, "{query}");
        }
    }
}
