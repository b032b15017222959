//! Compiles a regex into a sequence of bit stream operations.

use regex_syntax::hir::{Class, Hir, HirKind, Look, Repetition};

/// Maximum program length. For longer programs, the DFA is just as fast.
const MAX_STEPS: usize = 128;
pub(super) const MAX_CLASSES: usize = 20;
pub(super) const MAX_REGISTERS: usize = 8;

/// Index of the class that contains only the line feed.
pub(super) const LINE_FEEDS: usize = 0;
/// Letters, digits and the underscore.
const WORD: AsciiSet = 0x07ff_fffe_87ff_fffe_03ff_0000_0000_0000;

/// A set of ASCII characters, with one bit per character.
pub(super) type AsciiSet = u128;

/// An operation on the markers in a register. Operands are class or register indexes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    /// Advances each marker over one byte of the class, and drops markers that do not match.
    Advance(usize),
    /// Advances each marker over zero or more bytes of the class.
    Repeat(usize),
    /// Keeps the markers that satisfy a look-around assertion. The table is indexed by whether the
    /// previous byte is in the class, and then by whether the next byte is.
    Look(usize, [[bool; 2]; 2]),
    /// Replaces the markers with those of another register.
    Copy(usize),
    /// Adds the markers of another register.
    Add(usize),
}

/// A regex restricted to ASCII. Register 0 starts with a marker at every position, and ends with a
/// marker just after each match.
#[derive(Debug)]
pub(crate) struct Program {
    /// The steps, each paired with the register that it modifies.
    pub(super) steps: Vec<(usize, Step)>,
    pub(super) classes: Vec<AsciiSet>,
    /// True if non-ASCII bytes can be part of a match or affect whether there is one.
    pub(super) is_beyond_ascii: bool,
}

impl Program {
    /// Compiles a regex. Returns `None` if it is too long, can span lines, or has an unbounded
    /// repetition of anything but a single character class.
    pub(crate) fn of(hir: &Hir) -> Option<Self> {
        let mut this =
            Self { steps: Vec::new(), classes: vec![1 << b'\n'], is_beyond_ascii: false };
        this.add(hir, 0).map(|()| this)
    }

    /// Appends the steps for `hir`. Registers above `register` may be used as scratch space.
    fn add(&mut self, hir: &Hir, register: usize) -> Option<()> {
        match hir.kind() {
            HirKind::Empty => Some(()),
            HirKind::Literal(literal) => literal.0.iter().try_for_each(|byte| {
                let class = self.class([(u32::from(*byte), u32::from(*byte))])?;
                self.push(register, Step::Advance(class))
            }),
            HirKind::Class(_) => {
                let class = self.one_byte(hir)?;
                self.push(register, Step::Advance(class))
            }
            HirKind::Look(look) => self.look(*look, register),
            HirKind::Capture(capture) => self.add(&capture.sub, register),
            HirKind::Concat(members) => members.iter().try_for_each(|it| self.add(it, register)),
            HirKind::Repetition(repetition) => self.repetition(repetition, register),
            HirKind::Alternation(members) => {
                let ((first, others), kept, own) =
                    (members.split_first()?, register + 1, register + 2);
                // Every alternative starts from the same markers, saved in `kept`. The first one
                // runs last, because it overwrites that copy.
                self.push(kept, Step::Copy(register))?;
                for (i, other) in others.iter().enumerate() {
                    self.push(own, Step::Copy(kept))?;
                    self.add(other, own)?;
                    self.push(register, if i == 0 { Step::Copy(own) } else { Step::Add(own) })?;
                }
                self.add(first, kept)?;
                self.push(register, Step::Add(kept))
            }
        }
    }

    fn repetition(&mut self, repetition: &Repetition, register: usize) -> Option<()> {
        let Repetition { min, max, sub, .. } = repetition;
        (*min as usize <= MAX_STEPS).then_some(())?; // a repeat may add no steps
        (0..*min).try_for_each(|_| self.add(sub, register))?;
        let Some(max) = max else {
            let class = self.one_byte(sub)?;
            return self.push(register, Step::Repeat(class));
        };
        if max > min {
            self.push(register + 1, Step::Copy(register))?;
        }
        (*min..*max).try_for_each(|_| {
            self.add(sub, register + 1)?;
            self.push(register, Step::Add(register + 1))
        })
    }

    fn look(&mut self, look: Look, register: usize) -> Option<()> {
        use Look::*;
        let fits: fn(bool, bool) -> bool = match look {
            StartLF => |before, _| before,
            EndLF => |_, behind| behind,
            WordAscii | WordUnicode => |before, behind| before != behind,
            WordAsciiNegate | WordUnicodeNegate => |before, behind| before == behind,
            WordStartAscii | WordStartUnicode => |before, behind| !before && behind,
            WordEndAscii | WordEndUnicode => |before, behind| before && !behind,
            WordStartHalfAscii | WordStartHalfUnicode => |before, _| !before,
            WordEndHalfAscii | WordEndHalfUnicode => |_, behind| !behind,
            Start | End | StartCRLF | EndCRLF => return None,
        };
        let class = if matches!(look, StartLF | EndLF) { LINE_FEEDS } else { self.number(WORD)? };
        self.is_beyond_ascii |= class != LINE_FEEDS;
        let table = [false, true].map(|before| [false, true].map(|behind| fits(before, behind)));
        self.push(register, Step::Look(class, table))
    }

    /// Returns the class index for a regex that matches exactly one character.
    fn one_byte(&mut self, hir: &Hir) -> Option<usize> {
        match hir.kind() {
            HirKind::Class(Class::Unicode(class)) => {
                self.class(class.iter().map(|it| (it.start().into(), it.end().into())))
            }
            HirKind::Class(Class::Bytes(class)) => {
                self.class(class.iter().map(|it| (it.start().into(), it.end().into())))
            }
            HirKind::Literal(literal) if literal.0.len() == 1 => {
                self.class([(literal.0[0].into(), literal.0[0].into())])
            }
            HirKind::Capture(capture) => self.one_byte(&capture.sub),
            _ => None,
        }
    }

    fn class(&mut self, ranges: impl IntoIterator<Item = (u32, u32)>) -> Option<usize> {
        let mut set: AsciiSet = 0;
        for (start, end) in ranges {
            (start..=end.min(127)).for_each(|byte| set |= 1 << byte);
            self.is_beyond_ascii |= end > 127;
        }
        (set & self.classes[LINE_FEEDS] == 0).then(|| self.number(set))?
    }

    fn number(&mut self, set: AsciiSet) -> Option<usize> {
        self.classes.iter().position(|it| *it == set).or_else(|| {
            self.classes.push(set);
            (self.classes.len() <= MAX_CLASSES).then_some(self.classes.len() - 1)
        })
    }

    fn push(&mut self, register: usize, step: Step) -> Option<()> {
        self.steps.push((register, step));
        (self.steps.len() <= MAX_STEPS && register < MAX_REGISTERS).then_some(())
    }
}
