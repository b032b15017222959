//! Watches files with inotify, so that idle repositories do not need polling.
//!
//! inotify reports each entry that is created, deleted or written in a watched directory, but it is
//! not fully reliable. It misses changes made by other machines on a shared file system, and writes
//! through memory mappings. Its queue can overflow, and the number of watches is limited. A
//! repository is therefore treated as watched only if all of it is watched and it is on a local
//! file system. After an overflow, all repositories are checked, and each is checked periodically
//! in any case by ingest's scheduler. Watches are renewed before each check rather than after it,
//! so that changes in between are reported.
//!
//! The `notify` crate is not used, because it traverses directories on its own threads and hides
//! failures to add a watch.

use nix::{
    errno::Errno,
    sys::{
        inotify::{AddWatchFlags, InitFlags, Inotify, InotifyEvent, WatchDescriptor},
        statfs::{self, FsType},
    },
};
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    io,
    os::fd::{AsFd, AsRawFd, RawFd},
    path::Path,
    sync::Arc,
};
use tokio::io::unix::AsyncFd;

/// Maximum number of watched directories per repository. Larger repositories are polled.
const MAX_PER_REPOSITORY: usize = 16_384;
/// File that contains the per-user watch limit. Half of the watches are left for other programs.
const LIMIT: &str = "/proc/sys/fs/inotify/max_user_watches";
/// Fallback if the limit cannot be read. This is the lowest default that Linux has used.
const DEFAULT_LIMIT: usize = 8192;
/// File systems that only this machine writes to.
const LOCAL: [FsType; 7] = [
    statfs::EXT4_SUPER_MAGIC, // also ext2 and ext3
    statfs::XFS_SUPER_MAGIC,
    statfs::BTRFS_SUPER_MAGIC,
    statfs::F2FS_SUPER_MAGIC,
    statfs::TMPFS_MAGIC,
    statfs::OVERLAYFS_SUPER_MAGIC,
    FsType(0x2fc1_2fc1), // ZFS
];
/// Flag that adds events to an existing watch on the same path, instead of replacing them.
const IN_MASK_ADD: u32 = 0x2000_0000;

/// The changes to watch for at a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Interest {
    /// The path itself being moved or deleted. Symlinks are not followed.
    Itself,
    /// Changes to `HEAD`, `packed-refs` or `config` in a git directory.
    Git,
    /// Changes to branch ref files and directories.
    Refs,
    /// Any change in the directory.
    Files,
}

/// Reports which repositories have changed.
pub struct Watcher {
    system: AsyncFd<System>,
    watches: Mutex<Watches>,
    max_watches: usize,
}

struct System(Inotify);

#[derive(Default)]
struct Watches {
    by_id: HashMap<WatchDescriptor, BTreeMap<Arc<str>, Interest>>,
    by_repo: HashMap<Arc<str>, BTreeSet<WatchDescriptor>>,
    /// Repositories that are fully watched and have had no events since their last renewal.
    watched: HashSet<Arc<str>>,
}

/// An in-progress renewal of one repository's watches.
pub struct Renewal<'a> {
    watcher: &'a Watcher,
    repo: Arc<str>,
    found: BTreeSet<WatchDescriptor>,
    is_whole: bool,
}

impl Watcher {
    /// Creates a watcher, or returns `None` if inotify is unavailable. Must be called within a
    /// Tokio runtime.
    pub fn new() -> Option<Self> {
        let system = System::open().inspect_err(
            |error| tracing::warn!(%error, "cannot watch repositories for changes; falling back to polling"),
        );
        let limit = std::fs::read_to_string(LIMIT).ok().and_then(|text| text.trim().parse().ok());
        let max_watches = limit.unwrap_or(DEFAULT_LIMIT) / 2;
        Some(Self { system: system.ok()?, watches: Mutex::default(), max_watches })
    }

    /// Checks whether the OS reports every change to a repository. It must be fully watched and
    /// have had no events since, because an event may have removed a watch.
    pub fn is_watched(&self, repo: &str) -> bool {
        self.watches.lock().watched.contains(repo)
    }

    /// Watches the paths added by `add_places`. Returns false if any of them cannot be watched.
    pub fn watch(&self, repo: &str, add_places: impl FnOnce(&mut Renewal<'_>)) -> bool {
        let mut renewal = self.renew(repo);
        add_places(&mut renewal);
        renewal.finish()
    }

    /// Starts renewing the watches of a repository.
    pub fn renew(&self, repo: &str) -> Renewal<'_> {
        let repo: Arc<str> = Arc::from(repo);
        self.watches.lock().watched.insert(repo.clone()); // until an event, even mid-renewal
        Renewal { watcher: self, repo, found: BTreeSet::new(), is_whole: true }
    }

    /// Waits until repositories may have changed, and returns their names. Cancel-safe.
    pub async fn changed(&self) -> BTreeSet<Arc<str>> {
        loop {
            let Ok(mut ready) = self.system.readable().await else {
                return std::future::pending().await; // the runtime is shutting down
            };
            let events = ready.try_io(|system| Ok(system.get_ref().0.read_events()?));
            let Ok(Ok(events)) = events else { continue };
            let changed = self.watches.lock().concerned(&events);
            if !changed.is_empty() {
                return changed;
            }
        }
    }

    /// Removes the watches of repositories for which `keep` returns false.
    pub fn retain(&self, keep: impl Fn(&str) -> bool) {
        let mut watches = self.watches.lock();
        let gone: Vec<_> = watches.by_repo.keys().filter(|repo| !keep(repo)).cloned().collect();
        for repo in gone {
            watches.watched.remove(&repo);
            watches.keep_only(&self.system.get_ref().0, &repo, &BTreeSet::new());
        }
    }
}

impl Renewal<'_> {
    /// Watches a path.
    pub fn add(&mut self, path: &Path, interest: Interest) {
        if self.is_whole && !self.try_add(path, interest) {
            self.give_up();
        }
    }

    /// Watches `path` and every directory and symlink that leads to it, because any of them could
    /// be moved, deleted or replaced.
    pub fn watch_ancestors(&mut self, path: &Path) {
        if !self.is_whole {
            return;
        }
        let above = path.ancestors().filter(|above| !above.as_os_str().is_empty());
        above.for_each(|above| self.add(above, Interest::Itself));
        match path.canonicalize() {
            Ok(real) if real != path => {
                real.ancestors().for_each(|above| self.add(above, Interest::Itself));
            }
            Ok(_) => {}
            Err(_) => self.give_up(),
        }
    }

    /// Checks whether every path added so far is watched.
    pub fn is_whole(&self) -> bool {
        self.is_whole
    }

    /// Records that the repository cannot be fully watched.
    pub fn give_up(&mut self) {
        self.is_whole = false;
        self.found.clear();
    }

    /// Removes the watches that were not renewed. Returns true if the OS will report every change.
    pub fn finish(self) -> bool {
        let system = &self.watcher.system.get_ref().0;
        let mut watches = self.watcher.watches.lock();
        watches.keep_only(system, &self.repo, &self.found);
        if !self.is_whole {
            watches.watched.remove(&self.repo);
        }
        self.is_whole
    }

    fn try_add(&mut self, path: &Path, interest: Interest) -> bool {
        if interest != Interest::Itself && !is_local(path) {
            return false;
        }
        let mut watches = self.watcher.watches.lock();
        if watches.by_id.len() >= self.watcher.max_watches || self.found.len() >= MAX_PER_REPOSITORY
        {
            return false;
        }
        // Hold the lock, so that no other thread removes the same watch concurrently.
        match self.watcher.system.get_ref().0.add_watch(path, interest.events()) {
            Ok(id) => {
                let owners = watches.by_id.entry(id).or_default();
                let known = owners.entry(self.repo.clone()).or_insert(interest);
                if *known == Interest::Itself {
                    *known = interest;
                }
                watches.by_repo.entry(self.repo.clone()).or_default().insert(id);
                self.found.insert(id);
                true
            }
            Err(error) => {
                tracing::debug!(repo = %self.repo, path = %path.display(), %error, "cannot watch path");
                false
            }
        }
    }
}

impl Watches {
    /// Returns the repositories affected by the events.
    fn concerned(&mut self, events: &[InotifyEvent]) -> BTreeSet<Arc<str>> {
        let mut changed = BTreeSet::new();
        for event in events {
            if event.mask.contains(AddWatchFlags::IN_Q_OVERFLOW) {
                metrics::counter!("ax_ingest_watch_overflows_total").increment(1);
                changed.extend(self.by_repo.keys().cloned());
            }
            let owners = self.by_id.get(&event.wd).into_iter().flatten();
            let concerned = owners.filter(|(_, interest)| interest.concerns(event));
            changed.extend(concerned.map(|(repo, _)| repo.clone()));
            if event.mask.contains(AddWatchFlags::IN_IGNORED) {
                self.by_id.remove(&event.wd); // the kernel removed the watch
            }
        }
        self.watched.retain(|repo| !changed.contains(repo));
        changed
    }

    fn keep_only(&mut self, system: &Inotify, repo: &Arc<str>, keep: &BTreeSet<WatchDescriptor>) {
        let Some(known) = self.by_repo.remove(repo) else { return };
        for id in known.difference(keep) {
            let Some(owners) = self.by_id.get_mut(id) else { continue };
            owners.remove(repo);
            if owners.is_empty() {
                self.by_id.remove(id);
                let _ = system.rm_watch(*id); // fails if the kernel already removed it
            }
        }
        if !keep.is_empty() {
            self.by_repo.insert(repo.clone(), keep.clone());
        }
    }
}

impl Interest {
    fn events(self) -> AddWatchFlags {
        use AddWatchFlags as On;
        let itself = On::from_bits_retain(IN_MASK_ADD) | On::IN_DELETE_SELF | On::IN_MOVE_SELF;
        let entries = On::IN_CREATE | On::IN_DELETE | On::IN_MOVE | On::IN_CLOSE_WRITE;
        match self {
            // Replacing a symlink lowers its link count, which is reported as an attribute change.
            Self::Itself => itself | On::IN_ATTRIB | On::IN_DONT_FOLLOW,
            Self::Git | Self::Refs => itself | entries,
            Self::Files => itself | entries | On::IN_MODIFY | On::IN_ATTRIB,
        }
    }

    fn concerns(self, event: &InotifyEvent) -> bool {
        let Some(name) = &event.name else {
            return self == Self::Itself || !event.mask.contains(AddWatchFlags::IN_ATTRIB);
        };
        let name = name.as_encoded_bytes();
        match self {
            Self::Itself => false,
            Self::Git => [&b"HEAD"[..], b"packed-refs", b"config"].contains(&name),
            Self::Refs => !name.ends_with(b".lock"), // not a valid branch name
            Self::Files => name != b".git",
        }
    }
}

impl System {
    #[allow(
        deprecated,
        reason = "the replacement is unsafe for every type, and `System` keeps its descriptor open"
    )]
    fn open() -> io::Result<AsyncFd<Self>> {
        let system = Inotify::init(InitFlags::IN_NONBLOCK | InitFlags::IN_CLOEXEC)?;
        AsyncFd::new(Self(system))
    }
}

impl AsRawFd for System {
    fn as_raw_fd(&self) -> RawFd {
        self.0.as_fd().as_raw_fd()
    }
}

fn is_local(path: &Path) -> bool {
    let found = loop {
        match statfs::statfs(path) {
            Err(Errno::EINTR) => {}
            found => break found,
        }
    };
    found.is_ok_and(|found| LOCAL.contains(&found.filesystem_type()))
}

#[cfg(test)]
mod tests;
