//! Finds the types and methods that implement the definition at a cursor.

use super::{
    Cursor, Definitions, Navigator, ReferenceFilter,
    definitions::with_certainty,
    passes_filter,
    session::Session,
    verdicts::{Budget, file_id},
};
use ax_api::navigate::Certainty;
use ax_model::{Code, CodedError};
use ax_proto::search::Missing;
use ax_resolve::{FileId, Resolution};

impl Navigator {
    /// Finds the subtypes of the type at the cursor, or the methods that override the method at the
    /// cursor. If `language` is not empty, returns only definitions in that language's family.
    pub async fn implementations(
        &self,
        cursor: &Cursor,
        language: &str,
    ) -> Result<Definitions, CodedError> {
        let session = Session::new(self, cursor)?;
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
                let precise = found
                    .iter()
                    .map(|definition| (&*definition.symbol.repo, &*definition.symbol.path))
                    .collect();
                self.uncovered_files(&session, &resolution, &filter, precise).await?
            }
        };
        let mut limited = false;
        if found.is_empty()
            && let Some(reason) = blind_spot(&resolution)
        {
            session.note(&CodedError::new(Code::NotParsed, reason));
        }
        if let Resolution::Resolved(targets) = resolution {
            let (resolved, unparsed, is_cut) = session
                .resolve(move |resolver, lookup| {
                    let (mut budget, mut resolved) = (Budget::new(lookup), Vec::new());
                    let mut unparsed = Vec::new();
                    for file in files.iter().map(file_id) {
                        if budget.admits(&file) {
                            resolved.extend(resolver.implementations(&file, &targets));
                            unparsed.extend((!resolver.can_parse(&file)).then_some(file));
                        }
                    }
                    (resolved, unparsed, budget.is_exceeded)
                })
                .await?;
            limited = is_cut || summary.more;
            session.note_limited(limited);
            for FileId { repo, path } in unparsed {
                let gap = self.root.gap(
                    &repo,
                    Code::NotParsed,
                    format!("{repo}:{path} could not be parsed"),
                );
                self.root.record([Missing { path, ..gap }]);
            }
            found.extend(session.definitions(&resolved).await);
        }
        found.retain(|definition| passes_filter(&definition.symbol.language, language));
        let (found, more) = session.options.page(found);
        Ok(Definitions { found, external: None, limited, summary: session.finish(summary, more) })
    }
}

/// Explains why the files that contain the name cannot show all implementations.
fn blind_spot(resolution: &Resolution) -> Option<&'static str> {
    match resolution {
        Resolution::Resolved(targets) => targets
            .iter()
            .any(|target| target.language == "Go" && target.kind == "interface")
            .then_some("only the Go types in files that name the interface were checked"),
        _ => Some("the name has no known definition, so its implementations cannot be found"),
    }
}
