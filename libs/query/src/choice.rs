//! Looks up a filter's value among the accepted values, and reports invalid values.

use crate::{
    QueryError,
    QueryErrorKind::BadValue,
    filter::{Filter, Setting, nearest},
};
use std::ops::Range;

/// The position of a filter and its value in the query.
#[derive(Debug, Clone)]
pub(crate) struct ValueSpans {
    /// The filter's name and value.
    pub whole: Range<usize>,
    /// The value alone.
    pub value: Range<usize>,
}

/// Looks up `value` in `known`. The error lists only the first few names, as the rest are aliases.
pub(crate) fn choose<T: Clone>(
    filter: Filter,
    value: &str,
    at: &ValueSpans,
    known: &[(&str, T)],
) -> Result<T, QueryError> {
    let found = known.iter().find(|(name, _)| name.eq_ignore_ascii_case(value));
    if let Some((_, found)) = found {
        return Ok(found.clone());
    }
    let names = known.iter().map(|(name, _)| *name);
    let nearest = nearest(&value.to_ascii_lowercase(), names.clone());
    let num_proposed = match filter {
        Filter::Setting(Setting::Type) => 6,
        Filter::Setting(Setting::Select) => 5,
        Filter::Archived | Filter::Fork => 3,
        Filter::Public => 2,
        _ => 4,
    };
    let names: Vec<&str> = names.take(num_proposed).collect();
    let error = out_of_range(filter, &join_alternatives(&names), &at.value);
    Err(match nearest {
        Some(name) => error.hint(format!("did you mean {}:{name} ?", filter.name())),
        None => error,
    })
}

fn join_alternatives(names: &[&str]) -> String {
    match names {
        [first @ .., last] => format!("{} or {last}", first.join(", ")),
        [] => String::new(),
    }
}

/// Returns the error for a value that a filter does not accept.
pub(crate) fn out_of_range(filter: Filter, accepted: &str, span: &Range<usize>) -> QueryError {
    let message = format!("{}: must be {accepted}", filter.name());
    let hint =
        format!("for example, {}; to search for the text, put it in quotes", filter.row().example);
    QueryError::new(BadValue, span.clone(), message).hint(hint)
}
