//! Reads the names and descriptions of all metrics from `docs/reference/metrics.md`, so that each is written
//! only once.

use std::borrow::Cow;

/// One row of the metrics table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Metric {
    pub name: &'static str,
    /// `counter`, `gauge` or `histogram`.
    pub kind: &'static str,
    labels: &'static str,
    /// The role that exports the metric, or `any`.
    pub role: &'static str,
    meaning: &'static str,
}

impl Metric {
    /// Returns the label names, in documented order.
    pub fn labels(&self) -> impl Iterator<Item = &'static str> {
        let labels = self.labels.split(',').map(|label| label.trim().trim_matches('`'));
        labels.filter(|label| !label.is_empty())
    }

    /// Returns the description without Markdown formatting.
    pub fn help(&self) -> Cow<'static, str> {
        if self.meaning.contains('`') {
            Cow::Owned(self.meaning.replace('`', ""))
        } else {
            Cow::Borrowed(self.meaning)
        }
    }

    /// Checks whether a process with `role` exports the metric. `serve` runs all roles in one
    /// process.
    pub fn is_exported_by(&self, role: &str) -> bool {
        role == "serve" || [role, "any"].contains(&self.role)
    }
}

/// Returns all documented metrics.
pub(crate) fn metrics() -> impl Iterator<Item = Metric> {
    page().lines().filter_map(|line| {
        let mut cells = line.strip_prefix("| `")?.splitn(6, '|').map(str::trim);
        let name = cells.next()?.strip_suffix('`')?;
        let (kind, labels, _unit, role) =
            (cells.next()?, cells.next()?, cells.next()?, cells.next()?);
        let meaning = cells.next()?.strip_suffix('|')?.trim();
        Some(Metric { name, kind, labels, role, meaning })
    })
}

fn page() -> &'static str {
    ax_manual::page("reference/metrics.md").unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_is_read_whole() {
        let rows = page().lines().filter(|line| line.starts_with("| `")).count();
        assert_eq!(metrics().count(), rows);
        for metric in metrics() {
            assert!(["counter", "gauge", "histogram"].contains(&metric.kind), "{metric:?}");
            assert!(!metric.meaning.is_empty() && !metric.meaning.contains("]("), "{metric:?}");
        }
        let requests =
            metrics().find(|metric| metric.name == "ax_query_http_requests_total").unwrap();
        assert_eq!(requests.labels().collect::<Vec<_>>(), ["route", "status"]);
        assert!(
            requests.is_exported_by("query")
                && requests.is_exported_by("serve")
                && !requests.is_exported_by("indexer")
        );
    }
}
