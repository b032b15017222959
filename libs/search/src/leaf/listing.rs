//! Lists the repositories or the skipped files of a snapshot.

use super::convert;
use crate::{
    branch_filters::{branch_filters, matches_branch},
    branch_notices::BranchNotices,
};
use ax_engine::{EngineError, SkippedDoc, Snapshot, WantedRepositories};
use ax_model::{RepoName, RepositoryInfo};
use ax_proto::search::{ListRequest, ListResponse, Repository};
use ax_query::Query;
use std::cmp::Reverse;

/// Returns the query that filters a listing, or an empty string.
pub(super) fn query_text(request: &ListRequest) -> &str {
    [&request.selecting_query, &request.unindexed_branches_query, &request.branch_notices_query]
        .into_iter()
        .find(|text| !text.is_empty())
        .map_or("", String::as_str)
}

/// Lists a page of repositories. `query` is the parsed [`query_text`].
pub(super) fn repositories(
    snapshot: &Snapshot,
    request: &ListRequest,
    query: Option<&Query>,
    limit: usize,
) -> ListResponse {
    if let Some(part) = &request.name_contains {
        return best_repositories(snapshot, part, limit);
    }
    let filters = query.map(branch_filters).unwrap_or_default();
    let mut notices =
        query.filter(|_| !request.branch_notices_query.is_empty()).map(BranchNotices::new);
    let is_wanted = |info: &&RepositoryInfo| {
        let Some(query) = query else { return true };
        if let Some(notices) = &mut notices {
            return notices.add_indexed(info);
        }
        let matches = |branch: &String| {
            filters.iter().any(|filter| matches_branch(filter, branch, &info.default_branch))
        };
        if request.selecting_query.is_empty() {
            return info.branches_left_out.iter().any(matches)
                && query.expr.may_match_repository(info.name.as_str());
        }
        query.expr.may_match_repository(info.name.as_str())
            && (!request.with_indexed_branch
                || info.branches.iter().any(|branch| matches(&branch.name)))
    };
    let record = |info: &RepositoryInfo| {
        if request.names_only {
            Repository { name: info.name.as_str().to_owned(), ..Default::default() }
        } else {
            convert::repository(info)
        }
    };
    let mut found = candidates(snapshot, request, query)
        .skip_while(|info| info.name.as_str() <= request.after.as_str())
        .filter(is_wanted);
    let repositories = found.by_ref().take(limit).map(record).collect();
    ListResponse { repositories, more: found.next().is_some(), ..Default::default() }
}

/// Returns the repositories that a listing has to examine, sorted by name.
fn candidates<'a>(
    snapshot: &'a Snapshot,
    request: &'a ListRequest,
    query: Option<&Query>,
) -> Box<dyn Iterator<Item = &'a RepositoryInfo> + 'a> {
    let names = if request.repo.is_empty() {
        &request.names[..]
    } else {
        std::slice::from_ref(&request.repo)
    };
    // The notices also mention branches of the repositories that the query does not select.
    if let Some(query) =
        query.filter(|_| names.is_empty() && request.branch_notices_query.is_empty())
    {
        if let Some(wanted) = WantedRepositories::of(query) {
            return Box::new(snapshot.repositories_like(&wanted));
        }
        if request.selecting_query.is_empty() {
            let only_default = branch_filters(query).iter().all(|filter| filter.is_head());
            return Box::new(snapshot.repositories_with_unindexed(only_default));
        }
    }
    if names.is_empty() {
        return Box::new(snapshot.repositories_from(&request.after));
    }
    Box::new(names.iter().filter_map(|name| {
        snapshot.repositories_from(name).next().filter(|info| info.name.as_str() == name)
    }))
}

fn best_repositories(snapshot: &Snapshot, part: &str, limit: usize) -> ListResponse {
    let found = snapshot
        .repositories_from("")
        .filter(|repo| repo.name.as_str().to_lowercase().contains(part));
    let mut found: Vec<&RepositoryInfo> = found.collect();
    if found.len() > limit {
        found.select_nth_unstable_by_key(limit, |info| suggestion_order(info));
        found.truncate(limit);
    }
    found.sort_by_key(|info| suggestion_order(info));
    let repositories = found.into_iter().map(convert::repository).collect();
    ListResponse { repositories, ..Default::default() }
}

fn suggestion_order(info: &RepositoryInfo) -> impl Ord {
    (Reverse(info.facts.rank), info.name.as_str().len(), &info.name)
}

pub(super) fn skipped(
    snapshot: &Snapshot,
    request: &ListRequest,
    limit: usize,
) -> Result<ListResponse, EngineError> {
    let Ok(repo) = RepoName::new(request.repo.as_str()) else {
        return Ok(ListResponse::default()); // an invalid name matches nothing
    };
    let (mut found, more) = snapshot.skipped(&repo, &request.after, limit)?;
    if more {
        drop_last_path(&mut found);
    }
    let skipped = found.into_iter().map(convert::skipped).collect();
    Ok(ListResponse { skipped, more, ..Default::default() })
}

/// Removes the last path from a truncated page. The next page starts after the last returned path,
/// so it would skip that path's remaining versions. A page with only one path is left unchanged.
fn drop_last_path(page: &mut Vec<SkippedDoc>) {
    if let Some(last) = page.last().map(|doc| doc.path.clone())
        && page.first().is_some_and(|first| first.path != last)
    {
        page.retain(|doc| doc.path != last);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_engine::{BuildOptions, Segment, SegmentBuilder};
    use ax_model::{BranchHead, Generation, OffsetRange, SegmentId, ShardId};
    use std::{path::Path, sync::Arc};

    /// Builds a segment of repositories that have one branch each.
    fn segment(folder: &Path, id: &str, repos: &[(&str, &str)]) -> Arc<Segment> {
        let options = BuildOptions {
            shard: ShardId(0),
            generation: Generation(1),
            id: SegmentId(id.into()),
            symbols: false,
            scratch_dir: folder.into(),
        };
        let mut builder = SegmentBuilder::new(options).unwrap();
        for (name, branch) in repos {
            builder.repository(&RepositoryInfo {
                name: RepoName::new(*name).unwrap(),
                source: String::new(),
                default_branch: (*branch).into(),
                branches: vec![BranchHead { name: (*branch).into(), commit: String::new() }],
                history: Default::default(),
                branches_left_out: Vec::new(),
                num_files: 0,
                num_bytes: 0,
                num_skipped: 0,
                spread: 1,
                committed_at_ms: 0,
                indexed_at_ms: 0,
                facts: Default::default(),
                is_copy: false,
            });
        }
        builder.finish(OffsetRange::default(), &folder.join(id)).unwrap();
        Segment::open(&folder.join(id)).unwrap()
    }

    fn list(snapshot: &Snapshot, request: ListRequest) -> String {
        let query = Some(query_text(&request))
            .filter(|text| !text.is_empty())
            .map(|text| ax_query::parse(text, &Default::default()).unwrap());
        let page = repositories(snapshot, &request, query.as_ref(), 2);
        let names = page.repositories.iter().map(|repo| repo.name.as_str());
        names.chain(page.more.then_some("more")).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn listings_are_filtered_and_use_the_newest_visible_records() {
        let (folder, all) = (tempfile::tempdir().unwrap(), ListRequest::default);
        let old =
            Snapshot::new(vec![segment(folder.path(), "1", &[("api", "dev"), ("shop", "dev")])])
                .unwrap();
        assert_eq!(list(&old, all()), "api shop");
        let new = old
            .with_newer(segment(
                folder.path(),
                "2",
                &[("api", "main"), ("Pay", "main"), ("zip", "dev")],
            ))
            .unwrap();
        // The masked view builds the list that the other listings share.
        let masked = new.masked(|segment| {
            segment.mask(&ax_access::Readable::everything().narrowed(["shop"].into_iter())).into()
        });
        assert_eq!(list(&masked, all()), "shop");
        let selecting = |query: &str| ListRequest { selecting_query: query.into(), ..all() };
        let notices = |query: &str| ListRequest { branch_notices_query: query.into(), ..all() };
        let named =
            || ListRequest { names: ["api", "sho", "zip"].map(String::from).into(), ..all() };
        assert_eq!(list(&masked, named()), "");
        assert_eq!(list(&masked, notices("x branch:main")), "");
        let names = repositories(&new, &ListRequest { names_only: true, ..all() }, None, 1);
        assert_eq!(names.repositories, [Repository { name: "Pay".into(), ..Default::default() }]);
        for (request, expected) in [
            (named(), "api zip"),
            (ListRequest { after: "b".into(), ..named() }, "zip"),
            (notices("x branch:typo"), ""),
            (notices("x branch:dev"), "shop"),
            (notices("x repo:zip branch:main"), "Pay"),
            (notices("x repo:zip branch:dev"), "shop zip"),
            (all(), "Pay api more"),
            (ListRequest { after: "api".into(), ..all() }, "shop zip"),
            (ListRequest { repo: "shop".into(), ..all() }, "shop"),
            (ListRequest { repo: "sho".into(), ..all() }, ""),
            (ListRequest { name_contains: Some("p".into()), ..all() }, "Pay api"),
            (selecting("x repo:i branch:dev"), "api zip"),
            (ListRequest { with_indexed_branch: true, ..selecting("x repo:i branch:dev") }, "zip"),
        ] {
            assert_eq!(list(&new, request), expected);
        }
    }
}
