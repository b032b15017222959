//! Searches the files of a commit that differ from an indexed branch. The query node searches the
//! index for all other files.

use super::{
    PAGE_TIME, Reader, lacks, reachable,
    search::{Match, ParsedSearch, Searcher},
};
use ax_git::tree_diff::key_path;
use ax_history::Entry;
use ax_model::CodedError;
use ax_proto::search::{Branch, BranchScope, FileMatch, Group, HistoryResponse, Scan, Span};
use gix::{ObjectId, bstr::BString};
use prost::Message as _;
use std::{collections::BTreeMap, time::Instant};

/// Number of branches that are compared with the commit, in addition to the first indexed branch.
const NEAREST_BRANCHES: usize = 2;
/// If the differing paths take more than this, all files are scanned, and the index is not used.
const MAX_PATH_BYTES: usize = 4 << 20;
/// A page ends with the file that reaches this size.
const PAGE_BYTES: usize = 2 << 20;
/// Maximum number of reasons for unsearched files on a page.
const MAX_GAPS: usize = 3;

/// The paths at which a commit differs from a branch, with the commit's file if it has one.
#[derive(Default)]
struct Differences {
    files: BTreeMap<BString, Option<Entry>>,
    /// The submodules that differ, and whether the commit has them.
    submodules: BTreeMap<BString, bool>,
}

/// The position of a page. It is written as `DONE.NEWEST`.
#[derive(Default, Clone, Copy)]
struct Cursor {
    /// The number of differing paths on earlier pages.
    done: usize,
    /// The branch's commit in git when the scan began, so that a push cannot shift later pages.
    newest: Option<ObjectId>,
}

/// An indexed branch to compare with.
struct Base<'r> {
    branch: &'r Branch,
    /// The branch's commit in git, if it is not the indexed one.
    newest: Option<ObjectId>,
}

impl Reader<'_> {
    pub(super) fn scan(&self) -> Result<HistoryResponse, CodedError> {
        let (commit, parsed) = (self.commit(&self.request.commit)?, self.parsed_search()?);
        if parsed.query.shape.history.is_some() {
            return self.ancestry(parsed.repository, commit);
        }
        let (cursor, mut searcher) = (self.cursor()?, Searcher::new(self, &parsed, commit)?);
        let (base, differences) = self.choose_base(&parsed, &searcher, commit, cursor)?;
        let committed_at_ms = self.graph.time(commit)?.saturating_mul(1000);
        let start = cursor.unwrap_or_default().done;
        let (mut scan, done) = self.search_page(&parsed, &mut searcher, &differences, start);
        scan.files.iter_mut().for_each(|file| file.committed_at_ms = committed_at_ms);
        let newest = base.as_ref().and_then(|base| base.newest).map(|id| id.to_string());
        if cursor.is_none() {
            scan.gaps.extend(differences.submodule_gap(&searcher));
            scan.scope = base.map(|base| BranchScope {
                repo: self.request.repo.clone(),
                branch: base.branch.name.clone(),
                changed_paths: differences.paths(),
                ..Default::default()
            });
        }
        let next = (done < differences.files.len())
            .then(|| format!("{done}.{}", newest.unwrap_or_default()));
        Ok(HistoryResponse {
            scan: Some(scan),
            next: next.unwrap_or_default(),
            ..Default::default()
        })
    }

    /// Returns `None` for the first page.
    fn cursor(&self) -> Result<Option<Cursor>, CodedError> {
        let Some((done, newest)) = self.request.after.split_once('.') else { return Ok(None) };
        let done = done.parse().map_err(|_| lacks("the cursor is invalid"))?;
        Ok(Some(Cursor { done, newest: self.object_id(newest) }))
    }

    /// Returns the indexed branch with the fewest differences, or all files if no branch will do.
    fn choose_base<'r>(
        &self,
        parsed: &ParsedSearch<'r>,
        searcher: &Searcher<'_>,
        commit: ObjectId,
        cursor: Option<Cursor>,
    ) -> Result<(Option<Base<'r>>, Differences), CodedError> {
        let mut best: Option<(Base<'r>, Differences)> = None;
        for (branch, indexed) in self.candidates(parsed, commit, cursor.is_some())? {
            // The index lacks the files that the branch's own ignore file excludes.
            let allowed = searcher.selection.ignore_file_ids();
            let of_branch = self.selection(parsed.repository, indexed)?;
            if !of_branch.ignore_file_ids().iter().all(|id| allowed.contains(id)) {
                continue;
            }
            // The files of a push become searchable before the branch's new commit is recorded.
            let in_git =
                || reachable::ref_commit(self.repo, &format!("refs/heads/{}", branch.name));
            let newest =
                cursor.map_or_else(in_git, |cursor| cursor.newest).filter(|id| *id != indexed);
            let mut found = Differences::default();
            for base in [indexed].into_iter().chain(newest) {
                self.add_differences(Some(base), commit, &mut found)?;
            }
            if best.as_ref().is_none_or(|(_, best)| found.files.len() < best.files.len()) {
                best = Some((Base { branch, newest }, found));
            }
        }
        if let Some((base, found)) = best
            && found.files.keys().map(|path| path.len()).sum::<usize>() <= MAX_PATH_BYTES
        {
            return Ok((Some(base), found));
        }
        if cursor.is_some() && !parsed.request.branch.is_empty() {
            return Err(lacks("the repository changed during the search; search again"));
        }
        let mut all = Differences::default();
        self.add_differences(None, commit, &mut all)?;
        Ok((None, all))
    }

    /// Lists the branches to try, with their indexed commits. Comparing trees takes time, so these are
    /// only the first branch and those with the nearest commit times.
    fn candidates<'r>(
        &self,
        parsed: &ParsedSearch<'r>,
        commit: ObjectId,
        is_later_page: bool,
    ) -> Result<Vec<(&'r Branch, ObjectId)>, CodedError> {
        let (time, mut all) = (self.graph.time(commit)?, Vec::new());
        for branch in &parsed.repository.branches {
            // The indexed commit is missing if the repository was rewritten and pruned.
            if (!is_later_page || branch.name == parsed.request.branch)
                && let Some(id) = self.object_id(&branch.commit)
                && let Ok(branch_time) = self.graph.time(id)
            {
                all.push((branch, id, branch_time.abs_diff(time)));
            }
        }
        if let Some(others) = all.get_mut(1..) {
            others.sort_by_key(|(_, id, distance)| (*id != commit, *distance));
        }
        Ok(all.into_iter().take(1 + NEAREST_BRANCHES).map(|(branch, id, _)| (branch, id)).collect())
    }

    fn add_differences(
        &self,
        base: Option<ObjectId>,
        commit: ObjectId,
        found: &mut Differences,
    ) -> Result<(), CodedError> {
        let base = base.map(|base| self.graph.root_tree(base)).transpose()?;
        let changes = ax_history::compare_trees(&self.graph, base, self.graph.root_tree(commit)?)?;
        for change in changes {
            let path = BString::from(change.path());
            let is_submodule =
                |side: &Option<Entry>| side.as_ref().is_some_and(|entry| entry.mode.is_commit());
            if is_submodule(&change.old) || is_submodule(&change.new) {
                *found.submodules.entry(path.clone()).or_default() |= is_submodule(&change.new);
            }
            // A change of type is listed twice, as a deletion and as an addition.
            let file = found.files.entry(path).or_default();
            *file = change.new.filter(|new| !new.mode.is_commit()).or(file.take());
        }
        Ok(())
    }

    /// Searches one page of files, after the first `done` paths. Also returns the number of paths so far.
    fn search_page(
        &self,
        parsed: &ParsedSearch<'_>,
        searcher: &mut Searcher<'_>,
        differences: &Differences,
        mut done: usize,
    ) -> (Scan, usize) {
        let until = Instant::now() + PAGE_TIME;
        let options = parsed.request.options.unwrap_or_default();
        let max_files = if options.all { u64::MAX } else { options.limit.into() };
        let mut page = Page::default();
        for file in differences.files.values().skip(done) {
            if page.num_files >= max_files
                || page.num_bytes >= PAGE_BYTES
                || Instant::now() >= until
            {
                break;
            }
            if let Some(file) = file {
                let found = searcher.search(file);
                if self.graph.check_deadline().is_err() {
                    break;
                }
                match found {
                    Ok(Some(found)) => page.add(found, file.id, parsed),
                    Err(error) if page.scan.gaps.len() < MAX_GAPS => {
                        page.scan.gaps.push(error.message)
                    }
                    Ok(None) | Err(_) => {}
                }
            }
            done += 1;
        }
        let scan = Scan {
            languages: page.languages.into_values().collect(),
            num_candidates: searcher.num_read,
            num_bytes_verified: searcher.num_bytes_read,
            ..page.scan
        };
        (scan, done)
    }
}

impl Differences {
    /// Reports the submodules whose commits are not the indexed ones. They have their own objects.
    fn submodule_gap(&self, searcher: &Searcher<'_>) -> Option<String> {
        let mut paths = self.submodules.iter().filter(|(path, is_present)| {
            **is_present
                && searcher.selection.has_file(path)
                && searcher.selection.has_directory(path)
        });
        let first = key_path(paths.next()?.0.as_ref());
        let others = match paths.count() {
            0 => String::new(),
            number => format!(" and {number} more"),
        };
        Some(format!("the submodule `{first}`{others} cannot be searched at this revision"))
    }

    /// Returns the paths that the index search must leave out.
    fn paths(&self) -> Vec<String> {
        let files = self.files.keys().map(|path| key_path(path.as_ref()));
        files.chain(self.submodules.keys().map(|path| key_path(path.as_ref()) + "/")).collect()
    }
}

/// The matches of one page.
#[derive(Default)]
struct Page {
    scan: Scan,
    languages: BTreeMap<&'static str, Group>,
    num_files: u64,
    /// The encoded size of the files.
    num_bytes: usize,
}

impl Page {
    fn add(
        &mut self,
        Match { path, num_bytes, hit }: Match,
        blob: ObjectId,
        parsed: &ParsedSearch<'_>,
    ) {
        let new = || Group { name: hit.language.to_owned(), ..Group::default() };
        let group = self.languages.entry(hit.language).or_insert_with(new);
        group.num_files += 1;
        group.num_lines += hit.num_matched_lines;
        self.num_files += 1;
        if parsed.is_count() {
            return;
        }
        let spans = hit.path_ranges.iter().map(|&(start, end)| Span { start, end });
        let file = FileMatch {
            repo: parsed.repository.name.clone(),
            path,
            language: hit.language.to_owned(),
            blob: blob.to_string(),
            num_matched_lines: hit.num_matched_lines,
            num_bytes,
            path_ranges: spans.collect(),
            packed_lines: (!hit.lines.is_empty()).then(|| hit.lines.into_packed()),
            ..FileMatch::default()
        };
        self.num_bytes += file.encoded_len();
        self.scan.files.push(file);
    }
}
