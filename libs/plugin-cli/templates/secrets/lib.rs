//! Redacts tokens, passwords in URLs and private keys, and skips credential files.

wit_bindgen::generate!({ world: "filter" });

/// Files with these names are not indexed.
const NAMES: [&str; 6] = [".env", ".netrc", ".git-credentials", "id_rsa", "id_ecdsa", "id_ed25519"];
/// The prefix of each token, the minimum length of the rest, and its punctuation, with a hyphen last.
const TOKENS: &[(&str, usize, &str)] = &[
    // `ax plugin new` inserts the token formats here.
];

struct Plugin;
export!(Plugin);

impl Guest for Plugin {
    fn check(files: Vec<File>) -> Vec<Verdict> {
        files.iter().map(verdict).collect()
    }
}

fn verdict(File { path, text, .. }: &File) -> Verdict {
    if NAMES.contains(&path.rsplit('/').next().unwrap_or_default()) {
        return Verdict::Skip("files of this name hold secrets".into());
    }
    let all = tokens(text.as_bytes()).into_iter().chain(passwords(text)).chain(keys(text));
    let spans: Vec<_> = all.map(|(start, end)| Span { start: start as u32, end: end as u32 }).collect();
    if spans.is_empty() { Verdict::Keep } else { Verdict::Redact(spans) }
}

/// Finds tokens. Their prefixes are not redacted, so that you can still search for leaks.
fn tokens(text: &[u8]) -> Vec<(usize, usize)> {
    let mut may_begin = [false; 256];
    TOKENS.iter().for_each(|(prefix, ..)| may_begin[usize::from(prefix.as_bytes()[0])] = true);
    let (mut found, mut at) = (Vec::new(), 0);
    while let Some(skipped) = text[at..].iter().position(|byte| may_begin[usize::from(*byte)]) {
        let (begin, rest) = (at + skipped, &text[at + skipped..]);
        at = begin + 1;
        if begin > 0 && text[begin - 1].is_ascii_alphanumeric() {
            continue;
        }
        let fits = |prefix: &&str| prefix.as_bytes()[0] == rest[0] && rest.starts_with(prefix.as_bytes());
        let Some((prefix, least, signs)) = TOKENS.iter().find(|(prefix, ..)| fits(prefix)) else { continue };
        let is_of_token = |byte: &&u8| byte.is_ascii_alphanumeric() || signs.as_bytes().contains(byte);
        let (start, len) = (begin + prefix.len(), rest[prefix.len()..].iter().take_while(is_of_token).count());
        if len >= *least {
            found.push((start, start + len));
            at = start + len;
        }
    }
    found
}

/// Finds passwords in URLs, such as `https://user:password@host`.
fn passwords(text: &str) -> impl Iterator<Item = (usize, usize)> {
    text.match_indices("://").filter_map(|(at, _)| {
        let rest = &text[at + 3..];
        let end = rest.find(|c: char| "/@\"'".contains(c) || c.is_ascii_whitespace())?;
        let colon = rest[..end].find(':').filter(|_| rest[end..].starts_with('@'))?;
        (colon + 1 < end).then_some((at + 3 + colon + 1, at + 3 + end))
    })
}

/// Finds the body of each private key. A body without a line of base64 is ignored.
fn keys(text: &str) -> impl Iterator<Item = (usize, usize)> {
    text.match_indices("-----BEGIN ").filter_map(|(at, mark)| {
        let (title, rest) = text[at + mark.len()..].split_once("-----")?;
        let body = rest.split("-----").next().filter(|_| title.contains("PRIVATE KEY"))?;
        let mut runs = body.split(|c: char| !c.is_ascii_alphanumeric() && !"+/".contains(c));
        let start = text.len() - rest.len();
        runs.any(|run| run.len() >= 40).then_some((start, start + body.len()))
    })
}
