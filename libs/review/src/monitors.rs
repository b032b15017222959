//! Finds the caller's monitors that a change would fire, as one commit on the default branch.

use super::{Monitors, Review, changed_file::ChangedFile};
use ax_api::history::DiffBody;
use ax_engine::{CommitMatcher, CommitSource, SearchOptions, Stop};
use ax_model::{CodedError, RepositoryFacts};
use ax_proto::changes::{CommitHeader, DiffPart, FileChange};
use ax_revisions::MonitorQueries;

impl Review<'_> {
    pub(super) async fn monitors(
        &self,
        monitors: Monitors<'_>,
        diff: &DiffBody,
    ) -> Result<Vec<String>, CodedError> {
        let mut queries = Vec::new();
        for monitor in monitors.await? {
            if !monitor.paused
                && let Ok((_, query)) =
                    MonitorQueries::new(self.root).history_query(&monitor.query).await
            {
                queries.push((monitor.name.clone(), query));
            }
        }
        let (repo, stop) = (self.history.repo.clone(), Stop::at(self.deadline));
        let (header, part) = (
            header(diff, &repo.default_branch),
            DiffPart {
                files: self
                    .files
                    .iter()
                    .filter(|file| !file.diff.is_excluded)
                    .map(change)
                    .collect(),
            },
        );
        ax_telemetry::blocking(move || {
            let (mut facts, mut names) = (RepositoryFacts::default(), Vec::new());
            ax_model::copy_facts!(repo => facts);
            let source = CommitSource {
                repo: &repo.name,
                facts,
                default_branch: &repo.default_branch,
                id: "",
            };
            for (name, query) in queries {
                let matcher = CommitMatcher::new(
                    &query,
                    SearchOptions { count_only: true, ..Default::default() },
                    &stop,
                );
                let found = matcher
                    .and_then(|mut matcher| matcher.find(source, &header, [Ok(&part)].into_iter()));
                names.extend(
                    found
                        .map_err(|error| CodedError::new(error.code(), error.to_string()))?
                        .map(|_| name),
                );
            }
            names.sort();
            Ok(names)
        })
        .await?
    }
}

fn header(diff: &DiffBody, branch: &str) -> CommitHeader {
    let author = format!("{} <{}>", diff.commit.author, diff.commit.email);
    let message = diff
        .commits
        .iter()
        .fold(diff.message.clone(), |text, commit| format!("{text}\n{}", commit.subject));
    CommitHeader {
        committer: author.clone(),
        author,
        message,
        branches: vec![branch.to_owned()],
        committed_at_ms: ax_model::now_ms(),
    }
}

fn change(file: &ChangedFile) -> FileChange {
    let side = |sign: char| -> String {
        let lines = file.diff.hunks.iter().flat_map(|hunk| &hunk.lines);
        lines
            .filter_map(|line| line.strip_prefix([' ', sign]))
            .flat_map(|line| [line, "\n"])
            .collect()
    };
    let (old, new) = (side('-'), side('+'));
    FileChange {
        path: file.path().to_owned(),
        old_path: file.diff.old_path.clone(),
        language: ax_syntax::detect(file.path(), new.as_bytes())
            .map_or("", |language| language.name)
            .to_owned(),
        ..ax_history::changed_lines(old.as_bytes(), new.as_bytes())
    }
}
