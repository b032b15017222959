//! Reads the strings in a `package.json` or `tsconfig.json` file. The latter may have comments and
//! trailing commas, which JSON parsers reject.

/// Deeper values are ignored.
const MAX_DEPTH: usize = 8;

/// Returns each string value with the keys that lead to it. Escapes are left as they are.
pub(super) fn strings(mut text: &str) -> Vec<(Vec<&str>, &str)> {
    let (mut found, mut keys) = (Vec::new(), Vec::new());
    while let Some(at) = text.find(['"', '{', '}', '/']) {
        let (mark, rest) = text[at..].split_at(1);
        text = rest;
        match mark {
            "{" => keys.push(""),
            "}" => _ = keys.pop(),
            "/" => {
                text = rest
                    .split_once(if rest.starts_with('*') { "*/" } else { "\n" })
                    .map_or("", |(_, rest)| rest)
            }
            _ => {
                let mut is_escaped = false;
                let end = rest.find(|c| {
                    let is_end = c == '"' && !is_escaped;
                    is_escaped = c == '\\' && !is_escaped;
                    is_end
                });
                let Some(end) = end else { break };
                text = &rest[end + 1..];
                if let Some(key) = keys.last_mut().filter(|_| text.trim_start().starts_with(':')) {
                    *key = &rest[..end];
                } else if keys.len() <= MAX_DEPTH {
                    found.push((keys.clone(), &rest[..end]));
                }
            }
        }
    }
    found
}
