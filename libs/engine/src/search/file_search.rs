//! Evaluates a query on single files that are not in any segment, such as those of an old commit.
//!
//! It uses the same plan and the same matchers as a search of the index, so both find the same lines.

use super::{
    collect::{CollectLimits, Collected, LineRange, collect_lines, collect_text},
    compile::{Plan, PlanNode},
    finder::FinderCache,
    snippets::show_text,
};
use crate::{
    Lines, Result, SearchOptions, Stop, builder::languages, scan::stop_poller::StopPoller,
};
use ax_model::RepositoryFacts;
use ax_query::{Atom, Query};
use std::cell::OnceCell;

/// A file to search.
#[derive(Debug, Clone, Copy)]
pub struct UnindexedFile<'a> {
    /// The path in the repository.
    pub path: &'a str,
    /// The text, which is empty for a binary file.
    pub text: &'a [u8],
    /// The size of the text, or of the blob if there is no text.
    pub num_bytes: u64,
    /// The language of a notebook's cells, or empty for any other file.
    pub notebook_language: &'a str,
}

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
    text_caches: Vec<FinderCache>,
    file_caches: Vec<FinderCache>,
}

/// The matches to highlight.
#[derive(Default)]
struct Shown {
    lines: Collected,
    path_ranges: Vec<(u32, u32)>,
}

/// A file, with its language once it has been detected.
struct Subject<'a> {
    file: UnindexedFile<'a>,
    language: OnceCell<&'static str>,
}

impl<'q> FileSearch<'q> {
    /// Returns the name of a filter in `query` that only the index can evaluate, if there is one.
    pub fn unsupported_filter(query: &Query) -> Option<&'static str> {
        if query.shape.history.is_some() {
            return Some("type:commit or type:diff");
        }
        if query.shape.mode == Some(ax_query::Mode::Question) {
            return Some("type:question");
        }
        query.atoms().into_iter().find_map(|(atom, _)| match atom {
            Atom::Sym { .. } => Some("sym:"),
            Atom::Owner(_) => Some("owner:"),
            Atom::Label(_) => Some("tag: or field.NAME:"),
            Atom::Branch(_) => Some("branch:"),
            _ => None,
        })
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
        Ok(Self {
            repos: repos.collect(),
            text_caches: plan.texts.iter().map(|_| FinderCache::default()).collect(),
            file_caches: plan.files.iter().map(|_| FinderCache::default()).collect(),
            plan,
            options,
            stop,
        })
    }

    /// Returns false if no file at `path` can match, so that the caller need not read it.
    pub fn may_match(&mut self, path: &str) -> bool {
        let is_due = || self.stop.is_due();
        let poller = StopPoller::new(&is_due);
        let verdict = partial_verdict(&self.plan.root, &mut |node| match node {
            PlanNode::Repo(i) => Some(self.repos[*i]),
            PlanNode::File(i) => {
                let cache = &mut self.file_caches[*i];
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
        let subject = Subject { file, language: OnceCell::new() };
        let is_due = || self.stop.is_due();
        let mut evaluation = Evaluation {
            plan: &self.plan,
            repos: &self.repos,
            text_caches: &mut self.text_caches,
            file_caches: &mut self.file_caches,
            subject: &subject,
            poller: &StopPoller::new(&is_due),
            max_lines: if self.options.count_only { 0 } else { self.options.max_lines_per_file },
        };
        let Some(Shown { lines: mut found, mut path_ranges }) = evaluation.matches(&self.plan.root)
        else {
            return Ok(None);
        };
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

/// Evaluates a plan in three-valued logic. `leaf` returns `None` for a condition on the content.
pub(super) fn partial_verdict(
    node: &PlanNode,
    leaf: &mut dyn FnMut(&PlanNode) -> Option<bool>,
) -> Option<bool> {
    let (members, decisive) = match node {
        PlanNode::And(members) => (members, false),
        PlanNode::Or(members) => (members, true),
        PlanNode::Not(inner) => return partial_verdict(inner, leaf).map(|holds| !holds),
        _ => return leaf(node),
    };
    let mut result = Some(!decisive);
    for member in members {
        match partial_verdict(member, leaf) {
            Some(holds) if holds == decisive => return Some(decisive),
            Some(_) => {}
            None => result = None,
        }
    }
    result
}

struct Evaluation<'a> {
    plan: &'a Plan<'a>,
    repos: &'a [bool],
    text_caches: &'a mut [FinderCache],
    file_caches: &'a mut [FinderCache],
    subject: &'a Subject<'a>,
    poller: &'a StopPoller<'a>,
    max_lines: usize,
}

impl Evaluation<'_> {
    /// Returns the matches if the file satisfies `node`. They include every matching alternative of
    /// a disjunction, but nothing under a negation or a failed conjunction.
    fn matches(&mut self, node: &PlanNode) -> Option<Shown> {
        let file = self.subject.file;
        let holds = match node {
            PlanNode::And(members) => {
                let mut each = members.iter().map(|member| self.matches(member));
                return each.try_fold(Shown::default(), |all, shown| Some(all.with(shown?)));
            }
            PlanNode::Or(members) => {
                return members
                    .iter()
                    .filter_map(|member| self.matches(member))
                    .reduce(Shown::with);
            }
            PlanNode::Text(i) => return self.text_matches(*i),
            PlanNode::File(i) => return self.path_matches(*i),
            PlanNode::Not(inner) => self.matches(inner).is_none(),
            PlanNode::Repo(i) => self.repos[*i],
            PlanNode::Language(i) => {
                languages::counts_as(self.subject.language(), &self.plan.languages[*i])
            }
            PlanNode::Notebook => !file.notebook_language.is_empty(),
            PlanNode::Size(range) => range.holds(file.num_bytes),
            PlanNode::Commit(_)
            | PlanNode::Symbol(_)
            | PlanNode::Branch(_)
            | PlanNode::Owner(_)
            | PlanNode::Label(_) => false,
        };
        holds.then(Shown::default)
    }

    fn text_matches(&mut self, i: usize) -> Option<Shown> {
        let (atom, cache) = (&self.plan.texts[i], &mut self.text_caches[i]);
        let UnindexedFile { path, text, .. } = self.subject.file;
        let mut shown = Shown::default();
        if atom.in_path {
            let found = atom.finder.find_some(cache, path.as_bytes(), self.poller);
            shown.path_ranges.extend(found.map(|(start, end)| (start as u32, end as u32)));
        }
        let limits = CollectLimits { max_lines: self.max_lines, first_only: false };
        if atom.multi_line {
            collect_text(&atom.finder, cache, text, limits, self.poller, &mut shown.lines);
        } else if !text.is_empty() {
            let lines = LineRange { text, range: 0..text.len(), following: &[] };
            collect_lines(&atom.finder, cache, lines, limits, self.poller, &mut shown.lines);
        }
        (!shown.lines.lines.is_empty() || !shown.path_ranges.is_empty()).then_some(shown)
    }

    fn path_matches(&mut self, i: usize) -> Option<Shown> {
        let (filter, cache) = (&self.plan.files[i], &mut self.file_caches[i]);
        let path = self.subject.file.path.as_bytes();
        if !filter.is_match(cache, path, self.poller) {
            return None;
        }
        let found = filter.finder.find_some(cache, path, self.poller);
        let path_ranges = found.map(|(start, end)| (start as u32, end as u32));
        Some(Shown { path_ranges: path_ranges.into_iter().collect(), ..Shown::default() })
    }
}

impl Shown {
    fn with(mut self, other: Self) -> Self {
        self.lines.merge(&other.lines);
        self.path_ranges.extend(other.path_ranges);
        self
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
