//! HTML escaping. It lives here because the web UI and flame graphs share no other crate.

/// Escapes text for use in HTML or SVG content and quoted attributes.
pub fn escape_html(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    push_escaped_html(&mut escaped, text);
    escaped
}

/// Like [`escape_html`], but appends to `html`.
pub fn push_escaped_html(html: &mut String, text: &str) {
    let mut written = 0;
    for (at, byte) in text.bytes().enumerate() {
        let entity = match byte {
            b'&' => "&amp;",
            b'<' => "&lt;",
            b'>' => "&gt;",
            b'"' => "&quot;",
            b'\'' => "&#39;",
            _ => continue,
        };
        html.extend([&text[written..at], entity]);
        written = at + 1;
    }
    html.push_str(&text[written..]);
}
