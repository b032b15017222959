//! Rewrites valid TypeScript that the grammar rejects or misreads, without moving any name.

/// Returns the text for the parser.
pub(in crate::lower) fn repaired(text: &str) -> Vec<u8> {
    let mut bytes = text.as_bytes().to_vec();
    let (mut at, mut previous) = (0, "");
    for line in text.split_inclusive('\n') {
        let (code, indentation) = (line.trim(), line.len() - line.trim_start().len());
        // A generic call signature is taken for type arguments unless a semicolon precedes it.
        let is_complete = previous.ends_with(|c: char| c.is_alphanumeric() || ">])}".contains(c));
        if is_complete
            && !previous.ends_with("=>")
            && starts_signature(code)
            && line[..indentation].ends_with([' ', '\t'])
        {
            bytes[at + indentation - 1] = b';';
        }
        if code.starts_with("export type *") {
            bytes[at + indentation + "export ".len()..][.."type".len()].fill(b' ');
        }
        // Variance annotations, as in `<in out T>`.
        for (found, word) in line.match_indices("in ").chain(line.match_indices("out ")) {
            let before = line[..found].trim_end().trim_end_matches("in").trim_end();
            let after = &line[found + word.len()..];
            let after = after.strip_prefix("out ").unwrap_or(after);
            let is_listed =
                before.ends_with(['<', ',']) || before.is_empty() && previous.ends_with(['<', ',']);
            if is_listed && after.starts_with(char::is_uppercase) {
                bytes[at + found..][..word.len()].fill(b' ');
            }
        }
        if !code.is_empty() && !code.starts_with(['/', '*']) {
            previous = code.split(" //").next().unwrap_or(code);
        }
        at += line.len();
    }
    remove_non_null_assertions(&mut bytes);
    bytes
}

/// The grammar reads `a + b!.c` as `(a + b)!.c`.
fn remove_non_null_assertions(bytes: &mut [u8]) {
    for at in 1..bytes.len() {
        if let [before, b'!', b'.' | b'[' | b'(', ..] = bytes[at - 1..]
            && (before.is_ascii_alphanumeric() || b"_$)]".contains(&before))
        {
            bytes[at] = b' ';
        }
    }
}

fn starts_signature(code: &str) -> bool {
    let Some(rest) = code.strip_prefix('<') else { return false };
    let rest = rest.trim_start_matches("const ").trim_start_matches(|c: char| c.is_alphanumeric());
    code == "<" || [">(", ",", " extends ", " = "].iter().any(|next| rest.starts_with(next))
}
