//! Suggests reviewers from CODEOWNERS and from blame.

use super::Review;
use ax_api::{history::DiffBody, params::parse_repo_name, review::Reviewer};
use ax_model::{Code, CodedError};
use std::{cmp::Reverse, collections::BTreeMap};

/// Blame is slow, so only the files with the largest changes are used.
const BLAMED_FILES: usize = 10;
const MAX_AUTHORS: usize = 3;

impl Review<'_> {
    /// Uses the default branch's rules, so that a change cannot choose its own reviewers.
    pub(super) async fn owners(&self) -> Result<Vec<Reviewer>, CodedError> {
        for location in ax_query::CODEOWNERS_PATHS {
            let rules = match self
                .root
                .file(
                    &parse_repo_name(self.repo())?,
                    location,
                    &self.history.repo.default_branch,
                    "",
                )
                .await
            {
                Err(fault) if fault.code == Code::UnknownFile => continue,
                found => String::from_utf8_lossy(&found?.text).into_owned(),
            };
            let mut paths: Vec<_> = self
                .files
                .iter()
                .flat_map(|file| [file.diff.old_path.clone(), file.diff.new_path.clone()])
                .collect();
            paths.dedup();
            return Ok(ax_telemetry::blocking(move || {
                let paths: Vec<_> =
                    paths.iter().map(String::as_str).filter(|path| !path.is_empty()).collect();
                let mut owners = ax_query::owners_of_paths(location, &rules, &paths);
                owners.sort_by_key(|(_, owned)| Reverse(owned.len()));
                owners
                    .iter()
                    .map(|(name, owned)| Reviewer {
                        name: (*name).to_owned(),
                        num_owned_files: owned.len() as u64,
                        num_lines: 0,
                    })
                    .collect()
            })
            .await?);
        }
        Ok(Vec::new())
    }

    /// Returns those who last edited the lines around the change, except its own authors and bots.
    pub(super) async fn earlier_authors(
        &self,
        diff: &DiffBody,
    ) -> Result<Vec<Reviewer>, CodedError> {
        let mut files: Vec<_> = self
            .files
            .iter()
            .map(|file| &file.diff)
            .filter(|diff| !diff.old_path.is_empty() && !diff.hunks.is_empty())
            .collect();
        files.sort_by_key(|diff| Reverse(diff.num_added + diff.num_removed));
        let mut by_email = BTreeMap::<_, Reviewer>::new();
        for file in files.into_iter().take(BLAMED_FILES) {
            // Some files, such as notebooks, have no blame. The others still give a suggestion.
            let Ok(blame) =
                self.history.blame(diff.base.as_deref().unwrap_or_default(), &file.old_path).await
            else {
                continue;
            };
            let lines =
                file.hunks.iter().flat_map(|hunk| hunk.old_start..hunk.old_start + hunk.old_lines);
            for commit in lines.filter_map(|line| Some(&blame.range_at(line.into())?.commit)) {
                let new = || Reviewer {
                    name: format!("{} <{}>", commit.author, commit.email),
                    ..Default::default()
                };
                by_email.entry(commit.email.to_lowercase()).or_insert_with(new).num_lines += 1;
            }
        }
        diff.commits
            .iter()
            .chain([&diff.commit])
            .for_each(|commit| drop(by_email.remove(&commit.email.to_lowercase())));
        let mut authors: Vec<_> =
            by_email.into_values().filter(|author| !author.name.contains("[bot]")).collect();
        authors.sort_by_key(|author| Reverse(author.num_lines));
        authors.truncate(MAX_AUTHORS);
        Ok(authors)
    }
}
