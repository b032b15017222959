//! Lowers C and C++ expressions, statements and types.

mod conditions;
mod declarations;
mod decorations;
mod field_macros;
mod fragments;
mod recovery;
mod strip;
mod tokens;

use super::{Builder, Node, builder::or};
use crate::model::{Expr, ExprId, Kind, Space, UNKNOWN};
pub(super) use strip::Stripped;

/// Checks whether a header that was detected as C is C++.
pub(super) fn has_cpp_syntax(text: &str) -> bool {
    let starts = ["namespace ", "template <", "template<", "public:", "private:", "using "];
    let is_cpp = |line: &str| {
        starts.iter().any(|start| line.starts_with(start)) && line.ends_with(['{', '>', ':', ';'])
    };
    text.lines().any(|line| is_cpp(line.trim()))
}

pub(super) fn lower(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    match node.kind() {
        // The grammar has no rule for a type as the argument of a macro.
        "identifier" | "type_identifier" if follows_tag_keyword(b, node) => {
            b.name(node, Space::Tag)
        }
        "identifier" if b.text(node) == "struct" => UNKNOWN,
        "identifier" | "qualified_identifier" | "template_function" => {
            path(b, node, None, Space::Value)
        }
        "this" => {
            let this = b.add(Expr::This(b.scope));
            b.builtin("*", &[this])
        }
        "field_expression" => {
            let of = b.visit(node.field("argument"));
            let of = if node.has("->") { b.derive(of, Expr::Deref) } else { of };
            node.field("field").map_or(UNKNOWN, |field| path(b, field, Some(of), Space::Value))
        }
        "call_expression" => call(b, node),
        "new_expression" => {
            b.walk_except(node, &["type", "arguments"]);
            let class = b.visit(node.field("type"));
            b.call(class, node.inside("arguments"));
            b.builtin("*", &[class])
        }
        "subscript_expression" => {
            b.walk_except(node, &["argument"]);
            let of = b.visit(node.field("argument"));
            b.derive(of, |of| Expr::Index(of, [UNKNOWN].into()))
        }
        "pointer_expression" => {
            let of = b.visit(node.field("argument"));
            if node.has("*") { b.derive(of, Expr::Deref) } else { b.builtin("*", &[of]) }
        }
        "cast_expression" | "compound_literal_expression" => {
            let declared = b.visit(node.field("type"));
            b.expect(node.field("value"), declared);
            declared
        }
        "parenthesized_expression"
        | "update_expression"
        | "co_await_expression"
        | "decltype"
        | "unary_expression" => b.any_child(node, expected),
        "binary_expression" | "assignment_expression" => {
            let left = b.visit(node.field("left"));
            or(left, b.expect(node.field("right"), left))
        }
        "conditional_expression" => b.conditional(node, expected),
        "offsetof_expression" => b.access(node, "type", "member", Space::Value),
        "initializer_list" => initializer(b, node, expected),
        "lambda_expression" => declarations::lambda(b, node),
        "string_literal" | "raw_string_literal" | "concatenated_string" => {
            b.walk(node);
            let character = b.builtin("char", &[]);
            b.builtin("*", &[character])
        }
        "number_literal" if b.text(node).contains('.') => b.builtin("double", &[]),
        "number_literal" => b.builtin("int", &[]),
        "char_literal" => b.builtin("char", &[]),
        "true" | "false" => b.builtin("bool", &[]),
        "null" => b.builtin("null", &[]),
        _ => type_or_statement(b, node),
    }
}

fn type_or_statement(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "type_identifier" | "template_type" | "namespace_identifier" => {
            path(b, node, None, Space::Type)
        }
        "primitive_type" | "sized_type_specifier" => {
            b.walk(node);
            b.builtin(primitive(b.text(node)), &[])
        }
        "type_descriptor" => {
            let base = declared_type(b, node);
            declarations::abstract_type(b, node.field("declarator"), base)
        }
        "dependent_type" => node.first().map_or(UNKNOWN, |inner| path(b, inner, None, Space::Type)),
        "macro_type_specifier" => {
            b.visit(node.field("name"));
            b.visit(node.field("type"))
        }
        "statement_identifier" => b.name(node, Space::Label),
        "field_identifier" => b.name(node, Space::Any),
        "labeled_statement" => {
            b.label(node.field("label"));
            b.walk_except(node, &["label"])
        }
        "return_statement" => b.returned(node.first()),
        "for_range_loop" => b.scoped(None, |b| {
            b.visit(node.field("initializer"));
            let (declared, collection) = (declared_type(b, node), b.visit(node.field("right")));
            let element = b.derive(collection, Expr::Element);
            declarations::variable(
                b,
                node,
                node.field("declarator"),
                (declared, element),
                Kind::Variable,
            );
            b.visit(node.field("body"))
        }),
        "compound_statement" | "for_statement" | "if_statement" | "while_statement"
        | "switch_statement" | "catch_clause" => b.block(node),
        _ => declarations::lower(b, node),
    }
}

/// Returns one name for all the spellings of a built-in type, on a 64-bit platform.
fn primitive(text: &str) -> &'static str {
    let is_unsigned = text.contains("unsigned") || text.starts_with("uint") || text == "size_t";
    let has = |parts: &[&str]| parts.iter().any(|part| text.contains(part));
    if let Some(name) =
        ["void", "bool", "double", "float"].into_iter().find(|name| text.ends_with(name))
    {
        return name;
    }
    let [signed, unsigned] = match text {
        _ if has(&["long long"]) => ["llong", "ullong"],
        _ if has(&["long", "64", "size", "ptr"]) => ["long", "ulong"],
        _ if has(&["short", "16"]) => ["short", "ushort"],
        _ if has(&["char", "8"]) => ["char", "uchar"],
        _ => ["int", "uint"],
    };
    if is_unsigned { unsigned } else { signed }
}

fn follows_tag_keyword(b: &Builder<'_>, node: Node<'_>) -> bool {
    let before = b.source.get(..node.span().start as usize).unwrap_or_default();
    let rest =
        ["struct ", "union ", "enum "].iter().find_map(|keyword| before.strip_suffix(keyword));
    rest.is_some_and(|rest| rest.ends_with([' ', '\t', '(', ',']))
}

fn call(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let callee = b.visit(node.field("function"));
    let arguments: Vec<_> = node.inside("arguments").collect();
    let name = b.text(node.field("function"));
    // `container_of(pointer, struct type, member)` and the macros that are built on it.
    if let [pointer, between @ .., member] = &arguments[..]
        && member.kind() == "identifier"
        && (name == "container_of" || name.ends_with("_entry"))
        && let Some(class) = between
            .iter()
            .flat_map(|part| part.descendants())
            .find(|part| part.kind() == "identifier" && follows_tag_keyword(b, *part))
    {
        b.visit(*pointer);
        let class = b.visit(class);
        b.member(class, *member, Space::Value);
        return b.builtin("*", &[class]);
    }
    // `LIST_HEAD(name);` declares a variable.
    let declares = ["DEFINE_", "DECLARE_", "LIST_HEAD"].iter().any(|start| name.starts_with(start));
    if let Some(variable) =
        arguments.first().filter(|first| declares && first.kind() == "identifier")
    {
        b.define(*variable, Kind::Variable, node);
        b.visit_all(arguments.into_iter().skip(1));
        return UNKNOWN;
    }
    b.call(callee, arguments.into_iter())
}

/// Lowers the `type` field of a declaration.
fn declared_type(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.field("type") {
        Some(name) if name.kind() == "qualified_identifier" => path(b, name, None, Space::Type),
        other => b.visit(other),
    }
}

/// Lowers a name that may be qualified and may have template arguments, as a member of `of`.
fn path(b: &mut Builder<'_>, node: Node<'_>, of: Option<ExprId>, space: Space) -> ExprId {
    match node.kind() {
        "qualified_identifier" => {
            let qualifier = qualifier(b, node, of);
            node.fields("name").last().map_or(UNKNOWN, |name| path(b, name, Some(qualifier), space))
        }
        "template_type" | "template_function" | "template_method" => {
            let base = node.field("name").map_or(UNKNOWN, |name| path(b, name, of, space));
            let arguments =
                node.inside("arguments").map(|argument| template_argument(b, argument)).collect();
            b.generic(base, arguments)
        }
        "dependent_name" => node.first().map_or(UNKNOWN, |name| path(b, name, of, space)),
        kind if kind.ends_with("identifier") => b.refer(of, node.span(), space),
        _ => b.walk(node),
    }
}

/// The grammar takes a plain name for a type, but the name may also be a constant.
fn template_argument(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.field("type") {
        Some(name) if name.kind() == "type_identifier" && name.span() == node.span() => {
            b.name(name, Space::Any)
        }
        _ => b.visit(node),
    }
}

/// Lowers the part of a qualified name before its first `::`.
fn qualifier(b: &mut Builder<'_>, node: Node<'_>, of: Option<ExprId>) -> ExprId {
    match node.field("scope") {
        Some(scope) => path(b, scope, of, Space::Type),
        None => b.module(""),
    }
}

fn initializer(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    for (index, item) in node.children().enumerate() {
        if item.kind() != "initializer_pair" {
            let is_nested = item.kind() == "initializer_list";
            let part =
                if is_nested { b.derive(expected, |of| Expr::Nth(of, index)) } else { UNKNOWN };
            b.expect(item, part);
            continue;
        }
        let part =
            item.fields("designator").fold(expected, |of, designator| match designator.kind() {
                "field_designator" => b.member(of, designator.first(), Space::Value),
                "field_identifier" => b.member(of, designator, Space::Value),
                _ => {
                    b.walk(designator);
                    b.derive(of, Expr::Element)
                }
            });
        b.expect(item.field("value"), part);
    }
    expected
}
