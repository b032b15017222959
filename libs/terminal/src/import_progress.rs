//! The progress of an import, in words.

/// How many files are read or emitted, and of how many. A scan finds all files before it reads the first one.
pub fn describe_files(phase: &str, done: u64, total: u64) -> String {
    match (done, total) {
        (_, 0) => String::new(),
        (0, total) if phase == "scanning" => format!("{total} files found"),
        (done, total) => format!("{done} of {total} files"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What broke: a large folder was at "0 of 0" until all of it was read.
    #[test]
    fn a_scan_says_what_it_has_found() {
        assert_eq!(describe_files("scanning", 0, 0), "");
        assert_eq!(describe_files("scanning", 0, 1234), "1234 files found");
        assert_eq!(describe_files("scanning", 600, 1234), "600 of 1234 files");
        assert_eq!(describe_files("emitting", 0, 1234), "0 of 1234 files");
    }
}
