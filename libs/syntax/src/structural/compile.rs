//! Parses a pattern with one grammar.

use super::dialect::Dialect;
use crate::{parser::parse, thread_timer::ThreadTimer};
use ast_grep_core::{AstGrep, Language, Node, Pattern, matcher::PatternNode, tree_sitter::StrDoc};
use std::{collections::BTreeSet, time::Duration};

/// ast-grep matches recursively, so the depth of a pattern must fit on the stack.
const MAX_DEPTH: u32 = 100;
/// Only error recovery takes this long for a pattern.
const PARSE_TIME: Duration = Duration::from_millis(50);

pub(super) struct Compiled {
    pub pattern: Pattern,
    /// The syntax tree, as in `call(free, arguments($A))`.
    pub tree: String,
    /// Whether the pattern is a statement whose semicolon came from the frame.
    pub has_added_semicolon: bool,
}

/// Returns `None` unless the pattern is a single node in one of the grammar's frames.
pub(super) fn compile(source: &str, dialect: Dialect) -> Option<Compiled> {
    let (source, timer) = (dialect.pre_process_pattern(source), ThreadTimer::start(PARSE_TIME));
    let mut with_tolerated_errors = None;
    for (before, after) in dialect.frames(&source).iter().filter_map(|frame| frame.split_once('…'))
    {
        let src = format!("{before}{source}{after}\n");
        let tree = parse(dialect.0, src.as_bytes(), &timer).ok()?;
        if is_deeper_than(&tree, MAX_DEPTH) {
            return None;
        }
        let is_clean = !tree.root_node().has_error();
        let parsed = AstGrep::doc(StrDoc { src, lang: dialect, tree });
        let (root, range) = (parsed.root(), before.len()..before.len() + source.len());
        // A statement may be written without its semicolon.
        let innermost =
            |end| root.dfs().skip(1).filter(|node| node.range() == (range.start..end)).last();
        let with_semicolon = || innermost(range.end + 1).filter(|_| after.starts_with(';'));
        let Some(node) = innermost(range.end).or_else(with_semicolon) else { continue };
        let has_added_semicolon = node.range().end > range.end;
        let compiled = Compiled {
            has_added_semicolon,
            tree: describe(&node),
            pattern: Pattern::from(node.clone()),
        };
        if matches!(compiled.pattern.node, PatternNode::MetaVar { .. }) {
            return None;
        } else if is_clean {
            return Some(compiled);
        } else if root.dfs().all(|node| is_tolerable(&node)) {
            with_tolerated_errors.get_or_insert(compiled);
        }
    }
    with_tolerated_errors
}

/// A metavariable may replace code for which an identifier is an error, as in `{ $$$BODY }`.
fn is_tolerable(node: &Node<'_, StrDoc<Dialect>>) -> bool {
    if node.is_missing() {
        return node.ancestors().take(2).any(|parent| is_metavariable(&parent));
    }
    !node.is_error() || is_metavariable(node)
}

fn is_metavariable(node: &Node<'_, StrDoc<Dialect>>) -> bool {
    node.lang().extract_meta_var(&node.text()).is_some()
}

fn describe(node: &Node<'_, StrDoc<Dialect>>) -> String {
    if is_metavariable(node) {
        return node.text().replace(node.lang().expando_char(), "$");
    }
    let children: Vec<_> =
        node.children().filter(Node::is_named).map(|child| describe(&child)).collect();
    if children.is_empty() {
        node.text().into_owned()
    } else {
        format!("{}({})", node.kind(), children.join(", "))
    }
}

/// Returns the words in the pattern's tokens.
pub(super) fn words(node: &PatternNode) -> BTreeSet<&str> {
    match node {
        PatternNode::MetaVar { .. } => BTreeSet::new(),
        PatternNode::Internal { children, .. } => children.iter().flat_map(words).collect(),
        PatternNode::Terminal { text, .. } => text
            .split(|c: char| !c.is_alphanumeric() && c != '_')
            .filter(|it| !it.is_empty())
            .collect(),
    }
}

pub(super) fn is_deeper_than(tree: &tree_sitter::Tree, limit: u32) -> bool {
    let (mut cursor, mut depth) = (tree.walk(), 0);
    while depth <= limit {
        if cursor.goto_first_child() {
            depth += 1;
            continue;
        }
        while !cursor.goto_next_sibling() {
            if !cursor.goto_parent() {
                return false;
            }
            depth -= 1;
        }
    }
    true
}
