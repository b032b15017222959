//! Query errors.

use std::ops::Range;

use ax_model::{Code, CodedError};

/// An error in a query, with its position and a suggested fix.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct QueryError {
    /// The kind of error.
    pub kind: QueryErrorKind,
    /// The offending byte range, on character boundaries. Empty for an error at the end of the
    /// text.
    pub span: Range<usize>,
    /// A one-sentence description of the problem.
    pub message: String,
    /// A suggested fix. Empty if the message is sufficient.
    pub hint: String,
}

/// The kind of a [`QueryError`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum QueryErrorKind {
    /// The query has nothing to search for.
    Empty,
    /// The text does not follow the grammar.
    Syntax,
    /// A regex or glob is invalid.
    Regex,
    /// The query's length or nesting, or a regex, exceeds a limit.
    TooLarge,
    /// The filter name is unknown.
    UnknownFilter,
    /// A filter's value is missing or invalid.
    BadValue,
    /// The filter or value belongs to another search engine and is not supported here.
    Unavailable,
}

impl QueryError {
    pub(crate) fn new(
        kind: QueryErrorKind,
        span: Range<usize>,
        message: impl Into<String>,
    ) -> Self {
        Self { kind, span, message: message.into(), hint: String::new() }
    }

    pub(crate) fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hint = hint.into();
        self
    }

    /// Returns the stable error code.
    pub fn code(&self) -> Code {
        match self.kind {
            QueryErrorKind::Empty | QueryErrorKind::Syntax => Code::QuerySyntax,
            QueryErrorKind::Regex => Code::QueryRegex,
            QueryErrorKind::TooLarge => Code::QueryTooLarge,
            QueryErrorKind::UnknownFilter => Code::QueryUnknownFilter,
            QueryErrorKind::BadValue => Code::QueryBadValue,
            QueryErrorKind::Unavailable => Code::QueryUnavailable,
        }
    }

    /// Always returns `false`, because the same query fails in the same way.
    pub fn is_retryable(&self) -> bool {
        false
    }
}

impl From<QueryError> for CodedError {
    fn from(error: QueryError) -> Self {
        CodedError::new(error.code(), error.message)
            .in_field("q")
            .at(error.span.start, error.span.end)
            .hint(error.hint)
    }
}
