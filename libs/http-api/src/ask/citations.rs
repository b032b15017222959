//! Finds the citations in a streamed answer, and checks them against the index.

use crate::parse_repo_name;
use ax_api::{
    ask::{AskEvent, Citation},
    params::encode,
};
use ax_model::{Code, CodedError};
use ax_proto::search::SearchOptions;
use ax_query::{Atom, Expr, Matcher, Query};
use ax_query_node_search::root::Root;
use regex::{Captures, Regex};
use std::sync::LazyLock;

/// Text is held back for at most this long while it could be the start of a citation.
const MAX_CITATION_BYTES: usize = 500;

/// `[REPO:PATH:FIRST-LAST]`. Models often omit the brackets, the repository or the last line.
static CITATION: LazyLock<Regex> = LazyLock::new(|| {
    let lines = r"(?::L?|#L)([0-9]{1,9})(?:[-–]L?([0-9]{1,9}))?";
    let regex =
        format!(r"\B\[((?:[^\[\]\n,;]|\[[\w.]+\])+?){lines}\]|([\w@.][\w@./:+-]*?){lines}\b");
    Regex::new(&regex).expect("the regex is valid")
});

pub(super) struct Citations<'a> {
    root: &'a Root,
    pending: String,
    /// All code that the model has received.
    pub seen: String,
    /// The repository and the branch that the question is about, if any.
    pub selected: (String, String),
}

impl<'a> Citations<'a> {
    pub fn new(root: &'a Root) -> Self {
        Self { root, pending: String::new(), seen: String::new(), selected: Default::default() }
    }

    /// Takes the next piece of text, or `None` at the end. Returns the events that are now complete.
    pub async fn push(&mut self, piece: Option<&str>) -> Vec<AskEvent> {
        self.pending += piece.unwrap_or_default();
        let end = if piece.is_some() { complete_len(&self.pending) } else { self.pending.len() };
        let mut events = split(self.pending.drain(..end).as_str());
        for event in &mut events {
            if let AskEvent::Citation(citation) = event {
                citation.problem = match self.check(citation).await {
                    Ok(problem) => problem,
                    Err(it)
                        if matches!(
                            it.code,
                            Code::UnknownFile | Code::UnknownRepository | Code::BadRequest
                        ) =>
                    {
                        "not in the index"
                    }
                    Err(_) => "could not be checked",
                }
                .to_owned();
            }
        }
        events
    }

    /// Adds the link if the lines exist, and returns the problem, if any.
    async fn check(&self, citation: &mut Citation) -> Result<&'static str, CodedError> {
        if citation.repo.is_empty() {
            let Some(only) = self.only_file(&citation.path).await? else {
                return Ok("matches no single file in the index");
            };
            (citation.repo, citation.path) = only;
        }
        let Citation { repo, path, start_line, end_line, .. } = &*citation;
        let branch = if *repo == self.selected.0 { &self.selected.1 } else { "" };
        let file = self.root.file(&parse_repo_name(repo)?, path, branch, "").await?;
        let num_lines = file.text.split_inclusive(|byte| *byte == b'\n').count() as u64;
        if !(1..=*end_line).contains(start_line) || *end_line > num_lines {
            return Ok("the file has no such lines");
        }
        let is_seen = self.seen.contains(path);
        let [repo, path, branch] = [repo, path, branch].map(encode);
        citation.link =
            format!("/file?repo={repo}&path={path}&branch={branch}#L{start_line}-L{end_line}");
        Ok(if is_seen { "" } else { "the model did not read this file" })
    }

    /// Finds the one file whose `REPO/PATH` ends with `cited`, among those that the model saw.
    async fn only_file(&self, cited: &str) -> Result<Option<(String, String)>, CodedError> {
        let Some(name) = cited.rsplit('/').next().and_then(Matcher::path) else { return Ok(None) };
        let query = Query::of(Expr::Atom(Atom::File(name))).and(Matcher::head().map(Atom::Branch));
        let options =
            SearchOptions { limit: self.root.limits().max_limit.min(1_000), ..Default::default() };
        let mut files = self.root.search_auxiliary(query, options).await?.files;
        files.retain(|it| format!("/{}/{}", it.repo, it.path).ends_with(&format!("/{cited}")));
        if files.len() > 1 {
            files.retain(|it| self.seen.contains(&it.repo) && self.seen.contains(&it.path));
        }
        Ok(files.pop().filter(|_| files.is_empty()).map(|it| (it.repo, it.path)))
    }
}

/// Returns the length of the start of `text` that later text cannot make part of a citation.
fn complete_len(text: &str) -> usize {
    let (mut depth, mut len) =
        (0u32, text.floor_char_boundary(text.len().saturating_sub(MAX_CITATION_BYTES)));
    for (at, c) in text.char_indices() {
        depth = match c {
            '[' => depth + 1,
            ']' => depth.saturating_sub(1),
            '\n' => 0,
            _ => depth,
        };
        if depth == 0 && (c.is_whitespace() || matches!(c, '。' | '，')) {
            len = len.max(at + c.len_utf8());
        }
    }
    len
}

fn split(text: &str) -> Vec<AskEvent> {
    let plain = |part: &str| (!part.is_empty()).then(|| AskEvent::Text { text: part.to_owned() });
    let (mut events, mut done) = (Vec::new(), 0);
    for found in CITATION.captures_iter(text) {
        let Some(citation) = parse(&found) else { continue };
        events.extend(plain(&text[done..found.get_match().start()]));
        events.push(AskEvent::Citation(citation));
        done = found.get_match().end();
    }
    events.extend(plain(&text[done..]));
    events
}

/// Returns `None` for look-alikes, such as times, slices and addresses with a port.
fn parse(found: &Captures<'_>) -> Option<Citation> {
    let mut groups = found.iter().skip(1).flatten().map(|group| group.as_str());
    let (place, start_line) =
        (groups.next()?.trim_matches(['`', ' ']), groups.next()?.parse().ok()?);
    let end_line = groups.next().and_then(|it| it.parse().ok()).unwrap_or(start_line);
    let (repo, path) = place.split_once(':').unwrap_or(("", place));
    let is_source = || {
        ax_syntax::detect(path, b"")
            .is_some_and(|it| it.has_definitions() || found.get(1).is_some())
    };
    let is_file = !place.contains("//")
        && path.contains(char::is_alphabetic)
        && (place.contains([':', '/']) || is_source());
    let (text, repo, path) =
        (found[0].to_owned(), repo.to_owned(), path.trim().trim_start_matches('/').to_owned());
    is_file.then(|| Citation { text, repo, path, start_line, end_line, ..Citation::default() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn citations_are_found_wherever_the_stream_is_cut() {
        let text = "See [a/b:my dir/[id].ts:3-9], `pay.go:7` and [r:x.c:1, r:é.c:L2–L4]. Not xs[i:5], 12:30:00 or http://a.test:80.";
        for size in 1..text.len() {
            let (mut pending, mut events) = (String::new(), Vec::new());
            for piece in text.chars().collect::<Vec<_>>().chunks(size) {
                pending.extend(piece);
                let end = complete_len(&pending);
                events.extend(split(pending.drain(..end).as_str()));
            }
            events.extend(split(&pending));
            assert_eq!(events.iter().map(AskEvent::answer_text).collect::<String>(), text);
            let cited = events.iter().filter_map(|event| match event {
                AskEvent::Citation(it) => Some((&*it.repo, &*it.path, it.start_line, it.end_line)),
                _ => None,
            });
            let expected = [
                ("a/b", "my dir/[id].ts", 3, 9),
                ("", "pay.go", 7, 7),
                ("r", "x.c", 1, 1),
                ("r", "é.c", 2, 4),
            ];
            assert_eq!(cited.collect::<Vec<_>>(), expected);
        }
    }
}
