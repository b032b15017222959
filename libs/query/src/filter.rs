//! Filter names, and suggestions for misspelt ones.
//!
//! To add a filter, update these files (paths are relative to the repository root):
//!
//! 1. `libs/query/src/filter.rs`: add a variant of [`Filter`], its names in [`NAMES`], and an
//!    example.
//! 2. `libs/query/src/parser/mod.rs`: parse its value. If the value needs its own type, add it to
//!    `libs/query/src/values.rs`.
//! 3. `libs/query/src/ast.rs` and `libs/query/src/raw.rs`: add variants of [`crate::Atom`] and
//!    `RawAtom`. Convert the atom in `libs/query/src/resolve.rs`, and print it in
//!    `libs/query/src/display.rs`.
//! 4. `libs/query/src/suggestions/relaxed.rs`: define whether it is case-sensitive, and what to
//!    suggest when there are no results.
//! 5. `libs/engine/src/search/compile.rs`: define how it selects files. In
//!    `libs/engine/src/navigate/symbol_query.rs`, define whether symbol search accepts it.
//! 6. `libs/query/tests/all/parse.rs`, `libs/engine/tests/all/atoms.rs` and `docs/reference/query.md`.
//!
//! To add a query-wide setting, add a variant of [`Setting`] with its names and an example in
//! `libs/query/src/filter.rs`, and its value in `libs/query/src/settings.rs` and
//! `libs/query/src/output_options.rs`. Then add a test and update `docs/reference/query.md`.

/// The meaning of a `name:` prefix: either a condition on files or a setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Filter {
    Repo,
    File,
    Lang,
    Branch,
    Sym,
    SymKind,
    Content,
    Size,
    Archived,
    Fork,
    Public,
    Visibility,
    /// `tag:` or `field.NAME:`.
    Label,
    Setting(Setting),
}

/// A setting that applies to the whole query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Setting {
    Case,
    Type,
    Select,
    Sort,
    Count,
    Context,
    Timeout,
}

/// All filter names and aliases.
const NAMES: &[(&str, Filter)] = &[
    ("repo", Filter::Repo),
    ("r", Filter::Repo),
    ("file", Filter::File),
    ("f", Filter::File),
    ("path", Filter::File),
    ("filename", Filter::File),
    ("lang", Filter::Lang),
    ("language", Filter::Lang),
    ("l", Filter::Lang),
    ("branch", Filter::Branch),
    ("b", Filter::Branch),
    ("rev", Filter::Branch),
    ("revision", Filter::Branch),
    ("sym", Filter::Sym),
    ("symbol", Filter::Sym),
    ("symkind", Filter::SymKind),
    ("content", Filter::Content),
    ("c", Filter::Content),
    ("size", Filter::Size),
    ("archived", Filter::Archived),
    ("a", Filter::Archived),
    ("fork", Filter::Fork),
    ("public", Filter::Public),
    ("visibility", Filter::Visibility),
    ("case", Filter::Setting(Setting::Case)),
    ("type", Filter::Setting(Setting::Type)),
    ("t", Filter::Setting(Setting::Type)),
    ("select", Filter::Setting(Setting::Select)),
    ("sort", Filter::Setting(Setting::Sort)),
    ("count", Filter::Setting(Setting::Count)),
    ("context", Filter::Setting(Setting::Context)),
    ("timeout", Filter::Setting(Setting::Timeout)),
    ("tag", Filter::Label),
];

impl Filter {
    /// Looks up a filter by name, ignoring case.
    pub(crate) fn find(name: &str) -> Option<Filter> {
        if crate::label_filter::field_name_len(name) == Some(name.len()) {
            return Some(Filter::Label);
        }
        NAMES.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, filter)| *filter)
    }

    /// Returns the filter's canonical name.
    pub(crate) fn name(self) -> &'static str {
        NAMES.iter().find(|(_, filter)| *filter == self).map_or("", |(name, _)| name)
    }

    /// Checks whether `name:` without a value is treated as text. Pasted code often contains
    /// `type: object`, `timeout: 30` or `public: int`.
    pub(crate) fn is_text_without_value(self) -> bool {
        match self {
            Filter::Repo | Filter::File | Filter::Lang | Filter::Branch => false,
            Filter::Sym | Filter::Content | Filter::Setting(Setting::Case) => false,
            Filter::SymKind | Filter::Size | Filter::Label | Filter::Setting(_) => true,
            Filter::Archived | Filter::Fork | Filter::Public | Filter::Visibility => true,
        }
    }

    /// Returns an example of the filter, for error messages.
    pub(crate) fn example(self) -> &'static str {
        match self {
            Filter::Repo => "repo:linux",
            Filter::File => "file:*.rs",
            Filter::Lang => "lang:rust",
            Filter::Branch => "branch:main",
            Filter::Sym => "sym:main",
            Filter::SymKind => "sym:main symkind:function",
            Filter::Content => "content:main",
            Filter::Size => "size:>10k",
            Filter::Archived => "archived:no",
            Filter::Fork => "fork:no",
            Filter::Public => "public:yes",
            Filter::Visibility => "visibility:public",
            Filter::Label => "tag:generated",
            Filter::Setting(Setting::Case) => "case:yes",
            Filter::Setting(Setting::Type) => "type:symbol",
            Filter::Setting(Setting::Select) => "select:repo",
            Filter::Setting(Setting::Sort) => "sort:recency",
            Filter::Setting(Setting::Count) => "count:100",
            Filter::Setting(Setting::Context) => "context:3",
            Filter::Setting(Setting::Timeout) => "timeout:2s",
        }
    }
}

/// Returns the filter name that is closest to an unknown name.
pub(crate) fn nearest_name(unknown: &str) -> Option<&'static str> {
    let unknown = unknown.to_ascii_lowercase();
    nearest(&unknown, NAMES.iter().map(|(name, _)| *name).filter(|name| name.len() > 1))
}

/// Returns a filter name that is one edit away from `unknown`, which suggests a typo.
pub(crate) fn misspelt_name(unknown: &str) -> Option<&'static str> {
    let unknown = unknown.to_ascii_lowercase();
    // Too many identifiers are one edit away from `tag`.
    let names = NAMES.iter().map(|(name, _)| *name).filter(|name| name.len() > 2 && *name != "tag");
    let mut near = names.filter(|name| strsim::damerau_levenshtein(&unknown, name) == 1);
    near.next().filter(|_| unknown.len() > 2)
}

/// Returns the candidate closest to `text` for use in a hint, or `None` if none is close enough.
pub fn nearest<'a>(text: &str, candidates: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let scored = candidates.map(|name| (strsim::damerau_levenshtein(text, name), name));
    let (distance, name) = scored.min_by_key(|(distance, _)| *distance)?;
    (distance <= 1 + name.len() / 3).then_some(name)
}
