//! Reads recorded queries from a query log.

use ax_model::{Code, CodedError};
use serde::{Deserialize, Serialize};

/// An entry of a query log. Fields that a replay does not need are ignored.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Recorded {
    /// Arrival time, in milliseconds since the Unix epoch.
    pub at_ms: u64,
    /// Query text.
    pub query: String,
    /// Maximum number of files to return, or 0 for the server's default.
    pub limit: u32,
    /// Whether to return every matching file.
    pub all: bool,
    /// Maximum total number of matching lines, or 0 for no limit.
    pub max_lines: u32,
    /// Whether to return only counts.
    pub count: bool,
    /// Number of context lines.
    pub context: u32,
    /// Query timeout, or 0 for the server's default.
    pub timeout_ms: u32,
}

/// Parses a recording (one JSON object per line) and sorts it by time. `name` is the file name for
/// error messages.
pub fn read(name: &str, text: &str) -> Result<Vec<Recorded>, CodedError> {
    let bad = |why: String| {
        CodedError::new(Code::ConfigUnreadable, format!("{name}: {why}"))
            .in_field(name)
            .hint("pass a query log or a file written by `ax perf record`")
    };
    let lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty());
    let queries = lines.map(|(number, line)| {
        let query: Recorded = serde_json::from_str(line).map_err(|error| {
            bad(format!("line {} is not a recorded query: {error}", number + 1))
        })?;
        if query.query.is_empty() && !line.contains("\"query\"") {
            return Err(bad(format!("line {} has no `query`", number + 1)));
        }
        Ok(query)
    });
    let mut queries = queries.collect::<Result<Vec<_>, CodedError>>()?;
    if queries.is_empty() {
        return Err(bad("the file contains no queries".to_owned()));
    }
    queries.sort_by_key(|query| query.at_ms);
    Ok(queries)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_are_read_line_by_line() {
        let text = "{\"at_ms\":20,\"query\":\"b\",\"took_us\":9}\n\n{\"at_ms\":10,\"query\":\"a\",\"all\":true}\n";
        let queries = read("log", text).unwrap();
        assert_eq!((queries[0].query.as_str(), queries[0].all), ("a", true));
        assert_eq!(queries[1].at_ms, 20);
        for (text, says) in
            [("{}\n", "line 1 has no"), ("\n{\"query\":1}", "line 2"), ("", "no queries")]
        {
            let fault = read("log", text).unwrap_err();
            assert!(
                fault.code == Code::ConfigUnreadable && fault.message.contains(says),
                "{fault}"
            );
        }
    }
}
