//! Resolves tags, abbreviated commit IDs, git's suffixes `~N` and `^N`, and dates.

use super::{Reader, gaps, lacks, reachable};
use ax_git::source::tags;
use ax_history::Timeline;
use ax_model::CodedError;
use ax_proto::search::{Branch, Commit, GapKind, HistoryResponse};
use gix::{ObjectId, hash::Prefix, objs::Kind};
use std::collections::HashSet;

/// A commit, or the reason why the repository has none for a revision. That is not an error, because
/// a search of many repositories skips those that lack the revision.
type Found = Result<ObjectId, String>;

impl Reader<'_> {
    pub(super) fn resolve(&self) -> Result<HistoryResponse, CodedError> {
        let revision = &self.request.commit;
        let (name, suffix) = revision.split_at(revision.find(['~', '^']).unwrap_or(revision.len()));
        let mut found = self.named(name)?;
        if let Ok(commit) = found {
            found = self.ancestor(commit, suffix)?;
        }
        if let (Ok(commit), Some(until_ms)) = (&found, self.request.until_ms) {
            found = match Timeline::new(&self.graph, *commit)?.back_to(until_ms) {
                Err(error @ ax_history::HistoryError::Shallow) => Err(error.to_string()), // reported as a gap
                at_time => at_time?.ok_or_else(|| "the history starts after that date".to_owned()),
            };
        }
        Ok(match found {
            Ok(id) => {
                let commit = Commit { id: id.to_string(), ..Default::default() };
                HistoryResponse { commits: vec![commit], ..Default::default() }
            }
            Err(unknown) => {
                self.require_indexed_commits()?;
                HistoryResponse { unknown, ..Default::default() }
            }
        })
    }

    /// Lists the tags that match a glob. A tag of a tree or a blob has no commit, and is left out.
    pub(super) fn tags(&self) -> Result<HistoryResponse, CodedError> {
        self.require_indexed_commits()?;
        let names = tags::matching(self.repo, &self.request.commit)
            .map_err(|error| lacks(&error.to_string()))?;
        let mut gaps = Vec::from_iter(
            self.repo.shallow_commits().ok().flatten().map(|_| gaps::shallow_clone()),
        );
        let with_commit = |name: String| {
            let commit = reachable::tag_commit(self.repo, &name).map_err(|error| {
                gaps.push(gaps::gap(GapKind::Unreadable, error.code, error.message))
            });
            Some(Branch { name, commit: commit.ok()??.to_string() })
        };
        let tags =
            names.into_iter().filter_map(with_commit).take(self.request.limit as usize).collect();
        Ok(HistoryResponse { tags, gaps, ..Default::default() })
    }

    /// A mirror that is older than the index cannot tell that a revision does not exist.
    fn require_indexed_commits(&self) -> Result<(), CodedError> {
        let mut heads = self.request.heads.iter().filter_map(|head| self.object_id(head));
        if heads.all(|id| self.repo.has_object(id)) {
            return Ok(());
        }
        Err(gaps::unavailable("the git repository and the index are at different commits"))
    }

    /// As in git, a full ID takes precedence over a tag, and a tag over an abbreviated ID.
    fn named(&self, name: &str) -> Result<Found, CodedError> {
        if let Some(id) = self.object_id(name) {
            let is_reachable = reachable::has_commits(self.repo, [id].into_iter())?;
            return Ok(is_reachable.then_some(id).ok_or_else(|| reachable::UNKNOWN_COMMIT.into()));
        }
        let spellings =
            [Some(name), name.strip_prefix(ax_common::git::TAG_PREFIX), name.strip_prefix("tags/")];
        let of_tag = |tag| reachable::tag_commit(self.repo, tag).transpose();
        let found = match spellings.into_iter().flatten().find_map(of_tag).transpose()? {
            None => self.expand(name)?,
            tagged => tagged,
        };
        Ok(found.ok_or_else(|| {
            format!(
                "`{name:.200}` is not an indexed branch, a tag or the ID of one of their commits"
            )
        }))
    }

    fn ancestor(&self, mut commit: ObjectId, suffix: &str) -> Result<Found, CodedError> {
        for (sign, digits) in suffix.matches(['~', '^']).zip(suffix.split(['~', '^']).skip(1)) {
            if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
                return Err(lacks("only a number may follow `~` or `^`"));
            }
            // A number that overflows is beyond the start of any history.
            let number = if digits.is_empty() { 1 } else { digits.parse().unwrap_or(usize::MAX) };
            let (steps, parent) =
                if sign == "~" || number == 0 { (number, 0) } else { (1, number - 1) };
            for _ in 0..steps {
                let Some(found) = self.graph.parents(commit)?.get(parent).copied() else {
                    return Ok(Err("the commit has no such parent or ancestor".to_owned()));
                };
                commit = found;
            }
        }
        Ok(Ok(commit))
    }

    /// Finds the commit whose ID starts with `hex`, in the history of the indexed branches or of a tag.
    fn expand(&self, hex: &str) -> Result<Option<ObjectId>, CodedError> {
        let hash = self.repo.object_hash();
        let padded = self.object_id(&format!("{hex:0<width$}", width = hash.len_in_hex()));
        let Some(prefix) = padded.and_then(|id| Prefix::new(&id, hex.len()).ok()) else {
            return Ok(None);
        };
        let mut candidates = HashSet::new();
        self.repo
            .objects
            .lookup_prefix(prefix, Some(&mut candidates))
            .map_err(|_| lacks("cannot read the list of git objects"))?;
        let is_commit = |id: &ObjectId| {
            self.repo.find_header(*id).is_ok_and(|header| header.kind() == Kind::Commit)
        };
        let heads = self.request.heads.iter().filter_map(|head| self.object_id(head));
        let (heads, mut found): (HashSet<_>, _) = (heads.filter(is_commit).collect(), None);
        for id in candidates.into_iter().filter(is_commit) {
            self.graph.check_deadline()?;
            let is_known = reachable::is_in_history(self.repo, heads.clone(), id)?
                || reachable::is_in_history_of_tag(self.repo, id)?;
            if is_known && found.replace(id).is_some() {
                return Err(lacks(&format!(
                    "several commits start with `{hex}`; give more digits"
                )));
            }
        }
        // The heads are the last indexed commits, which a force push may have dropped since.
        let is_reachable = reachable::has_commits(self.repo, found.into_iter())?;
        Ok(found.filter(|_| is_reachable))
    }
}
