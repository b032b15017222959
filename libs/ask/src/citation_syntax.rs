//! Splits a streamed answer into text and citations.

use ax_api::ask::{AskEvent, Citation};
use regex::{Captures, Regex};
use std::{ops::Range, sync::LazyLock};

/// Text is held back for at most this long while it could be the start of a citation.
const MAX_CITATION_BYTES: usize = 500;

/// Models are asked for `[REPO:PATH:FIRST-LAST]`, but vary every part of it.
struct Syntax {
    brackets: Regex,
    separator: Regex,
    /// One item in brackets: a file, lines, or both.
    item: Regex,
    /// A file with lines, without brackets.
    bare: Regex,
    /// More lines after a bare citation, as in `a.go:1-2, 80-90`.
    more_lines: Regex,
}

static SYNTAX: LazyLock<Syntax> = LazyLock::new(|| {
    let regex = |text: &str| Regex::new(text).expect("the regex is valid");
    let lines = |dash| format!(r"L?(?<first>[0-9]{{1,9}})(?:(?:{dash})L?(?<last>[0-9]{{1,9}}))?");
    let (tight, loose) = (lines(r"[-–—]|\.\."), lines(r" ?(?:[-–—]|\.\.|to) ?"));
    Syntax {
        brackets: regex(r"\[(?:[^\[\]\n]|\[[\w.]+\])+\]"),
        separator: regex(r"[,;] *(?:and )?| and "),
        item: regex(&format!(r"^[` ]*(?<place>.*?)(?:(?:^|: ?|#| )(?:lines? )?{loose})?[` ]*$")),
        bare: regex(&format!(r"(?<place>[\w@.][\w@./:+-]*?)(?::|#L){tight}\b")),
        more_lines: regex(&format!(r"^([,;] ?)(:?{tight})\b")),
    }
});

/// Returns the length of the start of `text` that later text cannot make part of a citation.
pub(super) fn complete_len(text: &str) -> usize {
    let (mut depth, mut len) =
        (0u32, text.floor_char_boundary(text.len().saturating_sub(MAX_CITATION_BYTES)));
    for (at, c) in text.char_indices() {
        depth = match c {
            '[' => depth + 1,
            ']' => depth.saturating_sub(1),
            '\n' => 0,
            _ => depth,
        };
        let may_list_more = text[..at]
            .strip_suffix([',', ';'])
            .is_some_and(|before| before.ends_with(char::is_numeric));
        if depth == 0 && !may_list_more && (c.is_whitespace() || matches!(c, '。' | '，')) {
            len = len.max(at + c.len_utf8());
        }
    }
    len
}

pub(super) fn split(text: &str) -> Vec<AskEvent> {
    let plain = |part: &str| (!part.is_empty()).then(|| AskEvent::Text { text: part.to_owned() });
    let bracketed =
        SYNTAX.brackets.find_iter(text).flat_map(|brackets| in_brackets(text, brackets.range()));
    let mut found: Vec<_> = bracketed.chain(without_brackets(text)).collect();
    found.sort_by_key(|(start, _)| *start);
    let (mut events, mut done) = (Vec::new(), 0);
    for (start, citation) in found {
        let Some(before) = text.get(done..start) else { continue }; // it overlaps the previous one
        done = start + citation.text.len();
        events.extend(plain(before).into_iter().chain([AskEvent::Citation(citation)]));
    }
    events.extend(plain(&text[done..]));
    events
}

/// Returns the citations in one pair of brackets, with their offsets in `text`.
fn in_brackets(text: &str, range: Range<usize>) -> Vec<(usize, Citation)> {
    let is_index = text[..range.start].ends_with(char::is_alphanumeric);
    let is_link = text[range.end..].starts_with('(');
    let (inner, mut found) =
        (&text[range.start + 1..range.end - 1], Vec::<(usize, Citation)>::new());
    let starts =
        [0].into_iter().chain(SYNTAX.separator.find_iter(inner).map(|separator| separator.end()));
    for (start, item) in starts.zip(SYNTAX.separator.split(inner)) {
        let Some(parts) = SYNTAX.item.captures(item) else { continue };
        let (place, has_lines) = (&parts["place"], parts.name("first").is_some());
        let is_qualified = place.contains([':', '/']);
        // Only the extension distinguishes a file from code such as `[self.c]` or `xs[i:a.len]`.
        let is_file = |citation: &Citation| {
            let has_extension =
                citation.path.rsplit_once('.').is_some_and(|split| split.1.len() > 1);
            match ax_syntax::detect(&citation.path, b"") {
                _ if is_index && !has_extension => false,
                Some(language) => {
                    has_lines
                        || is_qualified
                        || has_extension && language.has_definitions() && !is_link
                }
                None => {
                    !is_index
                        && is_qualified
                        && (has_lines || has_extension && !place.contains(' '))
                }
            }
        };
        let cited = if place.is_empty() && has_lines {
            found.last().map(|previous| previous.1.clone())
        } else {
            file(place).filter(is_file)
        };
        let (start, written) = if item == inner {
            (range.start, &text[range.clone()])
        } else {
            (range.start + 1 + start, item)
        };
        found.extend(cited.map(|citation| (start, with_lines(citation, written, &parts))));
    }
    found
}

fn without_brackets(text: &str) -> Vec<(usize, Citation)> {
    let mut found = Vec::new();
    for parts in SYNTAX.bare.captures_iter(text) {
        let is_file = |citation: &Citation| {
            parts["place"].contains([':', '/'])
                || ax_syntax::detect(&citation.path, b"")
                    .is_some_and(|language| language.has_definitions())
        };
        let Some(cited) = file(&parts["place"]).filter(is_file) else { continue };
        let Range { start, mut end } = parts.get_match().range();
        found.push((start, with_lines(cited.clone(), &parts[0], &parts)));
        while let Some(more) = more_lines(&text[end..]) {
            found.push((end + more[1].len(), with_lines(cited.clone(), &more[2], &more)));
            end += more[0].len();
        }
    }
    found
}

/// Matches lines at the start of `rest`, but not "3 times", "10,000" or a date.
fn more_lines(rest: &str) -> Option<Captures<'_>> {
    SYNTAX.more_lines.captures(rest).filter(|parts| {
        let after = &rest[parts[0].len()..];
        let is_range = parts.name("last").is_some() && !after.starts_with('-');
        is_range || after.starts_with([')', '`']) || after.starts_with(&parts[1])
    })
}

/// Returns `None` for look-alikes, such as times, paths of modules and addresses with a port.
fn file(place: &str) -> Option<Citation> {
    let (repo, path) = place.split_once(':').unwrap_or(("", place));
    let is_file =
        !place.contains("//") && !path.contains(':') && path.contains(char::is_alphabetic);
    let (repo, path) =
        (repo.to_owned(), path.trim_matches(['`', ' ']).trim_start_matches('/').to_owned());
    is_file.then(|| Citation { repo, path, ..Citation::default() })
}

fn with_lines(file: Citation, text: &str, parts: &Captures<'_>) -> Citation {
    let [first, last] =
        ["first", "last"].map(|name| parts.name(name)?.as_str().parse::<u64>().ok());
    // Two zeros mean the whole file, so a citation of line 0 must not end there.
    let end_line = last.or(first).map_or(0, |line| line.max(1));
    Citation { text: text.to_owned(), start_line: first.unwrap_or(0), end_line, ..file }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variations_are_citations_and_ordinary_text_is_not() {
        for (text, expected) in [
            ("[r:a.py:1-2, r:b.py]", "a.py 1 2|b.py 0 0"),
            ("[r:a.py, lines 3-9] [r:a.py: 3 - 9]", "a.py 0 0|a.py 3 9|a.py 3 9"),
            ("[r:a.py:1..9 and 80—90] [r:a.py:0]", "a.py 1 9|a.py 80 90|a.py 0 1"),
            ("见[r:my dir/[id].ts] [r:no.xyz]", "my dir/[id].ts 0 0|no.xyz 0 0"),
            ("[r:a.py:7 is the place]", "a.py 7 7"),
            ("a.py:2, 10,000 times since a.py:1, 2024-01-05", "a.py 2 2|a.py 1 1"),
            ("[Next.js](x) xs[i:self.len] [std::io] [1, 2] [a,]", ""),
        ] {
            let cited = split(text).into_iter().filter_map(|event| match event {
                AskEvent::Citation(citation) => {
                    Some(format!("{} {} {}", citation.path, citation.start_line, citation.end_line))
                }
                _ => None,
            });
            assert_eq!(cited.collect::<Vec<_>>().join("|"), expected, "{text}");
        }
    }

    #[test]
    fn citations_are_found_wherever_the_stream_is_cut() {
        let text = "See [a/b:my dir/[id].ts:3-9], `pay.go:7` and [r:x.c:1, r:é.c:L2–L4]. Not xs[i:5], 12:30:00 or http://a.test:80. \
            Also [r:no.go], [r:y.c:1-2, 80-90, 7] and z.go:1, 5-6, 3 times, but not [self.c] or [and/or].";
        for size in 1..text.len() {
            let (mut pending, mut events) = (String::new(), Vec::new());
            for piece in text.chars().collect::<Vec<_>>().chunks(size) {
                pending.extend(piece);
                let end = complete_len(&pending);
                events.extend(split(pending.drain(..end).as_str()));
            }
            events.extend(split(&pending));
            assert_eq!(events.iter().map(AskEvent::answer_text).collect::<String>(), text);
            let cited = events.iter().filter_map(|event| match event {
                AskEvent::Citation(citation) => {
                    Some((&*citation.repo, &*citation.path, citation.start_line, citation.end_line))
                }
                _ => None,
            });
            let expected = [
                ("a/b", "my dir/[id].ts", 3, 9),
                ("", "pay.go", 7, 7),
                ("r", "x.c", 1, 1),
                ("r", "é.c", 2, 4),
                ("r", "no.go", 0, 0),
                ("r", "y.c", 1, 2),
                ("r", "y.c", 80, 90),
                ("r", "y.c", 7, 7),
                ("", "z.go", 1, 1),
                ("", "z.go", 5, 6),
            ];
            assert_eq!(cited.collect::<Vec<_>>(), expected);
        }
    }
}
