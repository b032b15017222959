//! Maps the editor's cursor to a position in an indexed file.

use super::Context;
use crate::{
    cache::Origin,
    protocol::{
        types::{PositionParams, Range},
        uri,
    },
    text::{self, Edits, Span},
    workspace::Document,
};
use ax_api::{Endpoint, endpoints::GET_FILE, repos::FileTextBody};
use ax_client::{ApiError, Request};
use ax_model::Code;
use std::path::Path;

/// The identifier under the cursor.
pub struct Cursor {
    pub name: String,
    /// The identifier's range in the editor's buffer.
    pub range: Range,
    /// The language of the file. Empty if unknown.
    pub language: String,
    /// The same or an equivalent occurrence in the index. Without one, only the name is known.
    pub place: Option<Place>,
}

/// A position in an indexed file.
pub struct Place {
    file: Origin,
    line: usize,
    column: usize,
}

impl Context<'_> {
    /// Finds the identifier at a position, and adds its checkout to the open checkouts.
    pub(super) async fn cursor(
        &mut self,
        params: &PositionParams,
        document: Option<Document>,
    ) -> Result<Option<Cursor>, ApiError> {
        let Some(path) = uri::to_path(&params.text_document.uri) else { return Ok(None) };
        let document = document.or_else(|| self.session.workspace.document(&path));
        let Some(document) = document else { return Ok(None) };
        let (lines, line) = (text::lines(&document.text), params.position.line as usize);
        let line_text = lines.get(line).copied().unwrap_or_default();
        let column = self.session.encoding.column(line_text, params.position.character);
        let Some((start, name)) = text::identifier_at(line_text, column) else { return Ok(None) };
        let span = Span { line, column: start, length: name.chars().count() };
        let mut cursor = Cursor {
            name: name.to_owned(),
            range: self.session.encoding.range(line_text, span),
            language: language_name(&document.language_id).to_owned(),
            place: None,
        };

        let origin = match document.origin.clone() {
            Some(origin) => Some(origin),
            None => self.origin_in_checkout(&path).await?,
        };
        let Some(mut origin) = origin else { return Ok(Some(cursor)) };
        let Some(file) = self.indexed_version(&mut origin).await? else { return Ok(Some(cursor)) };
        let indexed = text::lines(file.text.as_deref().unwrap_or_default());
        // The offset within the word is preserved, because the server may split the word at `$`.
        cursor.place = Edits::new(&lines, &indexed).equivalent(span).map(|found| Place {
            file: origin,
            line: found.line,
            column: found.column + column - start,
        });
        cursor.language = file.language;
        Ok(Some(cursor))
    }

    /// Starts a request about a position.
    pub(super) fn call_at<Response>(
        &self,
        endpoint: Endpoint<(), Response, 0>,
        place: &Place,
    ) -> Request<'_, (), Response> {
        self.api
            .call(endpoint, [])
            .query("repo", &place.file.repo)
            .query("path", &place.file.path)
            .query("branch", &place.file.branch)
            .query("blob", &place.file.blob)
            .query("line", place.line + 1)
            .query("col", place.column + 1)
            .query("timeout", self.server_timeout_ms())
    }

    /// Gets a file from its branch. Returns `None` if the file does not exist there.
    pub(super) async fn fetch(&self, origin: &Origin) -> Result<Option<FileTextBody>, ApiError> {
        let request = self.api.call(GET_FILE, []).query("repo", &origin.repo);
        match request.query("path", &origin.path).query("branch", &origin.branch).send().await {
            Ok(file) => Ok(Some(file.body)),
            Err(error) if error.is(Code::UnknownFile) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Gets the current version of a file, and updates `origin` to that version. Falls back to the
    /// default branch, because the branch may have been deleted.
    async fn indexed_version(&self, origin: &mut Origin) -> Result<Option<FileTextBody>, ApiError> {
        let mut file = self.fetch(origin).await?;
        if file.is_none() && !origin.branch.is_empty() {
            origin.branch.clear();
            file = self.fetch(origin).await?;
        }
        Ok(file.inspect(|file| origin.blob.clone_from(&file.blob)))
    }

    async fn origin_in_checkout(&mut self, path: &Path) -> Result<Option<Origin>, ApiError> {
        let Some((directory, name)) = path.parent().zip(path.file_name()) else { return Ok(None) };
        let Some(checkout) = self.session.workspace.checkout(&self.api, directory).await? else {
            return Ok(None);
        };
        let origin = directory.canonicalize().ok().and_then(|directory| {
            let path = directory.strip_prefix(&checkout.root).ok()?.join(name).to_str()?.to_owned();
            let (repo, branch) = (checkout.repo.clone(), checkout.branch.clone());
            Some(Origin { repo, branch, path, blob: String::new() })
        });
        self.checkouts.insert(0, checkout);
        Ok(origin)
    }
}

/// Converts an editor's language ID to a name that `lang:` accepts. Most IDs are such names.
fn language_name(id: &str) -> &str {
    match id {
        "javascriptreact" => "javascript",
        "typescriptreact" => "typescript",
        "shellscript" => "shell",
        "cs" | "c-sharp" => "csharp",
        "cuda-cpp" => "cuda",
        other => other,
    }
}
