//! The state of one request: the files and lookups that it has seen, and the limits on its work.

use std::{
    cell::{Cell, RefCell},
    cmp::Reverse,
    hash::Hash,
    rc::Rc,
    sync::Arc,
    time::Instant,
};

use rustc_hash::{FxHashMap, FxHashSet};

use crate::{
    Candidate, FileId, Lookup, ModelCache, are_related,
    lower::Bodies,
    model::ExprId,
    name_match::proximity,
    value::{File, Meaning, Symbol, Value},
};

/// Maximum depth of recursion. It allows a chain of about 30 method calls.
const MAX_DEPTH: u32 = 160;
/// Maximum number of steps for one name.
const MAX_STEPS: u32 = 40_000;
/// Maximum number of files that are parsed to choose among the indexed definitions of one name.
pub(crate) const MAX_CANDIDATE_FILES: usize = 8;

pub(crate) type Memo<K, V> = RefCell<FxHashMap<K, V>>;

/// The state of one request. The modules `eval` and `modules` add its methods for resolution.
pub(crate) struct Session<'a> {
    lookup: &'a dyn Lookup,
    cache: &'a ModelCache,
    deadline: Instant,
    texts: Memo<FileId, Option<Arc<[u8]>>>,
    files: Memo<(FileId, Bodies), Option<Rc<File>>>,
    candidates: Memo<(String, Option<String>), Rc<[Candidate]>>,
    paths: Memo<(String, Option<String>), Rc<[FileId]>>,
    pub meanings: Memo<(usize, ExprId), Meaning>,
    pub values: Memo<(usize, ExprId), Value>,
    /// The scopes and names whose imports are being followed.
    following: RefCell<Vec<(usize, usize, String)>>,
    depth: Cell<u32>,
    steps: Cell<u32>,
    /// How often a limit has cut work short.
    num_cuts: Cell<u64>,
}

impl<'a> Session<'a> {
    pub(crate) fn new(lookup: &'a dyn Lookup, cache: &'a ModelCache, deadline: Instant) -> Self {
        Self {
            lookup,
            cache,
            deadline,
            texts: Memo::default(),
            files: Memo::default(),
            candidates: Memo::default(),
            paths: Memo::default(),
            meanings: Memo::default(),
            values: Memo::default(),
            following: RefCell::default(),
            depth: Cell::new(0),
            steps: Cell::new(0),
            num_cuts: Cell::new(0),
        }
    }

    pub(crate) fn is_late(&self) -> bool {
        Instant::now() >= self.deadline
    }

    /// Runs the work for one name. Returns `None` if the deadline passed, because the result may
    /// then rest on files that were not read.
    pub(crate) fn budgeted<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        if self.is_late() {
            return None;
        }
        self.steps.set(0);
        Some(work()).filter(|_| !self.is_late())
    }

    /// Runs one step of a recursion, unless a limit is reached.
    pub(crate) fn nested<T: Default>(&self, step: impl FnOnce() -> T) -> T {
        let (depth, steps) = (self.depth.get(), self.steps.get());
        if depth >= MAX_DEPTH || steps >= MAX_STEPS || self.is_late() {
            self.num_cuts.set(self.num_cuts.get() + 1);
            return T::default();
        }
        self.steps.set(steps + 1);
        self.depth.set(depth + 1);
        let result = step();
        self.depth.set(depth);
        result
    }

    /// Computes a result once. A computation that depends on itself sees the default value.
    pub(crate) fn memoized<K: Copy + Eq + Hash, V: Clone + Default>(
        &self,
        memo: &Memo<K, V>,
        key: K,
        compute: impl FnOnce() -> V,
    ) -> V {
        if let Some(known) = memo.borrow().get(&key) {
            return known.clone();
        }
        memo.borrow_mut().insert(key, V::default());
        let num_cuts = self.num_cuts.get();
        let result = self.nested(compute);
        if num_cuts == self.num_cuts.get() {
            memo.borrow_mut().insert(key, result.clone());
        } else {
            memo.borrow_mut().remove(&key);
        }
        result
    }

    /// Follows the imports of a name in a scope, unless they lead back to that name.
    pub(crate) fn acyclic(
        &self,
        (file, scope, name): (&File, usize, &str),
        follow: impl FnOnce() -> Meaning,
    ) -> Meaning {
        let key = (file.index, scope, name.to_owned());
        if self.following.borrow().contains(&key) {
            return Meaning::Unknown;
        }
        self.following.borrow_mut().push(key);
        let result = self.nested(follow);
        self.following.borrow_mut().pop();
        result
    }

    /// Calls the index, unless the result is known or the deadline has passed.
    fn fetch<K: Eq + Hash, V: Clone + Default>(
        &self,
        memo: &Memo<K, V>,
        key: K,
        call: impl FnOnce() -> V,
    ) -> V {
        if let Some(known) = memo.borrow().get(&key) {
            return known.clone();
        }
        let result = if self.is_late() { V::default() } else { call() };
        memo.borrow_mut().insert(key, result.clone());
        result
    }

    pub(crate) fn bytes(&self, id: &FileId) -> Option<Arc<[u8]>> {
        self.fetch(&self.texts, id.clone(), || self.lookup.read(id))
    }

    /// Reads a file without parsing it.
    pub(crate) fn text(&self, id: &FileId) -> Option<String> {
        self.bytes(id).map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Reads and parses a file for the definitions that other files can use.
    pub(crate) fn file(&self, id: &FileId) -> Option<Rc<File>> {
        self.file_with(id, Bodies::NONE)
    }

    /// Reads and parses a file, with at least the given bodies of functions.
    pub(crate) fn file_with(&self, id: &FileId, bodies: Bodies) -> Option<Rc<File>> {
        self.fetch(&self.files, (id.clone(), bodies), || {
            let text = self.bytes(id)?;
            let language = ax_syntax::detect(&id.path, &text)?;
            let applied = bodies.of(language, &text);
            if applied != bodies {
                return self.file_with(id, applied);
            }
            let timeout = self.deadline.saturating_duration_since(Instant::now());
            let model = self.cache.model(language, &text, bodies, timeout)?;
            Some(Rc::new(File { index: self.files.borrow().len(), id: id.clone(), model }))
        })
    }

    /// Returns the files whose path ends with `suffix`, nearest to `near` first.
    pub(crate) fn paths(&self, suffix: &str, repo: Option<&str>, near: &FileId) -> Vec<FileId> {
        let key = (suffix.to_owned(), repo.map(str::to_owned));
        let mut found =
            self.fetch(&self.paths, key, || self.lookup.files(suffix, repo).into()).to_vec();
        found.sort_by_cached_key(|file| Reverse(proximity(near, file)));
        found
    }

    /// Returns the nearest file with this name in a directory above `from`.
    pub(crate) fn above(&self, from: &FileId, name: &str) -> Option<FileId> {
        let found = self.paths(name, Some(&from.repo), from);
        let enclosing = found.into_iter().filter(|file| from.is_below(&file.sibling("")));
        enclosing.max_by_key(|file| file.path.len())
    }

    /// Returns the indexed definitions of a name that code in `from` could use, nearest first.
    pub(crate) fn candidates(
        &self,
        name: &str,
        repo: Option<&str>,
        near: &FileId,
        from: &File,
    ) -> Vec<Candidate> {
        let key = (name.to_owned(), repo.map(str::to_owned));
        // A long list may have been cut, and then it depends on the directory.
        let is_long = self.candidates.borrow().get(&key).is_some_and(|found| found.len() >= 100);
        let key = if is_long { (format!("{name}/{}", near.directory()), key.1) } else { key };
        let found =
            self.fetch(&self.candidates, key, || self.lookup.definitions(name, repo, near).into());
        let related = found.iter().filter(|found| are_related(from.language.name, &found.language));
        let mut found: Vec<_> = related.cloned().collect();
        found.sort_by_cached_key(|candidate| Reverse(proximity(near, &candidate.file)));
        found
    }

    /// Parses the first few files with candidates, one at a time.
    pub(crate) fn files_with(
        &self,
        candidates: impl IntoIterator<Item = Candidate>,
    ) -> impl Iterator<Item = Rc<File>> {
        let mut seen = FxHashSet::default();
        let ids = candidates
            .into_iter()
            .map(|found| found.file)
            .filter(move |id| seen.insert(id.clone()));
        ids.take(MAX_CANDIDATE_FILES).filter_map(|id| self.file(&id))
    }
}

/// Returns the definitions with this name in a file, in any scope.
pub(crate) fn named<'f>(file: &'f Rc<File>, name: &str) -> impl Iterator<Item = Symbol> + use<'f> {
    file.model.named(name).iter().map(|id| Symbol::new(file, *id))
}
