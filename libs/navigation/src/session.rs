//! One request's view of the index: its branch, its deadline, and the files that it has read.

use super::{Cursor, Definition, Navigator, Resolvers, SourceFile};
use ax_api::navigate::Certainty;
use ax_engine::{Origin, Symbol};
use ax_model::{Code, CodedError, DocKey, RepoName};
use ax_proto::search::{FileRequest, PathQuestion, Summary, SymbolQuestion};
use ax_resolve::{Candidate, FileId, Position, Target};
use ax_search::{
    lookups::{Lookups, NavigateAnswer, NavigateOptions, ResolvedOptions},
    root::Root,
};
use futures::future::join_all;
use parking_lot::Mutex;
use std::{collections::HashMap, sync::Arc, time::Instant};

/// Maximum number of definitions or paths that one lookup returns to the resolver.
const MAX_LOOKED_UP: usize = 300;
/// Maximum total size of the files that one request reads.
const MAX_READ_BYTES: usize = 64 << 20;

/// The state of one request.
pub(super) struct Session<'a> {
    pub(super) root: &'a Root,
    pub(super) resolvers: &'a Resolvers,
    pub(super) cursor: &'a Cursor,
    pub(super) options: ResolvedOptions,
    /// Earlier than the request's deadline, so that there is time to respond with name matches.
    pub(super) resolver_deadline: Instant,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    files: HashMap<FileId, Option<Arc<SourceFile>>>,
    num_bytes: usize,
}

impl<'a> Session<'a> {
    pub(super) fn new(navigator: &'a Navigator, cursor: &'a Cursor) -> Result<Self, CodedError> {
        let Navigator { root, resolvers, .. } = navigator;
        let (options, now) = (Lookups::new(root).resolve_options(&cursor.options)?, Instant::now());
        let resolver_deadline = now + options.deadline.saturating_duration_since(now) * 4 / 5;
        let files = HashMap::from([(cursor.file_id(), Some(cursor.file.clone()))]);
        let state = Mutex::new(State { files, ..State::default() });
        Ok(Self { root, resolvers, cursor, options, resolver_deadline, state })
    }

    /// Returns the options for fetching the first `limit` results of a lookup.
    pub(super) fn first(&self, limit: u32) -> NavigateOptions {
        let limit = limit.min(self.root.limits().max_limit);
        NavigateOptions { limit, offset: 0, ..self.cursor.options.clone() }
    }

    /// Reads a file, at most once. Returns `None` if it has no text or cannot be read.
    pub(super) async fn file(&self, id: &FileId) -> Option<Arc<SourceFile>> {
        let (known, num_bytes) = {
            let state = self.state.lock();
            (state.files.get(id).cloned(), state.num_bytes)
        };
        if let Some(known) = known {
            return known;
        }
        if num_bytes > MAX_READ_BYTES {
            self.note(&CodedError::new(Code::QueryTooLarge, "too much text to resolve all names"));
            return None;
        }
        let file = self.read(id).await.map(Arc::new);
        let mut state = self.state.lock();
        state.num_bytes += file.as_ref().map_or(0, |file| file.text.len());
        state.files.insert(id.clone(), file.clone());
        file
    }

    async fn read(&self, id: &FileId) -> Option<SourceFile> {
        // An import may name any path. An invalid one is not a failure of the shards.
        DocKey::new(RepoName::new(id.repo.as_str()).ok()?, id.path.as_str()).ok()?;
        let request = FileRequest {
            repo: id.repo.clone(),
            path: id.path.clone(),
            branch: self.branch(&id.repo),
            request_id: self.options.request_id.clone(),
            ..Default::default()
        };
        // The root records a failure as a gap.
        let file = self
            .root
            .find_file(request, &self.options.wait_for, self.options.deadline)
            .await
            .ok()??;
        file.skipped.is_empty().then(|| SourceFile::new(&id.repo, &id.path, file))
    }

    /// Finds the definitions of `name` that are nearest to `near`. An empty `repo` means all.
    pub(super) async fn candidates(
        &self,
        name: String,
        repo: String,
        near: FileId,
    ) -> Vec<Candidate> {
        let mut origin = Origin { scopes: Vec::new(), ..self.cursor.place.origin.clone() };
        if near != self.cursor.file_id() {
            origin.imports.clear();
            // The origin also selects the branch, so it moves to another repository only if the
            // lookup is restricted to that repository.
            if near.repo == origin.repo || near.repo == repo {
                origin.branch = self.branch(&near.repo);
                (origin.repo, origin.path) = (near.repo, near.path);
            }
        }
        let subject = format!("definitions of `{name}`");
        let question = SymbolQuestion { name, repo, ..Default::default() };
        let options = self.first(self.root.limits().cap(MAX_LOOKED_UP) as u32);
        let found = self
            .accept(&subject, Lookups::new(self.root).symbols(question, &origin, &options))
            .await;
        found.iter().map(candidate).collect()
    }

    /// Finds the files whose path ends with the components `suffix`. An empty `repo` means all.
    pub(super) async fn files_ending_with(&self, suffix: String, repo: String) -> Vec<FileId> {
        let is_match = |path: &str| {
            path.strip_suffix(&suffix).is_some_and(|rest| rest.is_empty() || rest.ends_with('/'))
        };
        let question = PathQuestion {
            branch: self.branch(&repo),
            repo,
            letters: suffix.clone(),
            is_suffix: true,
            limit: self.root.limits().cap(MAX_LOOKED_UP) as u32,
            ..Default::default()
        };
        let found = self
            .accept(&format!("files named `{suffix}`"), Lookups::new(self.root).paths(question))
            .await
            .into_iter();
        // A node of an older release returns fuzzy matches.
        found
            .filter(|file| is_match(&file.path))
            .map(|file| FileId::new(file.repo, file.path))
            .collect()
    }

    /// Converts the resolver's results, and leaves out those whose file is no longer readable.
    pub(super) async fn definitions(&self, targets: &[Target]) -> Vec<Definition> {
        let files = join_all(targets.iter().map(|target| self.file(&target.file))).await;
        let definition = |(target, file): (&Target, Option<Arc<SourceFile>>)| {
            let (target, file) = (target.clone(), file?);
            let symbol = Symbol {
                repo: target.file.repo,
                path: target.file.path,
                branches: file.branches.clone(),
                language: file.language.clone(),
                blob: file.blob.clone(),
                name: target.name,
                kind: target.kind,
                container: target.container,
                line: target.position.line,
                column: target.position.column,
                end_line: target.end_line,
                signature: file.shown_line(target.position.line).0,
                ..Default::default()
            };
            Some(Definition { symbol, certainty: Certainty::Resolved })
        };
        targets.iter().zip(files).filter_map(definition).collect()
    }

    /// Checks whether every lookup so far was complete.
    pub(super) fn is_complete(&self) -> bool {
        self.root.gaps().is_empty()
    }

    /// Records that the resolver ran out of time.
    pub(super) fn note_late(&self) {
        let message = "the deadline expired before all names were resolved";
        self.note(&CodedError::new(Code::QueryDeadline, message));
    }

    /// Adds this request's failures and duration to the summary of its main lookup.
    pub(super) fn finish(&self, summary: Summary, more: bool) -> Summary {
        let elapsed = self.cursor.options.begun.map(|begun| begun.elapsed().as_micros() as u64);
        let elapsed_us = elapsed.unwrap_or(summary.elapsed_us);
        self.root.with_all_gaps(Summary { more, elapsed_us, ..summary })
    }

    /// Returns the branch to read in `repo`, or an empty string for the default branch.
    fn branch(&self, repo: &str) -> String {
        let origin = &self.cursor.place.origin;
        if repo == origin.repo { origin.branch.clone() } else { String::new() }
    }

    /// Returns the results of a lookup, and records a gap unless they are all of the `subject`.
    async fn accept<T>(
        &self,
        subject: &str,
        lookup: impl Future<Output = Result<NavigateAnswer<T>, CodedError>>,
    ) -> Vec<T> {
        match tokio::time::timeout_at(self.resolver_deadline.into(), lookup).await {
            Ok(Ok(answer)) => {
                if answer.summary.more {
                    self.note(&CodedError::new(
                        Code::LimitReached,
                        format!("there are too many {subject} to resolve all names"),
                    ));
                }
                return answer.found;
            }
            Ok(Err(fault)) => self.note(&fault),
            Err(_) => self.note_late(),
        }
        Vec::new()
    }

    /// Records that a name occurs in too many files, if it does.
    pub(super) fn note_limited(&self, is_limited: bool) {
        if is_limited {
            self.note(&CodedError::new(
                Code::LimitReached,
                format!(
                    "`{}` occurs in too many files to resolve them all",
                    self.cursor.place.name
                ),
            ));
        }
    }

    /// Records a gap that belongs to no shard, under the cursor's repository.
    pub(super) fn note(&self, fault: &CodedError) {
        self.root.record_gap(&self.cursor.file.repo, fault.code, &fault.message);
    }
}

impl Cursor {
    pub(super) fn file_id(&self) -> FileId {
        FileId::new(&self.file.repo, &self.file.path)
    }

    pub(super) fn position(&self) -> Position {
        Position { line: self.line, column: self.place.column }
    }
}

/// Converts an indexed definition for the resolver.
pub(super) fn candidate(symbol: &Symbol) -> Candidate {
    Candidate {
        file: FileId::new(&symbol.repo, &symbol.path),
        language: symbol.language.clone(),
        kind: symbol.kind.clone(),
        container: symbol.container.clone(),
        position: Position { line: symbol.line, column: symbol.column },
    }
}
