//! Recognises filters, and parses their values.

use super::Parser;
use crate::{
    CommitField, Field, LabelFilter, LangFilter, MatcherSyntax, OwnerFilter, PropertyFilter,
    QueryError,
    QueryErrorKind::{BadValue, Unavailable, UnknownFilter},
    choice::{ValueSpans, out_of_range},
    fact_filter::{self, FactFilter, FactValues},
    filter::{Filter, Recognised, SearchMode, Setting, nearest_name},
    history::{TimeFilter, unavailable},
    name_value,
    raw::{RawAtom, RawMatcher, RawPattern},
    scanner::{RegexLiteral, Word},
    sets,
    settings::no_kind,
    unsupported,
    values::{KindFilter, SizeRange},
};

impl<'a> Parser<'a> {
    /// Returns the filter that starts here, with its name as typed. `TODO:` and URLs are plain text.
    pub(super) fn next_filter(&self) -> Result<Option<(Filter, &'a str)>, QueryError> {
        let Some(name) = self.scanner.filter_name() else { return Ok(None) };
        let after = self.scanner.rest()[name.len() + 1..].chars().next();
        let has_value = after.is_some_and(|c| !c.is_whitespace() && c != ')');
        let is_recognised = |filter: &Filter| match filter.row().recognised {
            _ if !self.is_history && !filter.supports(SearchMode::Index) => false,
            Recognised::Always => true,
            Recognised::WithValue => has_value,
            Recognised::BeforeSetName => sets::is_at(&self.scanner, name),
            Recognised::BeforeOwner => has_value && after != Some('/'),
        };
        if let Some(filter) = Filter::find(name).filter(is_recognised) {
            return Ok(Some((filter, name)));
        }
        if !has_value || after == Some('/') {
            return Ok(None);
        }
        let span = self.scanner.pos..self.scanner.pos + name.len();
        if let Some((why, hint)) =
            unsupported::find_filter(name, &self.scanner.rest()[name.len() + 1..])
        {
            let message = format!("the {name}: filter is not supported: {why}");
            return Err(QueryError::new(Unavailable, span, message).hint(hint));
        }
        let error = QueryError::new(UnknownFilter, span, format!("unknown filter {name}:"));
        Err(error.hint(match nearest_name(name) {
            Some(known) => {
                format!("did you mean {known}: ? To search for the text, put it in quotes")
            }
            None => "to search for the text, put it in quotes".to_owned(),
        }))
    }

    /// Parses the filter that [`Self::next_filter`] found. Returns `None` for a setting.
    pub(super) fn filter(
        &mut self,
        filter: Filter,
        name: &str,
    ) -> Result<Option<RawAtom>, QueryError> {
        let start = self.scanner.pos;
        self.scanner.pos += name.len() + 1;
        if self.scanner.peek().is_none_or(|c| c.is_whitespace() || c == ')') {
            let message = format!("{}: has no value", filter.name());
            return Err(QueryError::new(BadValue, start..self.scanner.pos, message)
                .hint(format!("omit the space after the colon, as in {}", filter.row().example)));
        }
        let atom = match filter {
            Filter::Content => RawAtom::Text(self.value_pattern()?, Field::Content),
            Filter::Sym => RawAtom::Sym(self.name_pattern()?, Vec::new()),
            Filter::SymKind => self.kinds(start)?,
            Filter::Size => RawAtom::Property(PropertyFilter::Size(self.size()?)),
            Filter::Label => RawAtom::Property(PropertyFilter::Label(self.label(name)?)),
            Filter::Owner => RawAtom::Property(PropertyFilter::Owner(OwnerFilter::read(
                &mut self.scanner,
                start,
            )?)),
            Filter::Archived => self.fact(filter, fact_filter::ARCHIVED, start)?,
            Filter::Fork => self.fact(filter, fact_filter::FORK, start)?,
            Filter::Public => self.fact(filter, fact_filter::PUBLIC, start)?,
            Filter::Visibility => self.fact(filter, fact_filter::VISIBILITY, start)?,
            Filter::Repo => RawAtom::Repo(name_value::read(&mut self.scanner, filter)?),
            Filter::File => RawAtom::File(name_value::read_path(&mut self.scanner, name)?),
            Filter::Branch => RawAtom::Branch(name_value::read(&mut self.scanner, filter)?),
            Filter::Lang => RawAtom::Lang(self.lang()?),
            Filter::Set => RawAtom::Repo(sets::read(&mut self.scanner)),
            Filter::Author => RawAtom::CommitField(CommitField::Author, self.field_value()?),
            Filter::Committer => RawAtom::CommitField(CommitField::Committer, self.field_value()?),
            Filter::Message => RawAtom::CommitField(CommitField::Message, self.field_value()?),
            Filter::Before | Filter::After => {
                let (date, span) = self.plain()?;
                RawAtom::CommitTime(TimeFilter::new(filter == Filter::Before, date, span)?)
            }
            Filter::Setting(setting) => return self.setting(setting, start).map(|()| None),
        };
        if self.history_conflict.is_none() && !filter.supports(SearchMode::History) {
            let name = filter.name_in_error(SearchMode::History);
            self.history_conflict = Some(unavailable(&name, start..self.scanner.pos));
        }
        Ok(Some(atom))
    }

    /// Parses a pattern that directly follows a filter's colon. Here a slash followed by whitespace
    /// starts a regex. Elsewhere it is text, as in a division.
    fn value_pattern(&mut self) -> Result<RawPattern, QueryError> {
        if self.scanner.at_spaced_regex() {
            return RawPattern::regex(self.scanner.regex()?, self.limits);
        }
        self.pattern()
    }

    /// Parses a symbol pattern. A bare word may use `^` and `$` as anchors, as in search engines
    /// that treat every pattern as a regex.
    fn name_pattern(&mut self) -> Result<RawPattern, QueryError> {
        if self.scanner.at_spaced_regex() || self.scanner.at_regex() {
            return self.value_pattern();
        }
        if self.scanner.at_quote() {
            return self.pattern();
        }
        let Word { raw, text, span } = self.scanner.word();
        if [".*", ".+", "|"].iter().any(|part| raw.contains(part)) {
            // Symbol names never contain these, and other engines treat them as regex syntax.
            return RawPattern::regex(RegexLiteral::from_raw(raw, span.start), self.limits);
        }
        let Some((core, regex)) = anchored(raw, &text) else {
            return Ok(RawPattern::Literal { text, span });
        };
        if core.is_empty() {
            return Err(QueryError::new(
                BadValue,
                span,
                "the symbol name is missing; only ^ or $ was given",
            )
            .hint("use sym:^main$ to match an exact name, or sym:/./ to match any symbol"));
        }
        RawPattern::regex(RegexLiteral::plain(regex, span), self.limits)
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

    fn lang(&mut self) -> Result<LangFilter, QueryError> {
        let (name, span) = self.plain()?;
        if name.is_empty() {
            return Err(QueryError::new(BadValue, span, "lang: has no value")
                .hint(Filter::Lang.row().example));
        }
        Ok(LangFilter { name, place: span.into() })
    }

    /// Parses a label filter. A trailing `*` in a bare word makes it a prefix match.
    fn label(&mut self, name: &str) -> Result<LabelFilter, QueryError> {
        if !self.scanner.at_quote() {
            let Word { raw, mut text, .. } = self.scanner.word();
            let is_prefix = raw.strip_suffix('*').is_some_and(|before| !ends_in_escape(before));
            text.truncate(text.len() - usize::from(is_prefix));
            return Ok(LabelFilter::new(name, text, is_prefix));
        }
        match self.scanner.quoted()? {
            (text, span) if text.is_empty() => {
                let error = QueryError::new(BadValue, span, format!("{name}: has no value"));
                Err(error.hint(format!("use {name}:* to match any value")))
            }
            (text, _) => Ok(LabelFilter::new(name, text, false)),
        }
    }

    fn kinds(&mut self, start: usize) -> Result<RawAtom, QueryError> {
        let (value, span) = self.plain()?;
        let kinds = KindFilter::parse(&value, span.clone().into()).ok_or_else(|| no_kind(span))?;
        Ok(RawAtom::SymKind(kinds, start..self.scanner.pos))
    }

    fn size(&mut self) -> Result<SizeRange, QueryError> {
        let (value, span) = self.plain()?;
        let accepted = "a size or a non-empty range, such as >10k, <=2m or 1k..5k";
        SizeRange::parse(&value).ok_or_else(|| out_of_range(Filter::Size, accepted, &span))
    }

    fn fact(
        &mut self,
        filter: Filter,
        known: FactValues,
        start: usize,
    ) -> Result<RawAtom, QueryError> {
        let (text, value) = self.plain()?;
        let places = ValueSpans { whole: start..self.scanner.pos, value };
        FactFilter::parse(filter, known, &text, &places).map(RawAtom::Fact)
    }

    fn setting(&mut self, setting: Setting, start: usize) -> Result<(), QueryError> {
        let (text, value) = self.plain()?;
        let places = ValueSpans { whole: start..self.scanner.pos, value };
        self.settings.set(setting, &text, &places)
    }
}

/// Strips a leading `^` and a trailing `$` from a word. Returns the remaining text and the
/// equivalent regex, or `None` if there is no anchor. Escaped anchors are literal text.
fn anchored<'t>(raw: &str, text: &'t str) -> Option<(&'t str, String)> {
    let from_start = raw.starts_with('^');
    let before_end = raw.strip_suffix('$');
    let to_end = before_end.is_some_and(|before| !ends_in_escape(before));
    let core = if from_start { text.strip_prefix('^')? } else { text };
    let core = if to_end { core.strip_suffix('$')? } else { core };
    let (start, end) = (if from_start { "^" } else { "" }, if to_end { "$" } else { "" });
    (from_start || to_end).then(|| (core, format!("{start}{}{end}", regex_syntax::escape(core))))
}

/// Checks whether the text ends with an unescaped backslash.
fn ends_in_escape(text: &str) -> bool {
    text.bytes().rev().take_while(|byte| *byte == b'\\').count() % 2 == 1
}
