//! Reads individual values from the Prometheus text format.

use crate::perf::CostPoint;

/// Returns the value of a metric that has no labels.
pub fn value(text: &str, name: &str) -> Option<f64> {
    let lines = text.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    lines.filter_map(|rest| rest.split_whitespace().next()?.parse().ok()).next()
}

/// Returns the resource usage of a server process, or `None` if the server does not report it.
pub fn cost(text: &str, at_seconds: f64) -> Option<CostPoint> {
    let bytes = |name| value(text, name).unwrap_or(0.0) as u64;
    Some(CostPoint {
        at_seconds,
        cpu_seconds: value(text, "process_cpu_seconds_total")?,
        resident_bytes: bytes("process_resident_memory_bytes"),
        anonymous_bytes: bytes("process_anonymous_memory_bytes"),
        read_bytes: bytes("process_read_bytes_total"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_found_by_their_whole_name() {
        let text = "# TYPE a_total counter\na_total 7\n\na_total_more 8\nb{x=\"1\"} 9\n\
                    process_cpu_seconds_total 1.25\nprocess_read_bytes_total 4096\n";
        assert_eq!(value(text, "a_total"), Some(7.0));
        assert_eq!((value(text, "a"), value(text, "b")), (None, None));
        let cost = cost(text, 3.0).unwrap();
        assert_eq!((cost.cpu_seconds, cost.read_bytes, cost.resident_bytes), (1.25, 4096, 0));
        assert!(super::cost("", 0.0).is_none());
    }
}
