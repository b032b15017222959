//! Reads the attributes of Rust items, and guesses the outcome of `#[cfg]` for a build on Linux.

use super::{Builder, Node};
use crate::words::is_in;

/// The flags and values that hold in a typical build. All features are assumed to be enabled.
const ENABLED: &str = "unix debug_assertions linux gnu x86_64 64 little";

/// Returns the attributes on the lines before a node.
pub(super) fn attributes<'s>(
    b: &Builder<'s>,
    node: Node<'_>,
) -> impl Iterator<Item = &'s str> + use<'s> {
    let end = node.span().start;
    let before =
        b.source.get(b.source.floor_char_boundary(end.saturating_sub(400) as usize)..end as usize);
    let lines = before.unwrap_or_default().trim_end().lines().rev().map(str::trim);
    lines.take_while(|line| line.starts_with("#[") && line.ends_with(']') || line.starts_with("//"))
}

/// Checks whether a typical build leaves a node out. Code for tests and its counterpart both stay.
pub(super) fn is_inactive(b: &Builder<'_>, node: Node<'_>) -> bool {
    let mut conditions =
        attributes(b, node).filter_map(|line| line.strip_prefix("#[cfg(")?.strip_suffix(")]"));
    conditions.any(|condition| !condition.contains("test") && !holds(condition))
}

fn holds(condition: &str) -> bool {
    let condition = condition.trim();
    let Some((operator, list)) = condition.strip_suffix(')').and_then(|call| call.split_once('('))
    else {
        let value = condition.rsplit('=').next().unwrap_or_default().trim_matches([' ', '"']);
        return condition.starts_with("feature") || is_in(ENABLED, value);
    };
    let mut depth = 0;
    let mut parts = list.split(|c| {
        depth += i32::from(c == '(') - i32::from(c == ')');
        c == ',' && depth == 0
    });
    match operator {
        "all" => parts.all(holds),
        "any" => parts.any(holds),
        _ => !parts.all(holds),
    }
}
