//! A flat copy of a syntax tree, which is faster to navigate than tree-sitter's and has a bounded
//! depth, so that recursion over it cannot overflow the stack.

use crate::model::Span;

/// Deeper nodes are left out.
pub(super) const MAX_DEPTH: usize = 150;
/// Maximum number of children that are searched for a field or a kind. Each name of a long
/// declaration searches the declaration, which would otherwise take quadratic time.
const MAX_SEARCHED: usize = 256;

#[derive(Debug)]
struct Entry<'t> {
    kind: &'t str,
    field: &'t str,
    span: Span,
    is_named: bool,
    /// The index of the first entry that is not a descendant.
    after: usize,
}

/// The nodes of a tree in preorder, without comments.
pub(super) struct Tree<'t>(Vec<Entry<'t>>);

impl<'t> Tree<'t> {
    /// Copies a tree, and adds `shift` to its offsets.
    pub(super) fn new(tree: &'t tree_sitter::Tree, shift: i64) -> Self {
        let shifted = |offset: usize| (offset as i64 + shift).max(0) as usize;
        let mut entries: Vec<Entry<'t>> = Vec::with_capacity(tree.root_node().descendant_count());
        let mut open = Vec::new();
        let mut cursor = tree.walk();
        loop {
            let node = cursor.node();
            if open.is_empty() || !node.is_missing() && (!node.is_extra() || node.is_error()) {
                entries.push(Entry {
                    kind: node.kind(),
                    field: cursor.field_name().unwrap_or_default(),
                    span: Span::new(shifted(node.start_byte())..shifted(node.end_byte())),
                    is_named: node.is_named(),
                    after: entries.len() + 1,
                });
                if open.len() < MAX_DEPTH && cursor.goto_first_child() {
                    open.push(entries.len() - 1);
                    continue;
                }
            }
            while !cursor.goto_next_sibling() {
                let Some(parent) = open.pop() else { return Self(entries) };
                entries[parent].after = entries.len();
                cursor.goto_parent();
            }
        }
    }

    pub(super) fn root(&self) -> Node<'_> {
        Node { entries: &self.0, index: 0 }
    }
}

/// A node of a [`Tree`].
#[derive(Clone, Copy)]
pub(super) struct Node<'t> {
    entries: &'t [Entry<'t>],
    index: usize,
}

impl<'t> Node<'t> {
    pub(super) fn kind(self) -> &'t str {
        self.entries[self.index].kind
    }

    /// Returns the name of the field of its parent that holds this node, or an empty string.
    pub(super) fn role(self) -> &'t str {
        self.entries[self.index].field
    }

    pub(super) fn span(self) -> Span {
        self.entries[self.index].span
    }

    /// Returns all children, including keywords and punctuation.
    pub(super) fn tokens(self) -> impl Iterator<Item = Node<'t>> {
        let (entries, after) = (self.entries, self.entries[self.index].after);
        let within = move |index: usize| (index < after).then_some(index);
        std::iter::successors(within(self.index + 1), move |index| within(entries[*index].after))
            .map(move |index| Node { entries, index })
    }

    /// Returns the named children.
    pub(super) fn children(self) -> impl Iterator<Item = Node<'t>> {
        self.tokens().filter(|child| child.entries[child.index].is_named)
    }

    /// Returns this node and all nodes below it, in preorder.
    pub(super) fn descendants(self) -> impl Iterator<Item = Node<'t>> {
        (self.index..self.entries[self.index].after).map(move |index| Node { index, ..self })
    }

    pub(super) fn first(self) -> Option<Node<'t>> {
        self.children().next()
    }

    pub(super) fn last(self) -> Option<Node<'t>> {
        self.children().last()
    }

    pub(super) fn field(self, name: &str) -> Option<Node<'t>> {
        self.tokens().take(MAX_SEARCHED).find(|child| child.role() == name)
    }

    pub(super) fn fields(self, name: &'static str) -> impl Iterator<Item = Node<'t>> {
        self.children().filter(move |child| child.role() == name)
    }

    /// Returns the named children of a field.
    pub(super) fn inside(self, name: &'static str) -> impl Iterator<Item = Node<'t>> {
        self.field(name).into_iter().flat_map(Node::children)
    }

    /// Returns the first child of this kind, which may be a keyword.
    pub(super) fn child(self, kind: &str) -> Option<Node<'t>> {
        self.tokens().take(MAX_SEARCHED).find(|child| child.kind() == kind)
    }

    pub(super) fn has(self, kind: &str) -> bool {
        self.child(kind).is_some()
    }
}
