//! Colours the matches in a line.

use ax_terminal::{
    out::visible,
    style::{Styles, paint},
};

/// Highlights the matches, ignoring invalid ranges. For a terminal, strips a trailing carriage
/// return and escapes control characters. For a pipe, leaves the text unchanged.
pub(crate) fn highlight(
    text: &str,
    ranges: &[(usize, usize)],
    styles: Styles,
    to_terminal: bool,
) -> String {
    let text = if to_terminal { text.strip_suffix('\r').unwrap_or(text) } else { text };
    let shown = |text: &'_ str| match to_terminal {
        true => visible(text).into_owned(),
        false => text.to_owned(),
    };
    let mut out = String::with_capacity(text.len());
    let mut done = 0;
    for (start, end) in ranges {
        let (Some(before), Some(hit)) = (text.get(done..*start), text.get(*start..*end)) else {
            continue;
        };
        out.push_str(&shown(before));
        out.push_str(&paint(styles.hit, &shown(hit)));
        done = *end;
    }
    out.push_str(&shown(&text[done..]));
    out
}
