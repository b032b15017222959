//! Finds the files that have a symbol, for one request.
//!
//! Two rules hold for every result. An upload is read only if the caller may read its repository.
//! A document is used only if the index has the same blob at its path now, and all text of a result
//! comes from that indexed file. So a changed, purged or excluded file never appears.

use super::ScipIndex;
use crate::{Cursor, SourceFile};
use ax_model::{Code, CodedError, RepoName};
use ax_proto::{
    scip::{Document, Part, Symbol, Upload},
    search::FileRequest,
};
use ax_scip::{
    SymbolId,
    document::Annotated,
    retention::series,
    table::{self, Role},
};
use ax_search::{
    lookups::{Lookups, ResolvedOptions},
    root::Root,
};
use futures::{StreamExt, stream};
use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};
use tokio::time::{Instant, timeout_at};

/// Maximum number of other repositories to read.
const MAX_REPOSITORIES: usize = 200;
/// Maximum number of files to read in one search.
const MAX_FILES: usize = 1_000;
/// Number of repositories or files that are read concurrently.
const AT_ONCE: usize = 8;

/// The uploads of one repository, most relevant first. Never empty.
pub(super) type Uploads = Vec<Arc<Upload>>;

/// The stored document of a file.
pub(super) struct StoredDocument {
    upload: Arc<Upload>,
    part: Arc<Part>,
    index: usize,
}

impl StoredDocument {
    pub fn get(&self) -> &Document {
        &self.part.documents[self.index]
    }

    /// Combines the document with the text of its file.
    pub fn annotate<'a>(&'a self, file: &'a SourceFile) -> Annotated<'a> {
        let text = std::str::from_utf8(&file.text).unwrap_or_default();
        Annotated::new(self.get(), text, file.encoding == "utf-8-bom")
    }
}

impl ScipIndex {
    /// Returns the first of `uploads` that has this version of a file, and its entry there.
    pub(super) async fn locate(
        &self,
        uploads: &[Arc<Upload>],
        path: &str,
        blob: &str,
    ) -> Result<Option<(Arc<Upload>, u32, usize)>, CodedError> {
        for upload in uploads.iter().filter(|upload| path.starts_with(&upload.root)) {
            let Some(files) = self.part(upload, table::file_part(upload)).await? else { continue };
            if let Some(file) = table::find_file(&files, path, blob) {
                return Ok(Some((upload.clone(), file.part, file.document as usize)));
            }
        }
        Ok(None)
    }

    async fn document(
        &self,
        uploads: &[Arc<Upload>],
        file: &SourceFile,
    ) -> Result<Option<StoredDocument>, CodedError> {
        for candidate in uploads.chunks(1) {
            if let Some((upload, part, index)) =
                self.locate(candidate, &file.path, &file.blob).await?
                && let Some(part) = self.part(&upload, part).await?
                && index < part.documents.len()
            {
                return Ok(Some(StoredDocument { upload, part, index }));
            }
        }
        Ok(None)
    }

    /// Returns the paths of the files that have `role` for one of `keys`, in any of `uploads`.
    async fn paths(
        &self,
        uploads: &[Arc<Upload>],
        keys: &[u64],
        role: Role,
    ) -> Result<BTreeSet<String>, CodedError> {
        let mut paths = BTreeSet::new();
        for upload in uploads {
            for &key in keys {
                let symbols = self.part(upload, table::symbol_part(upload, key)).await?;
                let Some(symbols) = symbols else { continue };
                let indexes = table::files_with(&symbols, key, role);
                if !indexes.is_empty()
                    && let Some(table) = self.part(upload, table::file_part(upload)).await?
                {
                    let files = indexes.into_iter().filter_map(|index| table.files.get(index));
                    paths.extend(files.take(MAX_FILES + 1).map(|file| file.path.clone()));
                }
            }
        }
        Ok(paths)
    }
}

/// The state of one request whose cursor is on a symbol of an upload.
pub(super) struct Lookup<'a> {
    index: &'a ScipIndex,
    root: &'a Root,
    cursor: &'a Cursor,
    options: ResolvedOptions,
    /// Earlier than the request's deadline, so that the navigator has time for its other sources.
    deadline: Instant,
    /// The uploads of the cursor's repository.
    pub own: Uploads,
    /// The document of the cursor's file.
    document: StoredDocument,
    /// The symbols at the cursor, and the symbols that define them.
    pub symbols: Vec<SymbolId>,
    is_limited: AtomicBool,
}

impl<'a> Lookup<'a> {
    /// Returns `None` if no upload has a symbol at the cursor, or if the uploads cannot be read.
    pub async fn start(index: &'a ScipIndex, root: &'a Root, cursor: &'a Cursor) -> Option<Self> {
        let file = &cursor.file;
        let mut own = index.uploads(&file.repo);
        if own.is_empty() || !root.may_read(&file.repo) {
            return None;
        }
        let options = Lookups::new(root).resolve_options(&cursor.options).ok()?;
        let deadline = halfway_to(options.deadline);
        // The meaning of a name also depends on other files, so the branch's own upload is best.
        if own.len() > 1
            && let Ok(Some(head)) = timeout_at(deadline, head_commit(root, cursor)).await
        {
            own.sort_by_key(|upload| upload.commit != head);
        }
        let Some(document) = attempt(deadline, index.document(&own, file)).await else {
            note_unread(root, cursor);
            return None;
        };
        let document = document?;
        let at_cursor = document.annotate(file).symbols_at(cursor.line, cursor.place.column);
        let ids =
            at_cursor.iter().flat_map(|symbol| [&symbol.id].into_iter().chain(&symbol.defined_by));
        let symbols: Vec<_> = ids.map(|id| SymbolId::new(id)).collect();
        let is_limited = AtomicBool::new(false);
        let found =
            Self { index, root, cursor, options, deadline, own, document, symbols, is_limited };
        Some(found).filter(|found| !found.symbols.is_empty())
    }

    /// Checks whether files were left out, because of a limit or a failure.
    pub fn is_limited(&self) -> bool {
        self.is_limited.load(Ordering::Relaxed)
    }

    /// Returns the uploads of other readable repositories that have the package of one of
    /// `symbols`. With [`Role::Defines`], only uploads that define it are returned, and those for
    /// the same version come first.
    pub fn other_repositories(&self, symbols: &[SymbolId], role: Role) -> Vec<Uploads> {
        let packages: Vec<_> = symbols.iter().filter_map(SymbolId::package_keys).collect();
        let has = |keys: &[u64], which: usize| {
            packages.iter().any(|package| keys.binary_search(&package[which]).is_ok())
        };
        let is_exact =
            |upload: &Arc<Upload>| role == Role::Defines && has(&upload.defined_packages, 1);
        let has_package = |upload: &&Arc<Upload>| match role {
            Role::Defines => has(&upload.defined_packages, 0),
            Role::Uses | Role::Extends => has(&upload.packages, 0),
        };
        let mut found = Vec::new();
        for (repo, all) in self.index.catalogue.load().iter() {
            let mut uploads: Vec<_> = all.iter().filter(has_package).collect();
            if uploads.is_empty() || *repo == self.cursor.file.repo || !self.root.may_read(repo) {
                continue;
            }
            uploads.sort_by_key(|upload| !is_exact(upload));
            // None can be left out: the only upload for the default branch may be the oldest, or
            // for another version.
            found.push(uploads.into_iter().cloned().collect::<Uploads>());
        }
        found.sort_by_key(|uploads| !is_exact(&uploads[0]));
        found
    }

    /// Checks whether any of `uploads` defines one of `symbols`, even in a file that has changed.
    pub async fn is_defined_in(&self, uploads: &[Arc<Upload>], symbols: &[SymbolId]) -> bool {
        let keys: Vec<_> = symbols.iter().filter_map(SymbolId::key).collect();
        let paths = self.attempt(self.index.paths(uploads, &keys, Role::Defines)).await;
        paths.is_none_or(|paths| !paths.is_empty())
    }

    /// Calls `read` for each unchanged file in `repositories` that may have `role` for one of
    /// `symbols`. Its last argument selects the document's symbols that are among them.
    pub async fn search<T>(
        &self,
        mut repositories: Vec<Uploads>,
        symbols: &[SymbolId],
        role: Role,
        read: impl Fn(&SourceFile, &StoredDocument, &dyn Fn(&str) -> bool) -> Vec<T> + Sync,
    ) -> Vec<T> {
        self.truncate(&mut repositories, MAX_REPOSITORIES);
        let keys: Vec<_> = symbols.iter().filter_map(SymbolId::key).collect();
        let (keys, repositories, read) = (&keys, &repositories, &read);
        let list = |at: usize| async move {
            let uploads = &repositories[at];
            let mut paths = self.attempt(self.index.paths(uploads, keys, role)).await;
            if uploads[0].repo == self.cursor.file.repo {
                // Local symbols are not in the symbol table.
                paths.get_or_insert_default().insert(self.cursor.file.path.clone());
            }
            stream::iter(paths.into_iter().flatten().map(move |path| (at, path)))
        };
        let listed = stream::iter(0..repositories.len()).map(list).buffered(AT_ONCE).flatten();
        let mut files: Vec<_> = listed.take(MAX_FILES + 1).collect().await;
        self.truncate(&mut files, MAX_FILES);
        let visit = |(at, path): (usize, String)| async move {
            let (file, document) = self.attempt(self.open(&repositories[at], path)).await??;
            let is_wanted = |id: &str| self.is_among(id, symbols, &file, &document);
            Some(read(&file, &document, &is_wanted))
        };
        let found: Vec<_> = stream::iter(files).map(visit).buffered(AT_ONCE).collect().await;
        found.into_iter().flatten().flatten().collect()
    }

    /// Checks whether the symbol `id` in `file` is one of `symbols`. A local symbol is unique only
    /// within its file, and a symbol without a package only within its series.
    fn is_among(
        &self,
        id: &str,
        symbols: &[SymbolId],
        file: &SourceFile,
        document: &StoredDocument,
    ) -> bool {
        let symbol = SymbolId::new(id);
        if !symbols.iter().any(|wanted| wanted.is_same(&symbol)) {
            return false;
        }
        let is_own_repo = file.repo == self.cursor.file.repo;
        match (symbol.key(), symbol.package_name()) {
            (None, _) => is_own_repo && file.path == self.cursor.file.path,
            (_, None) => is_own_repo && series(&document.upload) == series(&self.document.upload),
            _ => true,
        }
    }

    /// Reads the current version of a file and its document. Returns `None` if the file has changed.
    async fn open(
        &self,
        uploads: &[Arc<Upload>],
        path: String,
    ) -> Result<Option<(Arc<SourceFile>, StoredDocument)>, CodedError> {
        let (repo, Cursor { file: own, place, .. }) = (&uploads[0].repo, self.cursor);
        let file = if (repo, &path) == (&own.repo, &own.path) {
            own.clone()
        } else {
            let request = FileRequest {
                repo: repo.clone(),
                path: path.clone(),
                branch: if *repo == own.repo { place.origin.branch.clone() } else { String::new() },
                request_id: self.options.request_id.clone(),
                ..Default::default()
            };
            let found = self.root.find_file(request, &self.options.wait_for, self.options.deadline);
            let found = found.await.map_err(|(_, fault)| fault)?;
            let Some(found) = found.filter(|file| file.skipped.is_empty()) else { return Ok(None) };
            Arc::new(SourceFile::new(repo, &path, found))
        };
        Ok(self.index.document(uploads, &file).await?.map(|document| (file, document)))
    }

    async fn attempt<T>(&self, work: impl Future<Output = Result<T, CodedError>>) -> Option<T> {
        let result = attempt(self.deadline, work).await;
        self.is_limited.fetch_or(result.is_none(), Ordering::Relaxed);
        if result.is_none() {
            note_unread(self.root, self.cursor);
        }
        result
    }

    /// Shortens a list, and notes whether that left anything out.
    pub fn truncate<T>(&self, all: &mut Vec<T>, len: usize) {
        let len = self.root.limits().cap(len);
        self.is_limited.fetch_or(all.len() > len, Ordering::Relaxed);
        if all.len() > len {
            self.root.record_gap(
                &self.cursor.file.repo,
                Code::LimitReached,
                "the symbol has too much precise navigation data to read it all",
            );
        }
        all.truncate(len);
    }
}

/// Returns the symbols of a document that list a wanted symbol in the field that `related` selects.
pub(super) fn extending<'d>(
    document: &'d StoredDocument,
    related: fn(&Symbol) -> &[String],
    is_wanted: &dyn Fn(&str) -> bool,
) -> Vec<&'d Symbol> {
    let symbols = document.get().symbols.iter();
    symbols.filter(|symbol| related(symbol).iter().any(|id| is_wanted(id))).collect()
}

fn note_unread(root: &Root, cursor: &Cursor) {
    root.record_gap(
        &cursor.file.repo,
        Code::StoreUnavailable,
        "some precise navigation data could not be read",
    );
}

/// Returns the time halfway between now and `deadline`.
pub(super) fn halfway_to(deadline: std::time::Instant) -> Instant {
    Instant::now() + deadline.saturating_duration_since(std::time::Instant::now()) / 2
}

/// Runs a read. A failure does not fail the request, because the navigator has other sources.
pub(super) async fn attempt<T>(
    deadline: Instant,
    work: impl Future<Output = Result<T, CodedError>>,
) -> Option<T> {
    // An expired timeout still starts the work, so check first.
    let result = match Instant::now() < deadline {
        true => timeout_at(deadline, work).await.ok(),
        false => None,
    };
    match result {
        Some(Ok(value)) => return Some(value),
        Some(Err(fault)) => tracing::warn!(%fault, "cannot read precise navigation data"),
        None => {}
    }
    metrics::counter!("ax_query_scip_failures_total").increment(1);
    None
}

/// Returns the commit at the head of the cursor's branch.
async fn head_commit(root: &Root, cursor: &Cursor) -> Option<String> {
    let name = RepoName::new(cursor.file.repo.as_str()).ok()?;
    let mut branches = root.repository(&name).await.ok()??.branches.into_iter();
    branches.find(|branch| branch.name == cursor.place.origin.branch).map(|branch| branch.commit)
}
