//! Finds and rewrites code by its syntax tree, with ast-grep's patterns and matcher.

mod compile;
mod dialect;
mod rewrite;

pub use rewrite::Edit;

use crate::{
    Budget, Language, OutlineError,
    component::{grammar_for, jsx_grammar, parsed_text},
    grammar::Grammar,
    language_row::Words,
    parser::parse_until,
    quarantine::guard,
};
use ast_grep_core::{
    AstGrep, Matcher, NodeMatch, Pattern, matcher::MatcherExt, tree_sitter::StrDoc,
};
use compile::Compiled;
use dialect::{Dialect, METAVARIABLE};
use std::{collections::BTreeSet, ops::Range};

/// A repeated metavariable compares subtrees recursively, so their depth must fit on the stack.
const MAX_COMPARED_DEPTH: u32 = 1000;
const NODES_PER_CHECK: usize = 256;

/// A pattern, parsed for each language in which it is valid.
pub struct StructuralPattern {
    by_grammar: Vec<(Grammar, Option<Compiled>)>,
    languages: Vec<&'static Language>,
    repeats_variable: bool,
}

/// How a pattern was parsed for one language.
#[derive(Debug, Clone, Copy)]
pub struct PatternReading<'a> {
    /// The language.
    pub language: &'static Language,
    /// The syntax tree as text, or `None` if the pattern is invalid in this language.
    pub tree: Option<&'a str>,
}

impl StructuralPattern {
    /// Parses the pattern for the wanted languages that have a grammar.
    pub fn new(source: &str, is_wanted: impl Fn(&Language) -> bool) -> Self {
        let languages: Vec<_> = crate::languages()
            .iter()
            .filter(|language| language.has_grammar() && is_wanted(language))
            .collect();
        let with_jsx =
            jsx_grammar().filter(|_| languages.iter().any(|language| language.is_component()));
        let (source, mut by_grammar) = (source.trim().replace("\r\n", "\n"), Vec::new());
        for grammar in languages.iter().filter_map(|language| language.grammar).chain(with_jsx) {
            if by_grammar.iter().all(|(known, _)| *known != grammar) {
                by_grammar.push((grammar, compile::compile(&source, Dialect(grammar))));
            }
        }
        let mut seen = BTreeSet::new();
        let repeats_variable = variables(&source).any(|name| !seen.insert(name));
        Self { by_grammar, languages, repeats_variable }
    }

    /// Returns the reading for each wanted language that has a grammar.
    pub fn readings(&self) -> impl Iterator<Item = PatternReading<'_>> {
        self.languages.iter().map(|&language| {
            let compiled = language.grammar.and_then(|grammar| self.compiled(grammar));
            PatternReading { language, tree: compiled.map(|compiled| compiled.tree.as_str()) }
        })
    }

    /// Returns the words that every match contains. In PHP, a keyword may differ in case.
    pub fn required_words(&self) -> BTreeSet<&str> {
        let each = self.by_grammar.iter().filter_map(|(_, compiled)| compiled.as_ref());
        each.map(|compiled| compile::words(&compiled.pattern.node))
            .reduce(|a, b| &a & &b)
            .unwrap_or_default()
    }

    /// Returns the byte ranges of the matches that are not inside another match.
    pub fn find(
        &self,
        language: &Language,
        text: &[u8],
        is_due: &dyn Fn() -> bool,
    ) -> Result<Vec<Range<usize>>, OutlineError> {
        let mut ranges = Vec::new();
        self.each_match(language, text, is_due, &mut |_, found| ranges.push(found.range()))?;
        Ok(ranges)
    }

    fn each_match(
        &self,
        language: &Language,
        text: &[u8],
        is_due: &dyn Fn() -> bool,
        report: &mut dyn FnMut(&Compiled, NodeMatch<'_, StrDoc<Dialect>>),
    ) -> Result<(), OutlineError> {
        let Some(grammar) = grammar_for(language, text) else { return Ok(()) };
        let Some(compiled @ Compiled { pattern, .. }) = self.compiled(grammar) else {
            return Ok(());
        };
        let places = places_of_rarest_word(pattern, grammar, text);
        if places.as_ref().is_some_and(Vec::is_empty) {
            return Ok(());
        }
        let (parsed, kinds) =
            (self.parse(language, grammar, text, is_due)?, pattern.potential_kinds());
        let has_word = |range: Range<usize>| {
            places.as_ref().is_none_or(|places| {
                places
                    .get(places.partition_point(|at| *at < range.start))
                    .is_some_and(|at| *at < range.end)
            })
        };
        let (mut waiting, mut num_visited) = (vec![parsed.root()], 0usize);
        guard(text, || {
            while let Some(node) = waiting.pop() {
                num_visited += 1;
                if num_visited.is_multiple_of(NODES_PER_CHECK) && is_due() {
                    return Err(OutlineError::TooSlow);
                }
                if kinds.as_ref().is_none_or(|kinds| kinds.contains(node.kind_id().into()))
                    && let Some(found) = pattern.match_node(node.clone())
                {
                    report(compiled, found);
                } else {
                    let first = waiting.len();
                    waiting.extend(node.children().filter(|child| has_word(child.range())));
                    waiting[first..].reverse();
                }
            }
            Ok(())
        })?
    }

    fn parse(
        &self,
        language: &Language,
        grammar: Grammar,
        text: &[u8],
        is_due: &dyn Fn() -> bool,
    ) -> Result<AstGrep<StrDoc<Dialect>>, OutlineError> {
        if text.len() > Budget::default().max_bytes {
            return Err(OutlineError::TooBig);
        }
        let src = String::from_utf8(parsed_text(language, text).into_owned())
            .map_err(|_| OutlineError::ParseFailed)?;
        let tree = guard(text, || parse_until(grammar, src.as_bytes(), &[], is_due))??;
        if self.repeats_variable && compile::is_deeper_than(&tree, MAX_COMPARED_DEPTH) {
            return Err(OutlineError::TooBig);
        }
        Ok(AstGrep::doc(StrDoc { src, lang: Dialect(grammar), tree }))
    }

    fn compiled(&self, grammar: Grammar) -> Option<&Compiled> {
        self.by_grammar.iter().find(|(known, _)| *known == grammar)?.1.as_ref()
    }
}

fn variables(text: &str) -> impl Iterator<Item = &str> {
    METAVARIABLE.find_iter(text).map(|found| found.as_str())
}

/// Returns offsets of which every match contains one, or `None` if the pattern has no suitable word.
fn places_of_rarest_word(pattern: &Pattern, grammar: Grammar, text: &[u8]) -> Option<Vec<usize>> {
    // Next to an escape sequence in a string, even a whole token can be part of a longer word.
    let is_strict =
        grammar.rules().words == Words::Whole && !format!("{pattern:?}").contains(['"', '\'', '`']);
    let is_letter = |at: usize| {
        is_strict && text.get(at).is_some_and(|byte| byte.is_ascii_alphabetic() || *byte == b'_')
    };
    let places = |word: &str| -> Vec<usize> {
        let all = memchr::memmem::find_iter(text, word);
        all.filter(|at| !is_letter(at.wrapping_sub(1)) && !is_letter(at + word.len())).collect()
    };
    let words = compile::words(&pattern.node).into_iter();
    words
        .filter(|word| {
            grammar.rules().words != Words::AnyCase
                && word.len() > 2
                && !word.starts_with(char::is_numeric)
        })
        .map(places)
        .min_by_key(Vec::len)
}
