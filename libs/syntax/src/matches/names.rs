//! Reads names from syntax nodes. Patterns and literals nest to any depth, which a query cannot express.

use std::ops::Range;

use tree_sitter::Node;

use crate::Kind;
use crate::nest::Found;

/// An object with more keys than this is data, such as a table of translations, and defines nothing.
const MAX_KEYS: usize = 1000;

/// Returns the range of a name without its quotes, escape or symbol syntax.
pub(super) fn bare(node: Node<'_>, text: &[u8]) -> Range<usize> {
    let Range { start, end } = node.byte_range();
    let name = text.get(start..end).unwrap_or_default().trim_ascii_end();
    let (before, after) = match name {
        [b'`', _, .., b'`'] | [b'\'', _, .., b'\''] | [b'"', _, .., b'"'] => (1, 1),
        [b'@', b'"', _, .., b'"'] => (2, 1),
        [b'r', b'#', _, ..] => (2, 0),
        [b'@', _, ..] if node.kind() == "identifier" => (1, 0),
        [b':', _, ..] if matches!(node.kind(), "simple_symbol" | "atom") => (1, 0),
        [_, .., b':'] if node.kind() == "keyword" => (0, 1),
        // The shell's `alias name=value`.
        _ if node.kind() == "word" => {
            (0, name.len() - name.split(|c| *c == b'=').next().map_or(0, <[u8]>::len))
        }
        _ => (0, 0),
    };
    start + before..start + name.len() - after
}

/// Returns a definition for each name that a pattern binds, such as `a` and `c` in `{ a, b: [c] }`.
pub(super) fn bound(pattern: Node<'_>, kind: Kind, whole: Node<'_>, text: &[u8]) -> Vec<Found> {
    if pattern.kind() == "object_pattern" && is_import(whole, text) {
        return Vec::new();
    }
    let (mut pending, mut found) = (vec![pattern], Vec::new());
    while let Some(node) = pending.pop() {
        match node.kind() {
            "identifier"
            | "simple_identifier"
            | "variable_name"
            | "name"
            | "atom"
            | "keyword"
            | "property_identifier"
            | "shorthand_property_identifier_pattern" => {
                found.push(Found::new(kind, bare(node, text), whole.byte_range()));
            }
            "pattern" | "pattern_list" | "tuple_pattern" | "list_pattern"
            | "list_splat_pattern" | "object_pattern" | "array_pattern" | "rest_pattern"
            | "identifiers" | "variable_list" | "list" | "keywords" => {
                pending.extend(node.named_children(&mut node.walk()));
            }
            "pair" => pending.extend(node.child_by_field_name("key")),
            "pair_pattern" => pending.extend(node.child_by_field_name("value")),
            "assignment_pattern" | "object_assignment_pattern" => {
                pending.extend(node.child_by_field_name("left"));
            }
            _ => {}
        }
    }
    // Within a pattern, `_` discards a value. On its own it is a name, as for gettext.
    let is_discarded = |name: &[u8]| name.is_empty() || (name == b"_" && pattern.child_count() > 0);
    found.retain(|one| text.get(one.name.clone()).is_some_and(|name| !is_discarded(name)));
    found
}

/// Checks for `const { a } = require("b")`, whose names are defined in another file.
fn is_import(declaration: Node<'_>, text: &[u8]) -> bool {
    let value = declaration.child_by_field_name("value");
    value
        .and_then(|value| text.get(value.byte_range()))
        .is_some_and(|value| value.starts_with(b"require("))
}

/// Returns a definition for each member of an object literal or object type, and of those in it.
pub(super) fn keys(object: Node<'_>, text: &[u8]) -> Vec<Found> {
    let (mut pending, mut found) = (vec![object], Vec::new());
    while let Some(node) = pending.pop() {
        let (kind, key, value) = match node.kind() {
            "pair" => (Kind::Field, "key", "value"),
            "property_signature" => (Kind::Field, "name", "type"),
            "method_signature" => (Kind::Method, "name", "body"),
            "object" | "object_type" | "type_annotation" | "union_type" | "intersection_type"
            | "parenthesized_type" | "generic_type" | "type_arguments" | "array_type" => {
                pending.extend(node.named_children(&mut node.walk()));
                continue;
            }
            _ => continue,
        };
        let is_name = |key: &Node<'_>| matches!(key.kind(), "property_identifier" | "string");
        let name = node.child_by_field_name(key).filter(is_name).map(|key| bare(key, text));
        found.extend(name.map(|name| Found::new(kind, name, node.byte_range())));
        if found.len() > MAX_KEYS {
            return Vec::new();
        }
        pending.extend(node.child_by_field_name(value));
    }
    found
}
