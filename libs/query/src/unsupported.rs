//! Rejects filters and values from other search engines (mostly Sourcegraph) and suggests
//! alternatives. If the values were parsed as names, they would silently match nothing.

use crate::QueryErrorKind::Unavailable;
use crate::filter::Filter;
use crate::matcher::guess_syntax;
use crate::scanner::Word;
use crate::{MatcherSyntax, QueryError, SearchMode};

const NO_COMMITS: &str = "commits need a history search";
const SEARCH_HISTORY: &str =
    "remove it and use sort:recency, or search commits with type:commit or type:diff";
const BY_NAME: &str = "the owner is part of the repository name";
const NO_TOPICS: &str = "repository topics and licences are not indexed";
const OWN_FILTERS: &str = "each repository attribute has its own filter";
const OTHER_FILE: &str = "a query cannot depend on other files in the repository";

/// Unsupported filters, as `(name or name:value, reason, hint)`. `NAME` in a hint is replaced by
/// the value. `corrections` parses hints that start with `write` or `remove it`.
const FILTERS: &[(&str, &str, &str)] = &[
    (
        "patterntype:structural",
        "structural patterns have a different syntax",
        "use type:structural, with $A for :[a] and $$$A for any number of nodes",
    ),
    (
        "patterntype",
        "each pattern's syntax determines its type",
        "remove it: words and \"quoted text\" are literal, and a /regex/ goes between slashes",
    ),
    (
        "regex",
        "regular expressions do not need a filter",
        "put the regular expression between slashes: /regex/",
    ),
    ("index", "all searches use the index", "remove it"),
    ("org", BY_NAME, "write repo:NAME/"),
    ("user", BY_NAME, "write repo:NAME/"),
    ("extension", "the extension is part of the path", "write file:*.NAME"),
    ("ext", "the extension is part of the path", "write file:*.NAME"),
    ("defs", "symbol definitions are searched with sym:", "write sym:NAME"),
    ("def", "symbol definitions are searched with sym:", "write sym:NAME"),
    ("refs", "references are found by plain text search", "write NAME alone"),
    ("full", "full-text search is the default", "write NAME alone"),
    ("in", "both content and paths are searched by default", "remove it"),
    ("license", NO_TOPICS, "remove it, and search for part of the licence text"),
    ("topic", NO_TOPICS, "remove it"),
    ("is:archived", OWN_FILTERS, "write archived:only"),
    ("is:fork", OWN_FILTERS, "write fork:only"),
    ("is:public", OWN_FILTERS, "write public:yes"),
    ("is:private", OWN_FILTERS, "write public:no"),
    ("is", OWN_FILTERS, "use archived:only, fork:only or public:yes"),
    ("date", NO_COMMITS, SEARCH_HISTORY),
    ("created", NO_COMMITS, SEARCH_HISTORY),
    ("pushed", NO_COMMITS, SEARCH_HISTORY),
    ("hist", NO_COMMITS, SEARCH_HISTORY),
    ("stars", "repository popularity only affects ranking", "remove it"),
    ("repohasfile", OTHER_FILE, "list the repositories with file:NAME select:repo first"),
];

/// Unsupported predicates, as `(filter, predicate names, reason, hint)`.
const PREDICATES: &[(Filter, &[&str], &str, &str)] = &[
    (
        Filter::Repo,
        &["has.file", "has.path", "contains.file", "contains.path"],
        OTHER_FILE,
        "list the repositories with file:NAME select:repo first",
    ),
    (
        Filter::Repo,
        &["has.content", "contains.content"],
        OTHER_FILE,
        "list the repositories with WORDS select:repo first",
    ),
    (Filter::Repo, &["has.commit.after", "contains.commit.after"], NO_COMMITS, SEARCH_HISTORY),
    (
        Filter::Repo,
        &["has", "has.topic", "has.tag", "has.key", "has.meta", "has.description"],
        "repository topics, keys and descriptions are not indexed",
        "select repositories by name, as in repo:acme/, or use archived:no, fork:no or public:yes",
    ),
    (
        Filter::File,
        &["has.content", "contains.content"],
        "file content is searched by default",
        "put the search terms next to the filter: WORDS file:NAME",
    ),
    (
        Filter::File,
        &["has.owner", "has.owners", "has.contributor"],
        "owners have their own filter, and contributors are not indexed",
        "remove it; to select files by their owner in CODEOWNERS, use owner:@NAME",
    ),
];

/// Returns the reason and hint for a filter that needs a history search or another search engine.
/// `rest` is the query text starting at the filter's value.
pub(crate) fn find_filter(name: &str, rest: &str) -> Option<(&'static str, String)> {
    // Short aliases such as `m:` and `msg:` are more likely to be pasted code.
    if name.len() > 3
        && Filter::find(name).is_some_and(|filter| !filter.supports(SearchMode::Index))
    {
        return Some((NO_COMMITS, SEARCH_HISTORY.to_owned()));
    }
    let quoted = rest.strip_prefix('"').and_then(|rest| rest.split_once('"'));
    let value = match quoted {
        Some((text, _)) if text.contains(char::is_whitespace) => &rest[..text.len() + 2],
        Some((text, _)) => text,
        None => rest.split(|c: char| c.is_whitespace() || c == ')').next().unwrap_or_default(),
    };
    let value = value.trim_start_matches('.'); // `extension:.txt`
    let is_typed = |known: &str| {
        let (of, only) = known.split_once(':').unwrap_or((known, value));
        of.eq_ignore_ascii_case(name) && only.eq_ignore_ascii_case(value)
    };
    let found = FILTERS.iter().find(|(known, ..)| is_typed(known));
    found.map(|(_, why, hint)| (*why, hint.replace("NAME", value)))
}

/// Rejects a value that only another engine's filter of the same name accepts. `word` is the text
/// after the colon.
///
/// # Errors
///
/// Fails for such a value, with its span and a suggested alternative.
pub(crate) fn check_value(filter: Filter, word: &Word<'_>) -> Result<(), QueryError> {
    let refused = predicate(filter, word).or_else(|| match filter {
        Filter::Repo => name_at_revision(word),
        Filter::Branch => several_revisions(word),
        _ => None,
    });
    refused.map_or(Ok(()), Err)
}

fn predicate(filter: Filter, word: &Word<'_>) -> Option<QueryError> {
    let (name, _) = word.raw.split_once('(')?;
    let is_named = |names: &[&str]| names.iter().any(|known| known.eq_ignore_ascii_case(name));
    let found = PREDICATES.iter().find(|(of, names, ..)| *of == filter && is_named(names));
    let (.., why, hint) = found?;
    let message = format!("{}:{name}(…) is not supported: {why}", filter.name());
    let start = word.span.start;
    Some(QueryError::new(Unavailable, start..start + name.len(), message).hint(*hint))
}

/// Rejects `NAME@REVISION`. An `@` at the start, or directly after `/` or `\`, is part of the name.
/// A glob has no revision, but the revision itself may be a glob over refs: `shop@*refs/heads/*`.
fn name_at_revision(word: &Word<'_>) -> Option<QueryError> {
    let (name, revision) = word.raw.rsplit_once('@')?;
    let is_name = !name.is_empty() && !name.ends_with(['/', '\\']);
    let is_of_refs = revision.starts_with("*refs/");
    let is_revision =
        is_of_refs || is_revision(revision) && guess_syntax(word.raw) != MatcherSyntax::Glob;
    if !is_revision || !is_name && !is_of_refs {
        return None;
    }
    let at = word.span.end - revision.len() - 1;
    let message = "repo: does not accept a revision, which needs a filter of its own";
    let branches = branches(revision);
    let repo = if name.is_empty() { String::new() } else { format!("repo:{name} ") };
    let hint = format!("write {repo}{branches}; if the name contains @, put it in quotes");
    Some(QueryError::new(Unavailable, at..word.span.end, message).hint(hint))
}

/// Rejects `REVISION:REVISION`. Branch names cannot contain a colon.
fn several_revisions(word: &Word<'_>) -> Option<QueryError> {
    let is_list = word.raw.contains(':') && is_revision(word.raw);
    is_list.then(|| {
        QueryError::new(Unavailable, word.span.clone(), "branch: accepts only one name or pattern")
            .hint(format!("write {}", branches(word.raw)))
    })
}

/// Checks whether the text looks like one or more colon-separated revisions rather than a regex.
fn is_revision(text: &str) -> bool {
    text.starts_with(char::is_alphanumeric)
        && text.chars().all(|c| c.is_alphanumeric() || "._-/:".contains(c))
}

/// Converts colon-separated revisions to `branch:` filters.
fn branches(revisions: &str) -> String {
    let names = revisions.split(':').filter(|name| !name.is_empty());
    let filters: Vec<String> = names
        .map(|name| format!("branch:{}", name.strip_prefix("refs/heads/").unwrap_or(name)))
        .collect();
    match filters.as_slice() {
        [filter] => filter.clone(),
        several => format!("({})", several.join(" or ")),
    }
}
