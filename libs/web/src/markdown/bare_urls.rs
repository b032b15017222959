//! Finds URLs in plain text, like the autolink extension of GitHub Flavored Markdown.

const PREFIXES: [&str; 3] = ["https://", "http://", "www."];

/// Returns the text before the first URL, the URL, and the rest.
pub(super) fn split(text: &str) -> Option<[&str; 3]> {
    let (start, _) = text.match_indices(['h', 'w']).find(|&(at, _)| {
        let host = PREFIXES.iter().find_map(|prefix| text[at..].strip_prefix(prefix));
        host.is_some_and(|host| host.starts_with(char::is_alphanumeric))
            && !text[..at].ends_with(|c: char| c.is_ascii_alphanumeric() || "/.-@".contains(c))
    })?;
    let mut url =
        text[start..].split(|c: char| c.is_whitespace() || "<>\"。，）".contains(c)).next()?;
    // Final punctuation belongs to the sentence, and so does a parenthesis that the URL did not open.
    let mut num_unopened = url.matches(')').count().saturating_sub(url.matches('(').count());
    loop {
        url = url.trim_end_matches(['?', '!', '.', ',', ':', ';', '*', '_', '~', '\'', ']']);
        let Some(shorter) = url.strip_suffix(')').filter(|_| num_unopened > 0) else { break };
        (url, num_unopened) = (shorter, num_unopened - 1);
    }
    Some([&text[..start], url, &text[start + url.len()..]])
}
