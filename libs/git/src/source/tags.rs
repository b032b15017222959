//! Selects the tags to index. A tag is indexed like a branch that never moves.
//!
//! Tags are selected by the branch patterns that start with `refs/tags/`. They have a limit of their
//! own, so that a release never displaces a branch.

use super::{BranchTip, Refs, SnapshotOptions, choose, compile_branches, reftable};
use crate::{SourceError, error::explain, tree_diff::key_path};
use ax_common::git::TAG_PREFIX;
use ax_proto::cluster::TagHashes;
use gix::{ObjectId, bstr::ByteSlice, objs::Kind};

/// The hashes are part of every progress report, in which this many take 32 KiB.
const MAX_HASHES: usize = 8192;

/// Checks whether a registration's branch pattern selects tags.
pub fn is_pattern(pattern: &str) -> bool {
    pattern.starts_with(TAG_PREFIX)
}

/// Reads all tags, sorted by name. The IDs are not peeled, and the names have no prefix.
pub(super) fn read(repo: &gix::Repository) -> Result<Vec<(String, ObjectId)>, SourceError> {
    let full_names = if reftable::is_used(repo.common_dir()) {
        reftable::named_targets(repo.git_dir(), TAG_PREFIX).map_err(SourceError::Corrupt)?
    } else {
        let corrupt = |error: gix::Error| SourceError::Corrupt(explain(&error));
        let references = repo.references().map_err(corrupt)?;
        // An unreadable tag is omitted, because it must not stall the branches.
        let tags = references.tags().map_err(corrupt)?.flatten();
        tags.filter_map(|tag| Some((tag.name().as_bstr().to_vec(), tag.try_id()?.detach())))
            .collect()
    };
    let mut tags: Vec<_> = full_names
        .into_iter()
        .filter_map(|(name, id)| {
            Some((key_path(name.strip_prefix(TAG_PREFIX.as_bytes())?.as_bstr()), id))
        })
        .collect();
    tags.sort();
    Ok(tags)
}

/// Returns the names of the tags that match a glob, in order.
pub fn matching(repo: &gix::Repository, glob: &str) -> Result<Vec<String>, SourceError> {
    let glob = compile_branches(&[glob.to_owned()])?;
    Ok(read(repo)?.into_iter().map(|(name, _)| name).filter(|name| glob.is_match(name)).collect())
}

/// Summarises the names of the tags for query nodes.
pub(super) fn hashes(Refs { tags, heads, .. }: &Refs) -> TagHashes {
    if tags.len() > MAX_HASHES {
        return TagHashes { hashes: Vec::new(), is_overflowing: true };
    }
    let mut hashes: Vec<_> = tags.iter().map(|(name, _)| ax_model::tag_hash(name)).collect();
    let ambiguous =
        tags.iter().filter(|(name, _)| heads.binary_search_by(|(head, _)| head.cmp(name)).is_ok());
    hashes.extend(ambiguous.map(|(name, _)| ax_model::tag_hash(&format!("tags/{name}"))));
    hashes.sort_unstable();
    TagHashes { hashes, is_overflowing: false }
}

/// Selects the newest tags that match the tag patterns in `options`. The others are not listed as
/// left out: there can be thousands, and `rev:` still finds them.
pub(super) fn select(
    repo: &gix::Repository,
    refs: &Refs,
    options: &SnapshotOptions<'_>,
) -> Result<Vec<BranchTip>, SourceError> {
    let globs = options.patterns.iter().filter_map(|pattern| pattern.strip_prefix(TAG_PREFIX));
    let globs = compile_branches(&globs.map(str::to_owned).collect::<Vec<_>>())?;
    let mut tips: Vec<BranchTip> = Vec::new();
    for (tag, id) in refs.tags.iter().filter(|(tag, _)| globs.is_match(tag)) {
        let commit = repo.find_object(*id).and_then(|object| object.peel_tags_to_end());
        let commit = commit.ok().filter(|object| object.kind == Kind::Commit);
        if let Some((name, commit)) = unambiguous_name(tag, refs).zip(commit) {
            tips.extend(super::refs::tip(repo, &name, commit.id).ok());
        }
    }
    choose(tips, "", &SnapshotOptions { patterns: &[], ..*options }).map(|chosen| chosen.taken)
}

/// Returns the name under which a tag is indexed. As in git, `tags/` distinguishes it from a branch
/// of the same name.
fn unambiguous_name(tag: &str, refs: &Refs) -> Option<String> {
    let has = |all: &[(String, ObjectId)], name: &str| {
        all.binary_search_by(|(other, _)| other.as_str().cmp(name)).is_ok()
    };
    if !has(&refs.heads, tag) && tag != refs.default_branch {
        return Some(tag.to_owned());
    }
    Some(format!("tags/{tag}")).filter(|name| !has(&refs.heads, name) && !has(&refs.tags, name))
}
