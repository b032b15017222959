//! Fuzz targets for our own parsers of repository content and uploads. Each panics if a property
//! does not hold.

use super::{Text, notebook};
use ax_common::{dates, time};
use ax_scip::{Converter, SymbolId, document::Annotated, table};
use ax_syntax::{Budget, find_language, outline, outline_rows};

/// The scanner of C, C++ and Objective-C.
pub fn c(data: &[u8]) {
    scan("C++", data);
}

/// The SQL scanner.
pub fn sql(data: &[u8]) {
    scan("SQL", data);
}

/// The Perl scanner.
pub fn perl(data: &[u8]) {
    scan("Perl", data);
}

/// All ranges are ordered, and lie within the text.
fn scan(language: &str, text: &[u8]) {
    let language = find_language(language).expect("a known language");
    let found = outline(language, text, &Budget::default()).expect("no error").expect("a scanner");
    assert!(found.definitions.is_sorted_by_key(|it| it.start));
    for definition in &found.definitions {
        let offsets = [definition.start, definition.end, definition.whole_end, text.len()];
        assert!(offsets.is_sorted(), "{definition:?}");
    }
    let edges = found.prose.iter().flat_map(|range| [range.start, range.end]);
    assert!(edges.chain([text.len()]).is_sorted(), "{:?}", found.prose);
    outline_rows(&found.definitions);
}

/// A notebook becomes a script of bounded size, and any other text is unchanged.
pub fn notebook(data: &[u8]) {
    let text = Text { bytes: data.to_vec().into(), encoding: "" };
    let (converted, language) = notebook::convert(b"a.ipynb", text);
    if converted.encoding == notebook::ENCODING {
        assert!(find_language(language).is_some(), "{language}");
        assert!(converted.bytes.len() <= 2 * data.len());
    } else {
        assert_eq!(converted.bytes, data);
    }
}

/// A path on the first line, and then a CODEOWNERS file: a path with an owner matches `owner:*`.
pub fn codeowners(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    let Some((path, text)) = text.split_once('\n') else { return };
    let query = ax_query::parse("owner:*", &Default::default()).expect("a valid query");
    for location in ax_query::CODEOWNERS_PATHS {
        let owners = ax_query::owners_of_paths(location, text, &[path]);
        let rules = ax_query::owner_rules(location, text, "*");
        let expr = query.with_owner_rules(&[("r", "*", &rules)]).expr;
        let ax_query::Expr::Atom(ax_query::Atom::Property(filter)) = expr else { unreachable!() };
        let ax_query::PropertyFilter::Owner(anyone) = filter else { unreachable!() };
        assert!(anyone.holds("r", path.as_bytes()) || owners.is_empty(), "{owners:?}");
    }
}

/// A SCIP upload: the result does not depend on the size of its chunks, and can be queried.
pub fn scip(data: &[u8]) {
    let convert = |chunk_bytes| {
        let mut converter = Converter::new(Default::default(), Default::default());
        let mut parts = Vec::new();
        for chunk in data.chunks(chunk_bytes) {
            parts.extend(converter.push(chunk).ok()?);
        }
        let (upload, rest) = converter.finish().ok()?;
        parts.extend(rest);
        assert_eq!(parts.len(), table::num_parts(&upload) as usize);
        Some(parts)
    };
    ax_scip::project_root(data);
    let parts = convert(usize::MAX);
    assert_eq!(parts, convert(7));
    let text = "export f('é🚀', price, naïve);\r\n\nlet total = a.b;\n".repeat(4);
    for document in parts.iter().flatten().flat_map(|part| &part.documents) {
        let annotated = Annotated::new(document, &text, data.len().is_multiple_of(2));
        for span in annotated.spans(|_| true) {
            annotated.symbols_at(1, span.columns().start);
        }
        for symbol in &document.symbols {
            let id = SymbolId::new(&symbol.id);
            let _ = (id.is_same(&id), id.package_keys(), id.kind_and_container());
        }
    }
}

/// A date does not start after its end, and a formatted time is read as the same time.
pub fn date(data: &[u8]) {
    const NOW_MS: i64 = 1_774_944_000_000;
    let Ok(text) = std::str::from_utf8(data) else { return };
    let _ = ax_common::parse_duration(text);
    let (start, end) = (dates::parse_start(text, NOW_MS), dates::parse(text, NOW_MS));
    assert!(start.zip(end).is_none_or(|(start, end)| start <= end));
    for at_ms in start.into_iter().chain(end) {
        let _ = dates::format(at_ms);
        let _ = dates::count_back(at_ms, i64::MIN, dates::Interval::Year).nth(2);
        if let Ok(again) = time::parse(&time::format(at_ms)) {
            assert!(again.abs_diff(at_ms) < 1000, "{at_ms} became {again}");
        }
    }
}
