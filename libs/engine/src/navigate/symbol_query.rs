//! Queries for symbol definitions.

use crate::builder::languages;
use ax_model::RepositoryFacts;
use ax_query::{Atom, Expr, FactFilter, Matcher, Pattern, Query, SearchMode};
use ax_syntax::Kind;

/// The name to find.
#[derive(Debug, Clone, Copy)]
pub enum SymbolName<'q> {
    /// Exactly this name.
    Exact(&'q str),
    /// Every name that matches a pattern.
    Matching(&'q Pattern),
}

/// The definitions to find.
#[derive(Debug, Clone)]
pub struct SymbolQuery<'q> {
    pub(super) name: SymbolName<'q>,
    /// Patterns that the repository name must match.
    pub(super) repos: Vec<&'q Matcher>,
    /// Metadata filters that the repository must pass.
    pub(super) facts: Vec<FactFilter>,
    /// Restricts results to the repository with exactly this name.
    pub(super) repository: Option<&'q str>,
    /// Patterns that the path must match.
    pub(super) files: Vec<&'q Matcher>,
    /// Languages that the file must be in.
    pub(super) languages: Vec<String>,
    /// The kinds to find; `None` for all.
    pub(super) kinds: Option<Vec<Kind>>,
    /// The query and its other conditions, if it has any.
    pub(super) rest: Option<(&'q Query, Vec<&'q Expr>)>,
}

impl<'q> SymbolQuery<'q> {
    /// Creates a query for every definition of `name`.
    pub fn exact(name: &'q str) -> Self {
        Self {
            name: SymbolName::Exact(name),
            repos: Vec::new(),
            facts: Vec::new(),
            repository: None,
            files: Vec::new(),
            languages: Vec::new(),
            kinds: None,
            rest: None,
        }
    }

    /// Restricts the query to files in one language.
    pub fn in_language(mut self, language: &str) -> Self {
        self.languages.push(languages::canonical(language));
        self
    }

    /// Restricts the query to one repository.
    pub fn in_repository(mut self, name: &'q str) -> Self {
        self.repository = Some(name);
        self
    }

    /// Checks whether the query has any repository filters.
    pub(super) fn restricts_repositories(&self) -> bool {
        self.repository.is_some() || !self.repos.is_empty() || !self.facts.is_empty()
    }

    /// Checks whether a repository with this name and metadata passes the filters.
    pub(super) fn wants_repository(&self, name: &str, facts: RepositoryFacts) -> bool {
        self.repository.is_none_or(|wanted| wanted == name)
            && self.repos.iter().all(|matcher| matcher.is_match(name.as_bytes()))
            && self.facts.iter().all(|filter| filter.holds(&facts))
    }

    /// Converts a query that has a required `sym:` term and no text patterns. Returns `None` for
    /// any other query.
    pub fn of(query: &'q Query) -> Option<Self> {
        if query.shape.history.is_some() || query.unsupported_filter(SearchMode::Symbols).is_some()
        {
            return None;
        }
        let mut found: Option<Self> = None;
        let (mut repos, mut facts, mut rest) = (Vec::new(), Vec::new(), Vec::new());
        let (mut files, mut of_languages) = (Vec::new(), Vec::new());
        for member in query.conjuncts() {
            let Expr::Atom(atom) = member else {
                rest.push(member);
                continue;
            };
            match atom {
                Atom::Sym { pattern, kinds } if found.is_none() => {
                    let kinds = (!kinds.is_empty()).then(|| languages::kinds(kinds));
                    let name = SymbolName::Matching(pattern);
                    found = Some(Self { name, kinds, ..Self::exact("") });
                }
                Atom::Repo(matcher) => repos.push(matcher),
                Atom::Fact(filter) => facts.push(*filter),
                Atom::File(matcher) => files.push(matcher),
                Atom::Lang(filter) if languages::selects_notebooks(&filter.name) => {
                    rest.push(member);
                }
                Atom::Lang(filter) => of_languages.push(languages::canonical(&filter.name)),
                _ => rest.push(member),
            }
        }
        let rest = (!rest.is_empty()).then_some((query, rest));
        found.map(|found| Self { repos, facts, files, rest, languages: of_languages, ..found })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_read(text: &str) -> bool {
        let query = ax_query::parse(text, &ax_query::Limits::default()).unwrap();
        SymbolQuery::of(&query).is_some()
    }

    #[test]
    fn symbol_query_needs_a_required_name_and_no_text() {
        for text in [
            "sym:a",
            "sym:a sym:b size:>1k -file:x",
            "sym:a lang:rust repo:x file:y",
            "(sym:a symkind:function) lang:c",
            "sym:a archived:no public:yes",
        ] {
            assert!(is_read(text), "{text}");
        }
        for text in ["a", "sym:a or sym:b", "-sym:a", "sym:a b", "lang:c"] {
            assert!(!is_read(text), "{text}");
        }
    }
}
