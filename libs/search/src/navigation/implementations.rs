//! Finds the types and methods that implement the definition at a cursor.

use super::{
    Cursor, Definitions, Navigator, ReferenceFilter,
    definitions::with_certainty,
    passes_filter,
    session::Session,
    verdicts::{Budget, file_id},
};
use ax_api::navigate::Certainty;
use ax_model::CodedError;
use ax_resolve::Resolution;

impl Navigator {
    /// Finds the subtypes of the type at the cursor, or the methods that override the method at the
    /// cursor. If `language` is not empty, returns only definitions in that language's family.
    pub async fn implementations(
        &self,
        cursor: &Cursor,
        language: &str,
    ) -> Result<Definitions, CodedError> {
        let session = Session::new(&self.root, cursor)?;
        let precise = match &self.precise {
            Some(index) => index.implementations(&self.root, cursor).await?.unwrap_or_default(),
            None => Vec::new(),
        };
        let mut found = with_certainty(precise, Certainty::Precise);
        let resolution = self.targets(&session).await?;
        let filter = ReferenceFilter { max_per_file: 1, ..ReferenceFilter::default() };
        // Some indexers record no implementations, so an empty list does not rule any file out.
        let (files, summary) = match found.is_empty() {
            true => session.files_with_name(&resolution, &filter).await?,
            false => {
                let precise = found.iter().map(|it| (&*it.symbol.repo, &*it.symbol.path)).collect();
                self.uncovered_files(&session, &resolution, &filter, precise).await?
            }
        };
        let mut limited = false;
        if let Resolution::Resolved(targets) = resolution {
            let (resolved, is_cut) = session
                .resolve(move |resolver, lookup| {
                    let (mut budget, mut resolved) = (Budget::new(lookup), Vec::new());
                    for file in files.iter().map(file_id) {
                        if budget.admits(&file) {
                            resolved.extend(resolver.implementations(&file, &targets));
                        }
                    }
                    (resolved, budget.is_exceeded)
                })
                .await?;
            limited = is_cut || summary.more;
            found.extend(session.definitions(&resolved).await);
        }
        found.retain(|it| passes_filter(&it.symbol.language, language));
        let (found, more) = session.options.page(found);
        Ok(Definitions { found, external: None, limited, summary: session.finish(summary, more) })
    }
}
