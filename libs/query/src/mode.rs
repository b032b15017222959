//! `type:question` and `type:structural`, which change the meaning of a query's text.
//!
//! Such a query has exactly one bare pattern, its **subject**. Filters, including `content:`, keep
//! their usual meaning.

use crate::{
    Atom, Expr, Field, Filter, Pattern, PatternSyntax, Query, QueryError, QueryErrorKind, Setting,
};
use std::{fmt, ops::Range};

const MAX_SUBJECT_BYTES: usize = 4096;

/// The meaning of a query's subject.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// A question in plain language, whose words are optional.
    Question,
    /// Code with metavariables, which matches syntax trees.
    Structural,
}

impl Query {
    /// Creates a query for a question or a structural pattern.
    pub fn with_mode(mode: Mode, subject: &str) -> Self {
        let pattern = Pattern::text(subject);
        let mut query = Self::of(Expr::Atom(Atom::Text { pattern, field: Field::Either }));
        query.shape.mode = Some(mode);
        query
    }

    /// Returns the subject, if the query has this mode.
    pub fn subject(&self, mode: Mode) -> Option<&str> {
        if self.shape.mode != Some(mode) {
            return None;
        }
        self.conjuncts().iter().find_map(|member| match member {
            Expr::Atom(Atom::Text { pattern, field: Field::Either }) => {
                (pattern.syntax() == PatternSyntax::Literal).then(|| pattern.source())
            }
            _ => None,
        })
    }

    /// Checks that a query with a mode has one subject. `span` covers the whole query.
    pub(crate) fn check_subject(self, span: Range<usize>) -> Result<Self, QueryError> {
        let Some(mode) = self.shape.mode else { return Ok(self) };
        let is_bare = |atom: &Atom| matches!(atom, Atom::Text { field: Field::Either, .. });
        let num_bare = self.atoms().iter().filter(|(atom, _)| is_bare(atom)).count();
        let (noun, example) = match mode {
            Mode::Question => ("question", "where are failed requests retried"),
            Mode::Structural => ("pattern", "$M.lock().unwrap()"),
        };
        match self.subject(mode).filter(|_| num_bare == 1).map(str::len) {
            Some(..=MAX_SUBJECT_BYTES) => Ok(self),
            Some(len) => {
                let message =
                    format!("the {noun} is {len} bytes long; the limit is {MAX_SUBJECT_BYTES}");
                Err(QueryError::new(QueryErrorKind::TooLarge, span, message).hint("shorten it"))
            }
            None => Err(QueryError::new(
                QueryErrorKind::BadValue,
                span,
                format!("{mode} needs exactly one {noun}"),
            )
            .hint(format!("for example: {mode} {example} lang:rust"))),
        }
    }
}

impl Mode {
    /// Finds a mode's setting in typed text. Returns the mode, and the text without the setting.
    pub fn split_off(text: &str) -> Option<(Self, String)> {
        let mut end = 0;
        text.split_inclusive(char::is_whitespace).find_map(|word| {
            end += word.len();
            let (name, value) = word.trim_end().split_once(':')?;
            Filter::find(name).filter(|filter| *filter == Filter::Setting(Setting::Type))?;
            let mode = match &*value.to_ascii_lowercase() {
                "question" => Self::Question,
                "structural" => Self::Structural,
                _ => return None,
            };
            Some((mode, [&text[..end - word.len()], &text[end..]].concat().trim().to_owned()))
        })
    }
}

impl fmt::Display for Mode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Question => "type:question",
            Self::Structural => "type:structural",
        })
    }
}
