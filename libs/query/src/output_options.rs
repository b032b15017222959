//! The shape of an answer: how many results, in which order, and whether files, repositories or languages.

use std::fmt::{self, Display, Formatter};
use std::time::Duration;

use crate::QuerySpan;

/// The shape of the answer, as far as the query itself sets it. The caller checks the numbers against its own
/// limits; each has its place, so that an error can point at it.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct OutputOptions {
    /// Most files, repositories or languages to return (`count:`).
    pub count: Option<Spanned<Count>>,
    /// Deadline, at least a millisecond (`timeout:`).
    pub timeout: Option<Spanned<Duration>>,
    /// Lines before and after each matched line (`context:`).
    pub context: Option<Spanned<u32>>,
    /// The order (`sort:`).
    pub sort: Sort,
    /// What is listed (`type:`, `select:`).
    pub select: Select,
}

/// A value that is set in the query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Spanned<T> {
    /// The value.
    pub value: T,
    /// Where the setting's name and value are in the query.
    pub place: QuerySpan,
}

/// How much to return.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Count {
    /// Everything.
    All,
    /// At most so many; not zero.
    Most(u32),
}

/// The order of an answer. Equal results are in order of rank, then of repository and path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum Sort {
    /// Best first.
    #[default]
    Relevance,
    /// What changed last comes first.
    Recency,
    /// By repository, then path, both by bytes.
    Path,
    /// Largest first.
    Size,
}

/// What an answer lists.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum Select {
    /// Files with their matched lines.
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

/// Prints the settings as a query has them, each after a space, without those that are the default.
impl Display for OutputOptions {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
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
