//! Checks the parts of a query that its parser cannot: languages, symbol kinds and structural patterns.

use crate::builder::languages::{kinds, parse_kind};
use ax_query::{
    Atom, KindFilter, LangFilter, Query, QueryError, QueryErrorKind, QuerySpan, nearest,
};
use ax_syntax::{Kind, find_language, languages};

/// Rejects a query that names an unknown language or symbol kind. Such a query can never match, and
/// an empty result would hide the mistake.
pub fn check_names(query: &Query) -> Result<(), QueryError> {
    for (atom, _) in query.atoms() {
        match atom {
            Atom::Lang(filter) if find_language(&filter.name).is_none() => {
                return Err(unknown_language(filter));
            }
            Atom::Sym { kinds, .. } => check_kinds(kinds)?,
            _ => {}
        }
    }
    super::structure::check(query)
}

fn check_kinds(filters: &[KindFilter]) -> Result<(), QueryError> {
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

#[cfg(test)]
mod tests {
    use super::*;
    use ax_query::{Completion, Filter};

    fn check(text: &str) -> Result<(), QueryError> {
        check_names(&ax_query::parse(text, &ax_query::Limits::default()).unwrap())
    }

    #[test]
    fn every_completion_of_a_filter_is_valid() {
        for filter in Filter::ALL {
            let Completion::Values(values) = filter.row().completion else { continue };
            let (start, _) = filter.row().example.rsplit_once(':').unwrap();
            for value in values {
                assert_eq!(check(&format!("x {start}:{value}")), Ok(()));
            }
        }
    }

    #[test]
    fn unknown_kind_is_rejected_with_a_correction() {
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
    fn unknown_language_is_rejected_with_a_correction() {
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
