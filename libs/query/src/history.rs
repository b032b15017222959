//! The settings and filters of a history search: `type:commit`, `type:diff`, `author:` and others.
//!
//! The filters exist only in a query that selects history. Elsewhere, text such as `message:/x/`
//! must keep its meaning, so the parser looks for the setting before it starts.

use crate::{Matcher, QueryError, QueryErrorKind::BadValue, quote::quoted};
use ax_common::dates;
use std::{fmt, ops::Range};

/// The text of a commit that a query's patterns search.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum HistoryScope {
    /// The message (`type:commit`).
    Message,
    /// The added and removed lines (`type:diff`).
    Diff,
    /// The added lines (`select:commit.diff.added`).
    Added,
    /// The removed lines (`select:commit.diff.removed`).
    Removed,
}

/// A condition on a commit.
#[derive(Debug, Clone, PartialEq)]
pub enum CommitFilter {
    /// A field of the commit matches.
    Field(CommitField, Matcher),
    /// The commit time is on one side of a date.
    Time(TimeFilter),
}

/// A text field of a commit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CommitField {
    /// The author's name and email address (`author:`).
    Author,
    /// The committer's name and email address (`committer:`).
    Committer,
    /// The message (`message:`).
    Message,
}

/// `before:` or `after:`. The date stays as text, because a parsed query may be used for days.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TimeFilter {
    is_before: bool,
    date: String,
}

/// The meaning of a history filter's name.
#[derive(Debug, Clone, Copy)]
pub(crate) enum FilterName {
    Field(CommitField),
    Time { is_before: bool },
}

impl FilterName {
    pub(crate) fn find(name: &str) -> Option<Self> {
        Some(match name.to_ascii_lowercase().as_str() {
            "author" => Self::Field(CommitField::Author),
            "committer" => Self::Field(CommitField::Committer),
            "message" | "msg" | "m" => Self::Field(CommitField::Message),
            "before" | "until" => Self::Time { is_before: true },
            "after" | "since" => Self::Time { is_before: false },
            _ => return None,
        })
    }
}

impl TimeFilter {
    pub(crate) fn new(
        is_before: bool,
        date: String,
        span: Range<usize>,
    ) -> Result<Self, QueryError> {
        if dates::parse_start(&date, ax_model::now_ms()).is_some() {
            return Ok(Self { is_before, date });
        }
        Err(QueryError::new(BadValue, span, "invalid date")
            .hint("use a date such as 2026-03-01, yesterday or \"3 months ago\", with the quotes"))
    }

    /// Returns the commit times that pass the filter, in milliseconds since 1970.
    pub fn range_ms(&self, now_ms: i64) -> Range<i64> {
        let at_ms = dates::parse_start(&self.date, now_ms).unwrap_or(now_ms);
        if self.is_before { i64::MIN..at_ms } else { at_ms..i64::MAX }
    }
}

/// Checks whether `text` seems to select history. The word may still turn out to be in quotes.
pub fn mentions_history(text: &str) -> bool {
    let words = text.split(|c: char| c.is_whitespace() || matches!(c, '(' | ')'));
    words.filter_map(|word| word.split_once(':')).any(|(name, value)| {
        let value = value.trim_matches(|c: char| !c.is_alphabetic()).to_ascii_lowercase();
        match name.to_ascii_lowercase().as_str() {
            "type" | "t" => matches!(value.as_str(), "commit" | "diff"),
            "select" => value.starts_with("commit.diff."),
            _ => false,
        }
    })
}

/// Returns the error for a filter or setting that applies only to files.
pub(crate) fn unavailable(what: &str, span: Range<usize>) -> QueryError {
    QueryError::new(BadValue, span, format!("{what} is not available in a history search"))
        .hint("use repo:, file:, lang:, branch:, author:, message:, before: or after:")
}

impl fmt::Display for HistoryScope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Message => "type:commit",
            Self::Diff => "type:diff",
            Self::Added => "type:diff select:commit.diff.added",
            Self::Removed => "type:diff select:commit.diff.removed",
        })
    }
}

impl fmt::Display for CommitFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Field(CommitField::Author, value) => write!(f, "author:{value}"),
            Self::Field(CommitField::Committer, value) => write!(f, "committer:{value}"),
            Self::Field(CommitField::Message, value) => write!(f, "message:{value}"),
            Self::Time(TimeFilter { is_before, date }) => {
                f.write_str(if *is_before { "before:" } else { "after:" })?;
                quoted(f, date)
            }
        }
    }
}
