//! Lists the names that a file makes public without defining them: re-exports and Rust modules.

use super::definitions::Declared;
use ax_syntax::{Budget, Kind, OutlineError};
use regex::Regex;
use std::{ops::Range, sync::LazyLock};

/// The name of an export such as `pub use a::*`, which may provide any name.
pub(super) const WILDCARD: &str = "*";

/// The statements of Python, Rust and JavaScript. The one group that matches is a list of names.
static STATEMENTS: LazyLock<[Regex; 3]> = LazyLock::new(|| {
    [
        r"(?m)^[ \t]*from +\S+ +import *(?:\(([^)]*)\)|((?:\\\r?\n|.)*))",
        r"(?m)^[ \t]*pub (?:use ([^;]*)|mod (\w+))",
        concat!(
            r"(?m)^(?:export *(?:type *)?(?:\{([^}]*)\}|(\*(?: as \w+)?)[^;\n]*)",
            r"|module\.exports *= *\{([^{}()\[\]]*)\}|module\.exports *(=)",
            r"|(?:module\.)?exports\.([\w$]+) *=)",
        ),
    ]
    .map(|pattern| Regex::new(pattern).expect("the regex is valid"))
});

pub(super) fn exports(path: &str, text: &str) -> Result<Vec<Declared>, OutlineError> {
    let Some(language) = ax_syntax::detect(path, text.as_bytes()) else { return Ok(Vec::new()) };
    let statement = match language.name {
        "Python" => &STATEMENTS[0],
        "Rust" => &STATEMENTS[1],
        "JavaScript" | "TypeScript" | "TSX" => &STATEMENTS[2],
        _ => return Ok(Vec::new()),
    };
    let outline =
        ax_syntax::outline(language, text.as_bytes(), &Budget::default())?.unwrap_or_default();
    let (code, mut all, mut line, mut counted) = (blanked(text, &outline.prose), Vec::new(), 1, 0);
    let (mut definitions, mut enclosing) = (outline.definitions.iter().peekable(), Vec::new());
    for found in statement.captures_iter(&code) {
        let Range { start, end } = found.get_match().range();
        line += code[std::mem::replace(&mut counted, start)..start].matches('\n').count() as u32;
        enclosing.extend(std::iter::from_fn(|| {
            definitions.next_if(|definition| definition.start < start)
        }));
        enclosing.retain(|definition| definition.whole_end > start);
        if enclosing.iter().any(|definition| definition.kind != Kind::Module) {
            continue;
        }
        let words: Vec<_> = text.get(start..end).unwrap_or_default().split_whitespace().collect();
        let signature = format!("{:.200}", words.join(" "));
        let items = found.iter().skip(1).flatten().flat_map(|list| list.as_str().split(','));
        all.extend(items.filter_map(exported_name).map(|name| Declared {
            name: name.to_owned(),
            container: enclosing.last().map(|definition| definition.name.clone()),
            kind: Kind::Module,
            language: language.name,
            path: path.to_owned(),
            lines: line..=line,
            column: 1,
            signature: signature.clone(),
        }));
    }
    Ok(all)
}

/// Replaces comments and strings with spaces, which keeps all offsets and line numbers.
fn blanked(text: &str, prose: &[Range<usize>]) -> String {
    let mut bytes = text.as_bytes().to_vec();
    for range in prose {
        bytes[range.clone()]
            .iter_mut()
            .filter(|byte| **byte != b'\n')
            .for_each(|byte| *byte = b' ');
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Checks whether other repositories are meant to use an export. Python exports every import, but
/// by convention only a package's imports of its own modules are public.
pub(super) fn is_public(export: &Declared) -> bool {
    let source = export.signature.split([' ', '.']).nth(1).unwrap_or_default();
    let is_own = source.is_empty() || export.path.split('/').any(|folder| folder == source);
    export.language != "Python" || is_own && export.path.ends_with("__init__.py")
}

/// Returns the last name of an item such as `a::{b as c`.
fn exported_name(item: &str) -> Option<&str> {
    if item == "=" {
        return Some(WILDCARD); // `module.exports` is something other than a plain list
    }
    // In a CommonJS object, the name is the key.
    let item = item.split_once(':').filter(|_| !item.contains("::")).map_or(item, |(key, _)| key);
    let mut words = item.rsplit(|c: char| !c.is_alphanumeric() && !"_$*".contains(c));
    words
        .find(|word| !matches!(*word, "" | "self"))
        .filter(|word| !matches!(*word, "_" | "default"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn public_names_are_listed_under_their_aliases() {
        for (path, text, expected) in [
            (
                "p/__init__.py",
                "from os import x\r\nfrom .a import (b,  # (y)\r\n  c as d)\r\nfrom p.e import f\r\n",
                "b d f",
            ),
            ("p/__init__.py", "'''\nfrom p import a\n'''\ndef f():\n    from .b import c\n", ""),
            (
                "lib.rs",
                "/*\npub use a::b;\n*/\npub mod prelude {\n    pub use a::c;\n}\n",
                "prelude prelude.c",
            ),
            ("p/a.py", "from .b import c\n", ""),
            (
                "lib.rs",
                "pub mod a;\nmod x;\npub use x::{b::{self, C}, d as E, f::*};\npub(crate) use y;\n",
                "a b C E *",
            ),
            (
                "index.ts",
                "export { a, default as B } from './a';\nexport * as c from './c';\n// export { x }\n",
                "a B c",
            ),
            ("index.js", "module.exports = { a, b: x.y,\n  c };\nexports.d = z;\n", "a b c d"),
            ("index.js", "module.exports = { a() { return 1 } };\n", "*"),
        ] {
            let names: Vec<_> = exports(path, text)
                .unwrap()
                .into_iter()
                .filter(is_public)
                .map(|export| export.full_name())
                .collect();
            assert_eq!(names.join(" "), expected);
        }
    }
}
