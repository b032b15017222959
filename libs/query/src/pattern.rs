//! Text patterns, compiled to regex syntax trees.

use std::ops::Range;

use regex_syntax::ast::{self, Ast};
use regex_syntax::hir::{self, Hir, HirKind, translate};
use regex_syntax::hir::{Class, ClassBytes, ClassBytesRange, ClassUnicode, ClassUnicodeRange};

use crate::Limits;
use crate::cost::Cost;

/// A search pattern: either a literal or a regex.
///
/// `^` and `$` match at line boundaries, `.` does not match a newline, Unicode is enabled, and
/// `(?-u:…)` can match bytes that are not valid UTF-8. As in ripgrep, a pattern cannot match a
/// newline unless it does so explicitly, so `\s` and `[^a]` exclude newlines. A literal newline,
/// `\n`, `(?s:.)` or `[\s\S]` makes the pattern [`multi_line`](Self::multi_line), and those classes
/// then include newlines.
///
/// Content is stored with `\n` line endings, so `\r\n` is equivalent to `\n`.
#[derive(Debug, Clone, PartialEq)]
pub struct Pattern {
    source: String,
    syntax: PatternSyntax,
    case_sensitive: bool,
    hir: Hir,
    literal: Option<Vec<u8>>,
    multi_line: bool,
}

/// The syntax in which a pattern was written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum PatternSyntax {
    /// A bare word or a quoted string.
    Literal,
    /// A regular expression between slashes.
    Regex,
}

/// An error in a regex.
#[derive(Debug)]
pub(crate) struct BadRegex {
    /// The offending byte range in the regex.
    pub span: Range<usize>,
    pub message: String,
    /// Whether the only problem is that the regex is nested too deeply.
    pub too_deep: bool,
}

impl From<ast::Error> for BadRegex {
    fn from(error: ast::Error) -> Self {
        let too_deep = matches!(error.kind(), ast::ErrorKind::NestLimitExceeded(_));
        Self { span: range(error.span()), message: error.kind().to_string(), too_deep }
    }
}

impl From<hir::Error> for BadRegex {
    fn from(error: hir::Error) -> Self {
        let message = error.kind().to_string();
        Self { span: range(error.span()), message, too_deep: false }
    }
}

fn range(span: &ast::Span) -> Range<usize> {
    span.start.offset..span.end.offset
}

impl Pattern {
    /// Returns the text as typed, without enclosing quotes or slashes and their escapes.
    pub fn source(&self) -> &str {
        &self.source
    }

    /// Returns the syntax in which the pattern was written.
    pub fn syntax(&self) -> PatternSyntax {
        self.syntax
    }

    /// Checks whether the pattern is case-sensitive. [`hir`](Self::hir) already reflects this.
    pub fn case_sensitive(&self) -> bool {
        self.case_sensitive
    }

    /// Returns the byte-oriented regex to run, with the case and newline rules applied.
    pub fn hir(&self) -> &Hir {
        &self.hir
    }

    /// Returns the bytes to search for if the pattern is a plain string, even one written as a
    /// regex. They match in any case unless the pattern is case-sensitive.
    pub fn literal(&self) -> Option<&[u8]> {
        self.literal.as_deref()
    }

    /// Checks whether a match can contain a newline. If not, lines can be searched separately.
    pub fn multi_line(&self) -> bool {
        self.multi_line
    }

    pub(crate) fn from_literal(source: String, case_sensitive: bool) -> Self {
        let text = source.replace("\r\n", "\n");
        let hir = literal_hir(&text, case_sensitive);
        let multi_line = text.contains('\n');
        let literal = Some(text.into_bytes());
        Self { source, syntax: PatternSyntax::Literal, case_sensitive, hir, literal, multi_line }
    }

    /// Returns a pattern that matches either `self` or `other`, with the source text of `self`.
    pub(crate) fn or(self, other: Self) -> Self {
        let hir = Hir::alternation(vec![self.hir, other.hir]);
        let multi_line = self.multi_line || other.multi_line;
        Self { hir, multi_line, literal: None, ..self }
    }

    /// Translates a parsed regex. The caller must have checked its [`cost`](ParsedRegex::cost).
    pub(crate) fn from_regex(regex: &ParsedRegex, case_sensitive: bool) -> Result<Self, BadRegex> {
        let exact = regex.translate(true)?;
        let literal = match exact.kind() {
            HirKind::Literal(literal) => Some(literal.0.to_vec()),
            _ => None,
        };
        let hir = if case_sensitive { exact } else { regex.translate(false)? };
        let multi_line = regex.names_newline || holds_any_char(&hir);
        let hir = if multi_line { hir } else { without_newline(hir) };
        let source = regex.source.clone();
        let syntax = PatternSyntax::Regex;
        Ok(Self { source, syntax, case_sensitive, hir, literal, multi_line })
    }
}

/// A parsed regex whose case sensitivity has not been decided yet.
#[derive(Debug)]
pub(crate) struct ParsedRegex {
    source: String,
    /// Offsets at which backslashes were inserted into `source`, in order.
    escapes: Vec<usize>,
    ast: Ast,
    cost: Cost,
    names_newline: bool,
    has_upper: bool,
}

impl ParsedRegex {
    /// Parses a regex. As in Go and other engines, a brace that is not a valid repetition is
    /// literal text, as in `/interface{}/`.
    pub(crate) fn parse(mut source: String, limits: &Limits) -> Result<Self, BadRegex> {
        let mut parser = ast::parse::ParserBuilder::new();
        parser.nest_limit(limits.max_regex_depth);
        let mut escapes = Vec::new();
        let mut ast = loop {
            let error = match parser.build().parse(&source) {
                Ok(ast) => break ast,
                Err(error) => error,
            };
            match brace_to_escape(&source, &error).filter(|_| escapes.len() < MAX_BRACES) {
                Some(at) => {
                    source.insert(at, '\\');
                    escapes.push(at);
                }
                None => return Err(without_escapes(error.into(), &escapes)),
            }
        };
        drop_returns(&mut ast);
        let Ok(seen) = ast::visit(&ast, Literals::default());
        let Literals { newline: names_newline, upper: has_upper, .. } = seen;
        let cost = Cost::of(&ast, limits);
        Ok(Self { source, escapes, ast, cost, names_newline, has_upper })
    }

    /// Checks whether the regex contains an upper-case letter, ignoring escapes such as `\W`.
    pub(crate) fn has_upper(&self) -> bool {
        self.has_upper
    }

    /// Returns the cost of translating the regex.
    pub(crate) fn cost(&self) -> &Cost {
        &self.cost
    }

    fn translate(&self, case_sensitive: bool) -> Result<Hir, BadRegex> {
        let mut translator = translate::TranslatorBuilder::new()
            .utf8(false)
            .multi_line(true)
            .case_insensitive(!case_sensitive)
            .build();
        let translated = translator.translate(&self.source, &self.ast);
        translated.map_err(|error| without_escapes(error.into(), &self.escapes))
    }
}

/// Maximum number of braces to treat as literal in one regex, since each requires a reparse.
const MAX_BRACES: usize = 32;

/// Maps the error's span back to the regex as typed, before backslashes were inserted.
fn without_escapes(mut error: BadRegex, escapes: &[usize]) -> BadRegex {
    let typed = |offset: usize| offset - escapes.iter().filter(|at| **at < offset).count();
    error.span = typed(error.span.start)..typed(error.span.end);
    error
}

/// Returns the offset of the brace that caused `error`, or `None` if the cause is not a brace.
fn brace_to_escape(source: &str, error: &ast::Error) -> Option<usize> {
    use ast::ErrorKind::{RepetitionCountDecimalEmpty, RepetitionCountUnclosed, RepetitionMissing};
    let is_of_brace = matches!(
        error.kind(),
        RepetitionCountDecimalEmpty | RepetitionCountUnclosed | RepetitionMissing
    );
    // The span starts at the brace, or where a number was expected after it.
    let before = &source[..source.ceil_char_boundary(error.span().start.offset + 1)];
    let at = before.rfind('{').filter(|at| before[at + 1..].trim_start().chars().count() <= 1);
    at.filter(|_| is_of_brace)
}

/// Removes carriage returns that directly precede a newline. The parser bounds the recursion depth.
fn drop_returns(ast: &mut Ast) {
    let is = |ast: &Ast, c: char| matches!(ast, Ast::Literal(literal) if literal.c == c);
    match ast {
        Ast::Concat(concat) => {
            for next in std::mem::take(&mut concat.asts) {
                if is(&next, '\n') && concat.asts.last().is_some_and(|last| is(last, '\r')) {
                    concat.asts.pop();
                }
                concat.asts.push(next);
            }
            concat.asts.iter_mut().for_each(drop_returns);
        }
        Ast::Alternation(alternation) => alternation.asts.iter_mut().for_each(drop_returns),
        Ast::Group(group) => drop_returns(&mut group.ast),
        Ast::Repetition(repetition) => drop_returns(&mut repetition.ast),
        _ => {}
    }
}

/// A visitor that records whether a regex contains literal newlines or upper-case letters.
#[derive(Default)]
struct Literals {
    newline: bool,
    upper: bool,
    negated_classes: usize,
}

impl Literals {
    fn see(&mut self, literal: &ast::Literal) {
        self.upper |= literal.c.is_uppercase();
        self.newline |= literal.c == '\n' && self.negated_classes == 0;
    }
}

impl ast::Visitor for Literals {
    type Output = Self;
    type Err = std::convert::Infallible;

    fn finish(self) -> Result<Self, Self::Err> {
        Ok(self)
    }

    fn visit_pre(&mut self, ast: &Ast) -> Result<(), Self::Err> {
        match ast {
            Ast::Literal(literal) => self.see(literal),
            Ast::ClassBracketed(class) => self.negated_classes += usize::from(class.negated),
            _ => {}
        }
        Ok(())
    }

    fn visit_post(&mut self, ast: &Ast) -> Result<(), Self::Err> {
        if let Ast::ClassBracketed(class) = ast {
            self.negated_classes -= usize::from(class.negated);
        }
        Ok(())
    }

    fn visit_class_set_item_pre(&mut self, item: &ast::ClassSetItem) -> Result<(), Self::Err> {
        match item {
            ast::ClassSetItem::Literal(literal) => self.see(literal),
            ast::ClassSetItem::Range(range) => {
                self.see(&range.start);
                self.see(&range.end);
            }
            ast::ClassSetItem::Bracketed(class) => {
                self.negated_classes += usize::from(class.negated)
            }
            _ => {}
        }
        Ok(())
    }

    fn visit_class_set_item_post(&mut self, item: &ast::ClassSetItem) -> Result<(), Self::Err> {
        if let ast::ClassSetItem::Bracketed(class) = item {
            self.negated_classes -= usize::from(class.negated);
        }
        Ok(())
    }
}

fn literal_hir(source: &str, case_sensitive: bool) -> Hir {
    if case_sensitive {
        return Hir::literal(source.as_bytes());
    }
    Hir::concat(source.chars().map(any_case).collect())
}

/// Returns a class of all case variants of a character, using Unicode simple case folding.
fn any_case(c: char) -> Hir {
    let mut class = ClassUnicode::new([ClassUnicodeRange::new(c, c)]);
    class.case_fold_simple();
    Hir::class(Class::Unicode(class))
}

/// Checks whether any class matches every character, as `(?s:.)` and `[\s\S]` do.
fn holds_any_char(hir: &Hir) -> bool {
    match hir.kind() {
        HirKind::Class(class) => is_full(class),
        HirKind::Repetition(repetition) => holds_any_char(&repetition.sub),
        HirKind::Capture(capture) => holds_any_char(&capture.sub),
        HirKind::Concat(subs) | HirKind::Alternation(subs) => subs.iter().any(holds_any_char),
        HirKind::Empty | HirKind::Literal(_) | HirKind::Look(_) => false,
    }
}

fn is_full(class: &Class) -> bool {
    match class {
        Class::Unicode(class) => {
            matches!(class.ranges(), [all] if all.start() == '\0' && all.end() == char::MAX)
        }
        Class::Bytes(class) => {
            matches!(class.ranges(), [all] if all.start() == 0 && all.end() == u8::MAX)
        }
    }
}

/// Removes the newline character from all classes in a regex.
fn without_newline(hir: Hir) -> Hir {
    match hir.into_kind() {
        HirKind::Empty => Hir::empty(),
        HirKind::Look(look) => Hir::look(look),
        // This came from a class that contains only the newline.
        HirKind::Literal(literal) if literal.0.contains(&b'\n') => Hir::fail(),
        HirKind::Literal(literal) => Hir::literal(literal.0),
        HirKind::Class(class) => Hir::class(class_without_newline(class)),
        HirKind::Repetition(mut repetition) => {
            repetition.sub = Box::new(without_newline(*repetition.sub));
            Hir::repetition(repetition)
        }
        HirKind::Capture(mut capture) => {
            capture.sub = Box::new(without_newline(*capture.sub));
            Hir::capture(capture)
        }
        HirKind::Concat(subs) => Hir::concat(subs.into_iter().map(without_newline).collect()),
        HirKind::Alternation(subs) => {
            Hir::alternation(subs.into_iter().map(without_newline).collect())
        }
    }
}

fn class_without_newline(class: Class) -> Class {
    match class {
        Class::Unicode(mut class) => {
            class.difference(&ClassUnicode::new([ClassUnicodeRange::new('\n', '\n')]));
            Class::Unicode(class)
        }
        Class::Bytes(mut class) => {
            class.difference(&ClassBytes::new([ClassBytesRange::new(b'\n', b'\n')]));
            Class::Bytes(class)
        }
    }
}
