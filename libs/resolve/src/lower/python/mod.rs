//! Lowers Python expressions and statements.

mod definitions;
mod imports;

use super::{Builder, Node, builder::or};
use crate::{
    model::{Expr, ExprId, FILE_SCOPE, Kind, Space, Span, UNKNOWN},
    words::is_in,
};
use definitions::{class, decorated, function};
use imports::{import, import_from};

pub(super) fn lower(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    match node.kind() {
        "identifier" => b.name(node, Space::Any),
        "attribute" => b.access(node, "object", "attribute", Space::Any),
        "dotted_name" => dotted(b, None, node),
        "call" => call(b, node),
        "keyword_argument" => keyword(b, node, expected),
        "subscript" => subscript(b, node),
        "type" => annotation(b, node),
        "await" => {
            let of = b.visit(node.first());
            b.derive(of, Expr::Unwrap)
        }
        "parenthesized_expression" => b.any_child(node, expected),
        "boolean_operator" => {
            let right = node.field("right").map_or(Span::default(), Node::span);
            let (region, otherwise_end) =
                if node.has("and") { (right, 0) } else { (Span::default(), right.end) };
            narrow(b, node.field("left"), region, otherwise_end);
            b.any_child(node, expected)
        }
        "binary_operator" => {
            let (left, right) = (b.visit(node.field("left")), b.visit(node.field("right")));
            if node.has("|") { b.union([left, right]) } else { left }
        }
        "conditional_expression" => {
            narrow(b, node.children().nth(1), node.span(), node.span().end);
            let parts = b.visit_all(node.children());
            b.union(parts.into_iter().step_by(2))
        }
        "string" | "concatenated_string" => {
            b.walk(node);
            b.builtin("str", &[])
        }
        "integer" | "float" | "true" | "false" => b.builtin("int", &[]),
        "tuple" | "expression_list" => b.composite("tuple", node),
        "list" | "set" => {
            let element = b.any_child(node, UNKNOWN);
            b.builtin("list", &[element])
        }
        "pair" => b.composite("dict", node),
        "dictionary" => {
            let first = b.visit_all(node.children()).first().copied().unwrap_or(UNKNOWN);
            or(first, b.builtin("dict", &[]))
        }
        "list_comprehension" | "set_comprehension" | "generator_expression" => {
            let element = comprehension(b, node);
            b.builtin("list", &[element])
        }
        "dictionary_comprehension" => comprehension(b, node),
        "lambda" => function(b, node, &[], expected),
        "named_expression" => {
            let value = b.visit(node.field("value"));
            let owned = |scope: &usize| b.model.scopes[*scope].owner.is_some();
            let scope = b.model.outwards(b.scope).find(owned).unwrap_or(FILE_SCOPE);
            b.within(scope, |b| assign(b, node.field("name"), node, value, true));
            value
        }
        "assignment" => assignment(b, node),
        _ => statement(b, node),
    }
}

fn statement(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "function_definition" => _ = function(b, node, &[], UNKNOWN),
        "class_definition" => class(b, node),
        "decorated_definition" => decorated(b, node),
        "import_statement" => node.fields("name").for_each(|name| import(b, name)),
        "import_from_statement" => import_from(b, node),
        "future_import_statement" => {
            let module = b.module("__future__");
            node.fields("name").for_each(|name| _ = dotted(b, Some(module), name));
        }
        "return_statement" => _ = b.returned(node.first()),
        "for_statement" | "for_in_clause" => {
            let collection = b.visit(node.field("right"));
            let element = b.derive(collection, Expr::Element);
            assign(b, node.field("left"), node, element, true);
            b.walk_except(node, &["left", "right"]);
        }
        "with_item" | "except_clause" | "case_pattern" => aliased(b, node),
        "class_pattern" => class_pattern(b, node),
        "global_statement" | "nonlocal_statement" => {
            for name in node.children() {
                let outer = b.model.scopes[b.scope].parent.filter(|_| node.has("nonlocal"));
                let target = b.within(outer.unwrap_or(FILE_SCOPE), |b| b.name(name, Space::Any));
                if b.scope != FILE_SCOPE {
                    b.bind(name, Kind::Import, node, target);
                }
            }
        }
        // The grammar reads `type(value).name = other` as an alias.
        "type_alias_statement" if !b.text(node).starts_with("type ") => _ = b.walk(node),
        "type_alias_statement" => {
            let name = node.descendants().find(|part| part.kind() == "identifier");
            let value = b.visit(node.field("right"));
            b.bind(name, Kind::Alias, node, value);
        }
        "if_statement" | "elif_clause" | "while_statement" => {
            let end = node.field("consequence").unwrap_or(node).span().end;
            narrow(b, node.field("condition"), Span { end, ..node.span() }, b.function_end());
            b.walk(node);
        }
        "assert_statement" => {
            narrow(b, node.first(), Span { end: b.function_end(), ..node.span() }, 0);
            b.walk(node);
        }
        _ => _ = b.walk(node),
    }
    UNKNOWN
}

/// Records the `isinstance` tests of a condition. They hold in `region`, or from its end to
/// `otherwise_end` if they are negated.
fn narrow(b: &mut Builder<'_>, condition: Option<Node<'_>>, region: Span, otherwise_end: u32) {
    let Some(condition) = condition else { return };
    match condition.kind() {
        "boolean_operator" | "parenthesized_expression" => {
            condition.children().for_each(|part| narrow(b, Some(part), region, otherwise_end));
        }
        "not_operator" => {
            let after = Span { start: condition.span().end, end: otherwise_end };
            narrow(b, condition.first(), after, 0);
        }
        "call" if b.text(condition.field("function")) == "isinstance" => {
            let mut arguments = condition.inside("arguments");
            let (Some(subject), Some(class)) = (arguments.next(), arguments.next()) else { return };
            let num_uses = b.model.uses.len();
            let class =
                if class.kind() == "tuple" { b.any_child(class, UNKNOWN) } else { b.visit(class) };
            // The condition is visited again, as an expression.
            b.model.uses.truncate(num_uses);
            let value = b.derive(class, Expr::Instance);
            b.narrow(subject.span(), region, value);
        }
        _ => {}
    }
}

fn dotted(b: &mut Builder<'_>, of: Option<ExprId>, node: Node<'_>) -> ExprId {
    let last = node.children().fold(of, |of, name| Some(b.refer(of, name.span(), Space::Any)));
    last.unwrap_or(UNKNOWN)
}

fn call(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let callee = b.visit(node.field("function"));
    let call = match node.field("arguments") {
        Some(only) if only.kind() == "generator_expression" => b.call(callee, [only].into_iter()),
        _ => b.call(callee, node.inside("arguments")),
    };
    match b.text(node.field("function")) {
        "super" => b.add(Expr::Super(b.scope)),
        "cast" | "t.cast" | "typing.cast" => {
            node.inside("arguments").next().map_or(UNKNOWN, |target| annotation(b, target))
        }
        _ => call,
    }
}

fn keyword(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    if let (Some(name), &Expr::Argument(call, _)) = (node.field("name"), &b.model.exprs[expected]) {
        let keyword = b.add(Expr::Keyword(call, name.span()));
        b.model.uses.push((name.span(), keyword));
        b.expect(node.field("value"), keyword);
    } else {
        b.visit(node.field("value"));
    }
    UNKNOWN
}

fn subscript(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let name = b.text(node.field("value")).rsplit('.').next().unwrap_or_default();
    if is_in("Callable Union Optional Annotated Type List Dict Tuple", name) {
        return annotation(b, node);
    }
    let of = b.visit(node.field("value"));
    let indices = b.visit_all(node.fields("subscript"));
    if node.has("slice") { of } else { b.add(Expr::Index(of, indices.into())) }
}

/// Lowers an expression that is used as a type.
fn annotation(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let each = |b: &mut Builder<'_>, nodes: &mut dyn Iterator<Item = Node<'_>>| -> Vec<ExprId> {
        nodes.map(|node| annotation(b, node)).collect()
    };
    match node.kind() {
        "type" | "union_type" | "binary_operator" | "parenthesized_expression" => {
            let parts = each(b, &mut node.children());
            b.union(parts)
        }
        "generic_type" | "subscript" => {
            let base = b.visit(node.first());
            let list = node.child("type_parameter");
            let mut arguments = list.unwrap_or(node).children().skip(usize::from(list.is_none()));
            if b.text(node.first()).ends_with("Literal") {
                return b.visit_all(arguments).first().copied().unwrap_or(UNKNOWN);
            }
            let arguments = each(b, &mut arguments);
            b.generic(base, arguments)
        }
        "member_type" => {
            let of = b.visit(node.first());
            b.member(of, node.last(), Space::Type)
        }
        "list" => {
            let parts = each(b, &mut node.children());
            b.builtin("tuple", &parts)
        }
        "string" => node.child("string_content").map_or(UNKNOWN, |content| {
            b.reparse(("", content.span(), ""), |b, root| {
                let quoted = root.first().and_then(Node::first);
                quoted.map_or(UNKNOWN, |quoted| annotation(b, quoted))
            })
        }),
        _ => {
            let class = b.visit(node);
            b.derive(class, Expr::Instance)
        }
    }
}

fn comprehension(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    // The first collection is evaluated outside the comprehension's scope.
    let first = node.child("for_in_clause");
    let collection = b.visit(first.and_then(|clause| clause.field("right")));
    b.scoped(None, |b| {
        let element = b.derive(collection, Expr::Element);
        assign(b, first.and_then(|clause| clause.field("left")), node, element, true);
        for clause in node.children().skip(2) {
            narrow(b, clause.first().filter(|_| clause.kind() == "if_clause"), node.span(), 0);
            b.visit(clause);
        }
        b.visit(node.field("body"))
    })
}

fn assignment(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let (left, right) = (node.field("left"), node.field("right"));
    let is_alias = b.text(node.field("type")).ends_with("TypeAlias");
    let declared = b.visit(node.field("type"));
    let value = match right {
        Some(right) if is_alias => annotation(b, right),
        _ => b.expect(right, declared),
    };
    let callee = b.text(right.and_then(|right| right.field("function")));
    if let Some(call) = right.filter(|_| callee.ends_with("TypeVar")) {
        let id = b.define(left, Kind::TypeParameter, node);
        let bound = call.inside("arguments").find(|part| b.text(part.field("name")) == "bound");
        let bound = bound.and_then(|bound| bound.field("value"));
        b.def(id).supers = bound.map(|bound| annotation(b, bound)).into_iter().collect();
    } else if is_alias || declared == UNKNOWN || b.text(node.field("type")).ends_with("Final") {
        assign(b, left, node, value, true);
    } else {
        // An assignment narrows the declared type of a local variable.
        let is_local =
            b.current_function().is_some() && left.is_some_and(|left| left.kind() == "identifier");
        let declared = if is_local { b.union([value, declared]) } else { declared };
        assign(b, left, node, declared, false);
    }
    value
}

/// Defines the names in the target of an assignment.
fn assign(
    b: &mut Builder<'_>,
    target: Option<Node<'_>>,
    whole: Node<'_>,
    value: ExprId,
    is_inferred: bool,
) {
    let Some(target) = target else { return };
    let id = match target.kind() {
        "identifier" => b.bind(target, b.variable_kind(), whole, value),
        "attribute" if matches!(b.text(target.field("object")), "self" | "cls") => {
            let Some(class) = b.enclosing_type().and_then(|class| b.def(class).body) else {
                b.visit(target);
                return;
            };
            b.visit(target);
            let id =
                b.within(class, |b| b.bind(target.field("attribute"), Kind::Field, whole, value));
            // The class body cannot refer to it without a qualifier.
            b.def(id).visible_from = u32::MAX;
            id
        }
        "pattern_list" | "tuple_pattern" | "list_pattern" | "tuple" | "list" => {
            for (index, part) in target.children().enumerate() {
                let value = b.derive(value, |of| Expr::Nth(of, index));
                assign(b, Some(part), whole, value, true);
            }
            return;
        }
        "as_pattern_target" | "list_splat_pattern" | "parenthesized_expression" => {
            return assign(b, target.first(), whole, value, is_inferred);
        }
        _ => {
            b.visit(target);
            return;
        }
    };
    b.def(id).is_inferred = is_inferred;
    if whole.kind() == "for_statement" {
        b.def(id).whole.end = b.def(id).header_end;
    }
}

/// Lowers a construct that may contain `value as name`.
fn aliased(b: &mut Builder<'_>, node: Node<'_>) {
    for child in node.children() {
        match child.kind() {
            "as_pattern" => {
                let value = match child.first() {
                    Some(several) if several.kind() == "tuple" => b.any_child(several, UNKNOWN),
                    one => b.visit(one),
                };
                let entered = if node.kind() == "with_item" { Expr::Enter } else { Expr::Instance };
                let value = b.derive(value, entered);
                assign(b, child.last(), child, value, true);
            }
            "dotted_name" if node.kind() == "case_pattern" && child.children().count() == 1 => {
                assign(b, child.first(), node, UNKNOWN, true);
            }
            _ => _ = b.visit(child),
        }
    }
}

fn class_pattern(b: &mut Builder<'_>, node: Node<'_>) {
    let class = b.visit(node.first());
    for part in node.children().skip(1) {
        let Some(keyword) = part.child("keyword_pattern") else {
            b.visit(part);
            continue;
        };
        let value = b.member(class, keyword.first(), Space::Any);
        match keyword.children().nth(1) {
            Some(name) if name.kind() == "dotted_name" && name.children().count() == 1 => {
                assign(b, name.first(), part, value, true);
            }
            pattern => _ = b.visit(pattern),
        }
    }
}
