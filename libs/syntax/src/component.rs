//! Finds the scripts in Vue and Svelte components, which are parsed as TypeScript. That grammar
//! also accepts JavaScript, but not JSX.

use std::borrow::Cow;

use crate::{Language, find_language, grammar::Grammar};

const OPEN: &[u8] = b"<script";
const CLOSE: &[u8] = b"</script";
const JSX_ATTRIBUTES: [&[u8]; 4] = [b"lang=\"tsx\"", b"lang='tsx'", b"lang=\"jsx\"", b"lang='jsx'"];

/// Returns the grammar for `text`. A component that declares JSX gets the grammar of TSX.
pub(crate) fn grammar_for(language: &Language, text: &[u8]) -> Option<Grammar> {
    let has = |part: &[u8]| text.windows(part.len()).any(|window| window == part);
    if language.is_component() && JSX_ATTRIBUTES.into_iter().any(has) {
        return jsx_grammar();
    }
    language.grammar
}

/// Returns the grammar for components that declare JSX.
pub(crate) fn jsx_grammar() -> Option<Grammar> {
    find_language("TSX")?.grammar
}

/// Returns the text that the grammar of `language` should parse. For a component, everything
/// outside its scripts becomes white space, so that byte offsets still refer to the file.
pub(crate) fn parsed_text<'a>(language: &Language, text: &'a [u8]) -> Cow<'a, [u8]> {
    if !language.is_component() {
        return Cow::Borrowed(text);
    }
    // Line breaks remain, because they end statements.
    let mut scripts: Vec<u8> =
        text.iter().map(|byte| if *byte == b'\n' { b'\n' } else { b' ' }).collect();
    let mut at = 0;
    while let Some(start) = script_start(text, at) {
        let len = text[start..].windows(CLOSE.len()).position(|window| window == CLOSE);
        at = len.map_or(text.len(), |len| start + len);
        scripts[start..at].copy_from_slice(&text[start..at]);
    }
    Cow::Owned(scripts)
}

/// Returns the offset after the next `<script …>` tag. The tag must begin a line: an indented
/// script belongs to the markup, and is not the component's code.
fn script_start(text: &[u8], from: usize) -> Option<usize> {
    let is_tag = |at: &usize| {
        let after = text[*at..].strip_prefix(OPEN).and_then(|rest| rest.first());
        after.is_some_and(|byte| *byte == b'>' || byte.is_ascii_whitespace())
            && (*at == 0 || text[*at - 1] == b'\n')
    };
    let tag = (from..text.len()).find(is_tag)?;
    // An attribute may contain `>`, as in `generic="T extends Map<K, V>"`.
    let mut quote = None;
    for (at, &byte) in text.iter().enumerate().skip(tag) {
        match (quote, byte) {
            (None, b'>') => return Some(at + 1),
            (None, b'"' | b'\'') => quote = Some(byte),
            (Some(open), _) if open == byte => quote = None,
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use crate::{Budget, TokenKind, detect, highlight, outline};

    /// Returns the names of the definitions, read from `text` at their offsets.
    fn names<'a>(path: &str, text: &'a str) -> Vec<&'a str> {
        let language = detect(path, text.as_bytes()).unwrap();
        let found = outline(language, text.as_bytes(), &Budget::default()).unwrap().unwrap();
        found.definitions.iter().map(|symbol| &text[symbol.start..symbol.end]).collect()
    }

    #[test]
    fn definitions_come_from_every_script_and_not_from_the_markup() {
        let text = "<template>\n  <p>é function shown() {}</p>\n  <script>function inline() {}</script>\n</template>\n\
            <script>function plain() {}</script>\n\
            <script setup lang=\"ts\" generic=\"T extends Map<K, V>\">\r\ninterface Props {}\r\n</script>\n\
            <style>\nclass styled {}\n</style>\n";
        assert_eq!(names("Cart.vue", text), ["plain", "Props"]);
        assert_eq!(names("Cart.svelte", text), ["plain", "Props"]);
    }

    #[test]
    fn script_that_declares_jsx_is_parsed_with_its_elements() {
        let text = "<script setup lang=\"tsx\">\n\
            function view() { return <div class=\"x\">it's</div> }\nfunction after() {}\n</script>\n";
        assert_eq!(names("a.vue", text), ["view", "after"]);
    }

    #[test]
    fn unfinished_markup_is_read_as_far_as_possible() {
        assert_eq!(names("a.vue", "<script>\nfunction open() {}"), ["open"]);
        for text in
            ["", "<script", "<script>", "<script a=\">function f() {}", "<scripts>function f() {}"]
        {
            assert!(names("a.vue", text).is_empty(), "{text}");
        }
    }

    #[test]
    fn only_scripts_are_highlighted() {
        let text = "<p>return</p>\n<script>\nlet a\n</script>\n";
        let tokens =
            highlight(detect("a.svelte", b"").unwrap(), text.as_bytes(), &Budget::default());
        assert_eq!(tokens, [(23..26, TokenKind::Keyword)]);
    }
}
