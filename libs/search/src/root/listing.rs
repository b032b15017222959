//! Lists repositories and skipped files, and reads individual files from the shards that contain
//! them.

use super::{ResolvedSearch, Root};
use crate::{
    branch_filters::{branch_filters, matches_branch},
    root::index_state::IndexState,
};
use ax_api::coverage::shard_gap;
use ax_model::{Code, CodedError, RepoName, Router, ShardId, VersionToken};
use ax_proto::search::{
    FileRequest, FileResponse, ListRequest, ListResponse, Missing, Repository, SkippedFile,
};
use futures::{StreamExt, future::BoxFuture, stream::FuturesUnordered};
use std::{
    cmp::Reverse,
    time::{Duration, Instant},
};

/// Timeout for a listing.
const LISTING_TIMEOUT: Duration = Duration::from_secs(10);

/// Number of repositories to request at a time.
const PAGE: u32 = 5_000;

/// A page of repositories, sorted by name.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct RepositoryPage {
    /// The repositories.
    pub repositories: Vec<Repository>,
    /// Whether there is another page.
    pub more: bool,
    /// Shards that did not respond or are stale.
    pub missing: Vec<Missing>,
}

/// A page of skipped files, sorted by path.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct SkippedPage {
    /// The files.
    pub skipped: Vec<SkippedFile>,
    /// Whether there is another page.
    pub more: bool,
    /// Shards that did not respond or are stale.
    pub missing: Vec<Missing>,
}

impl SkippedPage {
    /// Merges the lists and keeps the first `limit` files. The next page starts after a path, so a
    /// page always ends with all versions of its last path, even if that path alone exceeds
    /// `limit`.
    fn of(lists: Vec<ListResponse>, limit: usize) -> Self {
        // A shard with `more` may have unseen paths after its last one, so the page cannot extend
        // past that path.
        let known_to = lists
            .iter()
            .filter(|list| list.more)
            .filter_map(|list| list.skipped.last().map(|file| file.path.clone()))
            .min();
        let mut skipped: Vec<_> = lists.into_iter().flat_map(|list| list.skipped).collect();
        skipped.sort_by(|a, b| a.path.cmp(&b.path));
        if let Some(known_to) = &known_to {
            skipped.retain(|file| file.path <= *known_to);
        }
        let mut page = Self { skipped, more: known_to.is_some(), missing: Vec::new() };
        page.cut(limit);
        page
    }

    fn cut(&mut self, limit: usize) {
        let Some(next) = self.skipped.get(limit).map(|file| file.path.clone()) else { return };
        self.more = true;
        let before = self.skipped.partition_point(|file| file.path < next);
        let end = match before {
            0 => self.skipped.partition_point(|file| file.path <= next),
            before => before,
        };
        self.skipped.truncate(end);
    }
}

/// A file and the shard version that it was read from.
pub type FoundFile = FileResponse;

impl Root {
    /// Lists up to `limit` repositories whose names sort after `after`.
    pub async fn repositories(
        &self,
        after: &str,
        limit: u32,
    ) -> Result<RepositoryPage, CodedError> {
        self.repository_page(ListRequest { limit, after: after.to_owned(), ..Default::default() })
            .await
    }

    async fn repository_page(&self, request: ListRequest) -> Result<RepositoryPage, CodedError> {
        let limit = request.limit;
        let (lists, missing) = self.list_everywhere(request).await?;
        let mut page = RepositoryPage { missing, ..Default::default() };
        for list in lists {
            page.more |= list.more;
            page.repositories.extend(list.repositories);
        }
        page.repositories.sort_by(|a, b| a.name.cmp(&b.name));
        page.repositories.dedup_by(|a, b| a.name == b.name);
        page.more |= page.repositories.len() > limit as usize;
        page.repositories.truncate(limit as usize);
        Ok(page)
    }

    /// Lists all repositories.
    pub async fn all_repositories(&self) -> Result<RepositoryPage, CodedError> {
        self.candidate_repositories("").await
    }

    /// Lists the repositories that the `repo:` filters of `query` allow. Nodes of older releases also
    /// return the others.
    pub async fn candidate_repositories(&self, query: &str) -> Result<RepositoryPage, CodedError> {
        self.all_pages(ListRequest { selecting_query: query.to_owned(), ..Default::default() })
            .await
    }

    /// Returns the sorted names of all repositories, and the shards that are missing. Unless a shard
    /// is missing, this includes the repositories that are registered but not indexed yet.
    pub async fn repository_names(&self) -> Result<(Vec<String>, Vec<Missing>), CodedError> {
        let indexed =
            self.all_pages(ListRequest { names_only: true, ..Default::default() }).await?;
        Ok((self.with_registered(indexed.repositories, &indexed.missing), indexed.missing))
    }

    fn with_registered(&self, indexed: Vec<Repository>, missing: &[Missing]) -> Vec<String> {
        let mut names: Vec<String> = indexed.into_iter().map(|repo| repo.name).collect();
        if let Some(cluster) = self.inner.cluster.as_ref().filter(|_| missing.is_empty()) {
            let rows = cluster.registrations.rows();
            let registered =
                self.readable_registrations(&rows, "").filter(|registration| !registration.removed);
            names.extend(registered.map(|registration| registration.name.clone()));
            names.sort();
            names.dedup();
        }
        names
    }

    /// Lists the repositories with these sorted `names`. Nodes of older releases also return the
    /// others.
    pub async fn repositories_named(&self, names: &[String]) -> Result<RepositoryPage, CodedError> {
        if names.is_empty() {
            return Ok(RepositoryPage::default());
        }
        self.all_pages(ListRequest { names: names.to_vec(), ..Default::default() }).await
    }

    /// Lists every repository that `filter` selects. The future is boxed so that it is compiled in
    /// this crate, which is optimised, and not in the caller's.
    pub(crate) fn all_pages(
        &self,
        filter: ListRequest,
    ) -> BoxFuture<'_, Result<RepositoryPage, CodedError>> {
        Box::pin(async move {
            let mut all = RepositoryPage { more: true, ..Default::default() };
            while all.more {
                let after = all.repositories.last().map_or("", |last| last.name.as_str());
                let request =
                    ListRequest { limit: PAGE, after: after.to_owned(), ..filter.clone() };
                let page = self.repository_page(request).await?;
                all.more = page.more;
                all.repositories.extend(page.repositories);
                all.missing.extend(page.missing);
            }
            Ok(all)
        })
    }

    /// Returns up to `limit` repositories whose lower-case name contains `part`: by rank, and then
    /// shortest name first.
    pub async fn best_repositories(
        &self,
        part: &str,
        limit: u32,
    ) -> Result<Vec<Repository>, CodedError> {
        let name_contains = Some(part.to_owned());
        let request = ListRequest { name_contains, limit, ..Default::default() };
        let (lists, _) = self.list_everywhere(request).await?;
        // A node of an older release returns the first page of all its repositories.
        let mut found: Vec<Repository> = if lists.iter().any(|list| list.more) {
            self.all_repositories().await?.repositories
        } else {
            lists.into_iter().flat_map(|list| list.repositories).collect()
        };
        found.retain(|repo| repo.name.to_lowercase().contains(part));
        found.sort_by(|a, b| a.name.cmp(&b.name));
        found.dedup_by(|a, b| a.name == b.name);
        found.sort_by_key(|repo| (Reverse(repo.rank), repo.name.len()));
        found.truncate(limit as usize);
        Ok(found)
    }

    /// Returns false if no searched repository has an unindexed branch that `query` selects.
    pub(crate) async fn may_have_unindexed_branch(&self, query: &str) -> bool {
        let unindexed_branches_query = query.to_owned();
        let request = ListRequest { unindexed_branches_query, limit: 1, ..Default::default() };
        let Ok((lists, _)) = self.list_everywhere(request).await else { return true };
        lists.iter().any(|list| !list.repositories.is_empty())
    }

    /// Returns true if each `branch:` filter is known to match an indexed branch of a searched
    /// repository. This reads one record per shard, so false only means that more records are needed.
    pub(crate) async fn confirms_indexed_branches(&self, search: &ResolvedSearch) -> bool {
        let request = ListRequest {
            selecting_query: search.text.to_string(),
            with_indexed_branch: true,
            limit: 1,
            ..Default::default()
        };
        let Ok((lists, _)) = self.list_everywhere(request).await else { return false };
        let found = lists.iter().flat_map(|list| &list.repositories);
        let searched = found.filter(|repo| search.query.expr.may_match_repository(&repo.name));
        branch_filters(&search.query).into_iter().all(|filter| {
            searched.clone().any(|repo| {
                repo.branches
                    .iter()
                    .any(|branch| matches_branch(filter, &branch.name, &repo.default_branch))
            })
        })
    }

    /// Returns the record of one repository, or `None` if it is not in the index.
    pub async fn repository(&self, repo: &RepoName) -> Result<Option<Repository>, CodedError> {
        let home = Router::new(self.sharding().partitions).home_of_repo(repo);
        let request =
            ListRequest { repo: repo.as_str().to_owned(), limit: 1, ..Default::default() };
        let list = self.list_shard(home, &request).await;
        let list =
            list.inspect_err(|fault| self.record([shard_gap(home.0, fault.code, &fault.message)]))?;
        Ok(list.repositories.into_iter().next())
    }

    /// Returns the record of a repository, or the reason why the index does not have it.
    pub async fn require_repository(&self, repo: &RepoName) -> Result<Repository, CodedError> {
        if let Some(found) = self.repository(repo).await? {
            return Ok(found);
        }
        IndexState::new(self).require_imported(repo.as_str()).await?;
        Err(unknown_repository(repo))
    }

    /// Lists up to `limit` skipped files of `repo` whose paths sort after `after`.
    pub async fn skipped(
        &self,
        repo: &RepoName,
        after: &str,
        limit: u32,
    ) -> Result<SkippedPage, CodedError> {
        let request = ListRequest {
            repo: repo.as_str().to_owned(),
            skipped: true,
            limit,
            after: after.to_owned(),
            ..Default::default()
        };
        let (lists, missing) = self.list_everywhere(request).await?;
        IndexState::new(self).record_imports(|name| name == repo.as_str()).await;
        Ok(SkippedPage { missing, ..SkippedPage::of(lists, limit as usize) })
    }

    /// Reads one file. An empty `branch` selects the default branch, or the file's only version.
    ///
    /// Queries every shard, because the repository's distribution across shards may have just
    /// changed. The lookup is by key, and cheap.
    pub async fn file(
        &self,
        repo: &RepoName,
        path: &str,
        branch: &str,
        request_id: &str,
    ) -> Result<FoundFile, CodedError> {
        let request = FileRequest {
            repo: repo.as_str().to_owned(),
            path: path.to_owned(),
            branch: branch.to_owned(),
            request_id: request_id.to_owned(),
            ..Default::default()
        };
        let any_version = VersionToken::new(self.sharding().generation);
        match self.find_file(request, &any_version, Instant::now() + LISTING_TIMEOUT).await {
            Ok(Some(file)) => Ok(file),
            Ok(None) => Err(self.why_not_found(repo, path).await?),
            Err((_, fault)) => Err(fault),
        }
    }

    /// Requests a file from every shard. Fails if no shard has it and one did not respond.
    pub async fn find_file(
        &self,
        request: FileRequest,
        wait_for: &VersionToken,
        deadline: Instant,
    ) -> Result<Option<FoundFile>, (ShardId, CodedError)> {
        let mut asked: FuturesUnordered<_> = (0..self.sharding().shards)
            .map(|shard| {
                let min_position =
                    wait_for.positions.get(&ShardId(shard)).map_or(0, |position| position.0);
                let request = FileRequest { shard, min_position, ..request.clone() };
                async move { (ShardId(shard), self.file_of_shard(request, deadline).await) }
            })
            .collect();
        let mut unanswered = None;
        while let Some((shard, answer)) = asked.next().await {
            match answer {
                Ok(mut file) if file.found => {
                    file.answer.iter_mut().for_each(|answer| self.conceal(answer));
                    self.record(file.answer.iter().filter_map(|answer| answer.stale.clone()));
                    return Ok(Some(file));
                }
                Ok(_) => {}
                Err(fault) => unanswered = Some((shard, fault)),
            }
        }
        self.record(
            unanswered.iter().map(|(shard, fault)| shard_gap(shard.0, fault.code, &fault.message)),
        );
        unanswered.map_or(Ok(None), Err)
    }

    /// Returns the error for a file that no shard has.
    pub async fn why_not_found(
        &self,
        repo: &RepoName,
        path: &str,
    ) -> Result<CodedError, CodedError> {
        IndexState::new(self).require_imported(repo.as_str()).await?;
        Ok(match self.repository(repo).await? {
            None => unknown_repository(repo),
            Some(_) => {
                let message = format!("`{repo}` has no file `{path}` on that branch");
                CodedError::new(Code::UnknownFile, message).in_field("path")
            }
        })
    }

    async fn file_of_shard(
        &self,
        request: FileRequest,
        deadline: Instant,
    ) -> Result<FileResponse, CodedError> {
        self.ask(ShardId(request.shard), deadline, |leaves, peer| {
            let request = request.clone();
            Box::pin(async move { leaves.file(&peer, request, deadline).await })
        })
        .await
    }

    async fn list_shard(
        &self,
        shard: ShardId,
        request: &ListRequest,
    ) -> Result<ListResponse, CodedError> {
        let deadline = Instant::now() + LISTING_TIMEOUT;
        self.ask(shard, deadline, |leaves, peer| {
            let request = ListRequest { shard: shard.0, ..request.clone() };
            Box::pin(async move { leaves.list(&peer, request, deadline).await })
        })
        .await
    }

    /// Collects the lists from all shards, and reports which shards are missing. Fails if no shard
    /// responds.
    pub(crate) async fn list_everywhere(
        &self,
        request: ListRequest,
    ) -> Result<(Vec<ListResponse>, Vec<Missing>), CodedError> {
        let request = &request;
        let calls = (0..self.sharding().shards).map(ShardId);
        let mut asked: FuturesUnordered<_> = calls
            .map(|shard| async move { (shard, self.list_shard(shard, request).await) })
            .collect();
        let (mut lists, mut missing, mut last) = (Vec::new(), Vec::new(), None);
        while let Some((shard, answer)) = asked.next().await {
            match answer {
                Ok(list) => {
                    missing.extend(list.answer.as_ref().and_then(|answer| answer.stale.clone()));
                    lists.push(list);
                }
                Err(fault) => {
                    missing.push(shard_gap(shard.0, fault.code, &fault.message));
                    last = Some(fault);
                }
            }
        }
        self.record(missing.iter().cloned());
        match last {
            Some(fault) if lists.is_empty() => Err(fault),
            _ => Ok((lists, missing)),
        }
    }
}

/// Returns the error for a repository that does not exist.
pub fn unknown_repository(repo: &RepoName) -> CodedError {
    CodedError::new(Code::UnknownRepository, format!("repository `{repo}` not found"))
        .in_field("repo")
        .hint("GET /api/v1/repos lists the available repositories")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(paths: &[&str], more: bool) -> ListResponse {
        let file = |path: &&str| SkippedFile { path: (*path).into(), ..Default::default() };
        ListResponse { skipped: paths.iter().map(file).collect(), more, ..Default::default() }
    }

    #[track_caller]
    fn check(lists: &[(&[&str], bool)], limit: usize, expected: &[&str], more: bool) {
        let lists = lists.iter().map(|(paths, more)| list(paths, *more)).collect();
        let page = SkippedPage::of(lists, limit);
        let paths: Vec<_> = page.skipped.iter().map(|file| file.path.as_str()).collect();
        assert_eq!((paths.as_slice(), page.more), (expected, more));
    }

    #[test]
    fn pages_lose_nothing_between_shards_and_versions() {
        check(&[(&["b"], false), (&["a", "c"], false)], 3, &["a", "b", "c"], false);
        check(&[(&["b"], false), (&["a", "c"], false)], 2, &["a", "b"], true);
        check(&[(&["a"], true), (&["z"], false)], 5, &["a"], true);
        check(&[(&["a", "b", "b"], false)], 2, &["a"], true);
        check(&[(&["b", "b", "b", "c"], false)], 2, &["b", "b", "b"], true);
    }
}
