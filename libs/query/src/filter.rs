//! The table of filters and settings. Name lookup, spelling correction, completion, the checks for
//! unsupported modes, and the lists in `docs/reference/query.md` all come from it.
//!
//! To add a filter on a property of a file, such as `size:`, follow these steps. After the first,
//! the compiler reports each `match` that lacks the filter.
//!
//! 1. Add a row to the table below.
//! 2. Parse the value in `libs/query/src/parser/filters.rs`.
//! 3. Store and print it as a variant of `PropertyFilter`, in `libs/query/src/property.rs`.
//! 4. Evaluate that variant in `libs/engine/src/search/properties.rs`.
//! 5. Run `make reference`, and add the filter to the model in `libs/engine/tests/all/atoms.rs`.
//!    Existing tests check the row's example, completions and modes.
//!
//! A filter on repository metadata uses `libs/query/src/fact_filter.rs` instead of steps 3 and 4.
//! A setting needs a row, a parser in `libs/query/src/settings.rs`, and a field in
//! `libs/query/src/output_options.rs`.

use Completion::{Languages, Repositories, Sets, SymbolNames, Values};
use Recognised::{Always, BeforeOwner, BeforeSetName, WithValue};
use SearchMode::{History, Index, Revision, Symbols};
use TyposInCode::{Corrected, Text};

/// The description of a filter or setting.
#[derive(Debug)]
pub struct FilterRow {
    /// The canonical name, followed by its aliases.
    pub names: &'static [&'static str],
    /// A short description in plain text.
    pub help: &'static str,
    /// An example, for error messages and the manual.
    pub example: &'static str,
    /// The accepted values, in Markdown.
    pub values: &'static str,
    /// The values that a search box offers.
    pub completion: Completion,
    pub(crate) recognised: Recognised,
    typos_in_code: TyposInCode,
    modes: &'static [SearchMode],
}

/// The kind of document that a query is evaluated on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SearchMode {
    /// Indexed files.
    Index,
    /// The files of a revision that is read from git.
    Revision,
    /// Commits (`type:commit` and `type:diff`).
    History,
    /// Symbol definitions (`ax symbols`).
    Symbols,
}

/// The source of a filter's completions.
#[derive(Debug, Clone, Copy)]
pub enum Completion {
    /// A fixed list, which may be empty.
    Values(&'static [&'static str]),
    /// Repository names.
    Repositories,
    /// The names of repository sets.
    Sets,
    /// Language names.
    Languages,
    /// Indexed symbols.
    SymbolNames,
}

/// When `name:` starts a filter, rather than pasted code such as `type: object` or `set:1`.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Recognised {
    /// A missing value is an error.
    Always,
    WithValue,
    BeforeSetName,
    BeforeOwner,
}

/// The treatment of a similar name in a query that looks like code, such as `szie:5` or `get:5`.
/// In any other query, an unknown name is always an error.
#[derive(Debug, PartialEq)]
enum TyposInCode {
    Corrected,
    /// For names that resemble common identifiers.
    Text,
}

/// Declares the enums together with their rows, so that no variant can be missing from a list.
macro_rules! table {
    (filters { $($filter:ident { $($row:tt)* })* } settings { $($setting:ident { $($setting_row:tt)* })* }) => {
        /// The meaning of a `name:` prefix.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        #[allow(missing_docs, reason = "each row has its help text")]
        pub enum Filter { $($filter,)* Setting(Setting) }

        /// A setting that applies to the whole query. The modes that accept it depend on its value.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        #[allow(missing_docs, reason = "each row has its help text")]
        pub enum Setting { $($setting,)* }

        impl Filter {
            /// All filters, followed by all settings.
            pub const ALL: &[Self] = &[$(Self::$filter,)* $(Self::Setting(Setting::$setting),)*];

            /// Returns the filter's description.
            pub fn row(self) -> &'static FilterRow {
                match self {
                    $(Self::$filter => &FilterRow { $($row)* },)*
                    $(Self::Setting(Setting::$setting) => {
                        &FilterRow { $($setting_row)* modes: &[Index, Revision, History, Symbols] }
                    })*
                }
            }
        }
    };
}

table! {
    filters {
        Repo {
            names: &["repo", "r"], help: "filter by repository", example: "repo:linux",
            values: "a [glob or regex](#globs-and-regular-expressions)", completion: Repositories,
            recognised: Always, typos_in_code: Corrected, modes: &[Index, Revision, History, Symbols],
        }
        File {
            names: &["file", "f", "path", "filename"], help: "filter by file path", example: "file:*.rs",
            values: "a glob or regex", completion: Values(&[]),
            recognised: Always, typos_in_code: Corrected, modes: &[Index, Revision, History, Symbols],
        }
        Lang {
            names: &["lang", "language", "l"], help: "filter by language", example: "lang:rust",
            values: "a [name, alias or extension](#languages)", completion: Languages,
            recognised: Always, typos_in_code: Corrected, modes: &[Index, Revision, History, Symbols],
        }
        Branch {
            names: &["branch", "b", "rev", "revision"], help: "filter by branch", example: "branch:main",
            values: "a glob or regex, [`HEAD`, or a revision](#branches)", completion: Values(&["HEAD"]),
            recognised: Always, typos_in_code: Corrected, modes: &[Index, History, Symbols],
        }
        Sym {
            names: &["sym", "symbol"], help: "symbol definitions", example: "sym:main",
            values: "a pattern for the [name](#names)", completion: SymbolNames,
            recognised: Always, typos_in_code: Corrected, modes: &[Index, Symbols],
        }
        SymKind {
            names: &["symkind"], help: "symbol kind", example: "sym:main symkind:function",
            values: "comma-separated [kinds](#kinds)",
            completion: Values(&["function", "method", "class", "struct", "enum", "trait", "interface", "constant", "type"]),
            recognised: WithValue, typos_in_code: Corrected, modes: &[Index, Symbols],
        }
        Content {
            names: &["content", "c"], help: "match contents, not paths", example: "content:main",
            values: "a [pattern](#patterns)", completion: Values(&[]),
            recognised: Always, typos_in_code: Corrected, modes: &[Index, Revision, History],
        }
        Size {
            names: &["size"], help: "file size", example: "size:>10k",
            values: "a [size or range](#sizes)", completion: Values(&[">100k", "<10k"]),
            recognised: WithValue, typos_in_code: Corrected, modes: &[Index, Revision, Symbols],
        }
        Archived {
            names: &["archived", "a"], help: "archived repositories", example: "archived:no",
            values: "[`yes`, `no` or `only`](#facts-of-the-repository)",
            completion: Values(&["no", "only"]),
            recognised: WithValue, typos_in_code: Corrected, modes: &[Index, Revision, History, Symbols],
        }
        Fork {
            names: &["fork"], help: "forks", example: "fork:no",
            values: "`yes`, `no` or `only`", completion: Values(&["no", "only"]),
            recognised: WithValue, typos_in_code: Corrected, modes: &[Index, Revision, History, Symbols],
        }
        Public {
            names: &["public"], help: "public repositories", example: "public:yes",
            values: "`yes` (or `only`), or `no`", completion: Values(&["yes", "no"]),
            recognised: WithValue, typos_in_code: Corrected, modes: &[Index, Revision, History, Symbols],
        }
        Visibility {
            names: &["visibility"], help: "visibility on the code host", example: "visibility:public",
            values: "`public`, `private` or `any`", completion: Values(&["public", "private"]),
            recognised: WithValue, typos_in_code: Corrected, modes: &[Index, Revision, History, Symbols],
        }
        Label {
            names: &["tag", "field.NAME"], help: "tag or field from an analyser", example: "tag:generated",
            values: "a [whole value or a prefix](#tags-and-fields)", completion: Values(&["*"]),
            recognised: WithValue, typos_in_code: Text, modes: &[Index, Symbols],
        }
        Set {
            names: &["set"], help: "named set of repositories", example: "set:web",
            values: "the name of a [set](../guides/sets.md)", completion: Sets,
            recognised: BeforeSetName, typos_in_code: Text, modes: &[Index, Revision, History, Symbols],
        }
        Owner {
            names: &["owner"], help: "owner in CODEOWNERS", example: "owner:@acme/web",
            values: "an [owner](#owners), or `*`", completion: Values(&["*"]),
            recognised: BeforeOwner, typos_in_code: Text, modes: &[Index, Symbols],
        }
        Author {
            names: &["author"], help: "commit author", example: "type:commit author:ada",
            values: "text or a regex", completion: Values(&[]),
            recognised: WithValue, typos_in_code: Text, modes: &[History],
        }
        Committer {
            names: &["committer"], help: "committer", example: "type:commit committer:ada",
            values: "text or a regex", completion: Values(&[]),
            recognised: WithValue, typos_in_code: Text, modes: &[History],
        }
        Message {
            names: &["message", "msg", "m"], help: "commit message", example: "type:diff message:revert",
            values: "text or a regex", completion: Values(&[]),
            recognised: WithValue, typos_in_code: Text, modes: &[History],
        }
        Before {
            names: &["before", "until"], help: "commits before a date", example: "type:commit before:2026-03-01",
            values: "a [date](../guides/revisions.md#name-the-revision)",
            completion: Values(&["yesterday"]),
            recognised: WithValue, typos_in_code: Corrected, modes: &[History],
        }
        After {
            names: &["after", "since"], help: "commits from a date on", example: "type:commit after:yesterday",
            values: "a date", completion: Values(&["yesterday"]),
            recognised: WithValue, typos_in_code: Corrected, modes: &[History],
        }
    }
    settings {
        Case {
            names: &["case"], help: "case sensitivity", example: "case:yes",
            values: "`yes`, `no` or [`auto`](#case) (default)", completion: Values(&["yes", "no"]),
            recognised: Always, typos_in_code: Corrected,
        }
        Type {
            names: &["type", "t"], help: "kind of search", example: "type:symbol",
            values: "`match` (default), `file`, `repo`, `symbol`, `commit`, `diff`, `question` or `structural`",
            completion: Values(&["symbol", "commit", "diff", "question", "structural", "file", "repo"]),
            recognised: WithValue, typos_in_code: Corrected,
        }
        Select {
            names: &["select"], help: "result type", example: "select:repo",
            values: "`file` (`file.path`), `repo`, `lang` (`language`), `tag`, `content`, `symbol`, \
                `symbol.KINDS`, `commit.diff.added` or `commit.diff.removed`",
            completion: Values(&["repo", "file", "lang"]),
            recognised: WithValue, typos_in_code: Corrected,
        }
        Sort {
            names: &["sort"], help: "sort order", example: "sort:recency",
            values: "`relevance` (default), [`recency`](#recency), `path` or `size`",
            completion: Values(&["recency", "path", "size"]),
            recognised: WithValue, typos_in_code: Corrected,
        }
        Count {
            names: &["count"], help: "maximum number of results", example: "count:100",
            values: "a number from 1, or `all`", completion: Values(&["all"]),
            recognised: WithValue, typos_in_code: Corrected,
        }
        Context {
            names: &["context"], help: "lines around each match", example: "context:3",
            values: "a number; `global` is ignored", completion: Values(&[]),
            recognised: WithValue, typos_in_code: Corrected,
        }
        Timeout {
            names: &["timeout"], help: "time limit", example: "timeout:2s",
            values: "a number from 1, with `ms`, `s` or `m`", completion: Values(&[]),
            recognised: WithValue, typos_in_code: Corrected,
        }
    }
}

impl Filter {
    /// Looks up a filter by name or alias, ignoring case.
    pub fn find(name: &str) -> Option<Self> {
        if crate::label_filter::field_name_len(name) == Some(name.len()) {
            return Some(Self::Label);
        }
        names().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, filter)| filter)
    }

    /// Checks whether `name:` starts a filter before any value, in any kind of search.
    pub(crate) fn is_reserved(name: &str) -> bool {
        Self::find(name).is_some_and(|filter| {
            filter.supports(Index) && matches!(filter.row().recognised, Always | WithValue)
        })
    }

    /// Returns the filter's canonical name.
    pub fn name(self) -> &'static str {
        self.row().names[0]
    }

    /// Checks whether a kind of search can evaluate the filter.
    pub fn supports(self, mode: SearchMode) -> bool {
        self.row().modes.contains(&mode)
    }

    /// Names the filter in the error for a mode that does not support it.
    pub fn name_in_error(self, mode: SearchMode) -> String {
        match (self, mode) {
            (Self::Sym | Self::SymKind, History) => "symbol search".to_owned(),
            (Self::Label, History) => "a tag or field from an analyser".to_owned(),
            (Self::Label, _) => "tag: or field.NAME:".to_owned(),
            _ => format!("{}:", self.name()),
        }
    }
}

/// Returns every name and alias, except the placeholder `field.NAME`.
fn names() -> impl Iterator<Item = (&'static str, Filter)> {
    let all = Filter::ALL
        .iter()
        .flat_map(|filter| filter.row().names.iter().map(|name| (*name, *filter)));
    all.filter(|(name, _)| !name.ends_with(".NAME"))
}

/// Returns the filter name that is closest to an unknown name.
pub(crate) fn nearest_name(unknown: &str) -> Option<&'static str> {
    let unknown = unknown.to_ascii_lowercase();
    nearest(&unknown, names().map(|(name, _)| name).filter(|name| name.len() > 1))
        .filter(|name| *name != unknown)
}

/// Checks whether `unknown` is a typo of a filter, even though the query looks like code.
pub(crate) fn is_misspelt(unknown: &str, is_history: bool) -> bool {
    let unknown = unknown.to_ascii_lowercase();
    names().any(|(name, filter)| {
        filter.row().typos_in_code == Corrected
            && (is_history || filter.supports(Index))
            && name.len().min(unknown.len()) > 2
            && strsim::damerau_levenshtein(&unknown, name) == 1
    })
}

/// Returns the candidate closest to `text` for use in a hint, or `None` if none is close enough.
pub fn nearest<'a>(text: &str, candidates: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let scored = candidates.map(|name| (strsim::damerau_levenshtein(text, name), name));
    let (distance, name) = scored.min_by_key(|(distance, _)| *distance)?;
    (distance <= 1 + name.len() / 3).then_some(name)
}
