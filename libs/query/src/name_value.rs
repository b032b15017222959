//! Parses the values of `repo:`, `file:` and `branch:`: a quoted string, a regex, a glob, a rooted
//! path, or a git ref.

use crate::{
    MatcherSyntax, QueryError,
    QueryErrorKind::Regex,
    filter::Filter,
    glob::{GlobError, rooted_glob_to_regex},
    matcher::{HEAD, guess_syntax, may_be_name},
    raw::RawMatcher,
    revision,
    scanner::{RegexLiteral, Scanner, Word},
    unsupported,
};

/// Parses the value of a path filter. As on GitHub, a glob after `path:` matches at any depth.
pub(crate) fn read_path(scanner: &mut Scanner<'_>, name: &str) -> Result<RawMatcher, QueryError> {
    let mut path = read(scanner, Filter::File)?;
    let glob = &path.value.source;
    let is_of_folder = path.syntax == MatcherSyntax::Glob && glob.contains('/');
    if is_of_folder && name.eq_ignore_ascii_case("path") && !glob.starts_with("**") {
        path.value = RegexLiteral::plain(format!("**/{glob}"), path.value.span.clone());
    }
    Ok(path)
}

/// Parses the value of a repository, file or branch filter.
pub(crate) fn read(scanner: &mut Scanner<'_>, filter: Filter) -> Result<RawMatcher, QueryError> {
    let is_branch = filter == Filter::Branch;
    if is_branch && let Some(revision) = revision::read(scanner)? {
        return Ok(revision);
    }
    match scanner.peek() {
        Some(_) if scanner.at_quote() => {
            let (text, span) = scanner.quoted()?;
            let pattern = match filter {
                Filter::Repo => repository_of_address(&text),
                _ => branch_of_ref(&text).filter(|_| is_branch),
            };
            let (text, syntax) = match pattern {
                Some(pattern) => (pattern, MatcherSyntax::Regex),
                None => (text, MatcherSyntax::Literal),
            };
            let value = RegexLiteral::plain(text, span);
            Ok(RawMatcher { value, syntax, literal_too: false })
        }
        Some('/') if scanner.at_rooted_path() => {
            let word = scanner.word();
            if filter != Filter::File && guess_syntax(word.raw) != MatcherSyntax::Glob {
                // Only paths have a root, so `/web` is a substring of `acme/web`.
                let value = RegexLiteral::plain(word.text.clone(), word.span);
                return Ok(RawMatcher {
                    value,
                    syntax: MatcherSyntax::Literal,
                    literal_too: false,
                });
            }
            rooted(word)
        }
        // No name starts with a slash, so this is a regex.
        Some('/') => {
            let value = scanner.regex()?;
            Ok(RawMatcher { value, syntax: MatcherSyntax::Regex, literal_too: false })
        }
        _ => {
            let word = scanner.word();
            if filter == Filter::File && word.raw.starts_with("./") {
                return rooted(word);
            }
            // A URL with escapes is still treated as a URL, because it is printed without them.
            let is_text =
                word.text.contains("://") || guess_syntax(word.raw) == MatcherSyntax::Literal;
            let unescaped = || repository_of_address(&word.text).filter(|_| is_text);
            if let Some(pattern) = repository_of_address(word.raw)
                .or_else(unescaped)
                .filter(|_| filter == Filter::Repo)
            {
                let value = RegexLiteral::plain(pattern, word.span);
                let syntax = MatcherSyntax::Regex;
                return Ok(RawMatcher { value, syntax, literal_too: false });
            }
            unsupported::check_value(filter, &word)?;
            if is_branch && word.raw.strip_suffix(HEAD).is_some_and(|of| REF_PREFIXES.contains(&of))
            {
                let value = RegexLiteral::plain(HEAD.to_owned(), word.span);
                let syntax = MatcherSyntax::Literal;
                return Ok(RawMatcher { value, syntax, literal_too: false });
            }
            if let Some(pattern) = branch_of_ref(word.raw).filter(|_| is_branch) {
                let value = RegexLiteral::plain(pattern, word.span);
                let syntax = MatcherSyntax::Regex;
                return Ok(RawMatcher { value, syntax, literal_too: false });
            }
            let mut value = RegexLiteral::from_raw(word.raw, word.span.start);
            let syntax = match (filter, word.raw) {
                (Filter::Branch, HEAD) => MatcherSyntax::Literal,
                _ => guess_syntax(word.raw),
            };
            let is_of_owner = syntax == MatcherSyntax::Glob && word.raw.contains('/');
            if filter == Filter::Repo && is_of_owner && !word.raw.starts_with("**") {
                // Users write `acme/*` to mean `github.com/acme/*`.
                value = RegexLiteral::plain(format!("**/{}", value.source), word.span.clone());
            }
            Ok(RawMatcher { value, syntax, literal_too: may_be_name(word.raw) })
        }
    }
}

/// Parses a path that is anchored at the root, such as `/src/*.rs` or `./src`.
fn rooted(word: Word<'_>) -> Result<RawMatcher, QueryError> {
    let path = rooted_path(&word).map_err(|error| {
        let at = word.span.start + word.raw.len() - below_root(word.raw).len() + error.at;
        QueryError::new(Regex, at..at + 1, error.message)
            .hint("close it, or put the path in quotes")
    })?;
    let value = RegexLiteral::plain(path, word.span);
    Ok(RawMatcher { value, syntax: MatcherSyntax::Regex, literal_too: false })
}

fn rooted_path(word: &Word<'_>) -> Result<String, GlobError> {
    let path = below_root(word.raw);
    match guess_syntax(path) {
        MatcherSyntax::Glob => rooted_glob_to_regex(path),
        _ => Ok(format!(r"\A{}", regex_syntax::escape(below_root(&word.text)))),
    }
}

fn below_root(path: &str) -> &str {
    path.strip_prefix("./").unwrap_or(path).trim_start_matches('/')
}

/// Converts a clone or web URL to a pattern for its repository. Accepts
/// `https://github.com/acme/web.git`, `git@github.com:acme/web`, `github.com/acme/web/`, or a page
/// within the repository. The indexed name may omit the host, or both the host and the owner.
/// Returns `None` for other values.
fn repository_of_address(value: &str) -> Option<String> {
    let path = match (value.split_once("://"), value.strip_prefix("git@")) {
        _ if value.starts_with('/') => return None,
        (Some((scheme, _)), _) if scheme.contains('/') => return None, // a pattern
        (Some((_, rest)), _) => rest.split_once('/')?.1,
        (_, Some(rest)) => rest.split_once(':')?.1,
        // No name ends in `/` or `.git`. Any other value is a substring of a name.
        _ if !value.ends_with(['/']) && !value.ends_with(".git") => return None,
        _ if may_be_pattern(value) => return None,
        _ => match value.split_once('/')? {
            (host, rest) if host.contains('.') => rest,
            _ => value,
        },
    };
    let end = PAGES.iter().filter_map(|page| path.find(page)).min().unwrap_or(path.len());
    let folder = path[..end].trim_end_matches('/');
    let path = folder.strip_suffix(".git").unwrap_or(folder);
    let (_, name) = path.rsplit_once('/')?;
    let [path, name] = [path, name].map(|part| regex_syntax::escape(&part.to_lowercase()));
    // A trailing slash may denote a group of repositories.
    let end = if value.ends_with('/') { "(/|$)" } else { "$" };
    Some(format!("(^|/){path}{end}|^{name}$"))
}

/// Strings that follow the repository name in the URLs of its web pages.
const PAGES: [&str; 10] =
    ["#", "?", "/-/", "/tree/", "/blob/", "/issues", "/pull", "/src/", "/commit", "/releases"];

fn may_be_pattern(value: &str) -> bool {
    value.contains(['*', '^', '$', '|', '(', '[', '\\', '+', '?'])
}

/// Prefixes that git puts before a branch name, longer forms first.
const REF_PREFIXES: [&str; 5] =
    ["refs/heads/", "heads/", "refs/remotes/origin/", "remotes/origin/", "origin/"];

/// Converts a ref such as `refs/heads/main`, `origin/main` or `*refs/heads/*` to a pattern for its
/// branch. Names that contain the value literally also match. Returns `None` for other values.
fn branch_of_ref(value: &str) -> Option<String> {
    let value = value.strip_prefix('^').unwrap_or(value);
    let value = value.strip_suffix('$').unwrap_or(value);
    let of_prefix = |prefix| value.strip_prefix('*').unwrap_or(value).strip_prefix(prefix);
    let name = REF_PREFIXES.iter().find_map(of_prefix).filter(|name| !name.is_empty())?;
    let escaped = |text: &str| regex_syntax::escape(text).replace(r"\*", ".*");
    // Branch names cannot contain these.
    let is_regex =
        name.starts_with('.') || name.contains(['\\', '|', '[', '^']) || name.contains(".*");
    let regex = RegexLiteral::from_raw(name, 0).source; // `\/` means `/`, as in any regex
    let pattern = if is_regex { format!("(?:{regex})") } else { escaped(name) };
    Some(format!("{}|^{pattern}$", escaped(value)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_no_slash_before_its_scheme() {
        let of = |scheme: &str| repository_of_address(&format!("{scheme}://a.example/acme/web"));
        for scheme in ["https", "git+ssh", "https?", "^https"] {
            assert_eq!(of(scheme).as_deref(), Some("(^|/)acme/web$|^web$"), "{scheme}");
        }
        assert_eq!([of("**/https"), of(r"\/https")], [None, None]);
    }
}
