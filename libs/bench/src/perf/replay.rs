//! Compares the responses of two servers.

/// The parts of a response on which two servers should agree.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Answer {
    /// Stable error code, or empty on success.
    pub code: String,
    /// Number of matching files counted.
    pub num_files: u64,
    /// Number of matching lines counted.
    pub num_lines: u64,
    /// Whether more files match than were counted.
    pub more: bool,
    /// Whether the results are partial.
    pub partial: bool,
    /// Files in rank order, each as `repository:path` with its number of matching lines.
    pub files: Vec<(String, u64)>,
    /// The index version that was searched: each shard with its manifest version.
    pub versions: String,
}

/// Describes how `b` differs from `a`, or returns `None` if they agree. Ignores `versions`.
pub fn difference(a: &Answer, b: &Answer) -> Option<String> {
    if a.code != b.code {
        let named =
            |code: &str| if code.is_empty() { "success".to_owned() } else { code.to_owned() };
        return Some(format!("{} vs {}", named(&a.code), named(&b.code)));
    }
    if a.partial != b.partial {
        let named = |partial| if partial { "partial" } else { "complete" };
        return Some(format!("{} vs {}", named(a.partial), named(b.partial)));
    }
    if let Some(files) = differing_files(&a.files, &b.files) {
        return Some(files);
    }
    // If more files match, the counts depend on when each server stopped.
    let counted = !a.more && !b.more;
    if counted && a.num_files != b.num_files {
        return Some(format!("{} vs {} files", a.num_files, b.num_files));
    }
    if counted && a.num_lines != b.num_lines {
        return Some(format!("{} vs {} matching lines", a.num_lines, b.num_lines));
    }
    (a.more != b.more).then(|| "only one server reports more results".to_owned())
}

fn differing_files(a: &[(String, u64)], b: &[(String, u64)]) -> Option<String> {
    if a == b {
        return None;
    }
    let only = |x: &[(String, u64)], y: &[(String, u64)]| {
        x.iter().find(|(name, _)| !y.iter().any(|(other, _)| other == name)).cloned()
    };
    if let Some((name, _)) = only(a, b) {
        return Some(format!("only the first server returned {name}"));
    }
    if let Some((name, _)) = only(b, a) {
        return Some(format!("only the second server returned {name}"));
    }
    let at = a.iter().zip(b).position(|(a, b)| a != b)?;
    let ((name_a, lines_a), (name_b, lines_b)) = (&a[at], &b[at]);
    Some(match name_a == name_b {
        true => format!("{name_a} has {lines_a} vs {lines_b} matching lines"),
        false => format!("order differs at position {}: {name_a} vs {name_b}", at + 1),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(files: &[(&str, u64)]) -> Answer {
        let files: Vec<_> =
            files.iter().map(|(name, lines)| ((*name).to_owned(), *lines)).collect();
        Answer { num_files: files.len() as u64, files, ..Answer::default() }
    }

    #[test]
    fn the_first_difference_is_told() {
        let base = answer(&[("r:a", 1), ("r:b", 2)]);
        assert_eq!(difference(&base, &Answer { versions: "0@9".into(), ..base.clone() }), None);
        let other = |change: &dyn Fn(&mut Answer)| {
            let mut other = base.clone();
            change(&mut other);
            difference(&base, &other).unwrap()
        };
        assert_eq!(other(&|a| a.code = "AX-Q001".into()), "success vs AX-Q001");
        assert_eq!(other(&|a| a.partial = true), "complete vs partial");
        assert_eq!(other(&|a| a.files.truncate(1)), "only the first server returned r:b");
        assert_eq!(
            other(&|a| a.files.push(("r:c".into(), 1))),
            "only the second server returned r:c"
        );
        assert_eq!(other(&|a| a.files.reverse()), "order differs at position 1: r:a vs r:b");
        assert_eq!(other(&|a| a.files[1].1 = 3), "r:b has 2 vs 3 matching lines");
        assert_eq!(other(&|a| a.num_files = 9), "2 vs 9 files");
        assert_eq!(other(&|a| a.num_lines = 9), "0 vs 9 matching lines");
        assert!(other(&|a| a.more = true).contains("more"));
        let (one, two) =
            (Answer { more: true, ..base.clone() }, Answer { more: true, num_files: 7, ..base });
        assert_eq!(difference(&one, &two), None, "how far each had counted");
    }
}
