//! Builds one page of a diff. Both versions of a file are filtered before they are compared, so a
//! diff shows no text that the file view would withhold.

use super::{LOG_PAGE, PAGE_TIME, Reader, gone, lacks};
use ax_content::{Shown, Text, Withheld, redacted_additions};
use ax_git::{
    source::head_commit,
    tree_diff::{git_path, key_path},
};
use ax_history::{Change, Entry};
use ax_model::CodedError;
use ax_proto::search::{Commit, Diff, DiffHunk, FileDiff, HistoryResponse, OmissionReason};
use gix::ObjectId;
use std::time::Instant;

/// A page ends with the file that reaches one of these limits. A file is never split.
const PAGE_FILES: usize = 100;
const PAGE_BYTES: usize = 256 << 10;

impl Reader<'_> {
    pub(super) fn diff(&self) -> Result<HistoryResponse, CodedError> {
        let id = self.commit(&self.request.commit)?;
        let (base, newer) = self.base_and_newer_commits(id)?;
        let with_id = |id: &ObjectId| Commit { id: id.to_string(), ..Default::default() };
        let commits = newer.iter().take(LOG_PAGE).map(with_id).collect();
        let path = git_path(self.request.path.trim_matches('/')).ok_or_else(gone)?;
        let changes = ax_history::changes(&self.graph, base, id, &path)?;
        let (files, next) = self.page([base.unwrap_or(id), id], &changes)?;
        let diff = Diff {
            commit: Some(with_id(&id)),
            base: base.map(|id| id.to_string()).unwrap_or_default(),
            num_files: changes.len() as u64,
            files,
            more_commits: newer.len() > LOG_PAGE,
        };
        Ok(HistoryResponse { diff: Some(diff), commits, next, ..Default::default() })
    }

    /// Returns the commit to compare with, and for a comparison, the commits that the base lacks.
    fn base_and_newer_commits(
        &self,
        head: ObjectId,
    ) -> Result<(Option<ObjectId>, Vec<ObjectId>), CodedError> {
        if self.request.base.is_empty() {
            return Ok((self.graph.parents(head)?.first().copied(), Vec::new()));
        }
        let mut base = self.commit(&self.request.base)?;
        let found = ax_history::divergence(&self.graph, base, head)?;
        if self.request.merge_base {
            let reason = if matches!(self.repo.shallow_commits(), Ok(Some(_))) {
                "the revisions have no common ancestor in this shallow clone"
            } else {
                "the revisions have no common ancestor; compare them directly"
            };
            base = found.merge_base.ok_or_else(|| lacks(reason))?;
        }
        Ok((Some(base), found.commits))
    }

    /// Returns the files of the requested page, and the cursor, which is the number of files so far.
    fn page(
        &self,
        commits: [ObjectId; 2],
        changes: &[Change],
    ) -> Result<(Vec<FileDiff>, String), CodedError> {
        let after = &self.request.after;
        let start = if after.is_empty() { Ok(0) } else { after.parse::<usize>() };
        let start =
            start.map_err(|_| lacks("the cursor is invalid; start again at the first page"))?;
        let (began, mut files, mut num_bytes) = (Instant::now(), Vec::new(), 0);
        let default_head = head_commit(self.repo);
        for change in changes.iter().skip(start).take(PAGE_FILES) {
            let is_excluded =
                [&change.old, &change.new].into_iter().zip(commits).any(|(side, commit)| {
                    side.as_ref()
                        .is_some_and(|entry| self.is_excluded(default_head, commit, &entry.path))
                });
            let file = FileDiff { is_excluded, ..self.compare(commits, change) };
            num_bytes += size_of_val(&file.redacted[..]);
            num_bytes += lines(&file).map(String::len).sum::<usize>();
            files.push(file);
            if num_bytes >= PAGE_BYTES
                || began.elapsed() >= PAGE_TIME
                || self.graph.check_deadline().is_err()
            {
                break;
            }
        }
        let end = start + files.len();
        Ok((files, if end < changes.len() { end.to_string() } else { String::new() }))
    }

    fn compare(&self, commits: [ObjectId; 2], change: &Change) -> FileDiff {
        let sides = [change.old.as_ref(), change.new.as_ref()];
        let [old_path, new_path] = sides.map(|side| side.map(path).unwrap_or_default());
        let mode = |entry: &Entry| format!("{:o}", entry.mode.value());
        let [old_mode, new_mode] = sides.map(|side| side.map(mode).unwrap_or_default());
        let mut file = FileDiff { old_path, new_path, old_mode, new_mode, ..Default::default() };
        let [old_id, new_id] = sides.map(|side| side.map(|entry| entry.id));
        if old_id == new_id {
            return file;
        }
        let [old, new] =
            [0, 1].map(|side| sides[side].map(|entry| self.shown(commits[side], entry)));
        file.redacted =
            new.as_ref().map(|new| redacted_additions(old.as_ref(), new)).unwrap_or_default();
        match hunks(old.as_ref(), new.as_ref()) {
            Ok(hunks) => file.hunks = hunks,
            Err((reason, message)) => (file.omission, file.omitted) = (reason.into(), message),
        }
        let count = |sign: char| lines(&file).filter(|line| line.starts_with(sign)).count() as u64;
        FileDiff { num_added: count('+'), num_removed: count('-'), ..file }
    }

    fn shown(&self, commit: ObjectId, entry: &Entry) -> Shown {
        if entry.mode.is_commit() {
            return Ok(Text::for_submodule(entry.id)).into();
        }
        let shown = self.texts.shown(commit, &entry.path, entry.id);
        if matches!(shown.content, Err(Withheld::TooLarge { .. }))
            && let Some(reason) = self.texts.not_text(&entry.path, entry.id)
        {
            return Err(reason).into();
        }
        shown
    }
}

/// The reason why a file has no hunks, and its description.
type Omission = (OmissionReason, String);

fn hunks(old: Option<&Shown>, new: Option<&Shown>) -> Result<Vec<DiffHunk>, Omission> {
    let (after, before) = (new.map(text).transpose()?, old.map(text).transpose()?);
    if before != after {
        return Ok(ax_history::hunks(before.unwrap_or_default(), after.unwrap_or_default()));
    }
    let is_hidden = old.zip(new).is_some_and(|(old, new)| old.hides_difference(new));
    let reason = if is_hidden { OmissionReason::Redacted } else { OmissionReason::SameText };
    Err((reason, "only line endings, the encoding or hidden content changed".into()))
}

fn text(version: &Shown) -> Result<&str, Omission> {
    let text = version.content.as_ref().map_err(|why| (why.omission(), why.to_string()))?;
    let text = str::from_utf8(&text.bytes).ok().filter(|_| !version.is_image);
    text.ok_or_else(|| (OmissionReason::NotText, "the file is an image".into()))
}

fn path(entry: &Entry) -> String {
    key_path(entry.path.as_ref())
}

fn lines(file: &FileDiff) -> impl Iterator<Item = &String> {
    file.hunks.iter().flat_map(|hunk| &hunk.lines)
}
