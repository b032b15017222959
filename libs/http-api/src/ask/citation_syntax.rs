//! Splits a streamed answer into text and citations.

use ax_api::ask::{AskEvent, Citation};
use regex::{Captures, Regex};
use std::sync::LazyLock;

/// Text is held back for at most this long while it could be the start of a citation.
const MAX_CITATION_BYTES: usize = 500;

/// `[REPO:PATH:FIRST-LAST]`. Models often omit the brackets, the repository or the lines.
static CITATION: LazyLock<Regex> = LazyLock::new(|| {
    let lines = r"(?::L?|#L)([0-9]{1,9})(?:[-–]L?([0-9]{1,9}))?";
    let bracketed = format!(r"\B\[((?:[^\[\]\n,;]|\[[\w.]+\])+?){lines}\]");
    let bare = format!(r"([\w@.][\w@./:+-]*?){lines}\b");
    let whole_file = r"\B\[(`?[\w@./:+-]+`?)\]";
    Regex::new(&[&bracketed, &bare, whole_file].join("|")).expect("the regex is valid")
});

/// More lines of the file that was just cited, as in `[a.go:1-2, 80-90]`.
static MORE_LINES: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"^([,;] ?)(:?L?([0-9]{1,9})(?:[-–]L?([0-9]{1,9}))?)\b").expect("the regex is valid")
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
        let may_list_more =
            text[..at].strip_suffix([',', ';']).is_some_and(|it| it.ends_with(char::is_numeric));
        if depth == 0 && !may_list_more && (c.is_whitespace() || matches!(c, '。' | '，')) {
            len = len.max(at + c.len_utf8());
        }
    }
    len
}

pub(super) fn split(text: &str) -> Vec<AskEvent> {
    let plain = |part: &str| (!part.is_empty()).then(|| AskEvent::Text { text: part.to_owned() });
    let (mut events, mut done) = (Vec::new(), 0);
    for found in CITATION.captures_iter(text) {
        let mut next = found.get_match().start().checked_sub(done).zip(parse(&found));
        while let Some((gap, citation)) = next {
            events.extend(plain(&text[done..done + gap]));
            done += gap + citation.text.len();
            next = more_lines(&citation, &text[done..]);
            events.push(AskEvent::Citation(citation));
        }
    }
    events.extend(plain(&text[done..]));
    events
}

/// Parses the lines at the start of `rest`, and returns them with the length of their separator.
fn more_lines(previous: &Citation, rest: &str) -> Option<(usize, Citation)> {
    let found = MORE_LINES.captures(rest).filter(|_| !previous.text.ends_with(']'))?;
    let (start_line, after) = (found[3].parse().ok()?, &rest[found.get_match().end()..]);
    let end_line = found.get(4).and_then(|it| it.as_str().parse().ok());
    // In "a.go:7, 3 times", the single number is part of the sentence.
    (end_line.is_some() || after.starts_with([']', ')', '`', ',', ';'])).then(|| {
        let (text, end_line) = (found[2].to_owned(), end_line.unwrap_or(start_line));
        (found[1].len(), Citation { text, start_line, end_line, ..previous.clone() })
    })
}

/// Returns `None` for look-alikes, such as times, slices and addresses with a port.
fn parse(found: &Captures<'_>) -> Option<Citation> {
    let mut groups = found.iter().skip(1).flatten().map(|group| group.as_str());
    let place = groups.next()?.trim_matches(['`', ' ']);
    let start_line = groups.next().map_or(Some(0), |it| it.parse().ok())?;
    let end_line = groups.next().and_then(|it| it.parse().ok()).unwrap_or(start_line);
    let (repo, path) = place.split_once(':').unwrap_or(("", place));
    let (language, is_qualified) = (ax_syntax::detect(path, b""), place.contains([':', '/']));
    let is_source = language.is_some_and(|it| it.has_definitions());
    let has_file_name = if start_line > 0 {
        is_qualified || is_source || language.is_some() && found.get(1).is_some()
    } else {
        // Without lines, only the extension distinguishes a file from code such as `[self.c]`.
        is_qualified && language.is_some() || is_source && path.rsplit('.').next()?.len() > 1
    };
    let is_file = has_file_name && !place.contains("//") && path.contains(char::is_alphabetic);
    let (text, repo, path) =
        (found[0].to_owned(), repo.to_owned(), path.trim().trim_start_matches('/').to_owned());
    is_file.then(|| Citation { text, repo, path, start_line, end_line, ..Citation::default() })
}

#[cfg(test)]
mod tests {
    use super::*;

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
                AskEvent::Citation(it) => Some((&*it.repo, &*it.path, it.start_line, it.end_line)),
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
