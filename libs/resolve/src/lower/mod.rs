//! Lowers the syntax tree of each language to a [`Model`].
//!
//! A language has one function that visits a node, records its definitions and uses in the
//! [`Builder`], and returns an expression for its value. The function also receives the type that
//! the context expects, from which lambdas and structure literals take theirs.

mod bodies;
mod builder;
mod c;
mod go;
mod java;
mod other;
mod python;
mod rust;
mod script;
mod tree;

use std::time::Duration;

use ax_syntax::{Budget, Language, NameResolution, find_language, quarantine, syntax_tree};

use crate::model::{Dialect, Model};
pub(crate) use bodies::Bodies;
use builder::{Builder, Lower};
use tree::{Node, Tree};

/// Larger files are almost always generated, and would take too long.
const MAX_BYTES: usize = 2 << 20;

/// Parses a text. Returns `None` if the language has no grammar, or if parsing exceeds its limits.
pub(crate) fn model(
    language: &'static Language,
    text: &[u8],
    bodies: Bodies,
    timeout: Duration,
) -> Option<Model> {
    if text.len() > MAX_BYTES {
        return None;
    }
    quarantine::guard(text, || parse_and_lower(language, text, bodies, timeout)).ok()?
}

fn parse_and_lower(
    language: &'static Language,
    text: &[u8],
    bodies: Bodies,
    timeout: Duration,
) -> Option<Model> {
    let text = String::from_utf8_lossy(text).into_owned();
    let budget = Budget { max_bytes: MAX_BYTES, timeout };
    let (dialect, lower) = rules(language, &text);
    let stripped = dialect.is_c_family().then(|| c::Stripped::new(&text, dialect, bodies));
    let grammar = match dialect {
        Dialect::Cpp => find_language("C++")?,
        _ => language,
    };
    let repaired = matches!(language.name, "TypeScript" | "TSX").then(|| script::repaired(&text));
    let parsed = stripped.as_ref().map(|stripped| &stripped.text[..]).or(repaired.as_deref());
    let parsed = parsed.unwrap_or(text.as_bytes());
    let tree = syntax_tree(grammar, parsed, &budget).ok()??;

    let mut builder = Builder::new(Model::new(language, dialect), &text, lower, budget);
    builder.visit(Tree::new(&tree, 0).root());
    if let Some(stripped) = stripped {
        stripped.record(&mut builder);
    }
    let mut model = builder.finish()?;
    model.index(text);
    Some(model)
}

fn rules(language: &Language, text: &str) -> (Dialect, Lower) {
    match language.name_resolution {
        NameResolution::C if !c::has_cpp_syntax(text) => (Dialect::C, c::lower),
        NameResolution::C | NameResolution::Cpp => (Dialect::Cpp, c::lower),
        NameResolution::Go => (Dialect::Go, go::lower),
        NameResolution::Java => (Dialect::Java, java::lower),
        NameResolution::Python => (Dialect::Python, python::lower),
        NameResolution::Rust => (Dialect::Rust, rust::lower),
        NameResolution::Script => (Dialect::Script, script::lower),
        NameResolution::ByName | NameResolution::Scopes | NameResolution::DeclaredTypes(_) => {
            (Dialect::Other, other::lower)
        }
    }
}
