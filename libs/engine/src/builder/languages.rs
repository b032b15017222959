//! The engine's interface to `ax-syntax`: languages, symbol kinds, and their user-facing names.

use crate::{builder::definitions::Definitions, segment::syntax_ranges, symbols::NewSymbol};
use ax_query::KindFilter;
use ax_syntax::{Budget, Kind, Language, find_language};

/// Detects the language of a file.
pub(crate) fn detect(path: &str, text: &[u8]) -> Option<&'static Language> {
    ax_syntax::detect(path, text)
}

/// Looks up a language by name. Returns `None` if the name is empty or unknown.
pub(crate) fn named(name: &str) -> Option<&'static Language> {
    find_language(name)
}

/// Resolves a name, alias or extension to the canonical language name. An unknown name is returned
/// unchanged, and matches no files.
pub(crate) fn canonical(name: &str) -> String {
    find_language(name).map_or(name, |language| language.name).to_owned()
}

/// Checks whether a search for the language `wanted` matches files indexed as `stored`, which may
/// have been renamed since.
pub(crate) fn counts_as(stored: &str, wanted: &str) -> bool {
    let is_wanted = |(stored, wanted): (&Language, _)| stored.counts_as(wanted);
    find_language(stored).zip(find_language(wanted)).is_some_and(is_wanted)
}

/// Checks whether `name` selects Jupyter notebooks, which are indexed in their kernel's language.
pub(crate) fn selects_notebooks(name: &str) -> bool {
    canonical(name) == ax_syntax::notebook::LANGUAGE
}

/// Returns the symbol kinds that satisfy every filter.
pub(crate) fn kinds(filters: &[KindFilter]) -> Vec<Kind> {
    let of_each: Vec<Vec<Kind>> = filters.iter().map(parse_kinds).collect();
    let is_in_all = |kind: &Kind| of_each.iter().all(|kinds| kinds.contains(kind));
    Kind::ALL.iter().copied().filter(is_in_all).collect()
}

fn parse_kinds(filter: &KindFilter) -> Vec<Kind> {
    filter.names.iter().filter_map(|name| parse_kind(name)).collect()
}

/// Symbol kind names used by other search engines and programming languages.
const KIND_ALIASES: &[(&str, Kind)] = &[
    ("func", Kind::Function),
    ("fn", Kind::Function),
    ("def", Kind::Function),
    ("const", Kind::Constant),
    ("var", Kind::Variable),
    ("enum-member", Kind::Variant),
    ("namespace", Kind::Module),
    ("package", Kind::Module),
    ("property", Kind::Field),
    ("member", Kind::Field),
    ("typedef", Kind::Type),
    ("constructor", Kind::Method),
    ("object", Kind::Class),
];

pub(crate) fn parse_kind(name: &str) -> Option<Kind> {
    let alias = || KIND_ALIASES.iter().find(|(alias, _)| *alias == name).map(|(_, kind)| *kind);
    Kind::from_name(name).or_else(alias)
}

/// Parses `text` and extracts its definitions, comments and strings, if the language has a grammar.
pub(crate) fn extract(language: &Language, text: &[u8]) -> Definitions {
    match ax_syntax::outline(language, text, &Budget::default()) {
        Ok(Some(outline)) => Definitions {
            marks: syntax_ranges::encode(&outline),
            symbols: outline.definitions.into_iter().map(new_symbol).collect(),
            ..Definitions::default()
        },
        Ok(None) => Definitions::default(),
        Err(_) => Definitions { given_up: true, ..Definitions::default() },
    }
}

fn new_symbol(found: ax_syntax::Definition) -> (NewSymbol, String) {
    let symbol = NewSymbol {
        name: found.name.into_bytes(),
        start: u32::try_from(found.start).unwrap_or(u32::MAX),
        kind: 0, // assigned when the segment is written
        container: found.container.map(String::into_bytes),
    };
    (symbol, found.kind.as_str().to_owned())
}
