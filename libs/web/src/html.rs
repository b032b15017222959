//! Helpers for the `maud` templates: escaping, highlighted ranges, numbers and URLs.
//!
//! `html!` escapes every value that it inserts, so untrusted text cannot become markup. Use
//! `PreEscaped` only for constants, and for the output of `code` and of our Markdown renderers.

use ax_model::push_escaped_html;
use maud::{Markup, Render, html};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use std::{borrow::Cow, fmt::Display, ops::Range};

/// The characters that are percent-encoded in the value of a query parameter.
const VALUE: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'/');

/// Untrusted text that must keep its exact characters, such as code or a query. Unlike `maud`, this
/// wrapper also escapes `'`.
pub(super) struct Text<'a>(pub(super) &'a str);

impl Render for Text<'_> {
    fn render_to(&self, buffer: &mut String) {
        push_escaped_html(buffer, self.0);
    }
}

/// An untrusted name, path or message. It is escaped like [`Text`], after [`visible`] has replaced
/// its invisible characters.
pub(super) struct Name<T>(pub(super) T);

impl<T: Display> Render for Name<T> {
    fn render_to(&self, buffer: &mut String) {
        Text(&visible(&self.0.to_string())).render_to(buffer);
    }
}

/// Renders `text` with the given byte ranges highlighted.
pub(super) fn marked(text: &str, ranges: &[(usize, usize)]) -> Markup {
    marked_with(text, ranges, |part| Text(part).render())
}

/// Like [`marked`], but renders the text as a [`Name`].
pub(super) fn marked_name(name: &str, ranges: &[(usize, usize)]) -> Markup {
    marked_with(name, ranges, |part| Name(part).render())
}

fn marked_with(text: &str, ranges: &[(usize, usize)], render: fn(&str) -> Markup) -> Markup {
    html! {
        @for (part, mark) in split(text, ranges.iter().map(|&(start, end)| (start..end, ()))) {
            @if mark.is_some() && !part.is_empty() {
                mark { (render(&text[part])) }
            } @else {
                (render(&text[part]))
            }
        }
    }
}

/// Splits `text` into consecutive byte ranges: the given ranges with their labels, and the gaps
/// around them with `None`. Ranges can come from other nodes, so this function corrects ranges that
/// overlap, exceed the text or split a character.
pub(super) fn split<T>(
    text: &str,
    ranges: impl Iterator<Item = (Range<usize>, T)>,
) -> Vec<(Range<usize>, Option<T>)> {
    let (mut parts, mut at) = (Vec::new(), 0);
    for (range, label) in ranges {
        let start = text.floor_char_boundary(range.start).max(at);
        let end = text.ceil_char_boundary(range.end).max(start);
        parts.extend([(at..start, None), (start..end, Some(label))]);
        at = end;
    }
    parts.push((at..text.len(), None));
    parts
}

/// Formats a number with thousands separators.
pub(super) fn number(number: u64) -> String {
    let mut digits = number.to_string();
    for at in (1..digits.len()).rev().skip(2).step_by(3) {
        digits.insert(at, ',');
    }
    digits
}

/// Formats a count with its noun: `1 file`, `1,200 files`.
pub(super) fn quantity(count: u64, one: &'static str, many: &'static str) -> String {
    format!("{} {}", number(count), plural(count, one, many))
}

/// Builds a URL from a path and query parameters. Empty parameters are omitted.
pub(super) fn address(path: &str, params: &[(&str, &str)]) -> String {
    let mut address = path.to_owned();
    for (i, (name, value)) in params.iter().filter(|(_, value)| !value.is_empty()).enumerate() {
        address.extend([if i == 0 { "?" } else { "&" }, name, "=", &encoded(value)]);
    }
    address
}

/// Returns the URL of a page about a file or directory, given as `[repo, path, branch]`.
pub(super) fn file_address(page: &str, file: [&str; 3], more: &[(&str, &str)]) -> String {
    let [repo, path, branch] = file;
    address(page, &[&[("repo", repo), ("path", path), ("branch", branch)], more].concat())
}

/// Percent-encodes a parameter value or a path.
pub(super) fn encoded(value: &str) -> String {
    utf8_percent_encode(value, VALUE).collect()
}

/// Picks the singular or the plural form for `count`.
pub(super) fn plural(count: u64, one: &'static str, many: &'static str) -> &'static str {
    if count == 1 { one } else { many }
}

/// Replaces invisible characters with their code points. These are control characters and bidi
/// overrides, which can make `photo\u{202e}gpj.exe` look like `photoexe.jpg`.
fn visible(name: &str) -> Cow<'_, str> {
    if !name.contains(is_hidden) {
        return Cow::Borrowed(name);
    }
    let mut shown = String::with_capacity(name.len() + 16);
    for c in name.chars() {
        if is_hidden(c) { shown.extend(c.escape_unicode()) } else { shown.push(c) }
    }
    Cow::Owned(shown)
}

/// The joiners U+200C and U+200D are left alone, because some writing systems and emoji need them.
fn is_hidden(c: char) -> bool {
    c.is_control()
        || matches!(
            c,
            '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}'
                | '\u{2060}'..='\u{206f}' | '\u{feff}'
        )
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn text_is_never_markup() {
        assert_eq!(Text(r#"<b a="x">'&é"#).render().0, "&lt;b a=&quot;x&quot;&gt;&#39;&amp;é");
        assert_eq!(Text("plain").render().0, "plain");
    }

    #[test]
    fn links_are_encoded() {
        let link = address("/file", &[("repo", "a/b"), ("path", "x y&z\"é#.rs")]).render().0;
        assert_eq!(link, "/file?repo=a/b&amp;path=x%20y%26z%22%C3%A9%23.rs");
    }

    #[test]
    fn numbers_are_grouped() {
        assert_eq!(number(0), "0");
        assert_eq!(number(1_234_567), "1,234,567");
        assert_eq!(number(999), "999");
    }

    #[test]
    fn matches_are_highlighted() {
        let marked = marked("a<b>c", &[(1, 4)]).0;
        assert_eq!(marked, "a<mark>&lt;b&gt;</mark>c");
    }

    #[test]
    fn names_show_invisible_characters() {
        assert_eq!(Name("a\u{202e}gpj\n.txt").render().0, "a\\u{202e}gpj\\u{a}.txt");
        assert_eq!(Name("é 日本 <").render().0, "é 日本 &lt;");
        let marked = marked_name("\u{202e}ab", &[(3, 4)]).0;
        assert_eq!(marked, "\\u{202e}<mark>a</mark>b");
    }

    proptest! {
        #[test]
        fn any_ranges_give_well_formed_marks(
            text in ".{0,20}", ranges in proptest::collection::vec((0usize..40, 0usize..40), 0..5),
        ) {
            let html = marked(&text, &ranges).0;
            let bare = html.replace("<mark>", "").replace("</mark>", "");
            prop_assert_eq!(bare, Text(&text).render().0);
            prop_assert_eq!(html.matches("<mark>").count(), html.matches("</mark>").count());
        }
    }
}
