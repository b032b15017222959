//! Pairs brackets, and uses indentation to recover from a missing or extra brace.

use super::tokens::{Token, Tokens, WORD};

/// Sets the span of each opening bracket that is closed, including those of templates.
pub(super) fn pair(mut list: Vec<Token>, text: &[u8]) -> Vec<Token> {
    let surplus = set_spans(&mut list, text);
    if surplus != 0 {
        list = repair(&list, text, surplus);
        set_spans(&mut list, text);
    }
    list
}

/// Returns the number of opening braces, less the number of closing ones.
fn set_spans(list: &mut [Token], text: &[u8]) -> isize {
    let mut open: Vec<(u8, usize)> = Vec::new();
    let mut surplus = 0;
    for at in 0..list.len() {
        let kind = list[at].kind;
        surplus += isize::from(kind == b'{') - isize::from(kind == b'}');
        // Each closing bracket also abandons the weaker brackets that are still open inside it.
        let (opening, abandoned): (u8, &[u8]) = match kind {
            b'(' | b'[' | b'{' | b'<' => {
                if kind != b'<' || may_open_template(Tokens::new(text, list), at) {
                    open.push((kind, at));
                }
                continue;
            }
            b'>' => (b'<', b""),
            b']' => (b'[', b"<"),
            b')' => (b'(', b"<["),
            b'}' => (b'{', b"<[("),
            b';' => (b';', b"<["),
            _ => continue,
        };
        while open.pop_if(|(kind, _)| abandoned.contains(kind)).is_some() {}
        if let Some((_, start)) = open.pop_if(|(kind, _)| *kind == opening) {
            list[start].span = (at - start) as u32;
        }
    }
    surplus
}

/// Checks whether a `<` could begin template arguments. With one space on each side, it is taken
/// to be a comparison.
fn may_open_template(tokens: Tokens<'_>, at: usize) -> bool {
    if tokens.kind_before(at) != WORD {
        return false;
    }
    let (before, range) = (tokens.text(at - 1), tokens.range(at));
    let is_spaced =
        tokens.end_before(at) + 1 == range.start && range.end + 1 == tokens.range(at + 1).start;
    before == b"template" || !is_spaced && before != b"operator"
}

struct Block {
    /// The indentation of the statement that opens the block.
    indent: usize,
    /// The number of the line that opens the block, among the lines that begin a statement.
    line: usize,
    /// Whether a line that is not indented would end the block. This is false for most namespaces.
    is_indented: bool,
}

/// Copies the tokens, and corrects `surplus` braces that disagree with the indentation. It closes
/// blocks if `surplus` is positive, and turns closing braces into semicolons if it is negative.
fn repair(list: &[Token], text: &[u8], mut surplus: isize) -> Vec<Token> {
    let tokens = Tokens::new(text, list);
    let mut repaired = Vec::with_capacity(list.len());
    let (mut blocks, mut indent, mut line) = (Vec::<Block>::new(), 0, 0);
    for (at, token) in list.iter().enumerate() {
        let is_label = tokens.kind(at + 1) == b':' || tokens.text(at) == b"case";
        let starts_statement =
            at == 0 || token.kind == b'}' || b";{}:".contains(&tokens.kind_before(at));
        if let Some(column) = tokens.indent(at).filter(|_| starts_statement && !is_label) {
            (indent, line) = (column, line + 1);
            // A closing brace belongs to the block with the same indentation.
            let limit = indent + usize::from(token.kind == b'}');
            let has_ended = |block: &mut Block| block.is_indented && block.indent >= limit;
            while surplus > 0 && blocks.pop_if(has_ended).is_some() {
                let end = tokens.end_before(at) as u32;
                repaired.push(Token { kind: b'}', start: end, end, span: 0 });
                surplus -= 1;
            }
        }
        let mut kind = token.kind;
        if let Some(block) = blocks.last_mut() {
            block.is_indented |= indent > block.indent || kind == b';' && line == block.line;
            if kind == b'}' && surplus < 0 && indent > block.indent {
                (kind, surplus) = (b';', surplus + 1);
            }
        }
        match kind {
            b'{' => blocks.push(Block { indent, line, is_indented: false }),
            b'}' => drop(blocks.pop()),
            _ => {}
        }
        repaired.push(Token { kind, span: 0, ..*token });
    }
    repaired
}
