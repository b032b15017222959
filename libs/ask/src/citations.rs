//! Checks the citations in a streamed answer against the index.

use super::citation_syntax::{complete_len, split};
use ax_api::{
    ask::{AskEvent, Citation},
    params::{encode, parse_repo_name},
};
use ax_model::{Code, CodedError};
use ax_proto::search::SearchOptions;
use ax_query::{Atom, Expr, Matcher, Query};
use ax_search::{root::Root, search::Searcher};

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
                    Err(error)
                        if matches!(
                            error.code,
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
        let has_lines = (*start_line, *end_line) != (0, 0);
        if has_lines && (!(1..=*end_line).contains(start_line) || *end_line > num_lines) {
            return Ok("the file has no such lines");
        }
        let is_seen = self.seen.contains(path);
        let [repo, path, branch] = [repo, path, branch].map(encode);
        let lines = if has_lines { format!("#L{start_line}-L{end_line}") } else { String::new() };
        citation.link = format!("/file?repo={repo}&path={path}&branch={branch}{lines}");
        Ok(if is_seen { "" } else { "the model did not read this file" })
    }

    /// Finds the one file whose `REPO/PATH` ends with `cited`, among those that the model saw.
    async fn only_file(&self, cited: &str) -> Result<Option<(String, String)>, CodedError> {
        let Some(name) = cited.rsplit('/').next().and_then(Matcher::path) else { return Ok(None) };
        let query = Query::of(Expr::Atom(Atom::File(name))).and(Matcher::head().map(Atom::Branch));
        let options =
            SearchOptions { limit: self.root.limits().max_limit.min(1_000), ..Default::default() };
        let mut files = Searcher::new(self.root).search_auxiliary(query, options).await?.files;
        files
            .retain(|file| format!("/{}/{}", file.repo, file.path).ends_with(&format!("/{cited}")));
        if files.len() > 1 {
            files.retain(|file| self.seen.contains(&file.repo) && self.seen.contains(&file.path));
        }
        Ok(files.pop().filter(|_| files.is_empty()).map(|file| (file.repo, file.path)))
    }
}
