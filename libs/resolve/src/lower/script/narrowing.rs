//! Narrows types by the tests in JavaScript and TypeScript conditions.

use super::{Builder, Node};
use crate::model::{Expr, ExprId, Span, UNKNOWN};

/// Tests that are longer than this, in bytes, are ignored, because each is visited twice.
const MAX_TEST_LEN: u32 = 160;

/// Narrows the branches of an `if` statement or a conditional expression.
pub(super) fn branches(b: &mut Builder<'_>, node: Node<'_>) {
    let Some(consequence) = node.field("consequence") else { return };
    let last = if consequence.kind() == "statement_block" {
        consequence.last()
    } else {
        Some(consequence)
    };
    let exits = last.is_some_and(|last| {
        matches!(last.kind(), "return_statement" | "throw_statement" | "continue_statement")
    });
    let end = if exits { b.function_end() } else { node.span().end };
    condition(b, node.field("condition"), Span { start: consequence.span().end, end }, false);
    condition(b, node.field("condition"), consequence.span(), true);
}

/// Records the consequences in `region` of a condition with the given outcome.
pub(super) fn condition(b: &mut Builder<'_>, node: Option<Node<'_>>, region: Span, outcome: bool) {
    let Some(node) = node.filter(|_| region.start < region.end) else { return };
    let (left, right) = (node.field("left"), node.field("right"));
    match (node.kind(), b.text(node.field("operator")), outcome) {
        ("parenthesized_expression", ..) => condition(b, node.first(), region, outcome),
        (_, "!", _) => condition(b, node.first(), region, !outcome),
        (_, "&&", true) | (_, "||", false) => {
            condition(b, left, region, outcome);
            condition(b, right, region, outcome);
        }
        _ if node.span().end - node.span().start > MAX_TEST_LEN => {}
        (_, "instanceof", true) => {
            let class = preview(b, right);
            let value = b.derive(class, Expr::Instance);
            left.into_iter().for_each(|subject| b.narrow(subject.span(), region, value));
        }
        (_, "===" | "==", true) | (_, "!==" | "!=", false) => discriminate(b, left, right, region),
        ("call_expression", _, true) => {
            // The result of a type guard is a boolean that carries the type.
            let Some(subject) = node.inside("arguments").next() else { return };
            let callee = preview(b, node.field("function"));
            let result = b.add(Expr::Call(callee, [UNKNOWN].into()));
            let value = b.add(Expr::Guarded(result));
            b.narrow(subject.span(), region, value);
        }
        _ => {}
    }
}

/// Visits the cases of a `switch` statement.
pub(super) fn cases(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let subject = node.field("value").and_then(Node::first);
    for case in node.inside("body") {
        discriminate(b, subject, case.field("value"), case.span());
        b.walk(case);
    }
    UNKNOWN
}

/// Narrows `subject` in `region`, where `subject.key` equals `value`.
fn discriminate(
    b: &mut Builder<'_>,
    access: Option<Node<'_>>,
    value: Option<Node<'_>>,
    region: Span,
) {
    let Some(access) =
        access.filter(|access| access.span().end - access.span().start < MAX_TEST_LEN)
    else {
        return;
    };
    let value = value
        .filter(|value| matches!(value.kind(), "string" | "member_expression" | "true" | "false"));
    if let (Some(subject), Some(key), Some(value)) =
        (access.field("object"), access.field("property"), value)
    {
        let (of, value) = (preview(b, Some(subject)), preview(b, Some(value)));
        let narrowed = b.add(Expr::Discriminated { of, key: key.span(), value });
        b.narrow(subject.span(), region, narrowed);
    }
}

/// Narrows the type that is expected of an object literal by the literal's constant properties.
pub(super) fn by_literal_keys(b: &mut Builder<'_>, object: Node<'_>, expected: ExprId) -> ExprId {
    let pairs = object.children().filter_map(|pair| pair.field("key").zip(pair.field("value")));
    let constants =
        pairs.filter(|(_, value)| matches!(value.kind(), "string" | "member_expression"));
    constants.take(2).fold(expected, |of, (key, value)| {
        let value = preview(b, Some(value).filter(|_| of != UNKNOWN));
        b.derive(of, |of| Expr::Discriminated { of, key: key.span(), value })
    })
}

/// Lowers a path such as `a.b`, or a constant, without recording its uses. It is visited later.
fn preview(b: &mut Builder<'_>, node: Option<Node<'_>>) -> ExprId {
    let is_plain =
        |node: &Node<'_>| !node.descendants().take(32).any(|part| matches!(part.kind(), "(" | "{"));
    let num_uses = b.model.uses.len();
    let value = b.visit(
        node.filter(|node| node.span().end - node.span().start < MAX_TEST_LEN).filter(is_plain),
    );
    b.model.uses.truncate(num_uses);
    value
}
