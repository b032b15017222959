//! Evaluates a query on single files that are not in any segment, such as those of an old commit.
//!
//! It uses the same plan and the same matchers as a search of the index, so both find the same lines.

use super::{
    collect::CollectLimits,
    compile::{Condition, Plan, PlanNode},
    evaluator::{Evaluator, Matchable, partial_verdict},
    properties,
    scratch::Scratch,
    snippets::show_text,
};
use crate::{
    Lines, Result, SearchOptions, Stop, UnindexedFile, builder::languages,
    scan::stop_poller::StopPoller,
};
use ax_model::RepositoryFacts;
use ax_query::{Query, SearchMode};
use std::{cell::OnceCell, convert::Infallible};

/// The matches in a file.
#[derive(Debug, Clone, PartialEq)]
pub struct UnindexedHit {
    /// Language name; empty when unknown.
    pub language: &'static str,
    /// The lines to show; empty if matches are only counted.
    pub lines: Lines,
    /// The number of matched lines in the whole file.
    pub num_matched_lines: u64,
    /// The matches in the path, as `[start, end)` byte ranges.
    pub path_ranges: Vec<(u32, u32)>,
}

/// A compiled query for the files of one repository.
pub struct FileSearch<'q> {
    plan: Plan<'q>,
    options: SearchOptions,
    stop: &'q Stop,
    /// Whether the repository satisfies each of the plan's repository filters.
    repos: Vec<bool>,
    scratch: Scratch,
}

/// A file, with its language once it has been detected.
struct Subject<'a> {
    file: UnindexedFile<'a>,
    repos: &'a [bool],
    language: OnceCell<&'static str>,
}

impl<'q> FileSearch<'q> {
    /// Returns the name of a filter in `query` that only the index can evaluate, if there is one.
    pub fn unsupported_filter(query: &Query) -> Option<String> {
        if query.shape.history.is_some() {
            return Some("type:commit or type:diff".to_owned());
        }
        if query.shape.mode == Some(ax_query::Mode::Question) {
            return Some("type:question".to_owned());
        }
        Some(query.unsupported_filter(SearchMode::Revision)?.name_in_error(SearchMode::Revision))
    }

    /// Compiles a query for the repository `repo`. An [unsupported](Self::unsupported_filter) filter
    /// matches nothing.
    ///
    /// # Errors
    ///
    /// Fails if a pattern is too large to compile.
    pub fn new(
        query: &'q Query,
        (repo, facts): (&str, RepositoryFacts),
        options: SearchOptions,
        stop: &'q Stop,
    ) -> Result<Self> {
        let plan = Plan::compile(query, stop)?;
        let repos = plan.repos.iter().map(|atom| atom.holds(repo, &facts));
        Ok(Self { repos: repos.collect(), scratch: Scratch::new(&plan), plan, options, stop })
    }

    /// Returns false if no file at `path` can match, so that the caller need not read it.
    pub fn may_match(&mut self, path: &str) -> bool {
        let is_due = || self.stop.is_due();
        let poller = StopPoller::new(&is_due);
        let verdict = partial_verdict(&self.plan.root, &mut |node| match node {
            PlanNode::Filter(Condition::Repo(i)) => Some(self.repos[*i]),
            PlanNode::File(i) => {
                let cache = &mut self.scratch.file_caches[*i];
                Some(self.plan.files[*i].is_match(cache, path.as_bytes(), &poller))
            }
            _ => None,
        });
        verdict != Some(false)
    }

    /// Searches one file. If the `Stop` is due afterwards, discard the result, as well as that of
    /// [`Self::may_match`]: the search may have been interrupted.
    /// Fails if a structural search cannot parse the file.
    pub fn search(
        &mut self,
        file: UnindexedFile<'_>,
    ) -> Result<Option<UnindexedHit>, ax_syntax::OutlineError> {
        let subject = Subject { file, repos: &self.repos, language: OnceCell::new() };
        let is_due = || self.stop.is_due();
        let mut evaluator = Evaluator {
            plan: &self.plan,
            scratch: &mut self.scratch,
            poller: &StopPoller::new(&is_due),
            max_lines: if self.options.count_only { 0 } else { self.options.max_lines_per_file },
        };
        let Ok(true) = evaluator.matches(&subject, true) else { return Ok(None) };
        let mut found = self.scratch.take_shown(0);
        let mut path_ranges = std::mem::take(&mut self.scratch.path_ranges);
        if let Some(pattern) = &self.plan.structure {
            found = super::structure::collect(pattern, subject.language(), file.text, &is_due)?;
            if found.lines.is_empty() {
                return Ok(None);
            }
        }
        path_ranges.sort_unstable();
        path_ranges.dedup();
        let lines = if self.options.count_only {
            Lines::default()
        } else {
            show_text(file.text, &found, &self.options)
        };
        let num_matched_lines = found.lines.len() as u64;
        Ok(Some(UnindexedHit {
            language: subject.language(),
            lines,
            num_matched_lines,
            path_ranges,
        }))
    }
}

impl Matchable for Subject<'_> {
    type Error = Infallible;

    fn path(&self) -> Option<&[u8]> {
        Some(self.file.path.as_bytes())
    }

    fn find_text(&self, i: usize, limits: CollectLimits, evaluator: &mut Evaluator<'_>) {
        evaluator.scratch.found[i] = evaluator.scan(i, self.file.text, limits);
    }

    fn passes(
        &self,
        condition: &Condition,
        _: bool,
        evaluator: &mut Evaluator<'_>,
    ) -> Result<bool, Infallible> {
        Ok(match condition {
            Condition::Repo(i) => self.repos[*i],
            Condition::Language(i) => {
                languages::counts_as(self.language(), &evaluator.plan.languages[*i])
            }
            Condition::Notebook => !self.file.notebook_language.is_empty(),
            Condition::Property(filter) => {
                properties::in_revision(filter, &self.file) == Some(true)
            }
            // `FileSearch::unsupported_filter` reports these.
            Condition::Commit(_) | Condition::Symbol(_) | Condition::Branch(_) => false,
        })
    }
}

impl Subject<'_> {
    fn language(&self) -> &'static str {
        self.language.get_or_init(|| {
            let UnindexedFile { path, text, notebook_language, .. } = self.file;
            let of_cells = Some(notebook_language).filter(|name| !name.is_empty());
            let language =
                of_cells.and_then(languages::named).or_else(|| languages::detect(path, text));
            language.map_or("", |language| language.name)
        })
    }
}
