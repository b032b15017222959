//! Recovers the definitions that a syntax error hides.
//!
//! After an unclosed bracket or string, or syntax that a grammar lacks, tree-sitter may misread the
//! rest of the file. Indentation usually still shows where each declaration ends. Every declaration
//! that an error reaches is therefore parsed again on its own. If it still has an error, its members
//! are treated in the same way, each between the first and last lines of the declarations around it.

mod layout;

use std::collections::BTreeMap;
use std::ops::Range;

use tree_sitter::Tree;

use crate::comments_and_strings::Mark;
use crate::grammar::Compiled;
use crate::matches::{Matches, find};
use crate::nest::Found;
use crate::parser::parse_parts;
use crate::thread_timer::ThreadTimer;
use layout::{Line, span};

/// Maximum nesting of the declarations that are parsed on their own.
const MAX_DEPTH: usize = 4;
/// Maximum number of bytes to parse again: a multiple of the text's size, plus a constant.
const MAX_BYTES: (usize, usize) = (4, 16 << 10);
/// The beginnings of comments and multi-line literals.
const OPENERS: &[&str] = &["/*", "//", "#", "--", "%", "=begin", "\"\"\"", "`", "[[", "r#", "@\""];
/// The text before the content of a multi-line literal.
const BEFORE_CONTENT: &[&str] = &["\"\"\"", "'''", "`"];
/// Maximum distance between the `<<` of a here-document and its content.
const MAX_OPENER_BYTES: usize = 80;

/// Corrects the matches of a tree that has errors. If time runs out, the corrections so far remain.
pub(crate) fn recover(
    compiled: &Compiled,
    tree: &Tree,
    text: &[u8],
    timer: &ThreadTimer,
    matches: Matches,
) -> Matches {
    if !tree.root_node().has_error() {
        return matches;
    }
    let lines = lines_outside_prose(text, &matches.marks);
    let bytes_left = text.len().saturating_mul(MAX_BYTES.0).saturating_add(MAX_BYTES.1);
    let (found, marks) = (by_name(matches.found), BTreeMap::new());
    let mut recovery = Recovery { compiled, text, timer, bytes_left, found, marks };
    recovery.add_marks(matches.marks);
    // PHP is only code after its opening tag.
    let tag = lines.get(..1).filter(|first| text[span(first)].trim_ascii() == b"<?php");
    let context = Vec::from_iter(tag.map(span));
    recovery.repair(tree, &lines[context.len()..], &context, 0);
    let Recovery { found, marks, .. } = recovery;
    Matches { found: found.into_values().collect(), marks: marks.into_values().flatten().collect() }
}

/// Returns the lines of a text. Only comments and multi-line literals hide the lines in them: an
/// ordinary string that spans lines may be code that follows a missing quote.
fn lines_outside_prose(text: &[u8], marks: &[Mark]) -> Vec<Line> {
    let is_trusted = |start: usize| {
        let before = text[start.saturating_sub(MAX_OPENER_BYTES)..start].trim_ascii_end();
        let line = before.rsplit(|byte| *byte == b'\n').next().unwrap_or_default();
        OPENERS.iter().any(|opener| text[start..].starts_with(opener.as_bytes()))
            || BEFORE_CONTENT.iter().any(|opener| before.ends_with(opener.as_bytes()))
            || text[..start].ends_with(b"}") // the end of an interpolation
            || line.windows(2).any(|pair| pair == b"<<")
    };
    let trusted = marks.iter().filter(|mark| mark.is_text && is_trusted(mark.range.start));
    let mut prose: Vec<_> = trusted.map(|mark| mark.range.clone()).collect();
    prose.sort_by_key(|range| range.start);
    layout::lines(text, |at| {
        let before = prose.partition_point(|range| range.start <= at);
        prose[..before].last().is_some_and(|range| at <= range.end)
    })
}

/// Keys definitions by the start of their names, and keeps the first pattern's match of each.
fn by_name(mut found: Vec<Found>) -> BTreeMap<usize, Found> {
    found.sort_by_key(|one| std::cmp::Reverse(one.pattern));
    let mut map = BTreeMap::new();
    map.extend(found.into_iter().map(|one| (one.name.start, one)));
    map
}

struct Recovery<'a> {
    compiled: &'a Compiled,
    text: &'a [u8],
    timer: &'a ThreadTimer,
    bytes_left: usize,
    found: BTreeMap<usize, Found>,
    /// The marks that start at each offset.
    marks: BTreeMap<usize, Vec<Mark>>,
}

impl Recovery<'_> {
    /// Repairs the declarations in `lines`, which `tree` covers. `context` has the ascending ranges
    /// of the first and last lines of the declarations around them.
    fn repair(&mut self, tree: &Tree, lines: &[Line], context: &[Range<usize>], depth: usize) {
        let (_, declarations) = layout::declarations(lines, self.text);
        let starts: Vec<_> = declarations.iter().map(|lines| span(lines).start).collect();
        let damage = damage(tree, self.text, self.trimmed(span(lines)), &starts, depth);
        for declaration in declarations {
            let range = span(declaration);
            let first = damage.partition_point(|damaged| damaged.end <= range.start);
            let mut overlaps =
                damage[first..].iter().take_while(|it| it.start < range.end).peekable();
            if overlaps.peek().is_none() || self.timer.is_over() {
                continue;
            }
            // If the damage is confined to this declaration, another parse would give the same tree.
            if overlaps.all(|damaged| range.start <= damaged.start && damaged.end <= range.end) {
                self.repair_members(tree, declaration, context, depth);
            } else if let Some(tree) = self.parse_alone(&range, context)
                && tree.root_node().has_error()
            {
                self.repair_members(&tree, declaration, context, depth);
            }
        }
    }

    fn repair_members(
        &mut self,
        tree: &Tree,
        lines: &[Line],
        context: &[Range<usize>],
        depth: usize,
    ) {
        let Some(body) = layout::body(lines).filter(|_| depth < MAX_DEPTH) else { return };
        // Lines before the first member continue the header, as in a wrapped `extends` clause.
        let start = body.start + layout::declarations(&lines[body.clone()], self.text).0;
        let context = with(context, [&lines[..start], &lines[body.end..]].map(layout::code_span));
        self.repair(tree, &lines[start..body.end], &context, depth + 1);
    }

    /// Parses one declaration in its context, and replaces the earlier results for it.
    fn parse_alone(&mut self, range: &Range<usize>, context: &[Range<usize>]) -> Option<Tree> {
        let parts = with(context, [range.clone()]);
        let num_bytes = parts.iter().map(Range::len).sum();
        self.bytes_left =
            self.bytes_left.checked_sub(num_bytes).filter(|_| !self.timer.is_over())?;
        let tree = parse_parts(self.compiled.grammar, self.text, &parts, self.timer).ok()?;
        let Matches { found, mut marks } =
            find(self.compiled, &tree, self.text, self.timer).ok()?;
        let (is_valid, end) = (!tree.root_node().has_error(), self.trimmed(range.clone()).end);
        for part in parts.into_iter().filter(|_| is_valid) {
            self.found.extract_if(part, |_, _| true).for_each(drop);
        }
        for (start, one) in by_name(found) {
            let is_new_header = start < range.start && !self.found.contains_key(&start);
            if is_valid || range.contains(&start) || is_new_header {
                self.found.insert(start, one);
            }
        }
        for (_, one) in self.found.range_mut(range.clone()) {
            one.whole = one.whole.start.max(range.start)..one.whole.end.min(end).max(one.name.end);
        }
        self.marks.extract_if(range.clone(), |_, _| true).for_each(drop);
        marks.retain(|mark| range.start <= mark.range.start && mark.range.end <= range.end);
        self.add_marks(marks);
        Some(tree)
    }

    fn add_marks(&mut self, marks: Vec<Mark>) {
        for mark in marks {
            self.marks.entry(mark.range.start).or_default().push(mark);
        }
    }

    fn trimmed(&self, range: Range<usize>) -> Range<usize> {
        let start = range.end - self.text[range.clone()].trim_ascii_start().len();
        start..start + self.text[range].trim_ascii().len()
    }
}

/// Returns the ascending ranges that errors reach among the declarations in `range`, which begin
/// at `starts`.
fn damage(
    tree: &Tree,
    text: &[u8],
    range: Range<usize>,
    starts: &[usize],
    depth: usize,
) -> Vec<Range<usize>> {
    let root = tree.root_node();
    let inner = root.descendant_for_byte_range(range.start, range.end).filter(|_| depth > 0);
    let holder = inner.unwrap_or(root);
    let is_misread =
        holder.is_error() || (depth > 0 && holder.parent().is_none_or(|parent| parent.is_error()));
    if is_misread {
        return vec![Range { start: 0, end: usize::MAX }];
    }
    // Some grammars skip text after an error, without any node for it.
    let skipped = |gap: Range<usize>| {
        text.get(gap.clone())
            .is_some_and(|gap| gap.iter().any(u8::is_ascii_alphabetic))
            .then_some(gap)
    };
    let (mut ranges, mut at) = (Vec::new(), range.start);
    for child in holder.children(&mut holder.walk()) {
        let Range { start, end } = child.byte_range();
        ranges.extend(skipped(at..start));
        // A member without its closing brace has no error: it takes the brace of its container.
        let next = starts.get(starts.partition_point(|next| *next <= start));
        let is_damaged = child.has_error() || (depth > 0 && next.is_some_and(|next| *next < end));
        // A missing token has no width, and belongs to the text before it.
        ranges.extend(is_damaged.then_some(start.min(end.saturating_sub(1))..end));
        at = at.max(end);
    }
    ranges.extend(skipped(at..range.end));
    ranges
}

fn with(
    ranges: &[Range<usize>],
    more: impl IntoIterator<Item = Range<usize>>,
) -> Vec<Range<usize>> {
    let mut all: Vec<_> = ranges.iter().cloned().chain(more).filter(|it| !it.is_empty()).collect();
    all.sort_by_key(|range| range.start);
    all
}
