//! Parses and compares SCIP symbol strings.
//!
//! ```text
//! scip-typescript npm @acme/money 1.2.0 src/`format.ts`/Price#toString().
//! scheme          manager, name and version of the package, then the descriptors
//! ```
//!
//! Comparisons ignore the version, because a library's repository is usually ahead of its users.

use std::ops::Range;

/// The scheme of scip-typescript's symbols.
const TYPESCRIPT: &str = "scip-typescript";
/// Folders that hold either the sources of a TypeScript package or its compiled declarations.
const TYPESCRIPT_FOLDERS: [&str; 8] =
    ["src/", "dist/", "lib/", "build/", "out/", "types/", "esm/", "cjs/"];

/// A parsed symbol string.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SymbolId {
    text: String,
    /// The start of the package's name, of its version, and of the descriptors. `None` for a symbol
    /// that is valid only within its document.
    starts: Option<[usize; 3]>,
}

impl SymbolId {
    /// Parses a symbol. A malformed symbol is treated as local.
    pub fn new(text: &str) -> Self {
        let starts = || {
            let name = after_space(text, after_space(text, 0)?)?;
            let version = after_space(text, name)?;
            Some([name, version, after_space(text, version)?])
        };
        Self { text: text.to_owned(), starts: starts().filter(|_| !text.starts_with("local ")) }
    }

    /// Returns the key in the symbol table, or `None` for a local symbol. Symbols that are
    /// [the same](Self::is_same) have equal keys.
    pub fn key(&self) -> Option<u64> {
        self.starts.map(|_| hash(&[self.package(), &self.source_descriptors()]))
    }

    /// Checks whether two symbols name the same entity, in any version of their package.
    ///
    /// The users of a TypeScript package see `dist/format.d.ts` where its own index has
    /// `src/format.ts`, so a declaration file matches the source file of the same name. Two source
    /// files in different folders do not match.
    pub fn is_same(&self, other: &Self) -> bool {
        let is_declared = |symbol: &Self| symbol.descriptors().contains(".d.ts`/");
        let may_differ = self.scheme() != TYPESCRIPT || is_declared(self) || is_declared(other);
        self.package() == other.package()
            && (self.descriptors() == other.descriptors()
                || may_differ && self.source_descriptors() == other.source_descriptors())
    }

    /// Returns the name of the package. Without one, the symbol is not unique across projects.
    pub fn package_name(&self) -> Option<String> {
        let [name, version, _] = self.starts?;
        let name = &self.text[name..version - 1];
        (!matches!(name, "" | ".")).then(|| name.replace("  ", " "))
    }

    /// Returns the hashes of a named package: without its version, and with it.
    pub fn package_keys(&self) -> Option<[u64; 2]> {
        let [_, _, descriptors] = self.package_name().and(self.starts)?;
        Some([hash(&[self.package()]), hash(&[&self.text[..descriptors]])])
    }

    /// Returns the kind of the symbol as far as its string shows it, and the name of the type or
    /// function that contains it.
    pub fn kind_and_container(&self) -> (&'static str, Option<String>) {
        let descriptors = self.starts.map_or("", |_| self.descriptors());
        let mut parts = split_descriptors(descriptors);
        let last = parts.pop().map(|(_, suffix)| suffix);
        // rust-analyzer names the members of an `impl` block `impl#[Type][Trait]member`.
        let block = parts.iter().rposition(|(name, suffix)| {
            *suffix == '#'
                && self.scheme() == "rust-analyzer"
                && &descriptors[name.clone()] == "impl"
        });
        let parent = match block.and_then(|at| parts.get(at + 1)) {
            Some((name, _)) => Some((name.clone(), '#')),
            None => parts.pop().filter(|(_, suffix)| *suffix != '/'),
        };
        let is_member = parent.as_ref().is_some_and(|(_, suffix)| *suffix == '#');
        let kind = match last {
            Some('/') => "module",
            Some('#' | ']') => "type",
            Some('(') if is_member => "method",
            Some('(') => "function",
            Some('!') => "macro",
            Some('.') if is_member => "field",
            _ => "variable",
        };
        let name = |(name, _): (Range<usize>, char)| descriptors[name].trim_matches('`').to_owned();
        (kind, parent.map(name))
    }

    /// Returns the scheme, the package manager and the package's name.
    fn package(&self) -> &str {
        &self.text[..self.starts.map_or(0, |[_, version, _]| version)]
    }

    fn descriptors(&self) -> &str {
        &self.text[self.starts.map_or(0, |[_, _, descriptors]| descriptors)..]
    }

    fn scheme(&self) -> &str {
        self.package().split(' ').next().unwrap_or_default()
    }

    /// Returns the descriptors without the parts that differ between the index of a library and
    /// the indexes of its users.
    fn source_descriptors(&self) -> String {
        let mut rest = self.descriptors();
        match self.scheme() {
            TYPESCRIPT => {
                while let Some(end) = TYPESCRIPT_FOLDERS.iter().find_map(|it| rest.strip_prefix(it))
                {
                    rest = end;
                }
                rest.replacen(".d.ts`/", ".ts`/", 1).replacen(".tsx`/", ".ts`/", 1)
            }
            // The module in `src/money` is `src.money` in its own index, and is installed as
            // `money`. Only names with a dot are quoted.
            "scip-python" => rest.strip_prefix("`src.").unwrap_or(rest).replace('`', ""),
            // An interface's method is `Priced#Total.` where it is defined, but `Priced#Total().`
            // in other modules. Go does not allow a field and a method to have the same name.
            "scip-go" => rest.strip_suffix("().").map_or(rest.to_owned(), |it| format!("{it}.")),
            _ => rest.to_owned(),
        }
    }
}

/// Returns the position after the next separator. Two spaces are an escaped space.
fn after_space(text: &str, mut from: usize) -> Option<usize> {
    loop {
        from += text[from..].find(' ')? + 1;
        if !text[from..].starts_with(' ') {
            return Some(from);
        }
        from += 1;
    }
}

/// Returns the name and the suffix of each descriptor. The suffix of a method is `(`, and a
/// parameter's suffix is its closing bracket.
fn split_descriptors(text: &str) -> Vec<(Range<usize>, char)> {
    let (mut parts, mut start) = (Vec::new(), 0);
    let (mut is_quoted, mut is_in_method) = (false, false);
    for (at, character) in text.char_indices() {
        match character {
            '`' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            '.' if is_in_method => (is_in_method, start) = (false, at + 1),
            _ if is_in_method => {}
            '(' | '[' if at == start => start = at + 1,
            '/' | '#' | '.' | ':' | '!' | '(' | ')' | ']' => {
                parts.push((start..at, character));
                (is_in_method, start) = (character == '(', at + 1);
            }
            _ => {}
        }
    }
    parts
}

fn hash(parts: &[&str]) -> u64 {
    let mut hasher = blake3::Hasher::new();
    for part in parts {
        hasher.update(part.as_bytes());
    }
    let mut key = [0; 8];
    hasher.finalize_xof().fill(&mut key);
    u64::from_le_bytes(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn symbols_match_across_versions_and_declaration_files() {
        let typescript = |rest: &str| SymbolId::new(&format!("scip-typescript npm {rest}"));
        let source = typescript("money 2.0.0 src/`format.ts`/price().");
        for (other, is_same) in [
            ("money 1.0.0 src/`format.ts`/price().", true),
            ("money 1.0.0 dist/esm/`format.d.ts`/price().", true),
            ("money 2.0.0 lib/`format.ts`/price().", false),
            ("money 2.0.0 dist/`parse.d.ts`/price().", false),
            ("cash 2.0.0 src/`format.ts`/price().", false),
        ] {
            let other = typescript(other);
            assert_eq!(source.is_same(&other), is_same, "{other:?}");
            assert!(!is_same || source.key() == other.key(), "{other:?}");
        }
    }

    #[test]
    fn go_and_python_symbols_match_as_their_users_write_them() {
        for (scheme, defined, used, is_same) in [
            ("scip-go", "`a.org/b`/Priced#Total.", "`a.org/b`/Priced#Total().", true),
            ("scip-go", "`a.org/b`/Priced#Total.", "`a.org/b`/Cart#Total().", false),
            ("scip-python", "`src.money.price`/format().", "`money.price`/format().", true),
            ("scip-python", "`src.money`/format().", "money/format().", true),
            ("scip-python", "`tests.money`/format().", "money/format().", false),
            ("semanticdb", "a/Cart#total.", "a/Cart#total().", false),
        ] {
            let [defined, used] =
                [defined, used].map(|it| SymbolId::new(&format!("{scheme} m p 1 {it}")));
            assert_eq!(defined.is_same(&used), is_same, "{used:?}");
            assert_eq!(defined.key() == used.key(), is_same, "{used:?}");
        }
    }

    #[test]
    fn keys_are_part_of_the_stored_format() {
        let symbol = SymbolId::new("scip-go gomod acme v1 a/B#");
        let expected = blake3::hash(b"scip-go gomod acme a/B#");
        assert_eq!(symbol.key().unwrap().to_le_bytes(), expected.as_bytes()[..8]);
    }

    #[test]
    fn local_and_malformed_symbols_have_no_key() {
        for text in ["local 1", "local a b c d", "", "é", "a b c"] {
            let symbol = SymbolId::new(text);
            assert_eq!((symbol.key(), symbol.package_keys()), (None, None), "{text}");
            assert!(symbol.is_same(&symbol) && !symbol.is_same(&SymbolId::new("local 2")));
        }
        assert_eq!(SymbolId::new("cxx . . $ main().").package_keys(), None);
        assert_eq!(SymbolId::new("a b my  app 1 x.").package_name().unwrap(), "my app");
    }

    #[test]
    fn descriptors_give_the_kind_and_the_container() {
        for (descriptors, kind, container) in [
            ("src/`a.ts`/", "module", None),
            ("src/`a.ts`/price().", "function", None),
            ("a/Cart#add(+1).", "method", Some("Cart")),
            ("a/`Größe.x`#total.", "field", Some("Größe.x")),
            ("a/Cart#add().(item)", "variable", Some("add")),
            ("a/Cart#[T]", "type", Some("Cart")),
            ("a/impl#[Cart][Priced]total().", "method", Some("Cart")),
        ] {
            let symbol = SymbolId::new(&format!("rust-analyzer m p 1 {descriptors}"));
            let found = symbol.kind_and_container();
            assert_eq!((found.0, found.1.as_deref()), (kind, container), "{descriptors}");
        }
    }
}
