//! Runs a grammar's query on a syntax tree.

mod names;

use std::cell::RefCell;
use std::cmp::Reverse;
use std::ops::Range;

use streaming_iterator::StreamingIterator;
use tree_sitter::{Node, QueryCursor, QueryCursorOptions, QueryMatch, Tree};

use crate::comments_and_strings::Mark;
use crate::grammar::{Compiled, Role};
use crate::nest::{Found, Placement};
use crate::parser::{check, parse_parts};
use crate::thread_timer::ThreadTimer;
use crate::{Kind, OutlineError};

/// Maximum number of in-progress matches. Bounds memory use on a pathological tree.
const MAX_OPEN_MATCHES: u32 = 4096;
/// Maximum nesting of macro calls whose bodies are parsed. Each level parses the text again.
const MAX_MACRO_DEPTH: usize = 3;

thread_local! {
    // The cursor holds buffers that are worth reusing.
    static CURSOR: RefCell<QueryCursor> = RefCell::new(QueryCursor::new());
}

/// The definitions, comments and strings of a text, in any order.
#[derive(Debug, Default)]
pub(crate) struct Matches {
    pub found: Vec<Found>,
    pub marks: Vec<Mark>,
}

/// Returns the matches in a tree, including the definitions in the bodies of macro calls.
pub(crate) fn find(
    compiled: &Compiled,
    tree: &Tree,
    text: &[u8],
    timer: &ThreadTimer,
) -> Result<Matches, OutlineError> {
    let (mut matches, mut bodies) = query(compiled, tree, text, timer)?;
    for _ in 0..MAX_MACRO_DEPTH {
        for body in std::mem::take(&mut bodies) {
            // A body need not be code, so a failure only loses the definitions in it.
            let tree = parse_parts(compiled.grammar, text, &[body], timer);
            if let Ok((inner, more)) = tree.and_then(|tree| query(compiled, &tree, text, timer)) {
                matches.found.extend(inner.found);
                bodies.extend(more);
            }
            if timer.is_over() {
                return Ok(matches);
            }
        }
    }
    Ok(matches)
}

/// Returns the matches, and the bodies of macro calls.
fn query(
    compiled: &Compiled,
    tree: &Tree,
    text: &[u8],
    timer: &ThreadTimer,
) -> Result<(Matches, Vec<Range<usize>>), OutlineError> {
    CURSOR.with_borrow_mut(|cursor| {
        let mut late = false;
        let mut progress = |_: &_| check(timer, &mut late);
        let options = QueryCursorOptions::new().progress_callback(&mut progress);
        cursor.set_match_limit(MAX_OPEN_MATCHES);
        let root = tree.root_node();
        let mut matches = cursor.matches_with_options(&compiled.query, root, text, options);
        let mut captures = Captures::default();
        while let Some(one) = matches.next() {
            captures.add(compiled, one, text);
        }
        drop(matches);
        if late {
            return Err(OutlineError::TooSlow);
        }
        captures.add_bindings(text);
        Ok((captures.matches, captures.macro_bodies))
    })
}

/// The results of a query so far.
#[derive(Default)]
struct Captures<'tree> {
    matches: Matches,
    /// Definitions that depend on whether they are in a function, which is known only at the end.
    bindings: Vec<Binding<'tree>>,
    locals: Vec<Range<usize>>,
    macro_bodies: Vec<Range<usize>>,
}

struct Binding<'tree> {
    node: Node<'tree>,
    /// The kind and range of the declaration, or `None` if the node is an object with keys.
    declaration: Option<(Kind, Node<'tree>)>,
    pattern: usize,
}

impl<'tree> Captures<'tree> {
    fn add(&mut self, compiled: &Compiled, one: &QueryMatch<'_, 'tree>, text: &[u8]) {
        let (mut whole, mut name, mut names, mut container) = (None, None, None, None);
        let pattern = one.pattern_index;
        for capture in one.captures() {
            let (node, range) = (capture.node, capture.node.byte_range());
            match compiled.roles[capture.index as usize] {
                Role::Name => name = Some((node, Placement::Nested)),
                Role::Member => name = Some((node, Placement::Member)),
                Role::Header => name = Some((node, Placement::Header)),
                Role::Names => names = Some(node),
                Role::Keys => self.bindings.push(Binding { node, declaration: None, pattern }),
                Role::Local => self.locals.push(range),
                Role::Items if range.len() > 2 => {
                    self.macro_bodies.push(range.start + 1..range.end - 1);
                }
                Role::Container => container = Some(names::bare(node, text)),
                Role::Definition(kind) => whole = Some((Some(kind), node)),
                Role::Scope => whole = Some((None, node)),
                Role::Text => self.matches.marks.push(Mark { range, is_text: true }),
                Role::Code => self.matches.marks.push(Mark { range, is_text: false }),
                Role::Condition | Role::Items => {}
            }
        }
        let Some((kind, whole)) = whole else { return };
        if let Some((node, kind)) = names.zip(kind) {
            self.bindings.push(Binding { node, declaration: Some((kind, whole)), pattern });
        } else if let Some((name, placement)) = name {
            let (name, whole) = (names::bare(name, text), whole.byte_range());
            if !name.is_empty() {
                self.matches.found.push(Found { kind, whole, name, container, pattern, placement });
            }
        }
    }

    /// Adds the definitions of the bindings that are not local.
    fn add_bindings(&mut self, text: &[u8]) {
        let found = &mut self.matches.found;
        let types = found.iter().filter(|one| one.is_type()).map(|one| (one.whole.clone(), false));
        let mut scopes: Vec<_> =
            self.locals.drain(..).map(|all| (all, true)).chain(types).collect();
        scopes.sort_by_key(|(range, _)| (range.start, Reverse(range.end)));
        self.bindings.sort_by_key(|binding| binding.node.start_byte());
        let (mut scopes, mut open) = (scopes.into_iter().peekable(), Vec::new());
        for &Binding { node, declaration, pattern } in &self.bindings {
            let at = node.start_byte();
            open.extend(std::iter::from_fn(|| scopes.next_if(|(range, _)| range.start <= at)));
            while open.pop_if(|(range, _)| range.end <= at).is_some() {}
            let is_local = open.last().map(|(_, is_local)| *is_local);
            let definitions = match declaration {
                _ if is_local == Some(true) => continue,
                Some((_, whole)) if is_local.is_some() => {
                    names::bound(node, Kind::Field, whole, text)
                }
                Some((kind, whole)) => names::bound(node, kind, whole, text),
                None => names::keys(node, text),
            };
            found.extend(definitions.into_iter().map(|one| Found { pattern, ..one }));
        }
    }
}
