//! The engine's interface to `ax-syntax`: languages, symbol kinds, and their user-facing names.

use crate::{builder::definitions::Definitions, segment::syntax_ranges, symbols::NewSymbol};
use ax_query::{
    Atom, KindFilter, LangFilter, Query, QueryError, QueryErrorKind, QuerySpan, nearest,
};
use ax_syntax::{Budget, Kind, Language, find_language, languages};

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

fn parse_kind(name: &str) -> Option<Kind> {
    let alias = || KIND_ALIASES.iter().find(|(alias, _)| *alias == name).map(|(_, kind)| *kind);
    Kind::from_name(name).or_else(alias)
}

/// Rejects a query that names an unknown language or symbol kind. Such a query can never match, and
/// an empty result would hide the mistake.
pub fn check_names(query: &Query) -> std::result::Result<(), QueryError> {
    for (atom, _) in query.atoms() {
        match atom {
            Atom::Lang(filter) if find_language(&filter.name).is_none() => {
                return Err(unknown_language(filter));
            }
            Atom::Sym { kinds, .. } => check_kinds(kinds)?,
            _ => {}
        }
    }
    crate::search::structure::check(query)
}

fn check_kinds(filters: &[KindFilter]) -> std::result::Result<(), QueryError> {
    for filter in filters {
        if let Some(name) = filter.names.iter().find(|name| parse_kind(name).is_none()) {
            return Err(unknown_kind(name, filter.place));
        }
    }
    match filters.last() {
        Some(last) if kinds(filters).is_empty() => Err(bad_value(
            last.place,
            "no symbol can have all of these kinds at once".to_owned(),
            "to match any of them, separate them with commas: symkind:function,method".to_owned(),
        )),
        _ => Ok(()),
    }
}

fn unknown_kind(name: &str, place: QuerySpan) -> QueryError {
    let names = Kind::ALL.iter().map(|kind| kind.as_str());
    let all = names.clone().collect::<Vec<_>>().join(", ");
    let hint = match nearest(name, names) {
        // `ax_query::corrections` parses this hint, and needs the space before `?`.
        Some(known) => format!("did you mean {known} ? Valid kinds are {all}"),
        None => format!("valid kinds are {all}"),
    };
    bad_value(place, format!("unknown symbol kind {name}"), hint)
}

fn bad_value(place: QuerySpan, message: String, hint: String) -> QueryError {
    QueryError { kind: QueryErrorKind::BadValue, span: place.start..place.end, message, hint }
}

fn unknown_language(filter: &LangFilter) -> QueryError {
    let message = format!("unknown language {}", filter.name);
    let several: Vec<&str> =
        filter.name.trim_matches(['(', ')']).split([',', '|']).map(str::trim).collect();
    if several.len() > 1 && several.iter().all(|name| find_language(name).is_some()) {
        let each: Vec<String> = several.iter().map(|name| format!("lang:{name}")).collect();
        return bad_value(filter.place, message, format!("write ({})", each.join(" or ")));
    }
    // Try names before aliases: on a tie, the user more likely meant `rust` than `rst`.
    let names = languages().iter().map(|language| language.name);
    let aliases = languages().iter().flat_map(|language| language.aliases.iter().copied());
    let typed = |name: &str| name.to_lowercase().replace(' ', "-");
    let names: Vec<String> = names.chain(aliases).map(typed).collect();
    let wanted = filter.name.to_lowercase();
    let longer = names.iter().find(|name| name.starts_with(&format!("{wanted}-")));
    let near = || nearest(&wanted, names.iter().map(String::as_str));
    let hint = match longer.map(String::as_str).or_else(near) {
        Some(known) => format!("did you mean lang:{known} ?"),
        None => "use a language name, alias or file extension, such as lang:rust".to_owned(),
    };
    bad_value(filter.place, message, hint)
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

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str) -> std::result::Result<(), QueryError> {
        check_names(&ax_query::parse(text, &ax_query::Limits::default()).unwrap())
    }

    #[test]
    fn an_unknown_kind_is_refused_with_the_nearest() {
        for known in ["sym:x symkind:function,enum-member", "select:symbol.Func x", "-sym:x"] {
            assert_eq!(check(known), Ok(()), "{known}");
        }
        let text = "sym:x symkind:method,fucntion";
        let error = check(text).unwrap_err();
        assert!(error.hint.starts_with("did you mean function ?"), "{}", error.hint);
        assert_eq!(&text[error.span], "method,fucntion");
        let text = "select:symbol.lens x";
        let error = check(text).unwrap_err();
        assert_eq!((&text[error.span], error.hint.contains("struct")), ("lens", true));
        assert!(check("sym:x symkind:function symkind:class").unwrap_err().hint.contains("commas"));
    }

    #[test]
    fn an_unknown_language_is_refused_with_the_nearest() {
        for known in ["x lang:rust", "lang:.py or lang:C++", "-lang:md"] {
            assert_eq!(check(known), Ok(()), "{known}");
        }
        for several in ["x lang:rust,go", "x lang:(rust|go)"] {
            let hint = check(several).unwrap_err().hint;
            assert_eq!(hint, "write (lang:rust or lang:go)", "{several}");
        }
        let error = check("x (y or -lang:pyhton)").unwrap_err();
        assert_eq!(error.hint, "did you mean lang:python ?");
        assert_eq!(&"x (y or -lang:pyhton)"[error.span], "pyhton");
        assert_eq!(check("lang:rsut").unwrap_err().hint, "did you mean lang:rust ?");
        assert!(check("lang:\"\u{1f41f} and chips\"").unwrap_err().hint.contains("lang:rust"));
    }
}
