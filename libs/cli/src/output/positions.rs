//! Recovers positions that a response does not state: where a match of several lines starts, and
//! where the excerpt of a very long line starts.

use ax_api::search::LineBody;
use ax_query::{Atom, Mode, Query};
use regex::bytes::Regex;
use std::collections::BTreeSet;

/// The patterns of a query that can match several lines.
#[derive(Debug, Default)]
pub(super) struct MultiLinePatterns {
    is_structural: bool,
    regexes: Vec<Regex>,
}

impl MultiLinePatterns {
    pub fn new(query: &Query) -> Self {
        let regexes = query.atoms().into_iter().filter_map(|atom| match atom {
            (Atom::Text { pattern, .. }, false) if pattern.multi_line() => {
                Regex::new(&pattern.hir().to_string()).ok()
            }
            _ => None,
        });
        Self {
            is_structural: query.subject(Mode::Structural).is_some(),
            regexes: regexes.collect(),
        }
    }

    /// Returns the numbers of the lines whose first range continues a match from the line above.
    /// A doubtful line is left out, because a repeated match is better than a lost one.
    pub fn continued_lines(&self, lines: &[&LineBody]) -> BTreeSet<u64> {
        let mut found = BTreeSet::new();
        for run in
            lines.chunk_by(|above, line| ranges_touch(above, line)).filter(|run| run.len() > 1)
        {
            if self.is_structural {
                let inner = run.windows(2).filter(|pair| continues_node(pair[0], pair[1]));
                found.extend(inner.map(|pair| pair[1].number));
            } else {
                self.regexes
                    .iter()
                    .for_each(|regex| found.extend(lines_inside_matches(regex, run)));
            }
        }
        found
    }
}

fn ranges_touch(above: &LineBody, line: &LineBody) -> bool {
    above.number + 1 == line.number
        && above.ranges.last().is_some_and(|range| range.1 as usize == above.text.len())
        && line.ranges.first().is_some_and(|range| range.0 == 0)
}

/// A syntax node neither starts with white space or a closing bracket, nor ends with an opening one.
fn continues_node(above: &LineBody, line: &LineBody) -> bool {
    line.text.chars().next().is_none_or(|c| c.is_whitespace() || ")]}".contains(c))
        || above.text.chars().next_back().is_none_or(|c| "([{".contains(c))
}

fn lines_inside_matches(regex: &Regex, run: &[&LineBody]) -> Vec<u64> {
    let text: String = run.iter().flat_map(|line| [&line.text, "\n"]).collect();
    let (mut matches, mut start) = (regex.find_iter(text.as_bytes()).peekable(), 0);
    let inner = run.iter().filter(|line| {
        while matches.next_if(|found| found.end() <= start).is_some() {}
        let is_inside = matches.peek().is_some_and(|found| found.start() < start);
        start += line.text.len() + 1;
        is_inside
    });
    inner.map(|line| line.number).collect()
}

/// Returns the offset of a truncated line's text, given the lines of the local file.
pub(super) fn excerpt_offset(local_lines: &[&str], line: &LineBody) -> Option<u32> {
    let whole = local_lines.get(line.number.checked_sub(1)? as usize).filter(|_| line.cut)?;
    whole.find(&line.text)?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adjacent_matches_are_not_merged() {
        for (query, text, expected) in [
            ("type:structural f($$$A)", "f(\n  1,\n)\nf(2)\nf(3)", &[2, 3][..]),
            (r"/a\nb/", "a\nb\nA\nB", &[2, 4]),
            ("/.+/", "a\n b", &[]),
        ] {
            let line = |(number, text): (u64, &str)| LineBody {
                number,
                text: text.into(),
                ranges: vec![(0, text.len() as u32)],
                cut: false,
            };
            let lines: Vec<_> = (1..).zip(text.lines()).map(line).collect();
            let parsed = ax_query::interpret(query, &Default::default()).unwrap().query;
            let found = MultiLinePatterns::new(&parsed).continued_lines(&Vec::from_iter(&lines));
            assert_eq!(Vec::from_iter(found), expected, "{query}");
        }
    }

    #[test]
    fn excerpt_is_found_in_the_local_line() {
        let line = LineBody { number: 2, text: "xx a".into(), ranges: vec![(3, 4)], cut: true };
        assert_eq!(excerpt_offset(&["xx a", "xxxxx a"], &line), Some(3));
        assert_eq!(excerpt_offset(&["xx a", "edited"], &line), None);
    }
}
