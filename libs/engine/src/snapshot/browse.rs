//! Directory listing and fuzzy file search. Both read only the sorted keys, never file contents.

use crate::{Snapshot, Stop, snapshot::LiveSegment};
use ax_model::{DocKey, RepoName};
use ax_query::Matcher;
use nucleo_matcher::{
    Config, Utf32Str,
    pattern::{AtomKind, CaseMatching, Normalization, Pattern},
};
use std::{
    cmp::Reverse,
    collections::{BTreeSet, BinaryHeap},
};
use unicode_normalization::UnicodeNormalization as _;

/// Number of keys to read between deadline checks.
const KEYS_PER_CHECK: u32 = 1024;
/// Scores are multiplied by this factor, so that path length only breaks ties.
const LENGTHS: u32 = 1024;

/// A request to list a directory.
#[derive(Debug, Clone, Copy)]
pub struct FolderQuery<'q> {
    /// The repository name.
    pub repo: &'q RepoName,
    /// The branch name; empty for the default branch.
    pub branch: &'q str,
    /// The directory path, with a trailing slash; empty for the root.
    pub folder: &'q str,
    /// If set, recursively lists the files whose path matches, relative to either the directory or
    /// the root. Otherwise, lists the files and subdirectories directly inside the directory.
    pub below: Option<&'q Matcher>,
    /// Lists only paths that sort after this path.
    pub after: &'q str,
}

/// A file or directory in the results. The best match sorts first.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct FoundPath {
    /// The fuzzy match score; zero in a directory listing.
    pub score: Reverse<u32>,
    /// The repository name.
    pub repo: String,
    /// The path, with a trailing slash for a directory.
    pub path: String,
}

/// A case-insensitive fuzzy pattern: a path must contain its letters in order. Space-separated
/// groups may match in any order.
#[derive(Debug)]
pub struct Letters {
    pattern: Pattern,
    matcher: nucleo_matcher::Matcher,
    chars: Vec<char>,
}

impl Letters {
    /// Creates a pattern from the user's input.
    pub fn new(typed: &str) -> Self {
        let typed: String = typed.trim().replace('\\', "/").replace('*', "").nfc().collect();
        let typed = typed.trim_start_matches("./").trim_start_matches('/');
        Self {
            pattern: Pattern::new(
                typed,
                CaseMatching::Ignore,
                Normalization::Smart,
                AtomKind::Fuzzy,
            ),
            matcher: nucleo_matcher::Matcher::new(Config::DEFAULT.match_paths()),
            chars: Vec::new(),
        }
    }

    /// Returns the byte ranges of the matched letters in `path`, in ascending order.
    pub fn ranges(&mut self, path: &str) -> Vec<(usize, usize)> {
        let part = if self.fit(base_name(path)).is_some() { base_name(path) } else { path };
        let (start, mut found) = (path.len() - part.len(), Vec::new());
        self.pattern.indices(Utf32Str::new(part, &mut self.chars), &mut self.matcher, &mut found);
        let chars = (0..).zip(part.char_indices()).filter(|(number, _)| found.contains(number));
        chars.map(|(_, (at, c))| (start + at, start + at + c.len_utf8())).collect()
    }

    /// Scores a path. Matches in the file name count double.
    fn score(&mut self, path: &str) -> Option<u32> {
        let composed = (!path.is_ascii()).then(|| path.nfc().collect::<String>());
        let path = composed.as_deref().unwrap_or(path);
        let fit = self.fit(path)? + self.fit(base_name(path)).unwrap_or(0);
        let len = (path.len() + 4 * base_name(path).len()).min(LENGTHS as usize - 1) as u32;
        Some((fit + 1).saturating_mul(LENGTHS) - len)
    }

    fn fit(&mut self, text: &str) -> Option<u32> {
        self.pattern.score(Utf32Str::new(text, &mut self.chars), &mut self.matcher)
    }
}

impl Snapshot {
    /// Returns the first `limit` paths in a directory, in byte order. May be incomplete on timeout.
    pub fn folder(&self, query: &FolderQuery<'_>, limit: usize, stop: &Stop) -> Vec<FoundPath> {
        let paths: BTreeSet<&[u8]> =
            self.parts.iter().flat_map(|part| part.folder(query, limit, stop)).collect();
        let found = |path| FoundPath {
            score: Reverse(0),
            repo: query.repo.to_string(),
            path: String::from_utf8_lossy(path).into_owned(),
        };
        paths.into_iter().take(limit).map(found).collect()
    }

    /// Returns the first `limit` files on a branch whose path is `suffix`, or ends with a slash and
    /// `suffix`. May be incomplete on timeout.
    pub fn paths_ending_with(
        &self,
        suffix: &str,
        repo: Option<&RepoName>,
        branch: &str,
        limit: usize,
        stop: &Stop,
    ) -> Vec<FoundPath> {
        let mut found = BTreeSet::new();
        for part in &self.parts {
            let (keys, mut is_shown) = (&part.segment.keys, part.shown_on(branch));
            let all =
                repo.map_or(0..keys.num(), |repo| keys.with_prefix(&DocKey::repo_prefix(repo)));
            let has_suffix = |key: &u32| {
                let rest = keys.bytes(*key).strip_suffix(suffix.as_bytes());
                matches!(rest, Some([.., b'/' | b'\0']))
            };
            let all = all.take_while(|key| key % KEYS_PER_CHECK > 0 || !stop.is_due());
            let matching = all.filter(has_suffix).filter(|key| is_shown(*key)).take(limit);
            found.extend(
                matching
                    .filter_map(|key| std::str::from_utf8(keys.bytes(key)).ok()?.split_once('\0')),
            );
        }
        let (found, score) = (found.into_iter().take(limit), Reverse(0));
        found
            .map(|(repo, path)| FoundPath { score, repo: repo.into(), path: path.into() })
            .collect()
    }

    /// Returns the `limit` best fuzzy matches among a branch's files. May be incomplete on timeout.
    pub fn find_paths(
        &self,
        mut letters: Letters,
        repo: Option<&RepoName>,
        branch: &str,
        limit: usize,
        stop: &Stop,
    ) -> Vec<FoundPath> {
        let mut best = BinaryHeap::new();
        for part in &self.parts {
            let (keys, mut is_shown) = (&part.segment.keys, part.shown_on(branch));
            let all =
                repo.map_or(0..keys.num(), |repo| keys.with_prefix(&DocKey::repo_prefix(repo)));
            for key in all.take_while(|key| key % KEYS_PER_CHECK > 0 || !stop.is_due()) {
                let names =
                    std::str::from_utf8(keys.bytes(key)).ok().and_then(|it| it.split_once('\0'));
                let Some((repo, path)) = names else { continue };
                let Some(score) = letters.score(path) else { continue };
                let found = (Reverse(score), repo, path);
                if (best.len() < limit || Some(&found) < best.peek()) && is_shown(key) {
                    best.push(found);
                }
                if best.len() > limit {
                    best.pop();
                }
            }
        }
        let best = best.into_sorted_vec().into_iter();
        best.map(|(score, repo, path)| FoundPath { score, repo: repo.into(), path: path.into() })
            .collect()
    }
}

impl LiveSegment {
    fn folder(&self, query: &FolderQuery<'_>, limit: usize, stop: &Stop) -> Vec<&[u8]> {
        let (keys, mut is_shown) = (&self.segment.keys, self.shown_on(query.branch));
        let of_repo = DocKey::repo_prefix(query.repo);
        let seek = |path: &[u8]| keys.seek(&[&of_repo, path].concat(), 0).unwrap_or_else(|at| at);
        let behind = |folder: &[u8]| seek(&[folder, b"\xff"].concat()); // 0xff never occurs in UTF-8
        let (folder, after) = (query.folder.as_bytes(), query.after.as_bytes());
        let (mut key, end, mut found) = (seek(folder.max(after)), behind(folder), Vec::new());
        while key < end && found.len() < limit && (key % KEYS_PER_CHECK > 0 || !stop.is_due()) {
            let mut path = keys.path(key);
            let is_wanted = is_shown(key)
                && query
                    .below
                    .is_none_or(|glob| glob.is_match(path) || glob.is_match(&path[folder.len()..]));
            key += 1;
            if !is_wanted {
                continue;
            }
            if let Some(len) =
                memchr::memchr(b'/', &path[folder.len()..]).filter(|_| query.below.is_none())
            {
                path = &path[..=folder.len() + len];
                key = behind(path);
            }
            found.extend(Some(path).filter(|path| *path > after));
        }
        found
    }

    /// Returns a predicate that checks whether a key has a live document on `branch`.
    fn shown_on<'a>(&'a self, branch: &'a str) -> impl FnMut(u32) -> bool + 'a {
        let mut shows = self.shows(branch);
        move |key| self.segment.keys.docs(key).any(|doc| self.live.has(doc) && shows(doc))
    }
}

fn base_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}
