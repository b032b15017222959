//! Output options: how many results to return, their order, and whether to list files, repositories
//! or languages.

use std::fmt::{self, Display, Formatter};
use std::time::Duration;

use crate::QuerySpan;

/// The output options that are set in the query text. The caller checks the numbers against its own
/// limits, and can use their spans in errors.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct OutputOptions {
    /// Maximum number of files, repositories or languages to return (`count:`).
    pub count: Option<Spanned<Count>>,
    /// Search timeout, at least one millisecond (`timeout:`).
    pub timeout: Option<Spanned<Duration>>,
    /// Number of lines to show before and after each matching line (`context:`).
    pub context: Option<Spanned<u32>>,
    /// Sort order (`sort:`).
    pub sort: Sort,
    /// The kind of results to list (`type:`, `select:`).
    pub select: Select,
    /// Set if the query searches commits instead of files.
    pub history: Option<crate::HistoryScope>,
    /// The meaning of the query's text, from `type:question` or `type:structural`.
    pub mode: Option<crate::Mode>,
}

/// A setting's value with its position in the query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Spanned<T> {
    /// The value.
    pub value: T,
    /// Span of the setting's name and value in the query.
    pub place: QuerySpan,
}

/// The number of results to return.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Count {
    /// All results.
    All,
    /// At most this many results. Never zero.
    Most(u32),
}

/// The sort order of results. Ties are broken by rank, then by repository and path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum Sort {
    /// Best match first.
    #[default]
    Relevance,
    /// Most recently changed first.
    Recency,
    /// By repository and then by path, in byte order.
    Path,
    /// Largest first.
    Size,
}

/// The kind of results to list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum Select {
    /// Files with their matching lines.
    #[default]
    Match,
    /// Files without lines.
    File,
    /// Repositories that have a matching file.
    Repo,
    /// Languages of the matching files.
    Language,
    /// Tags and fields of the matching files.
    Label,
}

impl Sort {
    pub(crate) const NAMES: &[(&str, Sort)] = &[
        ("relevance", Sort::Relevance),
        ("recency", Sort::Recency),
        ("path", Sort::Path),
        ("size", Sort::Size),
    ];
}

/// Prints the non-default settings in query syntax, each preceded by a space.
impl Display for OutputOptions {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.history.map_or(Ok(()), |scope| write!(f, " {scope}"))?;
        self.mode.map_or(Ok(()), |mode| write!(f, " {mode}"))?;
        f.write_str(match self.select {
            Select::Match => "",
            Select::File => " select:file",
            Select::Repo => " select:repo",
            Select::Language => " select:lang",
            Select::Label => " select:tag",
        })?;
        match Sort::NAMES.iter().find(|(_, sort)| *sort == self.sort) {
            Some((name, sort)) if *sort != Sort::default() => write!(f, " sort:{name}")?,
            _ => {}
        }
        match self.count.map(|count| count.value) {
            None => {}
            Some(Count::All) => f.write_str(" count:all")?,
            Some(Count::Most(number)) => write!(f, " count:{number}")?,
        }
        self.context.map_or(Ok(()), |lines| write!(f, " context:{}", lines.value))?;
        self.timeout.map_or(Ok(()), |time| write!(f, " timeout:{}ms", time.value.as_millis()))
    }
}
