//! Formats the progress of a repository import.

/// Formats the number of files processed out of the total. A scan or a diff finds all files before
/// it processes any, so it first reports only the total.
pub fn describe_files(phase: &str, done: u64, total: u64) -> String {
    match (done, total) {
        (_, 0) => String::new(),
        (0, total) if matches!(phase, "scanning" | "diffing") => {
            format!("{} found", ax_common::plural(total, "file"))
        }
        (done, total) => format!("{done} of {total} files"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A scan of a large folder shows progress before it has read any files.
    #[test]
    fn scan_reports_files_found() {
        assert_eq!(describe_files("scanning", 0, 0), "");
        assert_eq!(describe_files("scanning", 0, 1234), "1234 files found");
        assert_eq!(describe_files("scanning", 600, 1234), "600 of 1234 files");
        assert_eq!(describe_files("diffing", 0, 1234), "1234 files found");
        assert_eq!(describe_files("emitting", 0, 1234), "0 of 1234 files");
    }
}
