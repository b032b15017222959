//! Finds the uses of a changed definition in other repositories.
//!
//! While the definition is still on the default branch, navigation resolves its references. Uses
//! that are not resolved count only in files that also name the definition's class, module or
//! repository, because `close` alone would match everywhere. The others are listed as name matches.

use super::{
    Review,
    changed_file::is_test,
    code_line,
    definitions::{Declared, declared},
    whole_word,
};
use ax_api::{navigate::Certainty, params::parse_repo_name, review::CodeLine};
use ax_model::CodedError;
use ax_navigation::{Cursor, ReferenceFilter};
use ax_proto::search::{FileMatch, PlaceQuestion};
use ax_query::{Atom, Expr, Matcher};
use ax_search::lookups::NavigateOptions;
use std::collections::BTreeSet;

const MAX_CALLERS: usize = 50;
const MAX_REPOSITORIES: usize = 20;
const FILES_PER_REPOSITORY: u32 = 100;

impl Review<'_> {
    /// Returns the callers, and the other name matches.
    pub(super) async fn callers(&self, old: &Declared) -> Result<[Vec<CodeLine>; 2], CodedError> {
        let (name, mut callers, mut name_matches) = (old.called_name(), Vec::new(), Vec::new());
        let [required, expected] = self.caller_conditions(old)?;
        let (all, has_more) = self.other_files(whole_word([name], "")?, required).await?;
        if all.is_empty() {
            return Ok(Default::default());
        }
        let (related, _) = self.other_files(whole_word([name], "")?, expected).await?;
        let mut seen = BTreeSet::new();
        let repos: Vec<_> = related
            .iter()
            .chain(&all)
            .map(|file| &file.repo)
            .filter(|repo| seen.insert(*repo))
            .collect();
        let (navigator, cursor) = (self.navigator, self.indexed_definition(old).await);
        let max = self.root.limits().cap(MAX_REPOSITORIES);
        let mut is_cut = has_more || repos.len() > max;
        for repo in repos.into_iter().take(max) {
            let filter = ReferenceFilter {
                language: old.language.to_owned(),
                repo: repo.clone(),
                certainty: Certainty::Name,
                max_per_file: 10,
            };
            let found = match &cursor {
                Some(cursor) => navigator.references(cursor, &filter).await?,
                None => {
                    navigator
                        .references_by_name(
                            name,
                            Some(String::new()),
                            &filter,
                            &self.navigate_options(),
                        )
                        .await?
                }
            };

            is_cut |= found.summary.more;
            for references in &found.files {
                let has_namesake = old.container.is_none()
                    && references
                        .file
                        .occurrences
                        .iter()
                        .any(|occurrence| occurrence.is_definition);
                let is_related = !has_namesake
                    && related
                        .iter()
                        .any(|file| file.repo == *repo && file.path == references.file.path);
                for (line, certainty) in references.lines() {
                    let is_caller = is_related || certainty > Certainty::Name;
                    let list = if is_caller { &mut callers } else { &mut name_matches };
                    list.push(CodeLine {
                        certainty,
                        ..code_line(repo, &references.file.path, line[0].line, &line[0].text)
                    });
                }
            }
        }
        if old.container.as_deref() == Some(name) {
            // Other uses of the class do not call its constructor.
            callers.retain(|caller| {
                ["(", "<", ".new", "::new", ")", " {"]
                    .iter()
                    .any(|next| caller.text.contains(&format!("{name}{next}")))
            });
        }
        if is_cut {
            self.gap(
                ax_model::Code::LimitReached,
                format!("the name of {} is too common to check all of its uses", old.full_name()),
            );
        }
        callers.sort_by_key(|caller| std::cmp::Reverse(caller.certainty));
        callers.truncate(MAX_CALLERS);
        name_matches.truncate(MAX_CALLERS);
        Ok([callers, name_matches])
    }

    async fn other_files(
        &self,
        name: Expr,
        also: Option<Expr>,
    ) -> Result<(Vec<FileMatch>, bool), CodedError> {
        let elsewhere =
            Matcher::whole(self.repo()).map(|matcher| Expr::Atom(Atom::Repo(matcher)).negate());
        let conditions = [also, elsewhere].into_iter().flatten().chain([name]);
        self.search(format!("{} branch:HEAD select:file", Expr::And(conditions.collect()))).await
    }

    /// Returns the text that a file needs to be examined, and the text that makes its name matches count.
    /// A test helper is not part of its package's interface, so a caller must name its directory too.
    fn caller_conditions(&self, old: &Declared) -> Result<[Option<Expr>; 2], CodedError> {
        let origin = self.origin_words(old)?;
        if !is_test(&old.path) {
            return Ok([None, origin]);
        }
        let stem = old.path.rsplit_once('.').map_or(&*old.path, |(stem, _)| stem);
        let parts: Vec<_> = self.repo().split('/').chain(stem.split('/')).collect();
        let [.., parent, folder, file] = parts[..] else { return Ok([None, origin]) };
        let imports = [".", "/", "::"]
            .map(|separator| [[parent, folder], [folder, file]].map(|pair| pair.join(separator)));
        let import = whole_word(imports.as_flattened().iter().map(String::as_str), "")?;
        Ok([whole_word([folder], "")?, import]
            .map(|words| Expr::all(origin.iter().cloned().chain([words]))))
    }

    /// Returns the words of which a caller probably has one. C has no such names.
    fn origin_words(&self, old: &Declared) -> Result<Option<Expr>, CodedError> {
        const GENERIC: [&str; 10] =
            ["src", "lib", "pkg", "mod", "index", "main", "internal", "__init__", "test", "tests"];
        if old.container.is_none() && matches!(old.language, "C" | "C++") {
            return Ok(None);
        }
        let project = self.repo().rsplit('/').next().unwrap_or_default();
        let stem = old.path.rsplit_once('.').map_or(&*old.path, |split| split.0);
        // In a workspace, a package is named after the folder that contains its sources.
        let member = stem.split_once("/src/").and_then(|(folder, _)| folder.rsplit('/').next());
        let package = member.or(stem.split('/').find(|part| !GENERIC.contains(part)));
        let words = [project].into_iter().chain(package).chain(old.container.as_deref());
        let words: Vec<_> =
            words.flat_map(|word| [word.to_owned(), word.replace('-', "_")]).collect();
        whole_word(words.iter().map(String::as_str), "i").map(Some)
    }

    async fn indexed_definition(&self, old: &Declared) -> Option<Cursor> {
        let file =
            self.root.file(&parse_repo_name(self.repo()).ok()?, &old.path, "", "").await.ok()?;
        let (path, text) = (old.path.clone(), file.text);
        let all = ax_telemetry::blocking(move || declared(&path, &String::from_utf8_lossy(&text)))
            .await
            .ok()?
            .ok()?;
        let is_same = |definition: &&Declared| {
            definition.name == old.called_name()
                && (definition.container == old.container || definition.name != old.name)
        };
        let found = all
            .iter()
            .filter(is_same)
            .min_by_key(|definition| definition.signature != old.signature)?;
        let (repo, path, line) =
            (self.repo().to_owned(), old.path.clone(), (*found.lines.start()).into());
        let place = PlaceQuestion {
            repo,
            path,
            line,
            column: found.column,
            blob: file.blob,
            ..Default::default()
        };
        self.navigator.cursor(place, self.navigate_options()).await.ok()
    }

    fn navigate_options(&self) -> NavigateOptions {
        NavigateOptions {
            limit: FILES_PER_REPOSITORY.min(self.root.limits().max_limit),
            timeout: self.time_left(),
            ..Default::default()
        }
    }
}
