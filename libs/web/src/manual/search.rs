//! Searches the manual. It is small enough to scan, so there is no index.

use super::{CONTENTS, links, markdown::Section, rendered};
use crate::html::{Name, marked, quantity};
use ax_manual::Entry;
use maud::{Markup, html};
use memchr::memmem;
use std::cmp::Reverse;

/// Maximum number of query words that are used. It bounds the work for an anonymous request.
const MAX_WORDS: usize = 8;
/// Maximum number of results shown.
const MAX_RESULTS: usize = 30;
/// Length of an excerpt, and how much of it precedes the first match.
const EXCERPT_BYTES: usize = 240;
const LEAD_BYTES: usize = 60;

struct Hit {
    entry: &'static Entry,
    section: &'static Section,
    score: usize,
}

/// Renders the sections that contain every word of `query`, best first.
pub(super) fn results(query: &str) -> Markup {
    let lowercase = query.to_ascii_lowercase();
    let words: Vec<&str> = lowercase.split_whitespace().map(unquoted).take(MAX_WORDS).collect();
    let hits = find(&words);
    html! {
        h1 { "Search results" }
        p class="dim" {
            (quantity(hits.len() as u64, "section matches", "sections match")) " "
            b { (Name(query)) } "."
            @if hits.is_empty() { " Try fewer or shorter words." }
            @if hits.len() > MAX_RESULTS { " The best " (MAX_RESULTS) " are shown." }
        }
        ol class="hits" {
            @for hit in hits.iter().take(MAX_RESULTS) {
                li {
                    a href={ (links::url(hit.entry.path)) "#" (hit.section.anchor) } {
                        (hit.section.heading)
                    }
                    " "
                    small {
                        @if !hit.entry.part.is_empty() { (hit.entry.part) " / " }
                        (hit.entry.title)
                    }
                    p { (excerpt(&hit.section.text, &words)) }
                }
            }
        }
    }
}

/// Removes the quotes that people type out of habit from searching code.
fn unquoted(word: &str) -> &str {
    let bare = word.trim_matches(['"', '`']);
    if bare.is_empty() { word } else { bare }
}

fn find(words: &[&str]) -> Vec<Hit> {
    let mut hits = Vec::new();
    for entry in CONTENTS.iter() {
        let Some(page) = rendered(entry.path) else { continue };
        let title = entry.title.to_ascii_lowercase();
        hits.extend(page.sections.iter().filter_map(|section| {
            let scores = words.iter().map(|word| score(&title, section, word));
            Some(Hit { entry, section, score: scores.sum::<Option<usize>>()? })
        }));
    }
    // The sort is stable, so equal scores stay in reading order.
    hits.sort_by_key(|hit| Reverse(hit.score));
    hits
}

/// Scores one word, or returns `None` if the section lacks it. A match in the heading outweighs a
/// match in the page's title, which outweighs any number of matches in the text.
fn score(page_title: &str, section: &Section, word: &str) -> Option<usize> {
    let count = memmem::find_iter(section.lowercase.as_bytes(), word).take(4).count();
    (count > 0).then(|| {
        let in_heading = section.lowercase[..section.heading.len()].contains(word);
        count + 10 * usize::from(in_heading) + 5 * usize::from(page_title.contains(word))
    })
}

/// Renders the part of `text` around the first match, with the words highlighted.
fn excerpt(text: &str, words: &[&str]) -> Markup {
    // ASCII lower case has the same byte offsets as the original.
    let lowercase = text.to_ascii_lowercase();
    let first = words.iter().filter_map(|word| lowercase.find(word)).min().unwrap_or(0);
    let start = text.floor_char_boundary(first.saturating_sub(LEAD_BYTES));
    let end = text.ceil_char_boundary(start + EXCERPT_BYTES);
    let mut ranges = Vec::new();
    for word in words {
        ranges
            .extend(lowercase[start..end].match_indices(word).map(|(at, _)| (at, at + word.len())));
    }
    ranges.sort_unstable();
    html! {
        @if start > 0 { "…" }
        (marked(&text[start..end], &ranges))
        @if end < text.len() { "…" }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_code_finds_its_own_row_first() {
        let hits = find(&["ax-s004"]);
        assert_eq!((hits[0].entry.path, hits[0].section.anchor.as_str()), ("errors.md", "ax-s004"));
    }

    #[test]
    fn quotes_around_words_are_ignored() {
        assert!(results("\"object store\"").into_string().contains("<mark>object</mark>"));
    }

    #[test]
    fn every_word_must_match() {
        assert!(find(&["ax-s004", "zzzzzz"]).is_empty());
    }

    #[test]
    fn excerpt_surrounds_the_first_match() {
        let text = format!("{} A <Needle> {}", "é".repeat(200), "é".repeat(200));
        let shown = excerpt(&text, &["needle"]).into_string();
        assert!(shown.starts_with('…') && shown.ends_with('…'), "{shown}");
        assert!(shown.contains("&lt;<mark>Needle</mark>&gt;"), "{shown}");
    }
}
