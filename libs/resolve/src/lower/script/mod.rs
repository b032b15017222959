//! Lowers JavaScript and TypeScript expressions and statements.

mod declarations;
mod modules;
mod narrowing;
mod repair;
mod types;

use super::{Builder, Node, builder::or};
use crate::model::{DefId, Expr, ExprId, Kind, ScopeId, Space, Span, UNKNOWN};

pub(super) use repair::repaired;

pub(super) fn lower(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    match node.kind() {
        "identifier" => b.name(node, Space::Value),
        "this" | "this_type" => b.add(Expr::This(b.scope)),
        "super" => b.add(Expr::Super(b.scope)),
        "member_expression" | "nested_identifier" => {
            b.access(node, "object", "property", Space::Value)
        }
        "subscript_expression" => {
            let (of, index) = (b.visit(node.field("object")), b.visit(node.field("index")));
            b.add(Expr::Index(of, [index].into()))
        }
        "call_expression" | "new_expression" => call(b, node),
        "await_expression" => {
            let of = b.visit(node.first());
            b.derive(of, Expr::Unwrap)
        }
        "parenthesized_expression" | "non_null_expression" | "jsx_expression" => {
            b.any_child(node, expected)
        }
        "as_expression" | "satisfies_expression" | "type_assertion" => cast(b, node, expected),
        "ternary_expression" => {
            narrowing::branches(b, node);
            b.conditional(node, expected)
        }
        "binary_expression" => binary(b, node, expected),
        "assignment_expression" => assignment(b, node),
        "string" => b.add(Expr::Literal(unquoted(node))),
        "template_string" => {
            b.walk(node);
            b.builtin("string", &[])
        }
        "number" | "true" | "false" => b.add(Expr::Literal(node.span())),
        "regex" => b.builtin("RegExp", &[]),
        "array" => {
            let element = b.derive(expected, Expr::Element);
            let element = b.any_child(node, element);
            b.builtin("Array", &[element])
        }
        "spread_element" => {
            let of = b.visit(node.first());
            b.derive(of, Expr::Element)
        }
        "object" => object(b, node, expected),
        "arrow_function" | "function_expression" | "generator_function" => {
            b.scoped(None, |b| declarations::function(b, node, expected))
        }
        "class" => b.scoped(None, |b| declarations::class(b, node)),
        "jsx_opening_element" | "jsx_self_closing_element" | "jsx_closing_element" => {
            element(b, node)
        }
        _ => statement(b, node),
    }
}

fn statement(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "return_statement" => b.returned(node.first()),
        "if_statement" => {
            narrowing::branches(b, node);
            b.walk(node)
        }
        "switch_statement" => {
            b.visit(node.field("value"));
            b.scoped(None, |b| narrowing::cases(b, node))
        }
        "for_in_statement" => b.scoped(None, |b| {
            let collection = b.visit(node.field("right"));
            let element =
                if node.has("of") { b.derive(collection, Expr::Element) } else { UNKNOWN };
            if node.field("kind").is_some() {
                bind(b, node.field("left"), Kind::Variable, element);
            } else {
                b.visit(node.field("left"));
            }
            b.visit(node.field("body"))
        }),
        "catch_clause" => b.scoped(None, |b| {
            bind(b, node.field("parameter"), Kind::Variable, UNKNOWN);
            b.visit(node.field("body"))
        }),
        "statement_block" | "for_statement" => b.block(node),
        "import_statement" => modules::import(b, node),
        "export_statement" => modules::export(b, node),
        _ => declarations::lower(b, node),
    }
}

/// Returns the span of a name or a string, without quotes.
fn unquoted(node: Node<'_>) -> Span {
    let Span { start, end } = node.span();
    let is_quoted = node.kind() == "string" && end >= start + 2;
    if is_quoted { Span { start: start + 1, end: end - 1 } } else { node.span() }
}

/// Defines a member, whose name may be quoted or computed.
fn define_member(
    b: &mut Builder<'_>,
    name: Option<Node<'_>>,
    kind: Kind,
    whole: Node<'_>,
) -> DefId {
    if name.is_some_and(|name| name.kind() == "computed_property_name") {
        b.visit(name);
        let id = b.define(None, kind, whole);
        b.def(id).name = b.text(name).into();
        return id;
    }
    let id = b.define(name, kind, whole);
    if let Some(span) = name.map(unquoted) {
        (b.def(id).name, b.def(id).span) = (span.of(b.source).into(), span);
    }
    id
}

fn call(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let callee = b.visit(node.field("function").or(node.field("constructor")));
    if let Some(module) = modules::required(b, node) {
        return module;
    }
    let types = b.visit_all(node.inside("type_arguments"));
    let callee = b.generic(callee, types);
    b.call(callee, node.inside("arguments"))
}

fn cast(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    let (value, declared) = match node.child("type_arguments") {
        Some(list) => (node.last(), list.first()),
        None => (node.first(), node.children().nth(1)),
    };
    let Some(declared) = declared else { return b.expect(value, expected) };
    let declared = b.visit(declared);
    let value = b.expect(value, declared);
    if node.kind() == "satisfies_expression" { value } else { declared }
}

fn binary(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    let operator = b.text(node.field("operator"));
    if let (Some(right), "&&" | "||") = (node.field("right"), operator) {
        narrowing::condition(b, node.field("left"), right.span(), operator == "&&");
    }
    let (left, right) =
        (b.expect(node.field("left"), expected), b.expect(node.field("right"), expected));
    match operator {
        "||" | "??" => b.union([left, right]),
        "&&" => right,
        _ => b.builtin("primitive", &[]),
    }
}

fn assignment(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let (Some(left), right) = (node.field("left"), node.field("right")) else { return UNKNOWN };
    if let Some(value) = modules::assigned_export(b, node) {
        return value;
    }
    let target = b.visit(left);
    let (object, property) = (left.field("object"), left.field("property"));
    let is_function = right.is_some_and(|right| right.kind().contains("function"));
    let owner = object.filter(|object| b.text(*object).ends_with(".prototype") || is_function);
    if let (Some(owner), &Expr::Member(of, _)) = (owner, &b.model.exprs[target])
        && b.text(owner) != "this"
    {
        // `Shape.prototype.area = function () {}` adds a member to `Shape`.
        let (block, outer) = (b.bind(None, Kind::Impl, node, of), b.scope);
        return b.scoped(Some(block), |b| assigned_member(b, property, node, target, outer));
    }
    if object.is_some_and(|object| object.kind() == "this") {
        let value = b.expect(right, target);
        let owner = b.enclosing_type().or(b.current_function());
        let is_declared = b.model.language.name != "JavaScript";
        if let Some(body) = owner.and_then(|owner| b.def(owner).body).filter(|_| !is_declared) {
            let id = b.within(body, |b| b.bind(property, Kind::Field, node, value));
            b.def(id).is_inferred = true;
        }
        return value;
    }
    let value = b.expect(right, target);
    if left.kind() == "identifier" && value != UNKNOWN {
        // A variable that is declared without a type takes the type of its first assignment.
        let name = b.text(left);
        let declared = b.model.defs.iter_mut().rev().take(64).find(|def| &*def.name == name);
        if let Some(def) = declared.filter(|def| def.kind == Kind::Variable && def.value == UNKNOWN)
        {
            def.value = value;
        }
    }
    value
}

fn assigned_member(
    b: &mut Builder<'_>,
    name: Option<Node<'_>>,
    node: Node<'_>,
    target: ExprId,
    outer: ScopeId,
) -> ExprId {
    let id = b.define(name, Kind::Field, node);
    b.def(id).is_inferred = true;
    // An arrow function keeps the `this` of the code around it.
    let value = node.field("right");
    let is_arrow = value.is_some_and(|value| value.kind() == "arrow_function");
    let scope = if is_arrow { outer } else { b.scope };
    b.def(id).value = b.within(scope, |b| b.expect(value, target));
    b.def(id).value
}

/// Lowers an object literal. Each key defines a member, and also refers to the member of the
/// expected type.
fn object(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    let id = b.define(None, Kind::Struct, node);
    let outer = b.scope;
    let expected = narrowing::by_literal_keys(b, node, expected);
    b.scoped(Some(id), |b| {
        for child in node.children() {
            let key = child.field("key").or(child.field("name")).unwrap_or(child);
            let mut member = UNKNOWN;
            if child.kind() == "shorthand_property_identifier" {
                member = b.name(child, Space::Value);
            }
            let declared = match key.kind() {
                "spread_element" | "computed_property_name" => UNKNOWN,
                _ if expected == UNKNOWN => UNKNOWN,
                _ => b.refer(Some(expected), unquoted(key), Space::Field),
            };
            match child.kind() {
                "spread_element" => {
                    let spread = b.within(outer, |b| b.expect(child.first(), expected));
                    b.def(id).supers.insert(0, spread);
                }
                "method_definition" => _ = declarations::function(b, child, declared),
                _ => {
                    let value = b.within(outer, |b| b.expect(child.field("value"), declared));
                    let field = define_member(b, Some(key), Kind::Field, child);
                    b.def(field).value = or(member, value);
                }
            }
        }
    });
    b.add(Expr::Def(id))
}

fn element(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let component = match node.field("name") {
        Some(tag) if tag.kind() == "identifier" && b.text(tag).starts_with(char::is_lowercase) => {
            let html = b.builtin("HTML", &[]);
            b.model.uses.push((tag.span(), html));
            html
        }
        name => b.visit(name),
    };
    let properties = b.derive(component, |component| Expr::Parameter(component, 0));
    for attribute in node.fields("attribute") {
        if attribute.kind() == "jsx_attribute" {
            let declared = b.member(properties, attribute.first(), Space::Field);
            b.expect(attribute.children().nth(1), declared);
        } else {
            b.visit(attribute);
        }
    }
    UNKNOWN
}

/// Defines the names in a pattern that matches `value`.
fn bind(b: &mut Builder<'_>, pattern: Option<Node<'_>>, kind: Kind, value: ExprId) {
    let Some(pattern) = pattern else { return };
    match pattern.kind() {
        "identifier" => _ = b.bind(pattern, kind, pattern, value),
        "shorthand_property_identifier_pattern" => {
            let member = b.member(value, pattern, Space::Value);
            b.bind(pattern, kind, pattern, member);
        }
        "pair_pattern" => {
            let key = pattern.field("key");
            let member = match key {
                Some(key) if key.kind() != "computed_property_name" => {
                    b.refer(Some(value), unquoted(key), Space::Value)
                }
                _ => b.visit(key),
            };
            bind(b, pattern.field("value"), kind, member);
        }
        "object_pattern" | "rest_pattern" => {
            pattern.children().for_each(|part| bind(b, Some(part), kind, value));
        }
        "array_pattern" => {
            let mut index = 0;
            for part in pattern.tokens() {
                index += usize::from(part.kind() == ",");
                let is_rest = part.kind() == "rest_pattern";
                let value =
                    if is_rest { value } else { b.derive(value, |of| Expr::Nth(of, index)) };
                bind(b, Some(part), kind, value);
            }
        }
        "assignment_pattern" | "object_assignment_pattern" => {
            b.visit(pattern.field("right"));
            bind(b, pattern.field("left"), kind, value);
        }
        _ => {}
    }
}
