//! Matches a history query against one commit.
//!
//! A commit matches if the query holds for any file that it changed. As in a code search, all
//! conditions must hold for the same file.

use super::changed_lines::{PatternSearch, count_removed, is_searched, show_changes, show_lines};
use crate::{
    Result, SearchOptions, Stop,
    builder::languages,
    scan::stop_poller::StopPoller,
    search::{
        collect::Collected,
        compile::{CommitAtom, Plan, PlanNode},
        file_search::partial_verdict,
        finder::FinderCache,
    },
};
use ax_model::RepositoryFacts;
use ax_proto::{
    changes::{CommitHeader, DiffPart, FileChange},
    search::{ChangedFile, CommitMatch, FileMatch},
};
use ax_query::{CommitField, HistoryScope, Query};
use std::borrow::Borrow;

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
    caches: Caches,
}

struct Caches {
    texts: Vec<FinderCache>,
    files: Vec<FinderCache>,
    commits: Vec<FinderCache>,
}

impl<'q> CommitMatcher<'q> {
    /// Compiles a query. Fails if a pattern is too large.
    pub fn new(query: &'q Query, options: SearchOptions, stop: &'q Stop) -> Result<Self> {
        let plan = Plan::compile(query, stop)?;
        let caches = |num| (0..num).map(|_| FinderCache::default()).collect();
        let [texts, files, commits] =
            [plan.texts.len(), plan.files.len(), plan.commits.len()].map(caches);
        let scope = query.shape.history.unwrap_or(HistoryScope::Diff);
        Ok(Self { plan, scope, options, stop, caches: Caches { texts, files, commits } })
    }

    /// Returns the result for a commit, if it matches. Reads `parts` only as far as necessary.
    /// Discard the result if the search has stopped.
    pub fn find(
        &mut self,
        source: CommitSource<'_>,
        header: &CommitHeader,
        parts: impl Iterator<Item = Result<impl Borrow<DiffPart>>>,
    ) -> Result<Option<FileMatch>> {
        let Self { plan, scope, options, stop, caches } = self;
        let is_due = || stop.is_due();
        let poller = &StopPoller::new(&is_due);
        let max_lines = if options.count_only { 0 } else { options.max_lines_per_file };
        let mut evaluation = Evaluation {
            plan,
            scope: *scope,
            caches,
            poller,
            source,
            header,
            max_lines,
            uses_old_path: false,
        };
        if partial_verdict(&plan.root, &mut |node| evaluation.of_commit(node)) == Some(false) {
            return Ok(None);
        }
        let found = if *scope == HistoryScope::Message {
            evaluation.in_message(parts, stop)?
        } else {
            evaluation.in_diff(parts, options, stop)?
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

/// The evaluation of a query for one commit.
struct Evaluation<'a> {
    plan: &'a Plan<'a>,
    scope: HistoryScope,
    caches: &'a mut Caches,
    poller: &'a StopPoller<'a>,
    source: CommitSource<'a>,
    header: &'a CommitHeader,
    /// The number of lines that can still be returned.
    max_lines: usize,
    uses_old_path: bool,
}

/// The matches in a commit, and the number of matching lines.
type Found = Option<(CommitMatch, u64)>;

impl Evaluation<'_> {
    fn in_message(
        &mut self,
        parts: impl Iterator<Item = Result<impl Borrow<DiffPart>>>,
        stop: &Stop,
    ) -> Result<Found> {
        let plan = self.plan;
        // A commit without files, such as a merge, is evaluated once.
        let mut found = self.matches(&plan.root, None);
        if !plan.files.is_empty() || !plan.languages.is_empty() {
            for part in parts {
                let part = part?;
                let mut files = part.borrow().files.iter().take_while(|_| !stop.is_due());
                found = files.find_map(|file| self.matches_file(file));
                if found.is_some() || stop.is_due() {
                    break;
                }
            }
        }
        Ok(found.map(|found| {
            let message = show_lines(self.header.message.as_bytes(), &found, self.max_lines);
            (CommitMatch { message, ..CommitMatch::default() }, found.lines.len() as u64)
        }))
    }

    fn in_diff(
        &mut self,
        parts: impl Iterator<Item = Result<impl Borrow<DiffPart>>>,
        options: &SearchOptions,
        stop: &Stop,
    ) -> Result<Found> {
        let (scope, mut all) = (self.scope, CommitMatch::default());
        let lists_paths = options.max_lines_per_file == 0 && !options.count_only;
        for part in parts.take_while(|_| !stop.is_due()) {
            let part = part?;
            let files = part.borrow().files.iter().take_while(|_| !stop.is_due());
            for file in files.filter(|file| is_searched(file, scope)) {
                let Some(found) = self.matches_file(file) else { continue };
                let num_removed = count_removed(file, &found);
                all.num_files += 1;
                all.num_removed += num_removed;
                all.num_added += found.lines.len() as u64 - num_removed;
                if self.max_lines > 0 || lists_paths {
                    let lines = show_changes(file, &found, self.max_lines);
                    self.max_lines = self.max_lines.saturating_sub(lines.len().max(1));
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
    fn matches_file(&mut self, file: &FileChange) -> Option<Collected> {
        let plan = self.plan;
        let num_paths = if file.old_path.is_empty() || plan.files.is_empty() { 1 } else { 2 };
        [false, true].into_iter().take(num_paths).find_map(|uses_old_path| {
            self.uses_old_path = uses_old_path;
            self.matches(&plan.root, Some(file))
        })
    }

    /// Returns the lines to show if `node` holds for a file of the commit.
    fn matches(&mut self, node: &PlanNode, file: Option<&FileChange>) -> Option<Collected> {
        let merged = |mut all: Collected, more: Collected| {
            all.merge(&more);
            all
        };
        let holds = match node {
            PlanNode::And(members) => {
                let mut each = members.iter().map(|member| self.matches(member, file));
                return each.try_fold(Collected::default(), |all, more| Some(merged(all, more?)));
            }
            PlanNode::Or(members) => {
                return members.iter().filter_map(|it| self.matches(it, file)).reduce(merged);
            }
            PlanNode::Text(i) => return self.text_matches(*i, file),
            PlanNode::Not(inner) => self.matches(inner, file).is_none(),
            PlanNode::File(i) => {
                let (filter, cache) = (&self.plan.files[*i], &mut self.caches.files[*i]);
                let path = if self.uses_old_path { &file?.old_path } else { &file?.path };
                filter.is_match(cache, path.as_bytes(), self.poller)
            }
            PlanNode::Language(i) => {
                languages::counts_as(&file?.language, &self.plan.languages[*i])
            }
            PlanNode::Notebook => file?.is_notebook,
            _ => self.of_commit(node)?,
        };
        holds.then(Collected::default)
    }

    fn text_matches(&mut self, i: usize, file: Option<&FileChange>) -> Option<Collected> {
        let (atom, cache) = (&self.plan.texts[i], &mut self.caches.texts[i]);
        let mut search =
            PatternSearch { atom, cache, poller: self.poller, max_lines: self.max_lines };
        let found = match self.scope {
            HistoryScope::Message => search.in_text(self.header.message.as_bytes()),
            scope => search.in_file(file?, scope),
        };
        (!found.lines.is_empty()).then_some(found)
    }

    /// Evaluates a condition that is the same for all files. Returns `None` for any other.
    fn of_commit(&mut self, node: &PlanNode) -> Option<bool> {
        let CommitSource { repo, facts, default_branch, .. } = self.source;
        Some(match node {
            PlanNode::Repo(i) => self.plan.repos[*i].holds(repo, &facts),
            PlanNode::Branch(i) => self.header.branches.iter().any(|name| {
                let matcher = self.plan.branches[*i];
                if matcher.is_head() {
                    name == default_branch || name == "HEAD"
                } else {
                    matcher.is_match(name.as_bytes())
                }
            }),
            PlanNode::Commit(i) => self.passes(*i),
            _ => return None,
        })
    }

    fn passes(&mut self, i: usize) -> bool {
        let (field, filter) = match &self.plan.commits[i] {
            CommitAtom::Time(range) => return range.contains(&self.header.committed_at_ms),
            CommitAtom::Field(field, filter) => (field, filter),
        };
        let mut is_match =
            |text: &str| filter.is_match(&mut self.caches.commits[i], text.as_bytes(), self.poller);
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
