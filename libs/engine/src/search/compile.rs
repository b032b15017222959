//! Compiles a query's patterns and their required trigrams, once for all segments.

use super::{
    finder::Finder, path_filter::PathFilter, properties, question::words::Question,
    structure::structural_pattern,
};
use crate::{
    EngineError, PlannedPattern, Result, Stop, builder::languages, rank::Terms,
    segment::block_filters::Windows,
};
use ax_query::{
    Atom, CommitField, CommitFilter, Expr, FactFilter, Field, Matcher, Mode, Pattern,
    PropertyFilter, QualifiedName, Query,
    grams::{GramLimits, GramQuery, plan, plan_in_either_case},
};
use ax_syntax::{Kind, StructuralPattern};

/// A compiled query.
pub(super) struct Plan<'q> {
    pub(super) root: PlanNode,
    pub(super) texts: Vec<TextAtom>,
    pub(super) symbols: Vec<SymbolAtom>,
    pub(super) files: Vec<PathFilter>,
    pub(super) repos: Vec<RepoAtom<'q>>,
    pub(super) branches: Vec<&'q Matcher>,
    pub(super) languages: Vec<String>,
    pub(super) commits: Vec<CommitAtom>,
    /// Whether any filter tests a file's path, language or properties.
    pub(super) has_file_filter: bool,
    pub(super) terms: Terms,
    /// The subject of `type:question`. `root` then has only the filters.
    pub(super) question: Option<Question>,
    /// The subject of `type:structural`. `root` then selects the files that may match it.
    pub(super) structure: Option<StructuralPattern>,
    query: &'q Query,
    /// The source expression of each operand of a root `And`, in order, or else of the root itself.
    pub(super) members: Vec<&'q Expr>,
    stop: &'q Stop,
    /// Number of patterns to compile. They share one memory budget for lazy DFAs.
    num_patterns: usize,
    /// True if the search was stopped during compilation, which leaves the plan unusable.
    pub(super) late: bool,
}

/// A condition in the plan. Leaf nodes hold an index into the plan's list for their kind. Operands
/// of `And` are ordered by cost, with the rarest text pattern first.
#[derive(Debug, PartialEq)]
pub(super) enum PlanNode {
    And(Vec<PlanNode>),
    Or(Vec<PlanNode>),
    Not(Box<PlanNode>),
    Text(usize),
    File(usize),
    Filter(Condition),
}

/// A filter that each kind of document evaluates in its own way.
#[derive(Debug, PartialEq)]
pub(super) enum Condition {
    Symbol(usize),
    Repo(usize),
    Branch(usize),
    Language(usize),
    /// The cells of a Jupyter notebook, in any language.
    Notebook,
    Property(PropertyFilter),
    Commit(usize),
}

/// A filter on commits.
pub(super) enum CommitAtom {
    Field(CommitField, Box<PathFilter>),
    /// The accepted commit times, in milliseconds since 1970.
    Time(std::ops::Range<i64>),
}

/// A pattern to find in a file's text, and optionally in its path.
pub(super) struct TextAtom {
    pub(super) finder: Finder,
    pub(super) grams: GramQuery,
    /// Empty for a regex.
    pub(super) windows: Windows,
    /// True if a match can contain a line feed, and can therefore span blocks.
    pub(super) multi_line: bool,
    pub(super) in_path: bool,
}

/// A pattern to find in symbol names.
pub(super) struct SymbolAtom {
    pub(super) finder: Finder,
    pub(super) grams: GramQuery,
    /// The kinds to find; `None` for all.
    pub(super) kinds: Option<Vec<Kind>>,
    /// Set if the pattern has qualifiers. `finder` then only selects candidates.
    pub(super) qualified: Option<QualifiedName>,
}

/// A filter on repositories.
pub(super) enum RepoAtom<'q> {
    /// Filters by name. A matching name satisfies the trigram query.
    Name(&'q Matcher, GramQuery),
    /// Filters by repository metadata.
    Fact(FactFilter),
}

impl RepoAtom<'_> {
    /// Checks whether a repository passes the filter.
    pub(super) fn holds(&self, name: &str, facts: &ax_model::RepositoryFacts) -> bool {
        match self {
            Self::Name(matcher, _) => matcher.is_match(name.as_bytes()),
            Self::Fact(filter) => filter.holds(facts),
        }
    }
}

impl<'q> Plan<'q> {
    /// Compiles `query`, checking the deadline before each pattern.
    pub(super) fn compile(query: &'q Query, stop: &'q Stop) -> Result<Self> {
        let mut plan = Self::empty(query, stop);
        plan.root = plan.node(&query.expr, true)?;
        if !matches!(query.expr, Expr::And(_)) {
            plan.members = vec![&query.expr];
        }
        Ok(plan)
    }

    /// Compiles the conjunction of some of the conditions in `query`.
    pub(super) fn compile_part(
        query: &'q Query,
        conditions: &[&'q Expr],
        stop: &'q Stop,
    ) -> Result<Self> {
        let mut plan = Self::empty(query, stop);
        let nodes = conditions.iter().map(|condition| plan.node(condition, false));
        plan.root = PlanNode::And(nodes.collect::<Result<_>>()?);
        Ok(plan)
    }

    fn empty(query: &'q Query, stop: &'q Stop) -> Self {
        Self {
            root: PlanNode::And(Vec::new()),
            texts: Vec::new(),
            symbols: Vec::new(),
            files: Vec::new(),
            repos: Vec::new(),
            branches: Vec::new(),
            languages: Vec::new(),
            commits: Vec::new(),
            has_file_filter: false,
            terms: Terms::default(),
            question: query.subject(Mode::Question).map(Question::new),
            structure: structural_pattern(query),
            query,
            members: Vec::new(),
            stop,
            num_patterns: query.atoms().len(),
            late: false,
        }
    }

    /// Sorts the text patterns in each conjunction, rarest first. `estimates` holds the approximate
    /// number of candidate units for each pattern. The order does not affect the results.
    pub(super) fn rarest_first(&mut self, estimates: &[u64]) {
        if let PlanNode::And(nodes) = &mut self.root {
            let (taken, members) = (std::mem::take(nodes), std::mem::take(&mut self.members));
            let mut planned: Vec<_> = taken.into_iter().zip(members).collect();
            planned.sort_by_key(|(node, _)| node.cost_with(&self.repos, estimates));
            let (sorted, members) = planned.into_iter().unzip();
            (*nodes, self.members) = (sorted, members);
        }
        self.root.rarest_first(&self.repos, estimates);
    }

    /// Returns the number of text patterns that every matching file must contain.
    pub(super) fn num_required(&self) -> usize {
        match &self.root {
            PlanNode::And(nodes) => {
                nodes.iter().filter(|node| matches!(node, PlanNode::Text(_))).count()
            }
            root => usize::from(matches!(root, PlanNode::Text(_))),
        }
    }

    /// Checks whether the query needs the text of files, rather than only their metadata.
    pub(super) fn reads_text(&self) -> bool {
        !self.texts.is_empty() || !self.symbols.is_empty() || self.has_mode()
    }

    pub(super) fn has_mode(&self) -> bool {
        self.query.shape.mode.is_some()
    }

    /// Returns the text pattern that is searched for first in every file, if it is single-line.
    pub(super) fn first_text(&self) -> Option<usize> {
        let nodes = match &self.root {
            PlanNode::And(nodes) => nodes.as_slice(),
            root => std::slice::from_ref(root),
        };
        let first = nodes
            .iter()
            .find_map(|node| if let PlanNode::Text(i) = node { Some(*i) } else { None });
        first.filter(|i| !self.texts[*i].multi_line)
    }

    /// Describes how each pattern is searched for, in the order of the query.
    pub(super) fn patterns(&self) -> Vec<PlannedPattern> {
        let (mut texts, mut symbols, mut files) =
            (self.texts.iter(), self.symbols.iter(), self.files.iter());
        let planned = |atom: &Atom| {
            let (finder, grams, over_lines) = match atom {
                Atom::Text { field: Field::Either, .. } if self.has_mode() => {
                    let words = texts.by_ref().take(self.required_words().len());
                    words.last().map(|a| (&a.finder, &a.grams, false))?
                }
                Atom::Text { .. } => texts.next().map(|a| (&a.finder, &a.grams, a.multi_line))?,
                Atom::Sym { .. } => symbols.next().map(|a| (&a.finder, &a.grams, false))?,
                Atom::File(_) => files.next().map(|a| (&a.finder, &a.grams, false))?,
                _ => return None,
            };
            let (pattern, method) = (atom.to_string(), finder.method());
            Some(PlannedPattern { pattern, method, grams: grams.to_string(), over_lines })
        };
        self.query.atoms().into_iter().map(|(atom, _)| atom).filter_map(planned).collect()
    }

    /// Compiles an expression. `wanted` is false under a negation, whose words are not ranked.
    fn node(&mut self, expr: &'q Expr, wanted: bool) -> Result<PlanNode> {
        Ok(match expr {
            Expr::And(members) => {
                let nodes = self.nodes(members, wanted)?;
                let mut planned: Vec<_> = nodes.into_iter().zip(members).collect();
                planned.sort_by_key(|(node, _)| node.cost(&self.repos));
                let (nodes, members) = planned.into_iter().unzip();
                self.members = members;
                PlanNode::And(nodes)
            }
            Expr::Or(members) => PlanNode::Or(self.nodes(members, wanted)?),
            Expr::Not(inner) => PlanNode::Not(Box::new(self.node(inner, false)?)),
            Expr::Atom(atom) => self.atom(atom, wanted)?,
        })
    }

    /// Returns the condition that replaces a question or a structural pattern. It is never an
    /// `And`, which at the root would have to correspond to the query's members.
    fn subject(&mut self) -> Result<PlanNode> {
        let mut conditions = Vec::new();
        if let Some(question) = &self.question {
            self.terms.add_text(&Pattern::text(&question.keywords));
        }
        if let Some(pattern) = &self.structure {
            let names = pattern
                .readings()
                .filter_map(|reading| reading.tree.map(|_| reading.language.name.to_owned()));
            conditions.push(PlanNode::Or(
                names
                    .map(|name| {
                        PlanNode::Filter(Condition::Language(push(&mut self.languages, name)))
                    })
                    .collect(),
            ));
        }
        for word in self.required_words() {
            conditions.push(self.text(&word, Field::Content, true)?);
        }
        Ok(PlanNode::Or(vec![PlanNode::And(conditions)]))
    }

    /// Returns the longest words of a structural pattern. They ignore case, as PHP's keywords do.
    fn required_words(&self) -> Vec<Pattern> {
        let mut words: Vec<_> =
            self.structure.iter().flat_map(StructuralPattern::required_words).collect();
        words.sort_by_key(|word| std::cmp::Reverse(word.len()));
        words.into_iter().take(8).map(Pattern::text_in_any_case).collect()
    }

    fn nodes(&mut self, members: &'q [Expr], wanted: bool) -> Result<Vec<PlanNode>> {
        members.iter().map(|member| self.node(member, wanted)).collect()
    }

    fn atom(&mut self, atom: &'q Atom, wanted: bool) -> Result<PlanNode> {
        self.late |= self.stop.is_due();
        if self.late {
            return Ok(PlanNode::Or(Vec::new()));
        }
        self.has_file_filter |= matches!(atom, Atom::File(_) | Atom::Lang(_) | Atom::Property(_));
        let num = self.num_patterns;
        Ok(match atom {
            Atom::Text { field: Field::Either, .. } if self.has_mode() => self.subject()?,
            Atom::Text { pattern, field } => self.text(pattern, *field, wanted)?,
            Atom::Sym { pattern, kinds } => {
                if wanted {
                    self.terms.add_symbol(pattern);
                }
                let qualified = QualifiedName::of(pattern);
                let names = qualified.as_ref().map_or(pattern, QualifiedName::candidates);
                let (finder, grams) = compiled(names, num)?;
                let kinds = (!kinds.is_empty()).then(|| languages::kinds(kinds));
                let atom = SymbolAtom { finder, grams, kinds, qualified };
                PlanNode::Filter(Condition::Symbol(push(&mut self.symbols, atom)))
            }
            Atom::File(matcher) => {
                PlanNode::File(push(&mut self.files, PathFilter::new(matcher, num)?))
            }
            Atom::Repo(matcher) => {
                matcher.compile().map_err(|error| EngineError::refused(&error))?;
                let atom = RepoAtom::Name(matcher, plan(matcher.hir(), &GramLimits::default()));
                PlanNode::Filter(Condition::Repo(push(&mut self.repos, atom)))
            }
            Atom::Branch(matcher) => {
                matcher.compile().map_err(|error| EngineError::refused(&error))?;
                PlanNode::Filter(Condition::Branch(push(&mut self.branches, matcher)))
            }
            Atom::Lang(filter) => {
                let name = languages::canonical(&filter.name);
                let node = PlanNode::Filter(Condition::Language(push(&mut self.languages, name)));
                if languages::selects_notebooks(&filter.name) {
                    PlanNode::Or(vec![node, PlanNode::Filter(Condition::Notebook)])
                } else {
                    node
                }
            }
            Atom::Commit(filter) => {
                let atom = match filter {
                    CommitFilter::Field(field, matcher) => {
                        CommitAtom::Field(*field, Box::new(PathFilter::new(matcher, num)?))
                    }
                    CommitFilter::Time(time) => CommitAtom::Time(time.range_ms(ax_model::now_ms())),
                };
                PlanNode::Filter(Condition::Commit(push(&mut self.commits, atom)))
            }
            Atom::Property(filter) => PlanNode::Filter(Condition::Property(filter.clone())),
            Atom::Fact(filter) => {
                PlanNode::Filter(Condition::Repo(push(&mut self.repos, RepoAtom::Fact(*filter))))
            }
        })
    }

    fn text(&mut self, pattern: &Pattern, field: Field, wanted: bool) -> Result<PlanNode> {
        if wanted {
            self.terms.add_text(pattern);
        }
        let (finder, grams) = compiled(pattern, self.num_patterns)?;
        let atom = TextAtom {
            windows: finder.as_literal().map(Windows::of).unwrap_or_default(),
            finder,
            grams,
            multi_line: pattern.multi_line(),
            in_path: field == Field::Either && self.query.shape.history.is_none(),
        };
        Ok(PlanNode::Text(push(&mut self.texts, atom)))
    }
}

impl PlanNode {
    fn rarest_first(&mut self, repos: &[RepoAtom<'_>], estimates: &[u64]) {
        match self {
            Self::And(members) => {
                members.sort_by_key(|member| member.cost_with(repos, estimates));
                members.iter_mut().for_each(|member| member.rarest_first(repos, estimates));
            }
            Self::Or(members) => {
                members.iter_mut().for_each(|member| member.rarest_first(repos, estimates));
            }
            Self::Not(inner) => inner.rarest_first(repos, estimates),
            _ => {}
        }
    }

    fn cost_with(&self, repos: &[RepoAtom<'_>], estimates: &[u64]) -> (u32, u64) {
        let estimate = match self {
            Self::Text(i) => estimates[*i],
            _ => 0,
        };
        (self.cost(repos), estimate)
    }

    /// Returns the evaluation order of a condition. Conditions that an index answers come before those that test
    /// each remaining document.
    fn cost(&self, repos: &[RepoAtom<'_>]) -> u32 {
        match self {
            Self::Filter(Condition::Repo(i)) if matches!(repos[*i], RepoAtom::Name(..)) => 0,
            Self::Filter(Condition::Commit(_)) => 1,
            Self::Filter(Condition::Property(filter)) => properties::cost(filter),
            Self::Text(_) => 2,
            Self::Filter(Condition::Language(_) | Condition::Notebook | Condition::Symbol(_)) => 3,
            Self::And(_) => 4,
            Self::Or(_) => 5,
            Self::File(_) => 6,
            Self::Filter(Condition::Repo(_) | Condition::Branch(_)) => 7,
            Self::Not(_) => 8,
        }
    }
}

fn compiled(pattern: &Pattern, num_patterns: usize) -> Result<(Finder, GramQuery)> {
    let finder = Finder::new(pattern, num_patterns)?;
    let grams = match (&finder, pattern.literal()) {
        (Finder::Ascii(ascii), Some(literal)) if ascii.ignores_case() => {
            plan_in_either_case(literal)
        }
        _ => plan(pattern.hir(), &GramLimits::default()),
    };
    Ok((finder, grams))
}

fn push<T>(list: &mut Vec<T>, item: T) -> usize {
    list.push(item);
    list.len() - 1
}
