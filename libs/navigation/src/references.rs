//! Finds the references to the identifier at a cursor, or to a name.
//!
//! Precise references come first. The files that contain the name follow, nearest first, without
//! the occurrences that resolve to something else. Every page resolves the same files in the same
//! order, so that pages continue each other on any node.

use super::{
    Cursor, Navigator, PreciseReferences, ReferenceFile, ReferenceFilter, References, may_refer,
    passes_filter,
    session::Session,
    verdicts::{self, MAX_RESOLVED_FILES, file_id},
};
use ax_api::navigate::Certainty;
use ax_engine::{FileReferences, Origin};
use ax_model::CodedError;
use ax_proto::search::{ReferenceQuestion, Summary, SymbolQuestion};
use ax_resolve::Resolution;
use ax_search::lookups::{Lookups, NavigateAnswer, NavigateOptions};
use std::collections::BTreeSet;

/// Minimum number of occurrences to check per file, for a name that has no known definition.
const MIN_CHECKED_PER_FILE: u32 = 100;

impl Navigator {
    /// Finds the references to the identifier at the cursor, including its definitions.
    pub async fn references(
        &self,
        cursor: &Cursor,
        filter: &ReferenceFilter,
    ) -> Result<References, CodedError> {
        let session = Session::new(self, cursor)?;
        let (precise, resolution) =
            futures::try_join!(self.precise_references(cursor, filter), self.targets(&session))?;
        let has_precise = precise.is_some();
        let PreciseReferences { files, mut limited } = precise.unwrap_or_default();
        let as_precise = |file| ReferenceFile::uniform(file, Certainty::Precise);
        let mut files: Vec<ReferenceFile> = files.into_iter().map(as_precise).collect();
        let best = match resolution {
            Resolution::Unresolved => Certainty::Name,
            _ => Certainty::Resolved,
        };
        let summary = if best < filter.certainty {
            session.summary().await?
        } else {
            // Without precise references, a covered file is resolved like any other.
            let (candidates, summary) = if has_precise {
                let precise =
                    files.iter().map(|found| (&*found.file.repo, &*found.file.path)).collect();
                self.uncovered_files(&session, &resolution, filter, precise).await?
            } else {
                session.files_with_name(&resolution, filter).await?
            };
            // One file more than the page needs shows whether there is another page.
            let wanted = (session.options.shard_limit() as usize + 1).saturating_sub(files.len());
            let checked = verdicts::check(&session, candidates, resolution, filter, wanted).await?;
            limited |= checked.is_limited || (summary.more && checked.files.len() < wanted);
            files.extend(checked.files);
            summary
        };
        let (mut files, more) = session.options.page(files);
        for found in &mut files {
            found.file.occurrences.truncate(filter.max_per_file as usize);
            found.certainties.truncate(filter.max_per_file as usize);
        }
        session.note_limited(limited);
        Ok(References { files, limited, summary: session.finish(summary, more) })
    }

    /// Finds every whole-word occurrence of `name` in code. `branch` is `None` for all branches,
    /// and empty for the default branch.
    pub async fn references_by_name(
        &self,
        name: &str,
        branch: Option<String>,
        filter: &ReferenceFilter,
        options: &NavigateOptions,
    ) -> Result<References, CodedError> {
        if filter.certainty > Certainty::Name {
            let message = "references to a name without a position are only name matches";
            let fault = CodedError::new(ax_model::Code::BadRequest, message).in_field("certainty");
            return Err(fault.hint("give the position of a use or of the definition"));
        }
        let question = ReferenceQuestion { branch, ..question(name, filter) };
        let NavigateAnswer { found, summary } =
            Lookups::new(&self.root).references(question, &Origin::default(), options).await?;
        let files = found.into_iter().map(|file| ReferenceFile::uniform(file, Certainty::Name));
        Ok(References { files: files.collect(), limited: false, summary })
    }

    /// Lists the files that contain the name and have no precise data, nearest first. `precise` has
    /// the repository and the path of each precise result.
    ///
    /// The index of another repository rules a file out only if it has given a result. Otherwise it
    /// may know the symbol by another name, or may have been made without its dependencies.
    pub(super) async fn uncovered_files(
        &self,
        session: &Session<'_>,
        resolution: &Resolution,
        filter: &ReferenceFilter,
        precise: BTreeSet<(&str, &str)>,
    ) -> Result<(Vec<FileReferences>, Summary), CodedError> {
        let (mut files, summary) = session.files_with_name(resolution, filter).await?;
        if let Some(index) = &self.precise {
            let mut covered = index.covers(&self.root, &files).await?.into_iter();
            let mut linked: BTreeSet<&str> = precise.iter().map(|(repo, _)| *repo).collect();
            linked.insert(&session.cursor.file.repo);
            files.retain(|file| {
                let is_covered = covered.next() == Some(true) && linked.contains(&*file.repo);
                !is_covered
                    && !precise.iter().any(|location| *location == (&*file.repo, &*file.path))
            });
        }
        Ok((files, summary))
    }

    async fn precise_references(
        &self,
        cursor: &Cursor,
        filter: &ReferenceFilter,
    ) -> Result<Option<PreciseReferences>, CodedError> {
        let Some(index) = &self.precise else { return Ok(None) };
        let mut found = index.references(&self.root, cursor, &filter.repo).await?;
        if let Some(PreciseReferences { files, .. }) = &mut found {
            files.retain(|file| filter.allows(file));
            files.sort_by(|a, b| FileReferences::order(a, b, &cursor.place.origin));
        }
        Ok(found)
    }
}

impl Session<'_> {
    /// Lists the files that may refer to the cursor's symbol, nearest first.
    pub(super) async fn files_with_name(
        &self,
        resolution: &Resolution,
        filter: &ReferenceFilter,
    ) -> Result<(Vec<FileReferences>, Summary), CodedError> {
        let (cursor, origin) = (self.cursor, &self.cursor.place.origin);
        let own_file = Some(cursor.file.as_references()).filter(|file| filter.allows(file));
        let question = match resolution {
            Resolution::Resolved(targets) => {
                if targets.iter().all(|target| target.is_local && target.file == cursor.file_id()) {
                    return Ok((Vec::from_iter(own_file), self.summary().await?));
                }
                // The cursor may be on an alias.
                question(targets.first().map_or(&cursor.place.name, |target| &target.name), filter)
            }
            _ => ReferenceQuestion {
                max_per_file: filter.max_per_file.max(MIN_CHECKED_PER_FILE),
                ..question(&cursor.place.name, filter)
            },
        };
        let options = self.first(MAX_RESOLVED_FILES + self.options.shard_limit() + 1);
        let NavigateAnswer { mut found, mut summary } =
            Lookups::new(self.root).references(question, origin, &options).await?;
        if filter.language.is_empty() {
            let is_related = |file: &FileReferences| may_refer(&origin.language, &file.language);
            // Shards list unrelated languages last, so no useful file follows such a file.
            summary.more &= found.last().is_some_and(is_related);
            found.retain(is_related);
        }
        if !found.iter().any(|file| file_id(file) == cursor.file_id()) {
            found.splice(..0, own_file);
        }
        Ok((found, summary))
    }

    /// Returns the version and the state of every shard, for a request that needs no other lookup.
    async fn summary(&self) -> Result<Summary, CodedError> {
        let (place, repo) = (&self.cursor.place, self.cursor.file.repo.clone());
        let question = SymbolQuestion { name: place.name.clone(), repo, ..Default::default() };
        let answer =
            Lookups::new(self.root).symbols(question, &place.origin, &self.first(1)).await?;
        Ok(Summary { more: false, ..answer.summary })
    }
}

impl ReferenceFilter {
    fn allows(&self, file: &FileReferences) -> bool {
        (self.repo.is_empty() || self.repo == file.repo)
            && passes_filter(&file.language, &self.language)
    }
}

fn question(name: &str, filter: &ReferenceFilter) -> ReferenceQuestion {
    let ReferenceFilter { language, repo, max_per_file, .. } = filter.clone();
    ReferenceQuestion { name: name.to_owned(), language, repo, max_per_file, ..Default::default() }
}
