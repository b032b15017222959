//! Query-wide settings: `case:` and the output options. Each setting can have only one value.

use std::{fmt::Display, ops::Range, time::Duration};

use crate::{
    CaseMode, Count, HistoryScope, Mode, OutputOptions, QueryError,
    QueryErrorKind::{BadValue, Unavailable},
    Select, Sort,
    choice::{ValueSpans, choose, out_of_range},
    filter::{Filter, Setting},
    history::unavailable,
    output_options::Spanned,
    values::{self, KindFilter},
};

/// The settings parsed so far.
#[derive(Debug, Default)]
pub(crate) struct Settings {
    case: Slot<CaseMode>,
    kind: Slot<Kind>,
    select: Slot<Selected>,
    sort: Slot<Sort>,
    count: Slot<Count>,
    context: Slot<u32>,
    timeout: Slot<Duration>,
    /// The value of `select:commit.diff.…`, which can be combined with another `select:`.
    side: Slot<HistoryScope>,
}

/// A setting's value, with the span of its name and value.
type Slot<T> = Option<(T, Range<usize>)>;

/// The value of `type:`.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Kind {
    Match,
    File,
    Repo,
    Symbol,
    History(HistoryScope),
    Mode(Mode),
}

/// The value of `select:`.
#[derive(Debug, Clone, PartialEq)]
enum Selected {
    File,
    Repo,
    Language,
    Label,
    Content,
    Symbol(Option<KindFilter>),
}

/// The fields that bare patterns search.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PatternScope {
    /// Content and path.
    Anything,
    /// Content only.
    Content,
    /// Symbol names.
    Symbols,
}

/// The combined settings, with defaults for any that the query does not set.
#[derive(Debug)]
pub(crate) struct ResolvedSettings {
    pub case: CaseMode,
    pub pattern_scope: PatternScope,
    /// The symbol kinds required by `select:symbol.KIND`.
    pub kinds: Option<KindFilter>,
    pub shape: OutputOptions,
}

impl Settings {
    /// Parses and stores the value of a setting.
    ///
    /// # Errors
    ///
    /// Fails if the value is invalid, or if the setting already has a different value.
    pub(crate) fn set(
        &mut self,
        setting: Setting,
        value: &str,
        at: &ValueSpans,
    ) -> Result<(), QueryError> {
        let filter = Filter::Setting(setting);
        let wrong = |accepted| out_of_range(filter, accepted, &at.value);
        match setting {
            Setting::Case => fill(&mut self.case, filter, choose(filter, value, at, CASES)?, at),
            Setting::Type => fill(&mut self.kind, filter, parse_type_value(value, at)?, at),
            Setting::Select if value.to_ascii_lowercase().starts_with("commit.") => {
                fill(&mut self.side, filter, choose(filter, value, at, SIDES)?, at)
            }
            Setting::Select => fill(&mut self.select, filter, parse_select(value, at)?, at),
            Setting::Sort => {
                let sort = choose(filter, value, at, Sort::NAMES)?;
                fill(&mut self.sort, filter, sort, at)
            }
            Setting::Count => {
                let count = values::count(value).ok_or_else(|| wrong("all or a positive number"));
                fill(&mut self.count, filter, count?, at)
            }
            // Sourcegraph adds this to every query. We search everything anyway.
            Setting::Context if value.eq_ignore_ascii_case("global") => Ok(()),
            Setting::Context => {
                fill(&mut self.context, filter, parse_context_lines(value, at)?, at)
            }
            Setting::Timeout => {
                let time = values::time(value);
                let time =
                    time.ok_or_else(|| wrong("a duration with a unit, such as 500ms, 2s or 1m"));
                fill(&mut self.timeout, filter, time?, at)
            }
        }
    }

    /// Checks whether the query searches commits.
    pub(crate) fn is_history(&self) -> bool {
        self.side.is_some() || matches!(self.kind, Some((Kind::History(_), _)))
    }

    /// Returns the scope of a history search. Fails if another setting applies only to files.
    fn history(&self) -> Result<Option<HistoryScope>, QueryError> {
        let scope = match (self.kind.as_ref().map(|(kind, _)| *kind), &self.side) {
            (None | Some(Kind::History(HistoryScope::Diff)), Some((side, _))) => *side,
            (_, Some((_, span))) => {
                let message = "added and removed lines can only be selected with type:diff";
                return Err(QueryError::new(BadValue, span.clone(), message).hint("use type:diff"));
            }
            (Some(Kind::History(scope)), None) => scope,
            (_, None) => return Ok(None),
        };
        if let Some((Sort::Path | Sort::Size, span)) = &self.sort {
            return Err(unavailable("this order", span.clone())
                .hint("remove it; commits are listed newest first"));
        }
        if let Some((Selected::Language | Selected::Label | Selected::Symbol(_), span)) =
            &self.select
        {
            return Err(
                unavailable("this selection", span.clone()).hint("use select:repo or select:file")
            );
        }
        Ok(Some(scope))
    }

    /// Combines the settings.
    ///
    /// # Errors
    ///
    /// Fails if `type:` and `select:` conflict.
    pub(crate) fn resolve(self) -> Result<ResolvedSettings, QueryError> {
        let history = self.history()?;
        let kind = self.kind.as_ref().map_or(Kind::Match, |(kind, _)| *kind);
        let selected = self.select.as_ref().map(|(selected, _)| selected);
        let fits = match (kind, selected) {
            (Kind::File, Some(selected)) => *selected == Selected::File,
            (Kind::Repo, Some(selected)) => *selected == Selected::Repo,
            (Kind::Mode(_), Some(Selected::Symbol(_))) => false,
            (Kind::Symbol, Some(selected)) => *selected != Selected::Content,
            _ => true,
        };
        if let (false, Some((_, span))) = (fits, &self.select) {
            let message = "type: and select: have conflicting values";
            return Err(
                QueryError::new(BadValue, span.clone(), message).hint("keep only one of them")
            );
        }
        let select = match (kind, selected) {
            (_, Some(Selected::File)) | (Kind::File, None) => Select::File,
            (_, Some(Selected::Repo)) | (Kind::Repo, None) => Select::Repo,
            (_, Some(Selected::Language)) => Select::Language,
            (_, Some(Selected::Label)) => Select::Label,
            _ => Select::Match,
        };
        let pattern_scope = match (kind, selected) {
            (Kind::Symbol, _) | (_, Some(Selected::Symbol(_))) => PatternScope::Symbols,
            (Kind::Mode(_), _) => PatternScope::Anything,
            (_, Some(Selected::Content)) => PatternScope::Content,
            _ => PatternScope::Anything,
        };
        let kinds = match self.select {
            Some((Selected::Symbol(kinds), _)) => kinds,
            _ => None,
        };
        let shape = OutputOptions {
            count: given(self.count),
            timeout: given(self.timeout),
            context: given(self.context),
            sort: self.sort.map_or(Sort::default(), |(sort, _)| sort),
            select,
            history,
            mode: if let Kind::Mode(mode) = kind { Some(mode) } else { None },
        };
        let case = self.case.map_or(CaseMode::Auto, |(case, _)| case);
        Ok(ResolvedSettings { case, pattern_scope, kinds, shape })
    }
}

const CASES: &[(&str, CaseMode)] =
    &[("yes", CaseMode::Yes), ("no", CaseMode::No), ("auto", CaseMode::Auto)];

const SIDES: &[(&str, HistoryScope)] =
    &[("commit.diff.added", HistoryScope::Added), ("commit.diff.removed", HistoryScope::Removed)];

/// Values of `type:`. The last two are Zoekt's names.
const KINDS: &[(&str, Kind)] = &[
    ("file", Kind::File),
    ("repo", Kind::Repo),
    ("match", Kind::Match),
    ("symbol", Kind::Symbol),
    ("commit", Kind::History(HistoryScope::Message)),
    ("diff", Kind::History(HistoryScope::Diff)),
    ("question", Kind::Mode(Mode::Question)),
    ("structural", Kind::Mode(Mode::Structural)),
    ("filename", Kind::File),
    ("filematch", Kind::Match),
];

/// Parses a number of context lines. A value that looks like the name of a Sourcegraph search
/// context gets a specific error.
fn parse_context_lines(value: &str, at: &ValueSpans) -> Result<u32, QueryError> {
    if value.starts_with(|c: char| c == '@' || c.is_alphabetic()) {
        let message = format!(
            "search contexts such as {value} are not supported: context: takes a number of lines"
        );
        return Err(QueryError::new(Unavailable, at.value.clone(), message).hint(
            "omit it and select repositories with repo: or set:, or use context:3 to show three \
             lines of context",
        ));
    }
    let lines = values::number(value).and_then(|lines| u32::try_from(lines).ok());
    lines.ok_or_else(|| {
        out_of_range(Filter::Setting(Setting::Context), "a number of lines", &at.value)
    })
}

fn parse_type_value(value: &str, at: &ValueSpans) -> Result<Kind, QueryError> {
    if !value.eq_ignore_ascii_case("path") {
        return choose(Filter::Setting(Setting::Type), value, at, KINDS);
    }
    let hint = "to search paths only, use file:NAME";
    let message = format!("type:{value} is not supported");
    Err(QueryError::new(BadValue, at.value.clone(), message).hint(hint))
}

fn parse_select(value: &str, at: &ValueSpans) -> Result<Selected, QueryError> {
    if let Some((name, kind)) = value.split_once('.')
        && name.eq_ignore_ascii_case("symbol")
    {
        // With quotes or escapes, the kind's offset in the value is unknown, so mark the whole
        // value.
        let is_plain = at.value.len() == value.len();
        let start = if is_plain { at.value.end - kind.len() } else { at.value.start };
        let kinds = KindFilter::parse(kind, (start..at.value.end).into());
        let kinds = kinds.ok_or_else(|| no_kind(start..at.value.end))?;
        return Ok(Selected::Symbol(Some(kinds)));
    }
    let known = [
        ("repo", Selected::Repo),
        ("file", Selected::File),
        ("symbol", Selected::Symbol(None)),
        ("lang", Selected::Language),
        ("content", Selected::Content),
        ("language", Selected::Language),
        ("file.path", Selected::File),
        ("tag", Selected::Label),
    ];
    choose(Filter::Setting(Setting::Select), value, at, &known)
}

/// Returns the error for a malformed symbol kind.
pub(crate) fn no_kind(span: Range<usize>) -> QueryError {
    QueryError::new(BadValue, span, "invalid symbol kind")
        .hint("give one kind or a comma-separated list, as in symkind:function,method")
}

fn fill<T: PartialEq>(
    slot: &mut Slot<T>,
    filter: Filter,
    value: T,
    at: &ValueSpans,
) -> Result<(), QueryError> {
    match slot {
        Some((earlier, _)) if *earlier != value => Err(twice(filter.name(), at)),
        _ => {
            *slot = Some((value, at.whole.clone()));
            Ok(())
        }
    }
}

fn twice(name: impl Display, at: &ValueSpans) -> QueryError {
    let message = format!("{name}: is given twice with different values");
    QueryError::new(BadValue, at.whole.clone(), message)
        .hint("this setting applies to the whole query; keep only one of them")
}

fn given<T>(slot: Slot<T>) -> Option<Spanned<T>> {
    slot.map(|(value, place)| Spanned { value, place: place.into() })
}
