//! The settings and filters of a history search: `type:commit`, `type:diff`, `author:` and others.
//!
//! The filters exist only in a query that selects history. Elsewhere, text such as `message:/x/`
//! must keep its meaning, so the parser looks for the setting before it starts.

use crate::{
    Filter, Matcher, QueryError, QueryErrorKind::BadValue, SearchMode, Setting, quote::quoted,
};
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

impl CommitFilter {
    pub(crate) fn filter(&self) -> Filter {
        match self {
            Self::Field(CommitField::Author, _) => Filter::Author,
            Self::Field(CommitField::Committer, _) => Filter::Committer,
            Self::Field(CommitField::Message, _) => Filter::Message,
            Self::Time(TimeFilter { is_before: true, .. }) => Filter::Before,
            Self::Time(TimeFilter { is_before: false, .. }) => Filter::After,
        }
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
        match Filter::find(name) {
            Some(Filter::Setting(Setting::Type)) => matches!(value.as_str(), "commit" | "diff"),
            Some(Filter::Setting(Setting::Select)) => value.starts_with("commit.diff."),
            _ => false,
        }
    })
}

/// Returns the error for a filter or setting that applies only to files.
pub(crate) fn unavailable(what: &str, span: Range<usize>) -> QueryError {
    let filters = Filter::ALL.iter().filter(|filter| !matches!(filter, Filter::Setting(_)));
    let names: Vec<_> = filters
        .filter(|filter| filter.supports(SearchMode::History))
        .map(|filter| filter.name())
        .collect();
    QueryError::new(BadValue, span, format!("{what} is not available in a history search"))
        .hint(format!("use one of these filters: {}", names.join(", ")))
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
        write!(f, "{}:", self.filter().name())?;
        match self {
            Self::Field(_, value) => value.fmt(f),
            Self::Time(time) => quoted(f, &time.date),
        }
    }
}
