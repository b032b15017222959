//! Distinguishes branches that exist but are not indexed from branches that do not exist.

use crate::branch_filters::{branch_filters, matches_branch};
use ax_model::RepositoryInfo;
use ax_proto::search::{Advice, Repository};
use ax_query::{Matcher, Query};

/// Gathers the information for the notices about a query's `branch:` filters.
///
/// A leaf adds all its repositories, and returns only those that change the information. The root
/// adds those, and gets the same notices as it would from all repositories.
pub(crate) struct BranchNotices<'a> {
    query: &'a Query,
    filters: Vec<(&'a Matcher, Known)>,
}

/// The branches of one repository. `I` iterates over the names of the indexed branches.
struct Branches<'a, I> {
    repo: &'a str,
    default: &'a str,
    indexed: I,
    left_out: &'a [String],
}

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

impl<'a> BranchNotices<'a> {
    pub(crate) fn new(query: &'a Query) -> Self {
        let filters = branch_filters(query).into_iter().map(|filter| (filter, Known::default()));
        Self { query, filters: filters.collect() }
    }

    /// Adds a repository of a leaf's index. Returns false if it cannot affect the notices.
    pub(crate) fn add_indexed(&mut self, repo: &RepositoryInfo) -> bool {
        self.add(&Branches {
            repo: repo.name.as_str(),
            default: &repo.default_branch,
            indexed: repo.branches.iter().map(|branch| branch.name.as_str()),
            left_out: &repo.branches_left_out,
        })
    }

    pub(crate) fn add_listed(&mut self, repo: &Repository) -> bool {
        self.add(&Branches {
            repo: &repo.name,
            default: &repo.default_branch,
            indexed: repo.branches.iter().map(|branch| branch.name.as_str()),
            left_out: &repo.branches_left_out,
        })
    }

    fn add<'b>(&mut self, branches: &Branches<'b, impl Iterator<Item = &'b str> + Clone>) -> bool {
        let (is_searched, mut has_changed) =
            (self.query.expr.may_match_repository(branches.repo), false);
        for (filter, known) in &mut self.filters {
            has_changed |= known.add(filter, branches, is_searched);
        }
        has_changed
    }

    pub(crate) fn finish(self, is_empty: bool) -> Vec<Advice> {
        let texts = self.filters.iter().filter_map(|(filter, known)| {
            let (text, glob) = (known.notice(is_empty)?, filter.source());
            let is_glob = glob.contains('*') && !glob.contains(['\\', '|', '^', '$', '[']);
            Some(if is_glob && !known.is_indexed {
                format!("{text} To search tags, write rev:refs/tags/{glob}")
            } else {
                text
            })
        });
        texts.map(|text| Advice { text, query: String::new() }).collect()
    }
}

impl Known {
    /// Returns true if the repository has changed the information.
    fn add<'a>(
        &mut self,
        wanted: &Matcher,
        branches: &Branches<'a, impl Iterator<Item = &'a str> + Clone>,
        is_searched: bool,
    ) -> bool {
        let is_default = |name: &str| wanted.is_head() && name == branches.default;
        let matches = |name: &str| matches_branch(wanted, name, branches.default);
        let is_name = |name: &str| name == wanted.source() || is_default(name);
        let indexed = || branches.indexed.clone();
        if !is_searched {
            let is_first = self.elsewhere.is_none() && indexed().any(matches);
            if is_first {
                self.elsewhere = Some(branches.repo.to_owned());
            }
            return is_first;
        }
        let before = (self.is_name, self.is_indexed);
        self.is_name |= indexed().any(is_name);
        self.is_indexed |= indexed().any(matches);
        let mut has_changed = before != (self.is_name, self.is_indexed);
        for name in branches.left_out.iter().filter(|name| matches(name)) {
            has_changed = true;
            self.is_name |= is_name(name);
            let left_out = &mut self.left_out[usize::from(!is_name(name))];
            match left_out.first {
                Some(_) => left_out.others += 1,
                None => left_out.first = Some((name.clone(), branches.repo.to_owned())),
            }
        }
        has_changed
    }

    /// Returns the notice for this filter, if one is needed.
    fn notice(&self, is_empty: bool) -> Option<String> {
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

#[cfg(test)]
mod tests {
    use super::*;
    use ax_proto::search::Branch;

    fn notice(query: &str, is_empty: bool) -> String {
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
        let (mut leaf, mut root) = (BranchNotices::new(&query), BranchNotices::new(&query));
        for repo in repos.iter().filter(|repo| leaf.add_listed(repo)) {
            root.add_listed(repo);
        }
        let mut notices = root.finish(is_empty);
        assert_eq!(notices, leaf.finish(is_empty), "the omitted repositories do not matter");
        notices.pop().unwrap_or_default().text
    }

    #[test]
    fn unindexed_branches_are_reported_only_for_searched_repositories() {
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
            let text = notice(query, is_empty);
            assert!(
                text.starts_with(start) && text.is_empty() == start.is_empty(),
                "{query}: {text}"
            );
        }
    }
}
