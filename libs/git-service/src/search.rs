//! Searches the files of commits, for scans and trends. The repository's path rules, purges and
//! content filters apply as they do to the index.

use super::{Reader, lacks};
use ax_content::{Revision, Text, Withheld};
use ax_engine::{FileSearch, SearchOptions, Stop, UnindexedFile, UnindexedHit};
use ax_git::{
    source::{PathSelection, head_commit},
    tree_diff::key_path,
};
use ax_history::Entry;
use ax_model::{CodedError, RepositoryFacts};
use ax_proto::search::{HistorySearch, Repository};
use ax_query::{Limits, Query, Select};
use gix::ObjectId;
use std::rc::Rc;

/// The search of a request, with its parsed query.
pub(super) struct ParsedSearch<'a> {
    pub request: &'a HistorySearch,
    pub repository: &'a Repository,
    pub query: Query,
    stop: Stop,
}

/// A matching file.
pub(super) struct Match {
    pub path: String,
    pub num_bytes: u64,
    pub hit: UnindexedHit,
}

/// Searches single files.
pub(super) struct Searcher<'a> {
    reader: &'a Reader<'a>,
    search: FileSearch<'a>,
    /// The commit that is being searched.
    pub commit: ObjectId,
    /// The path rules for that commit.
    pub selection: Rc<PathSelection>,
    /// Number of files read so far.
    pub num_read: u64,
    /// Bytes of text in those files.
    pub num_bytes_read: u64,
}

impl<'a> Reader<'a> {
    pub(super) fn parsed_search(&self) -> Result<ParsedSearch<'a>, CodedError> {
        let incomplete = || lacks("the request has no search");
        let request = self.request.search.as_ref().ok_or_else(incomplete)?;
        let repository = request.repository.as_ref().ok_or_else(incomplete)?;
        let query = ax_query::parse(&request.query, &Limits::default())?;
        Ok(ParsedSearch { request, repository, query, stop: Stop::at(self.deadline) })
    }

    /// Returns the path rules for `commit`.
    pub(super) fn selection(
        &self,
        repository: &Repository,
        commit: ObjectId,
    ) -> Result<Rc<PathSelection>, CodedError> {
        let branches = &repository.branches;
        let default = branches.iter().find(|branch| branch.name == repository.default_branch);
        let indexed = default.and_then(|branch| self.object_id(&branch.commit));
        let today =
            indexed.filter(|id| self.repo.has_object(id)).or_else(|| head_commit(self.repo));
        self.texts.selection(today, commit)
    }
}

impl ParsedSearch<'_> {
    /// Checks whether the response needs only counts.
    pub fn is_count(&self) -> bool {
        self.request.options.is_some_and(|options| options.count_only)
            || !matches!(self.query.shape.select, Select::Match | Select::File)
    }

    fn engine_options(&self) -> SearchOptions {
        let wanted = self.request.options.unwrap_or_default();
        let has_lines = self.query.shape.select == Select::Match;
        SearchOptions {
            count_only: self.is_count(),
            context_lines: wanted.context_lines as usize,
            max_lines_per_file: if has_lines { wanted.max_lines_per_file as usize } else { 0 },
            ..SearchOptions::default()
        }
    }
}

impl<'a> Searcher<'a> {
    /// Compiles the query, and reads the path rules for `commit`.
    pub fn new(
        reader: &'a Reader<'a>,
        parsed: &'a ParsedSearch<'a>,
        commit: ObjectId,
    ) -> Result<Self, CodedError> {
        let Repository { name, archived, fork, public, rank, .. } = parsed.repository.clone();
        let facts = RepositoryFacts { archived, fork, public, rank };
        let search =
            FileSearch::new(&parsed.query, (&name, facts), parsed.engine_options(), &parsed.stop)
                .map_err(|error| lacks(&error.to_string()))?;
        let selection = reader.selection(parsed.repository, commit)?;
        Ok(Self { reader, search, commit, selection, num_read: 0, num_bytes_read: 0 })
    }

    /// Searches a file or a symbolic link. Discard the result if the deadline has passed.
    pub fn search(&mut self, file: &Entry) -> Result<Option<Match>, CodedError> {
        let path = key_path(file.path.as_ref());
        if !self.search.may_match(&path) {
            return Ok(None);
        }
        let revision =
            Revision { commits: vec![self.commit], selections: vec![self.selection.clone()] };
        let (num_bytes, text) = match self.reader.texts.searchable(&revision, file) {
            Ok(text) => (text.bytes.len() as u64, text),
            Err(Withheld::Excluded | Withheld::Purged) => return Ok(None),
            Err(reason) => match reason.failure(&path) {
                Some(error) => return Err(error),
                None => (self.reader.texts.size(file.id), Text::default()), // only the path can match
            },
        };
        let (num_bytes, Text { bytes: text, notebook_language, .. }) =
            if file.mode.is_link() { Default::default() } else { (num_bytes, text) };
        self.num_read += 1;
        self.num_bytes_read += text.len() as u64;
        let file = UnindexedFile { path: &path, text: &text, num_bytes, notebook_language };
        let hit = self.search.search(file).map_err(|error| lacks(&format!("`{path}`: {error}")))?;
        Ok(hit.map(|hit| Match { path, num_bytes, hit }))
    }
}
