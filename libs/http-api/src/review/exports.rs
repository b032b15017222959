//! Lists the names that a file makes public without defining them: re-exports and Rust modules.

use super::definitions::Declared;
use ax_syntax::Kind;
use regex::Regex;
use std::sync::LazyLock;

/// The name of an export such as `pub use a::*`, which may provide any name.
pub(super) const WILDCARD: &str = "*";

/// The statements of Python, Rust and JavaScript. The one group that matches is a list of names.
static STATEMENTS: LazyLock<[Regex; 3]> = LazyLock::new(|| {
    [
        r"(?m)^[ \t]*from +\S+ +import *(?:\(([^)]*)\)|((?:\\\r?\n|.)*))",
        r"(?m)^[ \t]*pub (?:use ([^;]*)|mod (\w+))",
        r"(?m)^export *(?:type *)?(?:\{([^}]*)\}|(\*(?: as \w+)?))",
    ]
    .map(|it| Regex::new(it).expect("the regex is valid"))
});

pub(super) fn exports(path: &str, text: &str) -> Vec<Declared> {
    let language = ax_syntax::detect(path, text.as_bytes()).map_or("", |it| it.name);
    let (statement, comment) = match language {
        "Python" => (&STATEMENTS[0], "#"),
        "Rust" => (&STATEMENTS[1], "//"),
        "JavaScript" | "TypeScript" | "TSX" => (&STATEMENTS[2], "//"),
        _ => return Vec::new(),
    };
    let code: Vec<_> = text.lines().filter_map(|line| line.split(comment).next()).collect();
    let (code, mut all, mut line, mut counted) = (code.join("\n"), Vec::new(), 1, 0);
    for found in statement.captures_iter(&code) {
        let start = found.get_match().start();
        line += code[std::mem::replace(&mut counted, start)..start].matches('\n').count() as u32;
        let signature =
            format!("{:.200}", found[0].split_whitespace().collect::<Vec<_>>().join(" "));
        let items = found.iter().skip(1).flatten().flat_map(|list| list.as_str().split(','));
        all.extend(items.filter_map(exported_name).map(|name| Declared {
            name: name.to_owned(),
            container: None,
            kind: Kind::Module,
            language,
            path: path.to_owned(),
            lines: line..=line,
            column: 1,
            signature: signature.clone(),
        }));
    }
    all
}

/// Checks whether other repositories are meant to use an export. Python exports every import, but
/// by convention only a package's imports of its own modules are public.
pub(super) fn is_public(export: &Declared) -> bool {
    let source = export.signature.split([' ', '.']).nth(1).unwrap_or_default();
    let is_own = source.is_empty() || export.path.split('/').any(|folder| folder == source);
    export.name != WILDCARD
        && (export.language != "Python" || is_own && export.path.ends_with("__init__.py"))
}

/// Returns the last name of an item such as `a::{b as c`.
fn exported_name(item: &str) -> Option<&str> {
    let mut words = item.rsplit(|c: char| !c.is_alphanumeric() && !"_$*".contains(c));
    words.find(|it| !matches!(*it, "" | "self")).filter(|it| !matches!(*it, "_" | "default"))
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
            ("p/a.py", "from .b import c\n", ""),
            (
                "lib.rs",
                "pub mod a;\nmod x;\npub use x::{b::{self, C}, d as E, f::*};\npub(crate) use y;\n",
                "a b C E",
            ),
            (
                "index.ts",
                "export { a, default as B } from './a';\nexport * as c from './c';\n// export { x }\n",
                "a B c",
            ),
        ] {
            let names: Vec<_> =
                exports(path, text).into_iter().filter(is_public).map(|it| it.name).collect();
            assert_eq!(names.join(" "), expected);
        }
    }
}
