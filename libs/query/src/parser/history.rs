//! Parses the filters of a history search.

use super::Parser;
use crate::{
    MatcherSyntax, QueryError,
    history::{FilterName, TimeFilter, unavailable},
    raw::{RawAtom, RawExpr, RawMatcher},
    scanner::RegexLiteral,
};
use std::ops::Range;

impl Parser<'_> {
    /// Parses the next term if it is a filter on commits.
    pub(super) fn commit_filter(&mut self) -> Result<Option<RawExpr>, QueryError> {
        let Some(name) = self.scanner.filter_name().filter(|_| self.is_history) else {
            return Ok(None);
        };
        let value = &self.scanner.rest()[name.len() + 1..];
        let has_value = value.starts_with(|c: char| !c.is_whitespace() && c != ')');
        let Some(filter) = FilterName::find(name).filter(|_| has_value) else { return Ok(None) };
        self.scanner.pos += name.len() + 1;
        Ok(Some(RawExpr::Atom(match filter {
            FilterName::Field(field) => RawAtom::CommitField(field, self.field_value()?),
            FilterName::Time { is_before } => {
                let (date, span) = self.plain()?;
                RawAtom::CommitTime(TimeFilter::new(is_before, date, span)?)
            }
        })))
    }

    /// Parses text or a regex. A bare word is a regex only if it has syntax that names and email
    /// addresses lack, so `renovate[bot]` and `a+b@example.com` are text.
    fn field_value(&mut self) -> Result<RawMatcher, QueryError> {
        let (value, syntax) = if self.scanner.at_regex() || self.scanner.at_spaced_regex() {
            (self.scanner.regex()?, MatcherSyntax::Regex)
        } else if self.scanner.at_quote() {
            let (text, span) = self.scanner.quoted()?;
            (RegexLiteral::plain(text, span), MatcherSyntax::Literal)
        } else {
            let word = self.scanner.word();
            let raw = word.raw;
            let has_operator = ["|", ".*", ".+", r"\."].iter().any(|part| raw.contains(part));
            if has_operator || raw.starts_with('^') || raw.ends_with('$') {
                (RegexLiteral::from_raw(raw, word.span.start), MatcherSyntax::Regex)
            } else {
                (RegexLiteral::plain(word.text, word.span), MatcherSyntax::Literal)
            }
        };
        Ok(RawMatcher { value, syntax, literal_too: false })
    }
}

/// Returns the error that a term causes if the query turns out to search history.
pub(super) fn conflict(term: &RawExpr, span: Range<usize>) -> Option<QueryError> {
    let RawExpr::Atom(atom) = term else { return None };
    let what = match atom {
        RawAtom::Sym(..) | RawAtom::SymKind(..) => "symbol search",
        RawAtom::Size(_) => "size:",
        RawAtom::Owner(_) => "owner:",
        RawAtom::Label(_) => "a tag or field from an analyser",
        _ => return None,
    };
    Some(unavailable(what, span))
}
