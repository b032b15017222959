//! Filters on a property of a file, which need no pattern matching and highlight nothing.

use crate::{Filter, LabelFilter, OwnerFilter, SizeRange};
use std::fmt::{self, Display, Formatter};

/// A condition on a property of a file.
#[derive(Debug, Clone, PartialEq)]
pub enum PropertyFilter {
    /// The file's size is within the range (`size:`).
    Size(SizeRange),
    /// The repository's CODEOWNERS file assigns the file to an owner (`owner:`).
    Owner(OwnerFilter),
    /// An analyser attached a matching tag or field to the file (`tag:`, `field.NAME:`).
    Label(LabelFilter),
}

impl PropertyFilter {
    pub(crate) fn filter(&self) -> Filter {
        match self {
            Self::Size(_) => Filter::Size,
            Self::Owner(_) => Filter::Owner,
            Self::Label(_) => Filter::Label,
        }
    }
}

impl Display for PropertyFilter {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Size(range) => write!(f, "size:{range}"),
            Self::Owner(filter) => filter.fmt(f),
            Self::Label(filter) => filter.fmt(f),
        }
    }
}
