//! The interface through which a compiler's index supplies precise results.

use super::{Cursor, Description};
use async_trait::async_trait;
use ax_engine::{FileReferences, Symbol};
use ax_model::CodedError;
use ax_search::root::Root;

/// Navigation data from compilers. The [`Navigator`](super::Navigator) tries it first.
///
/// Each method receives the caller's `root`, and must return only data from repositories that
/// [`Root::may_read`] allows. `None` means that the index has no result for the cursor, and makes
/// the navigator resolve the name itself. The navigator sorts, filters and pages the results.
#[async_trait]
pub trait PreciseIndex: Send + Sync {
    /// Returns the definitions of the symbol at the cursor.
    async fn definitions(
        &self,
        root: &Root,
        cursor: &Cursor,
    ) -> Result<Option<PreciseDefinitions>, CodedError>;

    /// Returns the references to the symbol at the cursor. If `repo` is not empty, only references
    /// in that repository are needed.
    async fn references(
        &self,
        root: &Root,
        cursor: &Cursor,
        repo: &str,
    ) -> Result<Option<PreciseReferences>, CodedError>;

    /// Checks for each file whether the index has data for that version. The navigator drops name
    /// matches in such files, because [`Self::references`] has listed their real references.
    async fn covers(&self, root: &Root, files: &[FileReferences]) -> Result<Vec<bool>, CodedError>;

    /// Returns the implementations of the type or method at the cursor.
    async fn implementations(
        &self,
        root: &Root,
        cursor: &Cursor,
    ) -> Result<Option<Vec<Symbol>>, CodedError>;

    /// Returns the signature and documentation of the symbol at the cursor. The navigator fills an
    /// empty field from the text of the definition.
    async fn hover(&self, root: &Root, cursor: &Cursor) -> Result<Option<Description>, CodedError>;
}

/// The precise definitions of a symbol.
#[derive(Debug, Clone, Default)]
pub struct PreciseDefinitions {
    /// The definitions, most likely first.
    pub symbols: Vec<Symbol>,
    /// The library that defines the symbol, if `symbols` is empty because it is not indexed.
    pub external: Option<String>,
}

/// The precise references to a symbol.
#[derive(Debug, Clone, Default)]
pub struct PreciseReferences {
    /// The files, in any order, each with all of its occurrences.
    pub files: Vec<FileReferences>,
    /// Whether files were left out to bound the cost.
    pub limited: bool,
}
