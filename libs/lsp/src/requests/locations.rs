//! Converts positions in the index to locations in files that the editor can open.

use super::Context;
use crate::{
    cache::Origin,
    protocol::{types::Location, uri},
    text::{self, Edits, Span},
};
use ax_api::navigate::{Certainty, ReferenceFileBody, SymbolBody};
use ax_client::ApiError;
use futures::{StreamExt, stream};
use std::{
    path::{Component, Path, PathBuf},
    pin::pin,
};

/// Maximum number of files in one result, each of which may have to be downloaded.
pub const MAX_FILES: usize = 200;
const CONCURRENT_DOWNLOADS: usize = 8;

/// A result from the API.
#[derive(Clone, Copy)]
pub struct Hit<'a> {
    pub repo: &'a str,
    path: &'a str,
    blob: &'a str,
    branches: &'a [String],
    span: Span,
    pub certainty: Certainty,
    pub is_definition: bool,
}

impl<'a> Hit<'a> {
    /// Returns the position of a definition's name.
    pub fn definition(symbol: &'a SymbolBody) -> Self {
        let SymbolBody { repo, path, blob, branches, .. } = symbol;
        let span = Span::from_api(symbol.line, symbol.col, symbol.name.chars().count());
        Self { repo, path, blob, branches, span, certainty: symbol.certainty, is_definition: true }
    }

    /// Returns the occurrences in a file.
    pub fn references(file: &'a ReferenceFileBody) -> impl Iterator<Item = Self> {
        let ReferenceFileBody { repo, path, blob, branches, .. } = file;
        file.occurrences.iter().map(move |found| {
            let length = found.end_col.saturating_sub(found.col) as usize;
            let span = Span::from_api(found.line, found.col, length);
            let (certainty, is_definition) = (found.certainty, found.definition);
            Self { repo, path, blob, branches, span, certainty, is_definition }
        })
    }
}

/// The hits in one version of a file, each with its index in the whole list.
struct FileHits<'a> {
    file: Hit<'a>,
    spans: Vec<(usize, Span)>,
}

impl Context<'_> {
    /// Returns the locations of the hits that the editor should show, in order, each with the index
    /// of its hit. A file that cannot be downloaded in time is left out, with a warning.
    pub(super) async fn locate(&self, hits: Vec<Hit<'_>>) -> Vec<(usize, Location)> {
        let files = self.group_by_file(hits);
        let downloads: Vec<_> = files.iter().map(|file| self.locate_in_file(file)).collect();
        let deadline = tokio::time::sleep(self.session.args.timeout);
        let mut outcomes = pin!(
            stream::iter(downloads).buffer_unordered(CONCURRENT_DOWNLOADS).take_until(deadline)
        );
        let (mut located, mut num_finished) = (Vec::new(), 0);
        while let Some(outcome) = outcomes.next().await {
            num_finished += 1;
            match outcome {
                Ok(locations) => located.extend(locations),
                Err(error) => self.session.connection.report(&error),
            }
        }
        if num_finished < files.len() {
            let text = "some results are missing, because their files did not arrive in time; \
                        repeat the request, or raise --timeout";
            self.session.outbox.warn_once(text, text);
        }
        located.sort_by_key(|(index, _)| *index);
        let in_use = located.iter().filter_map(|(_, location)| uri::to_path(&location.uri));
        self.session.prune_cache(in_use.collect());
        located
    }

    /// Selects one version of each file: the checkout's branch, or else the best-ranked version.
    fn group_by_file<'a>(&self, hits: Vec<Hit<'a>>) -> Vec<FileHits<'a>> {
        let mut files: Vec<FileHits<'a>> = Vec::new();
        for (index, hit) in hits.into_iter().enumerate() {
            let checkout = self.checkout(hit.repo);
            let is_other_branch = checkout.is_some_and(|it| !it.contains(hit.repo, hit.branches));
            if self.is_excluded(hit.repo) || is_other_branch {
                continue;
            }
            let is_same = |it: &FileHits<'a>| (it.file.repo, it.file.path) == (hit.repo, hit.path);
            match files.iter().rposition(is_same) {
                Some(at) if files[at].file.blob == hit.blob => {
                    files[at].spans.push((index, hit.span));
                }
                Some(_) => {}
                None if files.len() == MAX_FILES => {
                    self.warn_of_more_results();
                    break;
                }
                None => files.push(FileHits { file: hit, spans: vec![(index, hit.span)] }),
            }
        }
        files
    }

    async fn locate_in_file(
        &self,
        hits: &FileHits<'_>,
    ) -> Result<Vec<(usize, Location)>, ApiError> {
        let Some((copy, text)) = self.copy(&hits.file).await? else { return Ok(Vec::new()) };
        let indexed = text::lines(&text);
        let Some(local) = self.local_path(&hits.file) else {
            return Ok(self.convert(&copy, &indexed, hits, Some));
        };
        Ok(match self.session.workspace.document(&local) {
            Some(document) => {
                let current = text::lines(&document.text);
                let edits = Edits::new(&indexed, &current);
                self.convert(&local, &current, hits, |span| edits.same(span))
            }
            // The file is missing from a sparse checkout, or is not in a Unicode encoding.
            None => self.convert(&copy, &indexed, hits, Some),
        })
    }

    /// Converts hits to locations in a file. `map` moves a span from the indexed text to `lines`.
    fn convert(
        &self,
        path: &Path,
        lines: &[&str],
        hits: &FileHits<'_>,
        map: impl Fn(Span) -> Option<Span>,
    ) -> Vec<(usize, Location)> {
        let uri = uri::from_path(path);
        let locations = hits.spans.iter().filter_map(|&(index, span)| {
            let span = map(span)?;
            let range = self.session.encoding.range(lines.get(span.line)?, span);
            Some((index, Location { uri: uri.clone(), range }))
        });
        locations.collect()
    }

    /// Returns the path of a file in an open checkout.
    fn local_path(&self, file: &Hit<'_>) -> Option<PathBuf> {
        let (checkout, path) = (self.checkout(file.repo)?, Path::new(file.path));
        let is_inside = path.components().all(|part| matches!(part, Component::Normal(_)));
        is_inside.then(|| self.session.workspace.editor_path(checkout.root.join(path)))
    }

    /// Returns the path and text of the cached copy of a file, and downloads it if necessary.
    /// Returns `None` if a push has just replaced that version.
    async fn copy(&self, file: &Hit<'_>) -> Result<Option<(PathBuf, String)>, ApiError> {
        let cache = &self.session.cache;
        let (repo, path, blob) = (file.repo.into(), file.path.into(), file.blob.into());
        let mut origin = Origin { repo, path, blob, branch: String::new() };
        if let Some(cached) = cache.get(&origin) {
            return Ok(Some(cached));
        }
        // The default branch is tried first, so that navigation continues there if possible.
        for branch in [""].into_iter().chain(file.branches.first().map(String::as_str)) {
            branch.clone_into(&mut origin.branch);
            let found = self.fetch(&origin).await?.filter(|found| found.blob == origin.blob);
            let Some(text) = found.and_then(|found| found.text) else { continue };
            let path = cache.put(&origin, &text).map_err(|error| {
                ApiError::Aborted(format!(
                    "cannot write to the cache in {}: {}\nFree some space, or pass --cache-dir.",
                    cache.root().display(),
                    error.kind()
                ))
            })?;
            return Ok(Some((path, text)));
        }
        Ok(None)
    }
}
