//! Answers the navigator's requests from the uploads.

use super::{
    ScipIndex,
    lookup::{Lookup, StoredDocument, Uploads, attempt, extending, halfway_to},
};
use crate::{Cursor, Description, PreciseDefinitions, PreciseIndex, PreciseReferences, SourceFile};
use async_trait::async_trait;
use ax_engine::{FileReferences, NameClass, Symbol};
use ax_model::CodedError;
use ax_scip::{SymbolId, document::Span, table::Role};
use ax_search::root::Root;
use futures::{StreamExt, stream};
use std::time::Instant;

/// The packages of standard libraries, as the indexers name them. Any other package may be in a
/// repository that has no upload, so the navigator's other sources decide about it.
const STANDARD_LIBRARIES: [&str; 8] = [
    "typescript",
    "@types/node",
    "python-stdlib",
    "github.com/golang/go/src",
    "jdk",
    "std",
    "core",
    "alloc",
];
/// Maximum number of symbols whose references are listed together.
const MAX_RELATED: usize = 32;
/// Maximum number of occurrences to return per file. A request cannot ask for more.
const MAX_OCCURRENCES: usize = 1_000;
/// Maximum number of other repositories in which a definition is looked up.
const MAX_DEFINERS: usize = 8;
/// Number of concurrent checks for a definition in other repositories.
const AT_ONCE: usize = 8;

#[async_trait]
impl PreciseIndex for ScipIndex {
    async fn definitions(
        &self,
        root: &Root,
        cursor: &Cursor,
    ) -> Result<Option<PreciseDefinitions>, CodedError> {
        let Some(lookup) = Lookup::start(self, root, cursor).await else { return Ok(None) };
        let (found, home) = find_definitions(&lookup, root, cursor).await;
        let mut packages = lookup.symbols.iter().filter_map(SymbolId::package_name);
        let library = packages.find(|name| STANDARD_LIBRARIES.contains(&name.as_str()));
        let external = library.filter(|_| found.is_empty() && home.is_none());
        let symbols = found.into_iter().map(|definition| definition.symbol).collect();
        Ok(Some(PreciseDefinitions { symbols, external }))
    }

    async fn references(
        &self,
        root: &Root,
        cursor: &Cursor,
        repo: &str,
    ) -> Result<Option<PreciseReferences>, CodedError> {
        let Some(lookup) = Lookup::start(self, root, cursor).await else { return Ok(None) };
        let (definitions, home) = find_definitions(&lookup, root, cursor).await;
        let mut symbols = lookup.symbols.clone();
        let mut repositories = users(&lookup, home).await;
        let shared =
            |_: &SourceFile, document: &StoredDocument, is_wanted: &dyn Fn(&str) -> bool| {
                let found = extending(document, |symbol| &symbol.shares_references, is_wanted);
                found.into_iter().map(|symbol| SymbolId::new(&symbol.id)).collect::<Vec<_>>()
            };
        let mut related =
            lookup.search(repositories.clone(), &symbols, Role::Extends, shared).await;
        related.extend(definitions.into_iter().flat_map(|definition| definition.shares_references));
        related.retain(|id| id.key().is_some()); // a local symbol would match in the wrong file
        related.sort();
        related.dedup();
        lookup.truncate(&mut related, MAX_RELATED);
        symbols.extend(related);
        repositories.retain(|uploads| repo.is_empty() || uploads[0].repo == repo);
        let files = lookup.search(repositories, &symbols, Role::Uses, references_in).await;
        Ok(Some(PreciseReferences { files, limited: lookup.is_limited() }))
    }

    async fn covers(&self, root: &Root, files: &[FileReferences]) -> Result<Vec<bool>, CodedError> {
        let deadline = halfway_to(Instant::now() + root.limits().default_timeout / 2);
        let mut covered = Vec::new();
        for file in files {
            let uploads = self.uploads(&file.repo);
            covered.push(if uploads.is_empty() || !root.may_read(&file.repo) {
                false
            } else {
                let found = attempt(deadline, self.locate(&uploads, &file.path, &file.blob)).await;
                found.flatten().is_some()
            });
        }
        Ok(covered)
    }

    async fn implementations(
        &self,
        root: &Root,
        cursor: &Cursor,
    ) -> Result<Option<Vec<Symbol>>, CodedError> {
        let Some(lookup) = Lookup::start(self, root, cursor).await else { return Ok(None) };
        let (_, home) = find_definitions(&lookup, root, cursor).await;
        let read =
            |file: &SourceFile, document: &StoredDocument, is_wanted: &dyn Fn(&str) -> bool| {
                let subtypes = extending(document, |symbol| &symbol.implements, is_wanted);
                let is_subtype = |id: &str| subtypes.iter().any(|subtype| subtype.id == id);
                definitions_in(&lookup, file, document, &is_subtype, root, cursor)
            };
        let repositories = users(&lookup, home).await;
        let found = lookup.search(repositories, &lookup.symbols, Role::Extends, read).await;
        Ok(Some(found.into_iter().map(|definition| definition.symbol).collect()))
    }

    async fn hover(&self, root: &Root, cursor: &Cursor) -> Result<Option<Description>, CodedError> {
        let Some(lookup) = Lookup::start(self, root, cursor).await else { return Ok(None) };
        let (found, _) = find_definitions(&lookup, root, cursor).await;
        Ok(found.into_iter().next().map(|definition| definition.description))
    }
}

/// A definition in an unchanged file.
struct Found {
    symbol: Symbol,
    description: Description,
    shares_references: Vec<SymbolId>,
}

/// Returns the definitions of the symbols at the cursor, and the name of the repository that defines
/// them. The repository is known even if the definition's file has changed.
async fn find_definitions(
    lookup: &Lookup<'_>,
    root: &Root,
    cursor: &Cursor,
) -> (Vec<Found>, Option<String>) {
    let read = |file: &SourceFile, document: &StoredDocument, is_wanted: &dyn Fn(&str) -> bool| {
        definitions_in(lookup, file, document, is_wanted, root, cursor)
    };
    let (own, symbols) = (&lookup.own, &lookup.symbols);
    let found = lookup.search(vec![own.clone()], symbols, Role::Defines, read).await;
    if !found.is_empty() || lookup.is_defined_in(own, symbols).await {
        return (found, Some(cursor.file.repo.clone()));
    }
    // The first repository decides, so that a changed library does not lead to one of its forks.
    let mut definers = lookup.other_repositories(symbols, Role::Defines);
    for uploads in definers.drain(..definers.len().min(MAX_DEFINERS)).collect::<Vec<_>>() {
        if lookup.is_defined_in(&uploads, symbols).await {
            let home = uploads[0].repo.clone();
            return (lookup.search(vec![uploads], symbols, Role::Defines, read).await, Some(home));
        }
    }
    lookup.truncate(&mut definers, 0);
    (Vec::new(), None)
}

/// Returns the repositories that may use the symbols at the cursor. Apart from `home`, a repository
/// that defines them too is a fork or has a package of the same name, and means its own definition.
async fn users(lookup: &Lookup<'_>, home: Option<String>) -> Vec<Uploads> {
    let (symbols, home) = (&lookup.symbols, home.as_ref());
    let definers = &lookup.other_repositories(symbols, Role::Defines);
    let unless_definer = |uploads: Uploads| async move {
        let repo = &uploads[0].repo;
        let may_define =
            Some(repo) != home && definers.iter().any(|definer| definer[0].repo == *repo);
        (!may_define || !lookup.is_defined_in(&uploads, symbols).await).then_some(uploads)
    };
    let others = stream::iter(lookup.other_repositories(symbols, Role::Uses)).map(unless_definer);
    let others: Vec<_> = others.buffered(AT_ONCE).collect().await;
    [lookup.own.clone()].into_iter().chain(others.into_iter().flatten()).collect()
}

fn definitions_in(
    lookup: &Lookup<'_>,
    file: &SourceFile,
    document: &StoredDocument,
    is_wanted: &dyn Fn(&str) -> bool,
    root: &Root,
    cursor: &Cursor,
) -> Vec<Found> {
    // An upload has not passed through the filters, and can contain a secret that they redact.
    let may_quote = !root.has_filters();
    let found = |span: Span<'_>| {
        let (stored, line) = (span.symbol, u64::from(span.occurrence.line) + 1);
        let (kind, container) = SymbolId::new(&stored.id).kind_and_container();
        let symbol = Symbol {
            repo: file.repo.clone(),
            path: file.path.clone(),
            branches: file.branches.clone(),
            language: file.language.clone(),
            blob: file.blob.clone(),
            name: if span.bytes.is_empty() { &cursor.place.name } else { span.name() }.to_owned(),
            kind: kind.to_owned(),
            container: container.filter(|_| may_quote),
            line,
            column: span.columns().start,
            end_line: line.max(u64::from(span.occurrence.last_line) + 1),
            signature: file.shown_line(line).0,
            class: NameClass::Exact,
            other_case: false,
            penalty: 0,
        };
        let description = may_quote.then(|| Description {
            signature: stored.signature.clone(),
            documentation: stored.documentation.clone(),
        });
        let shares_references =
            stored.shares_references.iter().map(|id| SymbolId::new(id)).collect();
        Found { symbol, description: description.unwrap_or_default(), shares_references }
    };
    let mut spans = document.annotate(file).spans(|symbol| is_wanted(&symbol.id));
    spans.retain(|span| span.occurrence.is_definition);
    lookup.truncate(&mut spans, MAX_OCCURRENCES);
    spans.into_iter().map(found).collect()
}

fn references_in(
    file: &SourceFile,
    document: &StoredDocument,
    is_wanted: &dyn Fn(&str) -> bool,
) -> Vec<FileReferences> {
    let spans = document.annotate(file).spans(|symbol| is_wanted(&symbol.id));
    let occurrence = |span: &Span<'_>| {
        let line = u64::from(span.occurrence.line) + 1;
        file.occurrence(line, span.columns().start, span.name(), span.occurrence.is_definition)
    };
    let found = FileReferences {
        occurrences: spans.iter().take(MAX_OCCURRENCES).map(occurrence).collect(),
        num_occurrences: spans.len() as u64,
        ..file.as_references()
    };
    Vec::from_iter((!spans.is_empty()).then_some(found))
}
