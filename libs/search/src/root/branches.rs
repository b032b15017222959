//! Distinguishes branches that exist but are not indexed from branches that do not exist.

use super::{ResolvedSearch, Root};
use ax_proto::search::{Advice, Repository};
use ax_query::{Atom, Expr, Matcher, Query};

/// The information gathered about one `branch:` filter of a query.
#[derive(Debug, Default)]
struct Known {
    /// Whether a searched repository has a branch with exactly this name.
    is_name: bool,
    /// Whether a searched repository has a matching branch that is indexed.
    is_indexed: bool,
    /// Unindexed branches of searched repositories: exact name matches first, then other matches.
    left_out: [LeftOut; 2],
    /// A repository outside the search that has a matching branch.
    elsewhere: Option<String>,
}

/// Branches that exist but are not indexed.
#[derive(Debug, Default)]
struct LeftOut {
    /// The first such branch and its repository.
    first: Option<(String, String)>,
    others: usize,
}

impl Root {
    /// Returns notices about the query's `branch:` filters: that matching branches are not indexed
    /// or, if there are no results, that none exist.
    pub(super) async fn about_branches(
        &self,
        resolved: &ResolvedSearch,
        is_empty: bool,
    ) -> Vec<Advice> {
        let query = &resolved.query;
        let mut known: Vec<(&Matcher, Known)> =
            branch_filters(query).into_iter().map(|matcher| (matcher, Known::default())).collect();
        if known.is_empty() {
            return Vec::new();
        }
        // Few searches need a notice, so avoid listing every repository for the others.
        let exists = !is_empty || self.confirms_indexed_branches(resolved).await;
        if exists && !self.may_have_unindexed_branch(&resolved.text).await {
            return Vec::new();
        }
        let Ok(all) = self.all_repositories().await else { return Vec::new() };
        for repo in &all.repositories {
            let is_searched = may_search(&query.expr, &repo.name);
            known.iter_mut().for_each(|(matcher, known)| known.add(matcher, repo, is_searched));
        }
        let is_complete = all.missing.is_empty();
        let told = known.iter().filter_map(|(_, known)| known.told(is_empty && is_complete));
        told.map(|text| Advice { text, query: String::new() }).collect()
    }
}

/// Returns the `branch:` filters of a query that are not negated.
pub(crate) fn branch_filters(query: &Query) -> Vec<&Matcher> {
    let filters = query.atoms().into_iter().filter_map(|(atom, is_negated)| match atom {
        Atom::Branch(matcher) if !is_negated => Some(matcher),
        _ => None,
    });
    filters.collect()
}

/// Checks whether a `branch:` filter selects `branch` of a repository.
pub(crate) fn matches_branch(filter: &Matcher, branch: &str, default_branch: &str) -> bool {
    filter.is_match(branch.as_bytes()) || filter.is_head() && branch == default_branch
}

impl Known {
    fn add(&mut self, wanted: &Matcher, repo: &Repository, is_searched: bool) {
        let is_default = |name: &str| wanted.is_head() && name == repo.default_branch;
        let matches = |name: &str| matches_branch(wanted, name, &repo.default_branch);
        let is_name = |name: &str| name == wanted.source() || is_default(name);
        let indexed = || repo.branches.iter().map(|branch| branch.name.as_str());
        if !is_searched {
            if self.elsewhere.is_none() && indexed().any(matches) {
                self.elsewhere = Some(repo.name.clone());
            }
            return;
        }
        self.is_name |= indexed().any(is_name);
        self.is_indexed |= indexed().any(matches);
        for name in repo.branches_left_out.iter().filter(|name| matches(name)) {
            self.is_name |= is_name(name);
            let left_out = &mut self.left_out[usize::from(!is_name(name))];
            match left_out.first {
                Some(_) => left_out.others += 1,
                None => left_out.first = Some((name.clone(), repo.name.clone())),
            }
        }
    }

    /// Returns the notice for this filter, if one is needed.
    fn told(&self, is_empty: bool) -> Option<String> {
        // With `branch:main`, it is irrelevant that `maintenance` is not indexed.
        let left_out = &self.left_out[usize::from(!self.is_name)];
        if let Some((branch, repo)) = &left_out.first {
            let (more, are) = match left_out.others {
                0 => (String::new(), "is"),
                1 => (" and one more".to_owned(), "are"),
                others => (format!(" and {others} more"), "are"),
            };
            return Some(format!(
                "The branch {branch} of {repo}{more} {are} present but not indexed, because of \
                 the repository's branch settings or `ingest.max_branches`."
            ));
        }
        match &self.elsewhere {
            _ if !is_empty || self.is_indexed => None,
            Some(repo) => Some(format!(
                "None of the searched repositories has a matching branch, but {repo} does."
            )),
            None => Some("No repository has a matching branch.".to_owned()),
        }
    }
}

/// Checks whether a query can match files in a repository, based only on its `repo:` filters.
pub(crate) fn may_search(expr: &Expr, name: &str) -> bool {
    expr.may_match_repository(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_proto::search::Branch;

    fn told(query: &str, is_empty: bool) -> String {
        let repo = |name: &str, branches: &[&str], left_out: &[&str]| Repository {
            name: name.into(),
            branches: branches
                .iter()
                .map(|name| Branch { name: (*name).into(), ..Default::default() })
                .collect(),
            branches_left_out: left_out.iter().map(|name| (*name).into()).collect(),
            default_branch: "main".into(),
            ..Default::default()
        };
        let repos = [
            repo("many", &["main", "topic/01"], &["maintenance", "topic/06", "topic/07"]),
            repo("shop", &["main", "dev"], &[]),
            repo("web", &["dev"], &["main"]),
        ];
        let query = ax_query::parse(query, &ax_query::Limits::default()).unwrap();
        let atoms = query.atoms();
        let matcher = atoms.iter().find_map(|(atom, _)| match atom {
            Atom::Branch(matcher) => Some(matcher),
            _ => None,
        });
        let mut known = Known::default();
        for repo in &repos {
            known.add(matcher.unwrap(), repo, may_search(&query.expr, &repo.name));
        }
        known.told(is_empty).unwrap_or_default()
    }

    #[test]
    fn what_is_left_out_is_told_of_the_repositories_that_are_searched() {
        for (query, is_empty, start) in [
            ("x branch:topic/0", false, "The branch topic/06 of many and one more are present"),
            ("x branch:topic/06", true, "The branch topic/06 of many is present"),
            ("x branch:main", false, "The branch main of web is present"),
            ("x branch:HEAD repo:web", true, "The branch main of web is present"),
            ("x branch:origin/HEAD repo:web", true, "The branch main of web is present"),
            ("x branch:HEAD repo:many", true, ""),
            ("x branch:main repo:many", false, ""),
            ("x branch:main -repo:web", false, ""),
            ("x branch:main (repo:web or repo:shop)", false, "The branch main of web is present"),
            ("x branch:topic/06 repo:shop", true, "No repository has a matching branch."),
            (
                "x branch:topic/01 repo:shop",
                true,
                "None of the searched repositories has a matching branch, but many",
            ),
            ("x branch:nowhere", true, "No repository has a matching branch."),
            ("x branch:nowhere", false, ""),
            ("x branch:dev", true, ""),
        ] {
            let text = told(query, is_empty);
            assert!(
                text.starts_with(start) && text.is_empty() == start.is_empty(),
                "{query}: {text}"
            );
        }
    }
}
