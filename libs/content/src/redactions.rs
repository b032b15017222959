//! Locates the added lines that filters hide, so that a review can report a secret without seeing it.

use super::Shown;
use ax_proto::search::RedactedLines;
use gix::bstr::ByteSlice;
use std::collections::HashSet;

/// Returns the added lines that a diff does not show, with their secrets.
pub fn redacted_additions(old: Option<&Shown>, new: &Shown) -> Vec<RedactedLines> {
    let secrets = |side: fn(&Shown) -> &[u8]| added_secrets(old.map_or(&[][..], side), side(new));
    let in_blob = secrets(|version| &version.raw);
    // A notebook's outputs are not in its text, so their lines are those of the JSON.
    if !in_blob.is_empty() && in_blob.len() > secrets(|version| &version.unfiltered).len() {
        return in_blob;
    }
    filtered_additions(old, new)
}

fn added_secrets(old: &[u8], new: &[u8]) -> Vec<RedactedLines> {
    let secret = |text: &[u8]| ax_syntax::secrets::kind_in(&text.to_str_lossy());
    let known: HashSet<_> = old.lines().filter(|text| secret(text).is_some()).collect();
    let added = (1..).zip(new.lines()).filter(|(_, text)| !known.contains(text));
    added
        .filter_map(|(line, text)| {
            Some(RedactedLines { line, num_lines: 1, secret_kind: secret(text)?.to_owned() })
        })
        .collect()
}

/// Compares the unfiltered texts, and returns the added lines that a filter redacted or withheld. If
/// the old version has no text, all lines count as added.
fn filtered_additions(old: Option<&Shown>, new: &Shown) -> Vec<RedactedLines> {
    let visible: &[u8] = match &new.content {
        Ok(_) if old.is_some_and(|old| old.is_image || old.content.is_err()) => &[], // the diff has no hunks
        Ok(text) if !text.is_redacted => return Vec::new(),
        Ok(text) => &text.bytes,
        Err(_) => &[],
    };
    let old = old.map_or(&[][..], |old| &old.unfiltered);
    let mut added = ax_history::added_lines(old, &new.unfiltered).peekable();
    let (mut found, mut end) = (Vec::<RedactedLines>::new(), 0);
    for (line, text) in (1..).zip(new.unfiltered.lines_with_terminator()) {
        // A filter preserves the length of a text, so both texts have the same offsets.
        end += text.len();
        if added.next_if_eq(&line).is_none() || visible.get(end - text.len()..end) == Some(text) {
            continue;
        }
        let kind = ax_syntax::secrets::kind_in(&text.to_str_lossy()).unwrap_or_default();
        match found.last_mut() {
            Some(last)
                if kind.is_empty()
                    && last.secret_kind.is_empty()
                    && last.line + last.num_lines == line =>
            {
                last.num_lines += 1;
            }
            _ => found.push(RedactedLines { line, num_lines: 1, secret_kind: kind.to_owned() }),
        }
    }
    found
}
