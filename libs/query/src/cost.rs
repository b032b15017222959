//! Estimates the cost of a regex from its syntax tree, and enforces the query's budget.
//!
//! A short regex can grow a lot during translation: `\pL` becomes 659 ranges, and case folding
//! visits every character of a class, once for each enclosing bracket. We therefore check the
//! syntax tree before translation, and the result before compilation. The limits apply to the whole
//! query, because 300 regexes cost as much as one that is 300 times as large. At the limits, an
//! optimised build takes 40 ms to translate and 50 ms to compile. Typical queries take under 1 ms.

use regex_syntax::ast::{self, Ast, ClassPerlKind, ClassSetItem};
use regex_syntax::hir::{Class, Hir, HirKind, translate::Translator};

use crate::Limits;
use crate::automaton_size::num_states;

/// Number of Unicode code points, which is roughly the size of a negated class.
const ALL_CHARS: usize = 0x11_0000;
/// Approximate number of characters in `\w`.
const WORD_CHARS: usize = 140_000;

/// The cost of translating one regex.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Cost {
    /// Number of Unicode classes, such as `\w` and `\pL`.
    classes: usize,
    /// Steps needed to merge the items of bracketed classes.
    steps: usize,
    /// Number of characters that case folding visits.
    folded: usize,
    /// Whether the regex has inline flags, which may make part of it case-insensitive.
    has_flags: bool,
}

/// The limit that prevents a regex from being translated or compiled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LimitExceeded {
    /// [`Limits::max_classes`].
    Classes,
    /// [`Limits::max_class_steps`].
    ClassSteps,
    /// [`Limits::max_regex_states`].
    RegexStates,
    /// [`Limits::max_states`].
    States,
}

/// The accumulated cost of a query's regexes.
#[derive(Debug)]
pub(crate) struct Budget<'a> {
    pub(crate) limits: &'a Limits,
    classes: usize,
    steps: usize,
    states: usize,
}

impl<'a> Budget<'a> {
    pub(crate) fn new(limits: &'a Limits) -> Self {
        Self { limits, classes: 0, steps: 0, states: 0 }
    }

    /// Charges the cost of a translation. Call this before translating.
    pub(crate) fn add_translation(
        &mut self,
        cost: &Cost,
        ignore_case: bool,
    ) -> Result<(), LimitExceeded> {
        self.classes = self.classes.saturating_add(cost.classes);
        let folded = if ignore_case || cost.has_flags { cost.folded } else { 0 };
        self.steps = self.steps.saturating_add(cost.steps).saturating_add(folded);
        if self.classes > self.limits.max_classes {
            return Err(LimitExceeded::Classes);
        }
        if self.steps > self.limits.max_class_steps {
            Err(LimitExceeded::ClassSteps)
        } else {
            Ok(())
        }
    }

    /// Charges the NFA states of a translated regex. Call this before compiling.
    pub(crate) fn add_states(&mut self, hir: &Hir) -> Result<(), LimitExceeded> {
        let states = num_states(hir);
        self.states = self.states.saturating_add(states);
        match () {
            () if states > self.limits.max_regex_states => Err(LimitExceeded::RegexStates),
            () if self.states > self.limits.max_states => Err(LimitExceeded::States),
            () => Ok(()),
        }
    }
}

impl Cost {
    /// Computes the cost of `ast`. This only walks the tree and looks up its named classes.
    pub(crate) fn of(ast: &Ast, limits: &Limits) -> Self {
        let counter = Counter { cost: Self::default(), depth: 0, most: limits.max_classes };
        let Ok(cost) = ast::visit(ast, counter);
        cost
    }
}

struct Counter {
    cost: Cost,
    /// Number of brackets and set operators that enclose the current node.
    depth: usize,
    /// Maximum number of classes to look up. A regex with more is rejected anyway.
    most: usize,
}

impl Counter {
    fn class(&mut self, chars: usize) {
        self.cost.classes += 1;
        self.fold(chars);
    }

    /// Charges `chars` once per enclosing bracket, since each bracket case-folds its contents
    /// again.
    fn fold(&mut self, chars: usize) {
        let folded = chars.saturating_mul(self.depth.max(1));
        self.cost.folded = self.cost.folded.saturating_add(folded);
    }

    fn named(&mut self, class: &ast::ClassUnicode) {
        let looked_up = self.cost.classes < self.most;
        self.class(if looked_up { num_chars(class) } else { 0 });
    }

    fn perl(&mut self, class: &ast::ClassPerl) {
        self.class(match class.kind {
            _ if class.negated => ALL_CHARS,
            ClassPerlKind::Word => WORD_CHARS,
            ClassPerlKind::Digit | ClassPerlKind::Space => 1_000,
        });
    }

    fn open(&mut self, negated: bool) {
        if negated && self.depth > 0 {
            self.fold(ALL_CHARS); // the enclosing brackets case-fold its characters too
        }
        self.depth += 1;
    }
}

impl ast::Visitor for Counter {
    type Output = Cost;
    type Err = std::convert::Infallible;

    fn finish(self) -> Result<Cost, Self::Err> {
        Ok(self.cost)
    }

    fn visit_pre(&mut self, ast: &Ast) -> Result<(), Self::Err> {
        match ast {
            Ast::ClassUnicode(class) => self.named(class),
            Ast::ClassPerl(_) => self.cost.classes += 1, // its table already has both cases
            Ast::ClassBracketed(class) => self.open(class.negated),
            Ast::Flags(_) => self.cost.has_flags = true,
            Ast::Group(group) => self.cost.has_flags |= group.flags().is_some(),
            _ => {}
        }
        Ok(())
    }

    fn visit_post(&mut self, ast: &Ast) -> Result<(), Self::Err> {
        self.depth -= usize::from(matches!(ast, Ast::ClassBracketed(_)));
        Ok(())
    }

    fn visit_class_set_item_pre(&mut self, item: &ClassSetItem) -> Result<(), Self::Err> {
        match item {
            ClassSetItem::Empty(_) => {}
            ClassSetItem::Literal(_) => self.fold(1),
            ClassSetItem::Range(range) => {
                let len = u32::from(range.end.c).saturating_sub(u32::from(range.start.c));
                self.fold(len as usize + 1);
            }
            ClassSetItem::Ascii(class) => self.fold(if class.negated { ALL_CHARS } else { 128 }),
            ClassSetItem::Unicode(class) => self.named(class),
            ClassSetItem::Perl(class) => self.perl(class),
            ClassSetItem::Bracketed(class) => self.open(class.negated),
            // Quadratic, because each item is inserted among the previous ones.
            ClassSetItem::Union(union) => {
                let steps = union.items.len().saturating_mul(union.items.len());
                self.cost.steps = self.cost.steps.saturating_add(steps);
            }
        }
        Ok(())
    }

    fn visit_class_set_item_post(&mut self, item: &ClassSetItem) -> Result<(), Self::Err> {
        self.depth -= usize::from(matches!(item, ClassSetItem::Bracketed(_)));
        Ok(())
    }

    fn visit_class_set_binary_op_pre(
        &mut self,
        _: &ast::ClassSetBinaryOp,
    ) -> Result<(), Self::Err> {
        self.depth += 1;
        Ok(())
    }

    fn visit_class_set_binary_op_post(
        &mut self,
        _: &ast::ClassSetBinaryOp,
    ) -> Result<(), Self::Err> {
        self.depth -= 1;
        Ok(())
    }
}

/// Returns the size of a named class, or zero if it is unknown (translation reports that error).
fn num_chars(class: &ast::ClassUnicode) -> usize {
    let hir = Translator::new().translate("", &Ast::class_unicode(class.clone()));
    match hir.as_ref().map(Hir::kind) {
        Ok(HirKind::Class(Class::Unicode(class))) => class.iter().map(|range| range.len()).sum(),
        _ => 0,
    }
}
