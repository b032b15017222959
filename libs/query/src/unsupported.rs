//! Refuses filters and values that only other engines know, most of them Sourcegraph's, and says what to type instead.
//! Read as names, the values would find nothing, silently.

use crate::QueryErrorKind::Unavailable;
use crate::filter::Filter;
use crate::matcher::guess_syntax;
use crate::scanner::Word;
use crate::{MatcherSyntax, QueryError};

const NO_COMMITS: &str = "commits are not searched";
const SORT_BY_RECENCY: &str = "remove it; sort:recency puts files that changed last first";
const BY_NAME: &str = "who owns a repository is a part of its name";
const NO_TOPICS: &str = "what a repository is about is not kept";
const OWN_FILTERS: &str = "each fact has a filter of its own";
const OTHER_FILE: &str = "a condition on another file of the repository cannot be asked";

/// Filters: the name, or the name with a value; why there is none here; and what to type, in which `NAME` stands for the
/// value.
const FILTERS: &[(&str, &str, &str)] = &[
    (
        "patterntype",
        "each pattern says by itself what it is",
        "remove it: a word and a \"text\" are literal, a /regex/ stands between slashes",
    ),
    ("regex", "a regular expression needs no filter", "write it between slashes: /regex/"),
    ("author", NO_COMMITS, SORT_BY_RECENCY),
    ("committer", NO_COMMITS, SORT_BY_RECENCY),
    ("before", NO_COMMITS, SORT_BY_RECENCY),
    ("until", NO_COMMITS, SORT_BY_RECENCY),
    ("after", NO_COMMITS, SORT_BY_RECENCY),
    ("since", NO_COMMITS, SORT_BY_RECENCY),
    ("message", NO_COMMITS, SORT_BY_RECENCY),
    ("index", "everything that is searched is in the index", "remove it"),
    ("org", BY_NAME, "write repo:NAME/"),
    ("user", BY_NAME, "write repo:NAME/"),
    ("owner", BY_NAME, "write repo:NAME/"),
    ("extension", "it is a part of the path", "write file:*.NAME"),
    ("ext", "it is a part of the path", "write file:*.NAME"),
    ("defs", "definitions have a filter of another name", "write sym:NAME"),
    ("def", "definitions have a filter of another name", "write sym:NAME"),
    ("refs", "references are words", "write NAME alone"),
    ("full", "a word needs no filter", "write NAME alone"),
    ("in", "a word is searched for in texts and paths", "remove it"),
    ("license", NO_TOPICS, "remove it, and search for a part of the licence"),
    ("topic", NO_TOPICS, "remove it"),
    ("is:archived", OWN_FILTERS, "write archived:only"),
    ("is:fork", OWN_FILTERS, "write fork:only"),
    ("is:public", OWN_FILTERS, "write public:yes"),
    ("is:private", OWN_FILTERS, "write public:no"),
    ("is", OWN_FILTERS, "there are archived:only, fork:only and public:yes"),
    ("date", NO_COMMITS, SORT_BY_RECENCY),
    ("created", NO_COMMITS, SORT_BY_RECENCY),
    ("pushed", NO_COMMITS, SORT_BY_RECENCY),
    ("hist", NO_COMMITS, SORT_BY_RECENCY),
    ("stars", "what a repository weighs is a part of the ranking", "remove it"),
    ("repohasfile", OTHER_FILE, "list the repositories with file:NAME select:repo first"),
];

/// Values with parentheses: the filter, their names, why there is none here, and what to type.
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
    (Filter::Repo, &["has.commit.after", "contains.commit.after"], NO_COMMITS, SORT_BY_RECENCY),
    (
        Filter::Repo,
        &["has", "has.topic", "has.tag", "has.key", "has.meta", "has.description"],
        "no topics, keys or descriptions of repositories are kept",
        "name the repositories, as in repo:acme/, or ask for archived:no, fork:no or public:yes",
    ),
    (
        Filter::File,
        &["has.content", "contains.content"],
        "what stands in a file needs no condition on its path",
        "write the words beside the filter: WORDS file:NAME",
    ),
    (
        Filter::File,
        &["has.owner", "has.owners", "has.contributor"],
        "it is not kept who owns or wrote a file",
        "remove it; NAME file:CODEOWNERS finds where owners are named",
    ),
    (
        Filter::Branch,
        &["at.time"],
        "only what branches show now is searched",
        "remove it, or name a branch, as in branch:main",
    ),
];

/// Why another engine's filter does not exist here, and what to type instead; `None` for any other name. `rest` begins
/// with its value.
pub(crate) fn find_filter(name: &str, rest: &str) -> Option<(&'static str, String)> {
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

/// Refuses a value that only another engine's filter of this name takes. `word` is what follows the colon.
///
/// # Errors
///
/// With the place, and what to type instead.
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
    let message = format!("there is no {}:{name}(…) here: {why}", filter.name());
    let start = word.span.start;
    Some(QueryError::new(Unavailable, start..start + name.len(), message).hint(*hint))
}

/// Refuses `NAME@REVISION`. An `@` at the beginning, or right after `/` or `\`, belongs to the name; a glob has
/// no revision, but a name may have one that is a glob over refs: `shop@*refs/heads/*`.
fn name_at_revision(word: &Word<'_>) -> Option<QueryError> {
    let (name, revision) = word.raw.rsplit_once('@')?;
    let is_name = !name.is_empty() && !name.ends_with(['/', '\\']);
    let is_of_refs = revision.starts_with("*refs/");
    let is_revision =
        is_of_refs || is_revision(revision) && guess_syntax(word.raw) != MatcherSyntax::Glob;
    if !is_name || !is_revision {
        return None;
    }
    let at = word.span.end - revision.len() - 1;
    let message = "repo: takes no revision: branches are searched, neither tags nor single commits";
    let branches = branches(revision);
    let hint = format!("write repo:{name} {branches}; a name with @ in it stands in quotes");
    Some(QueryError::new(Unavailable, at..word.span.end, message).hint(hint))
}

/// Refuses `REVISION:REVISION`; no branch has a colon in its name.
fn several_revisions(word: &Word<'_>) -> Option<QueryError> {
    let is_list = word.raw.contains(':') && is_revision(word.raw);
    is_list.then(|| {
        QueryError::new(Unavailable, word.span.clone(), "branch: takes one name or pattern")
            .hint(format!("write {}", branches(word.raw)))
    })
}

/// Whether the text can be a revision, or several with colons between them, and not a regular expression.
fn is_revision(text: &str) -> bool {
    text.starts_with(char::is_alphanumeric)
        && text.chars().all(|c| c.is_alphanumeric() || "._-/:".contains(c))
}

/// The `branch:` filters for revisions with colons between them.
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
