//! Definitions, implementations and references.

use super::{
    Context,
    cursor::Cursor,
    locations::{Hit, MAX_FILES},
    symbols::unless_unknown_language,
};
use crate::protocol::types::Location;
use ax_api::{
    endpoints::{FIND_DEFINITIONS, FIND_IMPLEMENTATIONS, FIND_REFERENCES},
    navigate::{Certainty, ReferencesBody},
};
use ax_client::ApiError;

/// Number of files that are requested. It exceeds [`MAX_FILES`], because the files of the checkout
/// come first and may be left out.
const REQUESTED_FILES: u32 = 1_000;
/// Maximum number of references in one file.
const MAX_OCCURRENCES: u32 = 200;

impl Context<'_> {
    /// Finds the definitions of the identifier under the cursor.
    pub(super) async fn definitions(&self, cursor: &Cursor) -> Result<Vec<Location>, ApiError> {
        let definitions = match &cursor.place {
            Some(place) => {
                let found = self.call_at(FIND_DEFINITIONS, place).send().await?.body;
                self.warn_if_partial(&found.summary);
                found.definitions
            }
            None => self.namesakes(cursor).await?,
        };
        // If the best definition is in the checkout, any others are only namesakes.
        if definitions.first().is_some_and(|best| self.is_excluded(&best.repo)) {
            return Ok(Vec::new());
        }
        let mut hits: Vec<_> = definitions.iter().map(Hit::definition).collect();
        self.retain_certain(&mut hits);
        Ok(self.locations(hits).await)
    }

    /// Finds the implementations of the type or method under the cursor.
    pub(super) async fn implementations(&self, cursor: &Cursor) -> Result<Vec<Location>, ApiError> {
        let Some(place) = &cursor.place else { return Ok(Vec::new()) };
        let request = self.call_at(FIND_IMPLEMENTATIONS, place).query("limit", REQUESTED_FILES);
        let found = request.send().await?.body;
        self.warn_if_partial(&found.summary);
        if found.summary.more {
            self.warn_of_more_results();
        }
        let mut hits: Vec<_> = found.implementations.iter().map(Hit::definition).collect();
        self.retain_certain(&mut hits);
        Ok(self.locations(hits).await)
    }

    /// Finds the references to the identifier under the cursor.
    pub(super) async fn references(
        &self,
        cursor: &Cursor,
        with_definitions: bool,
    ) -> Result<Vec<Location>, ApiError> {
        let found = self.find_references(cursor).await?;
        self.warn_if_partial(&found.summary);
        let mut hits: Vec<_> = found.files.iter().flat_map(Hit::references).collect();
        self.retain_certain(&mut hits);
        hits.retain(|hit| with_definitions || !hit.is_definition);
        let is_cut = found.files.iter().any(|file| {
            !self.is_excluded(&file.repo) && file.num_occurrences > u64::from(MAX_OCCURRENCES)
        });
        if found.summary.more || found.limited || is_cut {
            self.warn_of_more_results();
        }
        Ok(self.locations(hits).await)
    }

    async fn find_references(&self, cursor: &Cursor) -> Result<ReferencesBody, ApiError> {
        let request = match &cursor.place {
            Some(place) => self.call_at(FIND_REFERENCES, place),
            None if cursor.language.is_empty() => return Ok(ReferencesBody::default()),
            None => self
                .api
                .call(FIND_REFERENCES, [])
                .query("symbol", &cursor.name)
                .query("lang", &cursor.language)
                .query("timeout", self.server_timeout_ms()),
        };
        let request = request.query("limit", REQUESTED_FILES).query("lines", MAX_OCCURRENCES);
        let found = request.send().await.map(|found| found.body);
        if cursor.place.is_some() { found } else { unless_unknown_language(found) }
    }

    /// Applies `--certainty`. An LSP location cannot carry a label, so by default name matches are
    /// never mixed with better results.
    fn retain_certain(&self, hits: &mut Vec<Hit<'_>>) {
        if let Some(minimum) = self.session.args.certainty {
            return hits.retain(|hit| hit.certainty >= minimum);
        }
        let is_guess = |hit: &Hit<'_>| hit.certainty == Certainty::Name;
        let is_resolved = !hits.iter().all(is_guess);
        if hits.iter().any(|hit| is_guess(hit) && !self.is_excluded(hit.repo)) {
            let text = if is_resolved {
                "results that match only by name are left out; --certainty name includes them"
            } else {
                "these results match only by name; --certainty resolved leaves such results out"
            };
            self.session.outbox.warn_once(text, text);
        }
        hits.retain(|hit| !(is_resolved && is_guess(hit)));
    }

    /// Tells the user that a list is incomplete. This is shown every time, because the user asked
    /// for the list and may rely on it.
    pub(super) fn warn_of_more_results(&self) {
        self.session.outbox.warn(&format!(
            "there may be more results; the editor gets at most {MAX_FILES} files, and `ax refs` \
             lists the rest"
        ));
    }

    async fn locations(&self, hits: Vec<Hit<'_>>) -> Vec<Location> {
        self.locate(hits).await.into_iter().map(|(_, location)| location).collect()
    }
}
