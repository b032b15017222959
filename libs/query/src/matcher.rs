//! The value of a repository, path or branch filter: a glob, a regex or a literal.

use regex_automata::meta::{BuildError, Regex};
use regex_syntax::hir::Hir;
use std::sync::OnceLock;
use unicode_normalization::UnicodeNormalization as _;

use crate::cost::{Budget, LimitExceeded};
use crate::glob::{GlobError, glob_to_regex};
use crate::pattern::{BadRegex, ParsedRegex};
use crate::scanner::Scanner;
use crate::{Limits, Pattern};

/// A matcher for repository names, paths or branch names.
///
/// A regex or literal can match anywhere in the name. A glob that contains a slash must match the
/// whole name. Other globs must match one whole component, at any depth. `*` stops at slashes, but
/// `**` does not.
///
/// Names can contain metacharacters, as in `app/[id]/page.tsx` and `libstdc++`. A value that is not
/// enclosed in quotes or slashes therefore also matches literally. A leading slash in a literal
/// also matches the start of the name.
#[derive(Debug, Clone)]
pub struct Matcher {
    source: String,
    syntax: MatcherSyntax,
    /// Whether the source also matches literally.
    literal_too: bool,
    pattern: Pattern,
    /// Compiled on first use, so that parsing a query does not pay for compilation.
    regex: OnceLock<Regex>,
}

/// The syntax in which a [`Matcher`] was written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum MatcherSyntax {
    /// A value with `*`, `?` or `{a,b}`, and no regex-only syntax.
    Glob,
    /// A value between slashes. This is also the default for bare values.
    Regex,
    /// A quoted value.
    Literal,
    /// The name after `set:`. It matches nothing until [`Query::with_set`](crate::Query::with_set)
    /// replaces it.
    Set,
    /// A commit, tag or date after `rev:`. It matches nothing; see
    /// [`Query::revision`](crate::Query::revision).
    Revision,
}

/// The `branch:` value that selects each repository's default branch.
pub(crate) const HEAD: &str = "HEAD";

/// Maximum size of a compiled filter in bytes, in case the state estimate is too low.
const NFA_SIZE_LIMIT: usize = 8 << 20;

/// An error in building a [`Matcher`].
#[derive(Debug)]
pub(crate) enum MatcherError {
    Regex(BadRegex),
    Glob(GlobError),
    TooLarge(LimitExceeded),
}

impl Matcher {
    /// Checks whether `name` matches. Returns `false` if the filter does not
    /// [compile](Self::compile).
    pub fn is_match(&self, name: &[u8]) -> bool {
        self.compile().is_ok_and(|regex| regex.is_match(name))
    }

    /// Returns the regex that [`is_match`](Self::is_match) runs. The first call compiles it, which
    /// takes milliseconds.
    ///
    /// # Errors
    ///
    /// Fails if the compiled regex exceeds the size limit, despite passing the state estimate.
    pub fn compile(&self) -> Result<&Regex, Box<BuildError>> {
        if let Some(regex) = self.regex.get() {
            return Ok(regex);
        }
        // Compile from the tree rather than the text, so that `hir` is exactly what runs.
        let config = Regex::config().utf8_empty(false).nfa_size_limit(Some(NFA_SIZE_LIMIT));
        let regex = Regex::builder().configure(config).build_from_hir(self.hir())?;
        Ok(self.regex.get_or_init(|| regex))
    }

    /// Returns the text as typed, without enclosing quotes or slashes.
    pub fn source(&self) -> &str {
        &self.source
    }

    /// Returns the syntax in which the value was written.
    pub fn syntax(&self) -> MatcherSyntax {
        self.syntax
    }

    /// Checks whether the value is `HEAD`, which in [`Atom::Branch`](crate::Atom::Branch) selects
    /// each repository's default branch.
    pub fn is_head(&self) -> bool {
        self.syntax == MatcherSyntax::Literal && self.source == HEAD
    }

    /// Checks whether matching is case-sensitive.
    pub fn case_sensitive(&self) -> bool {
        self.pattern.case_sensitive()
    }

    /// Returns the syntax tree of the regex that [`is_match`](Self::is_match) runs, for n-gram
    /// planning.
    pub fn hir(&self) -> &Hir {
        self.pattern.hir()
    }

    /// Creates a matcher from a generated value. Returns `None` if the value is invalid.
    pub(crate) fn plain(source: String, syntax: MatcherSyntax, case: bool) -> Option<Self> {
        let limits = Limits::default();
        let literal_too = syntax == MatcherSyntax::Glob && may_be_name(&source);
        Self::new(source, syntax, literal_too, Some(case), &mut Budget::new(&limits)).ok()
    }

    /// Checks whether this is a bare value that also matches its source literally.
    pub(crate) fn literal_too(&self) -> bool {
        self.literal_too
    }

    /// Parses a value. If `case_sensitive` is `None`, matching is case-sensitive only if the value
    /// contains an upper-case letter.
    pub(crate) fn new(
        mut source: String,
        syntax: MatcherSyntax,
        literal_too: bool,
        case_sensitive: Option<bool>,
        budget: &mut Budget<'_>,
    ) -> Result<Self, MatcherError> {
        let escapes = source.bytes().rev().take_while(|byte| *byte == b'\\').count();
        if syntax == MatcherSyntax::Glob && escapes % 2 == 1 {
            source.push('\\'); // a trailing backslash is literal, even if more words follow
        }
        let expression = match syntax {
            MatcherSyntax::Glob => glob_to_regex(&source).map_err(MatcherError::Glob)?,
            MatcherSyntax::Regex => source.clone(),
            // A range is also a regex for branches, which a search of files uses.
            MatcherSyntax::Revision if source.contains("..") => source.clone(),
            MatcherSyntax::Set | MatcherSyntax::Revision => crate::sets::MATCHES_NOTHING.to_owned(),
            MatcherSyntax::Literal => {
                match source.strip_prefix('/').filter(|rest| !rest.is_empty()) {
                    Some(rest) => format!(r"(?:\A|/){}", regex_syntax::escape(rest)),
                    None => regex_syntax::escape(&source),
                }
            }
        };
        if expression.len() > budget.limits.max_bytes {
            return Err(MatcherError::TooLarge(LimitExceeded::RegexStates)); // globs can expand a lot
        }
        let mut compile = |expression| -> Result<Pattern, MatcherError> {
            let parsed =
                ParsedRegex::parse(expression, budget.limits).map_err(MatcherError::Regex)?;
            let case_sensitive = case_sensitive.unwrap_or_else(|| parsed.has_upper());
            budget
                .add_translation(parsed.cost(), !case_sensitive)
                .map_err(MatcherError::TooLarge)?;
            let pattern =
                Pattern::from_regex(&parsed, case_sensitive).map_err(MatcherError::Regex)?;
            budget.add_states(pattern.hir()).map_err(MatcherError::TooLarge)?;
            Ok(pattern)
        };
        let decomposed = other_form(&expression).filter(|_| !has_letter_in_class(&expression));
        let mut pattern = compile(expression);
        if let (Ok(_), Some(decomposed)) = (&pattern, decomposed) {
            let other = compile(decomposed)?;
            pattern = pattern.map(|pattern| pattern.or(other));
        }
        if literal_too {
            let literal = compile(as_it_stands(&source))?;
            pattern = match pattern {
                Ok(pattern) => Ok(pattern.or(literal)),
                Err(MatcherError::Regex(error)) if !error.too_deep => Ok(literal),
                Err(error) => Err(error),
            };
        }
        Ok(Self { source, syntax, literal_too, pattern: pattern?, regex: OnceLock::new() })
    }
}

/// Converts the text to the other Unicode normalisation form (NFC or NFD), since file systems use
/// either. Returns `None` if both forms are the same.
pub(crate) fn other_form(expression: &str) -> Option<String> {
    let composed: String = expression.nfc().collect();
    let other = if composed == expression { expression.nfd().collect() } else { composed };
    (other != expression).then_some(other)
}

/// Checks whether a class such as `[éè]` contains a non-ASCII letter. Decomposing the letter could
/// turn it into two separate items of the class.
fn has_letter_in_class(expression: &str) -> bool {
    let (mut is_in_class, mut is_escaped) = (false, false);
    expression.chars().any(|c| {
        let is_plain = !std::mem::take(&mut is_escaped);
        match c {
            '\\' if is_plain => is_escaped = true,
            '[' | ']' if is_plain => is_in_class = c == '[',
            _ => return is_in_class && !c.is_ascii(),
        }
        false
    })
}

/// Returns a regex that matches the value literally. Backslashes may be part of the name, or
/// Windows path separators.
fn as_it_stands(value: &str) -> String {
    match without_backslashes(value) {
        Some(name) => format!("{}|{}", as_name(&name), regex_syntax::escape(value)),
        None => as_name(value),
    }
}

/// Returns a regex that matches a name literally. A leading `^` or trailing `$` may also act as an
/// anchor. A name with `*` is treated as a glob with literal brackets: `app/[id]/*`, `users.$id.*`.
fn as_name(value: &str) -> String {
    if value.contains('*')
        && let Ok(glob) = glob_to_regex(&value.replace('[', "[[]"))
    {
        return glob;
    }
    let literal = regex_syntax::escape(value);
    let (start, core) = value.strip_prefix('^').map_or(("", value), |core| ("^", core));
    let (core, end) = core.strip_suffix('$').map_or((core, ""), |core| (core, "$"));
    if core.is_empty() || core.len() == value.len() {
        return literal;
    }
    format!("{literal}|{start}{}{end}", regex_syntax::escape(core))
}

/// Converts a Windows path (`src\main.rs`, `C:\web\x.rs`) or a shell-escaped path (`foo\ (1).txt`)
/// to a plain name. Returns `None` if the backslashes are regex escapes.
fn without_backslashes(value: &str) -> Option<String> {
    if value.contains(r"\ ") {
        return Some(Scanner::new(value).word().text);
    }
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    // Escapes such as `\d` are not followed by a word, and no name contains the literal star of
    // `\*`. `\d.txt` is ambiguous.
    let is_part = |part: &str| {
        let mut chars = part.chars();
        let first = [chars.next(), chars.next(), chars.next()].map(Option::unwrap_or_default);
        first[0] == '*'
            || is_word(first[0]) && (is_word(first[1]) || first[1] == '.' && is_word(first[2]))
    };
    let is_plain = |text: &str| text.chars().all(|c| is_word(c) || r"\.-@*".contains(c));
    let drive = value.split_once(r":\").filter(|(drive, _)| drive.len() == 1 && is_plain(drive));
    let path = drive.map_or(value, |(_, path)| path);
    let (first, rest) = path.split_once('\\').unwrap_or((path, ""));
    let has_parts = rest.split('\\').all(is_part) || rest.is_empty() && drive.is_some();
    (is_plain(path) && !first.is_empty() && has_parts).then(|| path.replace('\\', "/"))
}

/// Checks whether a bare value could occur literally in names that it does not match as a pattern.
/// A `|` marks the value as a pattern, and so does a backslash that is not part of a path.
pub(crate) fn may_be_name(value: &str) -> bool {
    if value.contains(['\\', '|']) {
        return !value.contains('|') && without_backslashes(value).is_some();
    }
    let core = value.trim_start_matches('^').trim_end_matches('$');
    let is_bound = core.len() < value.len() && !value.contains('*');
    is_bound || core.contains(['+', '(', '[', '{', '^', '$'])
}

impl PartialEq for Matcher {
    fn eq(&self, other: &Self) -> bool {
        self.source == other.source && self.syntax == other.syntax && self.pattern == other.pattern
    }
}

/// Guesses whether a bare value is a glob or a regex. It is a glob if it has glob-only syntax, or
/// if it has a wildcard and no regex-only syntax.
pub(crate) fn guess_syntax(value: &str) -> MatcherSyntax {
    let counts = |at: usize| value[at + 1..].starts_with(|c: char| c.is_ascii_digit());
    let has_wildcard =
        value.contains(['*', '?']) || value.match_indices('{').any(|(at, _)| !counts(at));
    const REGEX_ONLY: [&str; 10] = [".*", ".?", ".+", "]*", "]?", "]+", ")*", ")?", ")+", "(?"];
    // Names can contain brackets, plus signs and dollar signs too: `app/(shop)/*.tsx`, `c++*`.
    let regex_only = value.contains(['\\', '|'])
        || value.starts_with('^')
        || value.ends_with('$')
        || REGEX_ONLY.iter().any(|part| value.contains(part));
    let glob_only = value.starts_with('*') || value.contains("[!");
    let is_glob = glob_only || (has_wildcard && !regex_only);
    if is_glob { MatcherSyntax::Glob } else { MatcherSyntax::Regex }
}
