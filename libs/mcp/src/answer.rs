//! The format of all tool responses: a summary line with totals and completeness, then notes, then
//! as many entries as fit. A response is complete only if none of the tool's reads had a gap.

use ax_api::coverage::Coverage;
use ax_model::{Code, CodedError};

use ax_search::root::Root;
use std::fmt::Write as _;

/// Tokenizers average three to four bytes of code per token.
const BYTES_PER_TOKEN: usize = 3;
const DEFAULT_TOKENS: usize = 4_000;
const MIN_TOKENS: usize = 300;
/// Clients reject responses of 25,000 tokens or more.
const MAX_TOKENS: usize = 20_000;
/// Bytes reserved for the first line, excluding its totals and cursor.
const HEAD_BYTES: usize = 150;
/// Maximum number of entries per page.
const MAX_LIMIT: usize = 1_000;

/// A single result.
#[derive(Debug, Default)]
pub(super) struct Entry {
    /// Heading printed once above consecutive entries that share it, such as the repository name.
    pub(super) heading: String,
    /// Renderings of the entry, from longest to shortest. The shortest still identifies it
    /// uniquely.
    pub(super) forms: Vec<String>,
}

impl Entry {
    pub(super) fn plain(text: String) -> Self {
        Self { heading: String::new(), forms: vec![text] }
    }

    fn form(&self, stage: usize) -> &str {
        self.forms.get(stage).or(self.forms.last()).map_or("", String::as_str)
    }
}

/// The results of a tool call.
#[derive(Debug, Default)]
pub(super) struct Answer {
    /// Totals for the first line, such as `37 lines in 12 files`.
    pub(super) totals: String,
    /// Plural noun for the entries, such as `files`.
    pub(super) unit: &'static str,
    /// Number of entries on earlier pages.
    pub(super) before: usize,
    pub(super) entries: Vec<Entry>,
    /// Whether more entries follow these.
    pub(super) more: bool,
    /// Whether the entries omit some of the matches that they count.
    pub(super) is_excerpt: bool,

    pub(super) notes: Vec<String>,
}

/// The start of a page: the number of preceding entries, and a tool-specific marker for the
/// position. A cursor is valid for only one set of readable repositories.
#[derive(Debug, Default)]
pub(super) struct Cursor {
    /// Identifies the set of readable repositories.
    prefix: String,
    pub(super) before: usize,
    pub(super) mark: String,
}

impl Cursor {
    /// Reads the marker of [`Answer::within_page`]: the entries to skip, and the source's cursor.
    pub(super) fn position_in_page(&self) -> (usize, &str) {
        let (skipped, page) = self.mark.split_once('/').unwrap_or_default();
        (skipped.parse().unwrap_or(0), page)
    }

    pub(super) fn read(text: &str, root: &Root) -> Result<Self, CodedError> {
        let prefix = root.cursor_prefix();
        let (start, mark) = text.split_once(':').unwrap_or((text, ""));
        let (of_set, before) = start.split_at(start.find('.').map_or(0, |dot| dot + 1));
        match before.parse::<u32>() {
            _ if text.is_empty() => Ok(Self { prefix, ..Self::default() }),
            Ok(_) if of_set != prefix => Err(CodedError::new(
                Code::BadRequest,
                "the repositories that you can read have changed since this cursor was issued",
            )
            .hint("start again without a cursor")),
            Ok(before) => Ok(Self { prefix, before: before as usize, mark: mark.to_owned() }),
            Err(_) => Err(CodedError::new(Code::BadRequest, "invalid cursor")
                .hint("copy the cursor from the first line of the previous response, or omit it")),
        }
    }
}

impl Answer {
    /// Renders one page of a ranked list. `entries` must start at the top of the list. The cursor's
    /// marker is a hash of the preceding entries, which detects changes to the list.
    pub(super) fn ranked(
        mut self,
        root: &Root,
        cursor: &Cursor,
        limit: usize,
        max_tokens: usize,
    ) -> String {
        let mut marks = vec![0];
        for (at, entry) in self.entries.iter().enumerate() {
            let name = [&entry.heading, entry.form(usize::MAX)].concat();
            marks.push(xxhash_rust::xxh3::xxh3_64_with_seed(name.as_bytes(), marks[at]));
        }
        let mark = |at: usize| format!("{:06x}", marks[at] >> 40);
        let before = cursor.before.min(self.entries.len());
        if !cursor.mark.is_empty() && cursor.mark != mark(before) {
            let note = "Results or arguments have changed since the last page, so some results \
                        may be repeated or missing. To avoid this, start again without a cursor.";
            self.notes.insert(0, note.to_owned());
        }
        if cursor.before > before {
            self.notes.push("The cursor is past the end of the results.".to_owned());
        }
        self.entries.drain(..before);
        Self { before, ..self }.text(root, cursor, limit, max_tokens, |shown| mark(before + shown))
    }

    /// Renders entries from a source that has its own pages, which may not fit in one response.
    /// `entries` is the rest of the source's page. `page` and `next` are the source's cursors.
    pub(super) fn within_page(
        mut self,
        root: &Root,
        cursor: &Cursor,
        (page, next): (&str, Option<&str>),
        max_tokens: usize,
    ) -> String {
        let ((skipped, _), remaining) = (cursor.position_in_page(), self.entries.len());
        if let Some(next) = next.filter(|_| remaining == 0) {
            let Cursor { prefix, before, .. } = cursor;
            return format!("{}; complete=no; cursor={prefix}{before}:0/{next}", self.totals);
        }
        (self.before, self.more) = (cursor.before, next.is_some());
        self.text(root, cursor, max_bytes(max_tokens), max_tokens, |shown| match next {
            Some(next) if shown == remaining => format!("0/{next}"),
            _ => format!("{}/{page}", skipped + shown),
        })
    }

    /// Renders the first `limit` entries in the longest form in which they all fit, or else as many
    /// as fit in the shortest form. `mark(n)` returns the cursor marker that follows `n` entries.
    pub(super) fn text(
        mut self,
        root: &Root,
        cursor: &Cursor,
        limit: usize,
        max_tokens: usize,
        mark: impl Fn(usize) -> String,
    ) -> String {
        self.more |= self.entries.len() > limit;
        self.entries.truncate(limit);
        let max_bytes = max_bytes(max_tokens);
        let coverage = root.coverage();
        let notes = cut(&self.notes(&coverage), max_bytes / 2);
        let longest_mark =
            (1..=self.entries.len()).map(|shown| mark(shown).len()).max().unwrap_or(0)
                + cursor.prefix.len();
        let room =
            max_bytes.saturating_sub(HEAD_BYTES + self.totals.len() + longest_mark + notes.len());
        let stages = self.entries.iter().map(|entry| entry.forms.len()).max().unwrap_or(1);
        let stage = (0..stages)
            .find(|stage| self.body(*stage, room).1 == self.entries.len())
            .unwrap_or(stages - 1);
        let (body, shown, is_cut) = match (self.body(stage, room), self.entries.first()) {
            ((_, 0), Some(first)) => (format!("\n{}", cut(first.form(stage), room)), 1, true),
            ((body, shown), _) => (body, shown, stage > 0),
        };
        let more = self.more || shown < self.entries.len();
        let is_all = !more && !is_cut && !self.is_excerpt && coverage.complete;
        let mut head = self.totals;
        if shown > 0 && (more || self.before > 0) {
            let _ =
                write!(head, "; {} {}-{} shown", self.unit, self.before + 1, self.before + shown);
        }
        head += if is_cut { "; shortened to fit max_tokens" } else { "" };
        head += if is_all { "; complete=yes" } else { "; complete=no" };
        match shown {
            _ if !more => {}
            0 => head += "; narrow the search to see the rest",
            _ => {
                head +=
                    &format!("; cursor={}{}:{}", cursor.prefix, self.before + shown, mark(shown))
            }
        }
        format!("{}{notes}{body}", head.trim_end_matches(':'))
    }

    fn notes(&self, coverage: &Coverage) -> String {
        let retry =
            if coverage.gaps.iter().any(|gap| gap.retryable) { " Try again later." } else { "" };
        let missing = (!coverage.complete).then(|| {
            format!("Results may be incomplete: {}.{retry}", coverage.notices().join("; "))
        });
        missing.iter().chain(&self.notes).map(|note| format!("\nnote: {note}")).collect()
    }

    /// Renders the entries that fit in `room` bytes, and returns the text and their count.
    fn body(&self, stage: usize, room: usize) -> (String, usize) {
        let (mut body, mut heading) = (String::new(), "");
        for (shown, entry) in self.entries.iter().enumerate() {
            let len = body.len();
            if std::mem::replace(&mut heading, &entry.heading) != entry.heading {
                body.extend(["\n# ", heading]);
            }
            body.extend(["\n", entry.form(stage)]);
            if body.len() > room {
                body.truncate(len);
                return (body, shown);
            }
        }
        (body, self.entries.len())
    }
}

pub(super) fn max_bytes(max_tokens: usize) -> usize {
    let tokens = if max_tokens == 0 { DEFAULT_TOKENS } else { max_tokens };
    tokens.clamp(MIN_TOKENS, MAX_TOKENS) * BYTES_PER_TOKEN
}

/// Returns the page size: `default` if `wanted` is zero, and at most `MAX_LIMIT`.
pub(super) fn limit_or(wanted: usize, default: usize) -> usize {
    if wanted == 0 { default } else { wanted.min(MAX_LIMIT) }
}

/// Formats a count, such as `at least 3 files`.
pub(super) fn counted(number: u64, noun: &str, is_exact: bool) -> String {
    format!(
        "{}{number} {noun}{}",
        if is_exact { "" } else { "at least " },
        if number == 1 { "" } else { "s" }
    )
}

pub(super) fn cut(text: &str, max_bytes: usize) -> String {
    match text.len() > max_bytes {
        true => format!("{}…", &text[..text.floor_char_boundary(max_bytes)]),
        false => text.to_owned(),
    }
}
