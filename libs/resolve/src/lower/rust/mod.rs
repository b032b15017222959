//! Lowers Rust expressions, types and patterns.

mod attributes;
mod items;
mod macros;

use super::{Builder, Node, builder::or};
use crate::model::{Arity, Expr, ExprId, Kind, Space, UNKNOWN};

pub(super) fn lower(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    match node.kind() {
        "identifier" | "self" | "scoped_identifier" => path(b, node, Space::Value),
        "field_expression" => field(b, node, Space::Field),
        "call_expression" => {
            let callee = node.field("function").map_or(UNKNOWN, |callee| self::callee(b, callee));
            let call = b.call(callee, node.inside("arguments"));
            match b.text(node.field("function")) {
                "Vec::new" | "Vec::with_capacity" => b.builtin("Vec", &[UNKNOWN]),
                name if name == "Default::default" || name.ends_with(".into") => or(expected, call),
                _ => call,
            }
        }
        "generic_function" => callee(b, node),
        "struct_expression" => structure(b, node),
        "try_expression" | "await_expression" => {
            let of = b.visit(node.first());
            // An `async fn` is treated as if it returned its result directly.
            if node.has("?") { b.derive(of, Expr::Unwrap) } else { of }
        }
        "unary_expression" if node.has("*") => {
            let of = b.visit(node.first());
            b.derive(of, Expr::Deref)
        }
        "index_expression" => {
            let (of, index) = (b.visit(node.first()), b.visit(node.last()));
            let is_slice = node.last().is_some_and(|index| index.kind() == "range_expression");
            if is_slice { of } else { b.add(Expr::Index(of, [index].into())) }
        }
        "reference_expression"
        | "parenthesized_expression"
        | "unsafe_block"
        | "async_block"
        | "else_clause"
        | "unary_expression" => b.any_child(node, expected),
        "binary_expression" => b.visit_all(node.children()).first().copied().unwrap_or(UNKNOWN),
        "type_cast_expression" => {
            b.visit(node.field("value"));
            b.visit(node.field("type"))
        }
        "tuple_expression" | "tuple_type" => b.composite("tuple", node),
        "array_expression" | "array_type" | "range_expression" => {
            let element = b.visit_all(node.children()).first().copied().unwrap_or(UNKNOWN);
            b.builtin("slice", &[element])
        }
        "string_literal" | "raw_string_literal" => b.builtin("str", &[]),
        "integer_literal" | "float_literal" | "char_literal" | "boolean_literal" => {
            b.builtin("primitive", &[])
        }
        "closure_expression" => closure(b, node, expected),
        "macro_invocation" => macros::invocation(b, node),
        _ => control_flow(b, node, expected),
    }
}

fn control_flow(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    match node.kind() {
        "block" => b.scoped(None, |b| {
            let values = node.children().map(|child| b.expect(child, expected));
            values.last().unwrap_or(UNKNOWN)
        }),
        "expression_statement" => b.expect(node.first(), expected),
        "if_expression" => {
            let first = b.scoped(None, |b| {
                b.visit(node.field("condition"));
                b.expect(node.field("consequence"), expected)
            });
            let second = b.expect(node.field("alternative"), expected);
            b.union([first, second])
        }
        "match_expression" => {
            let subject = b.visit(node.field("value"));
            let arms = node.inside("body").map(|arm| {
                b.scoped(None, |b| {
                    bind(b, arm.field("pattern"), subject, 0);
                    b.expect(arm.field("value"), expected)
                })
            });
            let values: Vec<_> = arms.collect();
            b.union(values.into_iter().filter(|value| *value != UNKNOWN).take(3))
        }
        "let_declaration" | "let_condition" => {
            let declared = b.visit(node.field("type"));
            let value = b.expect(node.field("value"), declared);
            let mut parts = node.field("type").into_iter().flat_map(Node::descendants);
            let is_partial = parts.any(|part| b.text(part) == "_");
            b.visit(node.field("alternative"));
            let value = if is_partial { or(value, declared) } else { or(declared, value) };
            bind(b, node.field("pattern"), value, node.span().end);
            UNKNOWN
        }
        "for_expression" => {
            let collection = b.visit(node.field("value"));
            let element = b.derive(collection, Expr::Element);
            b.scoped(None, |b| {
                bind(b, node.field("pattern"), element, 0);
                b.visit(node.field("body"));
            });
            UNKNOWN
        }
        "while_expression" => b.block(node),
        "return_expression" => b.returned(node.first()),
        "label" | "lifetime" | "visibility_modifier" => UNKNOWN,
        _ => type_or_item(b, node),
    }
}

fn type_or_item(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "type_identifier" | "scoped_type_identifier" | "primitive_type" => {
            path(b, node, Space::Type)
        }
        "generic_type" | "generic_type_with_turbofish" => {
            let base = node.field("type").map_or(UNKNOWN, |base| path(b, base, Space::Type));
            with_arguments(b, base, node)
        }
        "reference_type" | "pointer_type" | "type_binding" | "higher_ranked_trait_bound" => {
            b.visit(node.field("type"))
        }
        "abstract_type" | "dynamic_type" | "bounded_type" | "bracketed_type" | "qualified_type"
        | "trait_bounds" => b.any_child(node, UNKNOWN),
        "function_type" => {
            b.visit(node.field("trait"));
            let id = b.define(None, Kind::Function, node);
            b.function(id, UNKNOWN, |b| {
                for parameter in node.inside("parameters") {
                    let declared = b.visit(parameter.field("type").unwrap_or(parameter));
                    b.parameter(None, parameter, declared, Arity::One);
                }
                let result = b.visit(node.field("return_type"));
                b.declare_result(result);
            })
        }
        _ => items::lower(b, node),
    }
}

/// Lowers a path whose last name is looked up in `space`.
fn path(b: &mut Builder<'_>, node: Node<'_>, space: Space) -> ExprId {
    match (node.kind(), b.text(node)) {
        ("scoped_identifier" | "scoped_type_identifier", _) => {
            let of = node.field("path").map(|prefix| path(b, prefix, Space::Type));
            let of = of.unwrap_or_else(|| b.module("::"));
            match node.field("name") {
                Some(name) if name.kind() == "super" => b.module(b.text(node)),
                name => b.member(of, name, space),
            }
        }
        ("self", _) if space == Space::Value => b.name(node, space),
        ("self" | "crate" | "super", keyword) => b.module(keyword),
        (_, "Self") => {
            let this = b.add(Expr::This(b.scope));
            b.model.uses.push((node.span(), this));
            this
        }
        (_, "_") => UNKNOWN,
        ("identifier" | "type_identifier" | "primitive_type", _) => b.name(node, space),
        _ => b.visit(node),
    }
}

fn with_arguments(b: &mut Builder<'_>, base: ExprId, node: Node<'_>) -> ExprId {
    let types = node.inside("type_arguments").filter(|argument| argument.kind() != "lifetime");
    for binding in
        node.inside("type_arguments").filter(|argument| argument.kind() == "type_binding")
    {
        b.member(base, binding.field("name"), Space::Type);
    }
    let arguments = b.visit_all(types);
    b.generic(base, arguments)
}

fn callee(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "field_expression" => field(b, node, Space::Method),
        "generic_function" => {
            let base = node.field("function").map_or(UNKNOWN, |base| callee(b, base));
            with_arguments(b, base, node)
        }
        _ => b.visit(node),
    }
}

fn field(b: &mut Builder<'_>, node: Node<'_>, space: Space) -> ExprId {
    let of = b.visit(node.field("value"));
    match b.text(node.field("field")).parse() {
        Ok(index) => b.derive(of, |of| Expr::Nth(of, index)),
        Err(_) => b.member(of, node.field("field"), space),
    }
}

fn structure(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let declared = b.visit(node.field("name"));
    for initializer in node.inside("body") {
        match initializer.kind() {
            "field_initializer" => {
                let field = b.member(declared, initializer.field("field"), Space::Field);
                b.expect(initializer.field("value"), field);
            }
            "shorthand_field_initializer" => {
                b.walk(initializer);
                b.member(declared, initializer.last(), Space::Field);
            }
            _ => _ = b.any_child(initializer, declared),
        }
    }
    declared
}

fn closure(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    let id = b.define(None, Kind::Function, node);
    b.function(id, expected, |b| {
        let tokens = node.field("parameters").into_iter().flat_map(Node::tokens);
        for child in tokens.filter(|token| !matches!(token.kind(), "|" | ",")) {
            let implied = b.expected_parameter(expected);
            parameter(b, child, implied);
        }
        let result = b.visit(node.field("return_type"));
        b.declare_result(result);
        b.returned(node.field("body"));
    })
}

fn parameter(b: &mut Builder<'_>, node: Node<'_>, implied: ExprId) {
    let (pattern, value) = match node.kind() {
        "parameter" => (node.field("pattern"), b.visit(node.field("type"))),
        _ => (Some(node), implied),
    };
    let name = pattern.filter(|pattern| pattern.kind() == "identifier");
    b.parameter(name, node, value, Arity::One);
    bind(b, pattern.filter(|_| name.is_none()), value, 0);
}

/// Defines the names in a pattern that matches `value`.
fn bind(b: &mut Builder<'_>, pattern: Option<Node<'_>>, value: ExprId, visible_from: u32) {
    let Some(pattern) = pattern else { return };
    match pattern.kind() {
        "identifier" | "shorthand_field_identifier"
            if !b.text(pattern).starts_with(char::is_uppercase) =>
        {
            let id = b.bind(pattern, Kind::Variable, pattern, value);
            b.def(id).visible_from = visible_from;
        }
        "tuple_pattern" | "tuple_struct_pattern" => {
            let constructor = pattern.field("type").map(|constructor| b.visit(constructor));
            let parts = pattern.tokens().filter(|part| part.role() != "type");
            for (index, part) in parts.filter(|p| !matches!(p.kind(), "(" | ")" | ",")).enumerate()
            {
                let part_value = b.add(match constructor {
                    Some(pattern) => Expr::Payload { of: value, pattern, index },
                    None => Expr::Nth(value, index),
                });
                bind(b, Some(part), part_value, visible_from);
            }
        }
        "struct_pattern" => {
            let declared = b.visit(pattern.field("type"));
            for part in pattern.children().filter(|part| part.kind() == "field_pattern") {
                let field = b.member(declared, part.field("name"), Space::Field);
                bind(b, part.field("pattern").or(part.field("name")), field, visible_from);
            }
        }
        "slice_pattern" => {
            let element = b.derive(value, Expr::Element);
            pattern.children().for_each(|part| bind(b, Some(part), element, visible_from));
        }
        "match_pattern" | "or_pattern" | "ref_pattern" | "mut_pattern" | "reference_pattern"
        | "captured_pattern" => {
            pattern.children().for_each(|part| bind_or_guard(b, part, value, visible_from));
        }
        _ => _ = b.visit(pattern),
    }
}

fn bind_or_guard(b: &mut Builder<'_>, part: Node<'_>, value: ExprId, visible_from: u32) {
    if part.role() == "condition" {
        b.visit(part);
    } else {
        bind(b, Some(part), value, visible_from);
    }
}
