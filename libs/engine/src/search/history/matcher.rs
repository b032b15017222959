//! Matches a history query against one commit.
//!
//! A commit matches if the query holds for any file that it changed. As in a code search, all
//! conditions must hold for the same file.

use super::changed_lines::{count_removed, find_in_file, is_searched, show_changes, show_lines};
use crate::{
    Result, SearchOptions, Stop,
    builder::languages,
    scan::stop_poller::StopPoller,
    search::{
        collect::{CollectLimits, Collected},
        compile::{CommitAtom, Condition, Plan, PlanNode},
        evaluator::{Evaluator, Matchable, partial_verdict},
        properties,
        scratch::Scratch,
    },
};
use ax_model::RepositoryFacts;
use ax_proto::{
    changes::{CommitHeader, DiffPart, FileChange},
    search::{ChangedFile, CommitMatch, FileMatch},
};
use ax_query::{CommitField, HistoryScope, Query};
use std::{borrow::Borrow, convert::Infallible};

/// Maximum length of a subject, in characters.
const MAX_SUBJECT_CHARS: usize = 200;

/// The origin of a commit.
#[derive(Debug, Clone, Copy)]
pub struct CommitSource<'a> {
    /// The repository's name.
    pub repo: &'a str,
    /// The repository's metadata.
    pub facts: RepositoryFacts,
    /// The branch that `branch:HEAD` selects.
    pub default_branch: &'a str,
    /// The commit ID in hex.
    pub id: &'a str,
}

/// A compiled history query.
pub struct CommitMatcher<'q> {
    pub(super) plan: Plan<'q>,
    pub(super) scope: HistoryScope,
    /// `max_lines_per_file` limits the lines and the files that are returned for each commit.
    options: SearchOptions,
    stop: &'q Stop,
    scratch: Scratch,
}

impl<'q> CommitMatcher<'q> {
    /// Compiles a query. Fails if a pattern is too large.
    pub fn new(query: &'q Query, options: SearchOptions, stop: &'q Stop) -> Result<Self> {
        let plan = Plan::compile(query, stop)?;
        let scope = query.shape.history.unwrap_or(HistoryScope::Diff);
        Ok(Self { scratch: Scratch::new(&plan), plan, scope, options, stop })
    }

    /// Returns the result for a commit, if it matches. Reads `parts` only as far as necessary.
    /// Discard the result if the search has stopped.
    pub fn find(
        &mut self,
        source: CommitSource<'_>,
        header: &CommitHeader,
        parts: impl Iterator<Item = Result<impl Borrow<DiffPart>>>,
    ) -> Result<Option<FileMatch>> {
        let Self { plan, scope, options, stop, scratch } = self;
        let is_due = || stop.is_due();
        let poller = &StopPoller::new(&is_due);
        let max_lines = if options.count_only { 0 } else { options.max_lines_per_file };
        let evaluator = &mut Evaluator { plan, scratch, poller, max_lines };
        let commit = Commit { source, header, scope: *scope, file: None };
        let verdict = partial_verdict(&plan.root, &mut |node| match node {
            PlanNode::Filter(condition) => commit.test(condition, evaluator),
            _ => None,
        });
        if verdict == Some(false) {
            return Ok(None);
        }
        let found = if *scope == HistoryScope::Message {
            commit.in_message(parts, stop, evaluator)?
        } else {
            commit.in_diff(parts, options, stop, evaluator)?
        };
        Ok(found.map(|(found, num_matched_lines)| {
            let (author, email) = split_identity(&header.author);
            let subject = header.message.lines().next().unwrap_or_default();
            let subject = subject.chars().take(MAX_SUBJECT_CHARS).collect();
            let (author, email) = (author.to_owned(), email.to_owned());
            FileMatch {
                repo: source.repo.to_owned(),
                commit: source.id.to_owned(),
                branches: header.branches.clone(),
                committed_at_ms: header.committed_at_ms,
                num_matched_lines,
                history: Some(Box::new(CommitMatch { author, email, subject, ..found })),
                ..FileMatch::default()
            }
        }))
    }
}

/// Splits `Name <email>`.
fn split_identity(identity: &str) -> (&str, &str) {
    identity.trim_end_matches('>').rsplit_once(" <").unwrap_or((identity, ""))
}

/// A commit under evaluation.
struct Commit<'a> {
    source: CommitSource<'a>,
    header: &'a CommitHeader,
    scope: HistoryScope,
    /// One of the changed files, with its new or its old path.
    file: Option<(&'a FileChange, &'a str)>,
}

/// The matches in a commit, and the number of matching lines.
type Found = Option<(CommitMatch, u64)>;

impl Commit<'_> {
    fn in_message(
        &self,
        parts: impl Iterator<Item = Result<impl Borrow<DiffPart>>>,
        stop: &Stop,
        evaluator: &mut Evaluator<'_>,
    ) -> Result<Found> {
        // A commit without files, such as a merge, is evaluated once.
        let mut found = self.matches(evaluator);
        if evaluator.plan.has_file_filter {
            for part in parts {
                let part = part?;
                let mut files = part.borrow().files.iter().take_while(|_| !stop.is_due());
                found = files.find_map(|file| self.matches_file(file, evaluator));
                if found.is_some() || stop.is_due() {
                    break;
                }
            }
        }
        Ok(found.map(|found| {
            let message = show_lines(self.header.message.as_bytes(), &found, evaluator.max_lines);
            (CommitMatch { message, ..CommitMatch::default() }, found.lines.len() as u64)
        }))
    }

    fn in_diff(
        &self,
        parts: impl Iterator<Item = Result<impl Borrow<DiffPart>>>,
        options: &SearchOptions,
        stop: &Stop,
        evaluator: &mut Evaluator<'_>,
    ) -> Result<Found> {
        let (scope, mut all) = (self.scope, CommitMatch::default());
        let lists_paths = options.max_lines_per_file == 0 && !options.count_only;
        for part in parts.take_while(|_| !stop.is_due()) {
            let part = part?;
            let files = part.borrow().files.iter().take_while(|_| !stop.is_due());
            for file in files.filter(|file| is_searched(file, scope)) {
                let Some(found) = self.matches_file(file, evaluator) else { continue };
                let num_removed = count_removed(file, &found);
                all.num_files += 1;
                all.num_removed += num_removed;
                all.num_added += found.lines.len() as u64 - num_removed;
                if evaluator.max_lines > 0 || lists_paths {
                    let lines = show_changes(file, &found, evaluator.max_lines);
                    evaluator.max_lines = evaluator.max_lines.saturating_sub(lines.len().max(1));
                    let [path, old_path, language] =
                        [&file.path, &file.old_path, &file.language].map(String::clone);
                    all.files.push(ChangedFile { path, old_path, language, lines });
                }
            }
        }
        let num_lines = all.num_added + all.num_removed;
        Ok((all.num_files > 0).then_some((all, num_lines)))
    }

    /// A renamed file matches if the query holds for either of its paths.
    fn matches_file(&self, file: &FileChange, evaluator: &mut Evaluator<'_>) -> Option<Collected> {
        let num_paths =
            if file.old_path.is_empty() || evaluator.plan.files.is_empty() { 1 } else { 2 };
        let mut paths = [&file.path, &file.old_path].into_iter().take(num_paths);
        paths.find_map(|path| Commit { file: Some((file, path)), ..*self }.matches(evaluator))
    }

    /// Returns the lines to show if the query holds.
    fn matches(&self, evaluator: &mut Evaluator<'_>) -> Option<Collected> {
        let Ok(holds) = evaluator.matches(self, true);
        holds.then(|| evaluator.scratch.take_shown(0))
    }

    /// Evaluates a filter. Returns `None` if it needs a file and there is none.
    fn test(&self, condition: &Condition, evaluator: &mut Evaluator<'_>) -> Option<bool> {
        let CommitSource { repo, facts, default_branch, .. } = self.source;
        let (plan, file) = (evaluator.plan, self.file.map(|(file, _)| file));
        let mut branches = self.header.branches.iter();
        Some(match condition {
            Condition::Repo(i) => plan.repos[*i].holds(repo, &facts),
            Condition::Branch(i) if plan.branches[*i].is_head() => {
                branches.any(|name| name == default_branch || name == "HEAD")
            }
            Condition::Branch(i) => {
                branches.any(|name| plan.branches[*i].is_match(name.as_bytes()))
            }
            Condition::Commit(i) => self.header_matches(*i, evaluator),
            Condition::Language(i) => languages::counts_as(&file?.language, &plan.languages[*i]),
            Condition::Notebook => file?.is_notebook,
            Condition::Property(filter) => properties::in_history(filter, file?)?,
            Condition::Symbol(_) => false, // the parser rejects `sym:` in a history query
        })
    }

    fn header_matches(&self, i: usize, evaluator: &mut Evaluator<'_>) -> bool {
        let (field, filter) = match &evaluator.plan.commits[i] {
            CommitAtom::Time(range) => return range.contains(&self.header.committed_at_ms),
            CommitAtom::Field(field, filter) => (field, filter),
        };
        let cache = &mut evaluator.scratch.commit_caches[i];
        let mut is_match = |text: &str| filter.is_match(cache, text.as_bytes(), evaluator.poller);
        let identity = match field {
            CommitField::Author => &self.header.author,
            CommitField::Committer => &self.header.committer,
            CommitField::Message => return is_match(&self.header.message),
        };
        // The parts are also matched separately, so that `^` and `$` work on each.
        let (name, email) = split_identity(identity);
        [identity, name, email].into_iter().any(is_match)
    }
}

impl Matchable for Commit<'_> {
    type Error = Infallible;

    fn path(&self) -> Option<&[u8]> {
        self.file.map(|(_, path)| path.as_bytes())
    }

    fn find_text(&self, i: usize, limits: CollectLimits, evaluator: &mut Evaluator<'_>) {
        evaluator.scratch.found[i] = match (self.scope, self.file) {
            (HistoryScope::Message, _) => evaluator.scan(i, self.header.message.as_bytes(), limits),
            (scope, Some((file, _))) => find_in_file(i, file, scope, limits, evaluator),
            (_, None) => return,
        };
    }

    fn passes(
        &self,
        condition: &Condition,
        _: bool,
        evaluator: &mut Evaluator<'_>,
    ) -> Result<bool, Infallible> {
        Ok(self.test(condition, evaluator) == Some(true))
    }
}
