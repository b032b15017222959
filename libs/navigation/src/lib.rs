//! Code navigation for all front ends. The [`Navigator`] answers from the best source that knows
//! the symbol: a compiler's [`PreciseIndex`], then `ax-resolve`, and then a match of the name alone.
//!
//! A request sees one branch of each repository: the cursor's branch in the cursor's repository,
//! and the default branch in all others. Every read goes through the caller's [`Root`]. The only
//! state that requests share is the cache of parsed files, which is keyed by their content.

mod definitions;
mod implementations;
mod lookup;
mod outline;
mod precise;
mod qualifier;
mod references;
mod results;
pub mod scip;
mod session;
mod source_file;
mod verdicts;

pub use lookup::Resolvers;
pub use precise::{PreciseDefinitions, PreciseIndex, PreciseReferences};
pub use results::{
    Cursor, Definition, Definitions, Description, Hover, ReferenceFile, ReferenceFilter, References,
};
pub use source_file::SourceFile;

use ax_model::{Code, CodedError};
use ax_proto::search::{FileRequest, PlaceQuestion};
use ax_search::{
    lookups::{Lookups, NavigateOptions},
    root::Root,
};
use std::{sync::Arc, time::Instant};

/// Languages whose files mention symbols from any other language.
const PROSE: [&str; 6] = ["", "Text", "Markdown", "MDX", "reStructuredText", "AsciiDoc"];

/// Finds definitions, references, implementations, hovers and outlines for one caller.
#[derive(Clone)]
pub struct Navigator {
    root: Root,
    resolvers: Arc<Resolvers>,
    precise: Option<Arc<dyn PreciseIndex>>,
}

impl Navigator {
    /// Creates a navigator that has the permissions of `root`.
    pub fn new(root: Root, resolvers: Arc<Resolvers>) -> Self {
        Self { root, resolvers, precise: None }
    }

    /// Returns the caller's handle.
    pub fn root(&self) -> &Root {
        &self.root
    }

    /// Adds a source of precise results.
    pub fn with_precise(self, precise: Arc<dyn PreciseIndex>) -> Self {
        Self { precise: Some(precise), ..self }
    }

    /// Finds the identifier at a position. Fails with `AX-A013` if there is none.
    pub async fn cursor(
        &self,
        position: PlaceQuestion,
        mut options: NavigateOptions,
    ) -> Result<Cursor, CodedError> {
        options.begun.get_or_insert_with(Instant::now);
        let mut place = Lookups::new(&self.root).place(position.clone(), &options).await?;
        let version = PlaceQuestion { blob: place.blob.clone(), ..position };
        let file = self.read(&version, &options).await?;
        if place.origin.branch.is_empty() {
            place.origin.branch = file.branches.first().cloned().unwrap_or_default();
        }
        place.origin.one_branch = true;
        Ok(Cursor { place, line: version.line, file: Arc::new(file), options })
    }

    /// Reads the version of a file that `version` selects. Its line and column are ignored.
    pub async fn read(
        &self,
        version: &PlaceQuestion,
        options: &NavigateOptions,
    ) -> Result<SourceFile, CodedError> {
        let resolved = Lookups::new(&self.root).resolve_options(options)?;
        let PlaceQuestion { repo, path, branch, blob, .. } = version.clone();
        let name = ax_api::params::parse_repo_name(&repo)?;
        let request_id = resolved.request_id;
        let request = FileRequest { repo, path, branch, blob, request_id, ..Default::default() };
        let found = self.root.find_file(request, &resolved.wait_for, resolved.deadline).await;
        let found = found.map_err(|(_, fault)| fault)?;
        match found.filter(|file| version.blob.is_empty() || file.blob == version.blob) {
            Some(file) if file.skipped.is_empty() => {
                Ok(SourceFile::new(&version.repo, &version.path, file))
            }
            Some(file) => {
                let message = format!("`{}` has no indexed text: {}", version.path, file.skipped);
                Err(CodedError::new(Code::UnknownFile, message).in_field("path"))
            }
            None => Err(self.root.why_not_found(&name, &version.path).await?),
        }
    }
}

/// Checks whether a file in the language `from` can mean a symbol in the language `to`.
fn may_refer(from: &str, to: &str) -> bool {
    PROSE.contains(&from) || ax_resolve::are_related(from, to)
}

/// Checks whether `language` passes a filter, which is a language's name or alias, or empty.
fn passes_filter(language: &str, filter: &str) -> bool {
    let is_related = |wanted: &ax_syntax::Language| ax_resolve::are_related(wanted.name, language);
    filter.is_empty() || ax_syntax::find_language(filter).is_some_and(is_related)
}
