//! Lowers TypeScript types.

use super::{Builder, Node};
use crate::model::{Expr, ExprId, Kind, Space, UNKNOWN};

pub(super) fn lower(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "type_identifier" => b.name(node, Space::Type),
        "nested_type_identifier" => {
            let module = match node.field("module") {
                Some(name) if name.kind() == "identifier" => b.name(name, Space::Any),
                path => b.visit(path),
            };
            b.member(module, node.field("name"), Space::Type)
        }
        "predefined_type" => match b.text(node) {
            "string" => b.builtin("string", &[]),
            "number" | "boolean" | "bigint" | "symbol" => b.builtin("primitive", &[]),
            _ => UNKNOWN,
        },
        "generic_type" | "instantiation_expression" => {
            let base = b.visit(node.first());
            let arguments = b.visit_all(node.inside("type_arguments"));
            b.generic(base, arguments)
        }
        "union_type" | "intersection_type" => {
            // The grammar nests long unions to the left.
            let mut nested = vec![node];
            while let Some(left) = nested.last().and_then(|last| last.child(node.kind())) {
                nested.push(left);
            }
            let parts = nested.into_iter().rev().flat_map(Node::children);
            let mut parts: Vec<_> = parts.filter(|part| part.kind() != node.kind()).collect();
            // The other parts usually declare the omitted properties again.
            parts.sort_by_key(|part| b.text(*part).starts_with("Omit<"));
            let parts = b.visit_all(parts.into_iter());
            b.union(parts)
        }
        "type_annotation"
        | "opting_type_annotation"
        | "omitting_type_annotation"
        | "adding_type_annotation"
        | "parenthesized_type"
        | "readonly_type"
        | "optional_type"
        | "literal_type"
        | "type_query"
        | "type_predicate_annotation" => b.any_child(node, UNKNOWN),
        "type_predicate" => {
            b.visit(node.field("name"));
            b.visit(node.field("type"))
        }
        "array_type" => b.composite("Array", node),
        "tuple_type" => b.composite("tuple", node),
        "required_parameter" | "optional_parameter" => b.visit(node.field("type")),
        "lookup_type" => {
            let (of, index) = (b.visit(node.first()), b.visit(node.last()));
            b.add(Expr::Index(of, [index].into()))
        }
        "conditional_type" => b.scoped(None, |b| b.conditional(node, UNKNOWN)),
        "infer_type" => {
            // The name is visible in the whole conditional type, even from within a function type.
            let is_block = |scope: &usize| b.model.scopes[*scope].owner.is_none();
            let scope = b.model.outwards(b.scope).find(is_block).unwrap_or(b.scope);
            let id = b.within(scope, |b| b.define(node.first(), Kind::TypeParameter, node));
            b.def(id).supers = b.visit_all(node.children().skip(1));
            UNKNOWN
        }
        "object_type" => {
            let id = b.define(None, Kind::Interface, node);
            b.scoped(Some(id), |b| b.walk(node));
            b.add(Expr::Def(id))
        }
        "index_type_query" => {
            b.walk(node);
            b.builtin("keyof", &[])
        }
        "index_signature" => index_signature(b, node),
        _ => b.walk(node),
    }
}

/// Lowers `[key: string]: T` as the supertype `Record`, and `[K in keyof T]: U` as the supertype `T`.
fn index_signature(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let owner = b.current_type();
    b.scoped(None, |b| {
        let mut base = UNKNOWN;
        b.visit(node.field("index_type"));
        if let Some(clause) = node.child("mapped_type_clause") {
            b.define(clause.field("name"), Kind::TypeParameter, clause);
            b.visit(clause.field("alias"));
            match clause.field("type") {
                Some(keys) if keys.kind() == "index_type_query" => base = b.visit(keys.first()),
                keys => _ = b.visit(keys),
            }
        }
        let value = b.visit(node.field("type"));
        if base == UNKNOWN {
            base = b.builtin("Record", &[UNKNOWN, value]);
        }
        if let Some(owner) = owner {
            b.def(owner).supers.push(base);
        }
    });
    UNKNOWN
}
