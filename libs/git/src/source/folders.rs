//! Detects changes to a git repository without opening it, by checking the files and directories
//! that store its branches. With thousands of idle repositories, opening them would dominate the
//! cost.

use super::reftable;
use crate::watcher::{Interest, Renewal};
use std::{
    fs::Metadata,
    hash::{DefaultHasher, Hash, Hasher},
    io::{self, ErrorKind},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

/// Upper bound on file system timestamp resolution. Two writes in one tick get the same timestamp.
const COARSEST: Duration = Duration::from_secs(3);

/// The git directories of a local repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GitFolders {
    /// The registered path.
    place: PathBuf,
    /// Directory that contains `HEAD`.
    git_dir: PathBuf,
    /// Directory that contains the branches, shared by all worktrees.
    common_dir: PathBuf,
}

impl GitFolders {
    /// Collects the directories of an open repository.
    pub fn new(place: &Path, repo: &gix::Repository) -> Self {
        let (git_dir, common_dir) = (repo.git_dir().to_owned(), repo.common_dir().to_owned());
        Self { place: place.to_owned(), git_dir, common_dir }
    }

    /// Watches the files and directories that store branches. Symlinks are not followed, so a
    /// repository that uses them here cannot be watched.
    pub fn watch(&self, renewal: &mut Renewal<'_>) {
        renewal.watch_ancestors(&self.place);
        for folder in [&self.git_dir, &self.common_dir] {
            renewal.watch_ancestors(folder);
            renewal.add(folder, Interest::Git);
        }
        if reftable::is_used(&self.common_dir) {
            // A linked worktree has its own tables, which contain its `HEAD`.
            for folder in [&self.git_dir, &self.common_dir] {
                renewal.add(&folder.join("reftable"), Interest::Refs);
            }
            return;
        }
        if self.common_dir.join("packed-refs").is_symlink() {
            return renewal.give_up();
        }
        let mut folders = vec![self.heads()];
        folders.extend(self.optional_folders());
        while let Some(folder) = folders.pop().filter(|_| renewal.is_whole()) {
            renewal.add(&folder, Interest::Refs); // watch before reading
            let Ok(entries) = std::fs::read_dir(&folder) else { return renewal.give_up() };
            for entry in entries.flatten() {
                match entry.file_type() {
                    Ok(kind) if kind.is_dir() => folders.push(entry.path()),
                    Ok(kind) if kind.is_file() => {}
                    _ => return renewal.give_up(),
                }
            }
        }
    }

    /// Returns a hash that changes whenever a branch, `HEAD` or the configuration changes. Returns
    /// `None` if one of the files is a symlink, or is so recent that another write could leave its
    /// times unchanged. Blocking.
    pub fn fingerprint(&self) -> Option<u64> {
        let mut files = Files::default();
        files.read(self).ok()?;
        let age = SystemTime::now().duration_since(files.newest?).ok()?;
        (age > COARSEST).then_some(files.sum)
    }

    fn heads(&self) -> PathBuf {
        self.common_dir.join("refs/heads")
    }

    /// Returns the directories of the remote-tracking branches and of the tags, if they exist.
    fn optional_folders(&self) -> impl Iterator<Item = PathBuf> {
        let names = ["refs/remotes", "refs/tags"].into_iter();
        names.map(|name| self.common_dir.join(name)).filter(|path| path.is_dir())
    }
}

/// Accumulates a hash of file times and sizes.
#[derive(Default)]
struct Files {
    /// Sum of the per-file hashes, which is independent of directory listing order.
    sum: u64,
    newest: Option<SystemTime>,
}

impl Files {
    fn read(&mut self, folders: &GitFolders) -> io::Result<()> {
        // Hash only the identity of these directories, because unrelated activity also modifies
        // them.
        for folder in [&folders.place, &folders.place.join(".git"), &folders.common_dir] {
            match std::fs::metadata(folder) {
                Ok(found) if found.is_dir() => self.add(folder, [found.dev(), found.ino()]),
                Ok(_) => self.file(folder)?, // a worktree's `.git` file, which points to its git dir
                Err(error) if error.kind() == ErrorKind::NotFound => {} // a bare repository
                Err(error) => return Err(error),
            }
        }
        self.file(&folders.git_dir.join("HEAD"))?;
        for name in ["packed-refs", "config"] {
            match self.file(&folders.common_dir.join(name)) {
                Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        if reftable::is_used(&folders.common_dir) {
            self.file(&folders.git_dir.join(reftable::TABLES_LIST))?;
            return self.file(&folders.common_dir.join(reftable::TABLES_LIST));
        }
        for folder in folders.optional_folders() {
            self.folder(&folder)?;
        }
        self.folder(&folders.heads())
    }

    fn folder(&mut self, path: &Path) -> io::Result<()> {
        self.file(path)?;
        for entry in std::fs::read_dir(path)? {
            let entry = entry?;
            match entry.file_type()? {
                kind if kind.is_dir() => self.folder(&entry.path())?,
                kind if kind.is_file() => self.file(&entry.path())?,
                _ => return Err(ErrorKind::Unsupported.into()),
            }
        }
        Ok(())
    }

    /// Hashes the metadata that a write changes: the times, the size, and the inode of a replaced
    /// file.
    fn file(&mut self, path: &Path) -> io::Result<()> {
        let found = std::fs::metadata(path)?;
        let (written, changed) = (found.mtime_nsec(), found.ctime_nsec());
        let times = [found.mtime(), written, found.ctime(), changed];
        self.add(path, (found.dev(), found.ino(), found.len(), times));
        self.newest = self.newest.max(Some(changed_at(&found)));
        Ok(())
    }

    fn add(&mut self, path: &Path, seen: impl Hash) {
        let mut hasher = DefaultHasher::new();
        (path, seen).hash(&mut hasher);
        self.sum = self.sum.wrapping_add(hasher.finish());
    }
}

/// Returns a file's status change time (ctime), which users cannot backdate.
fn changed_at(found: &Metadata) -> SystemTime {
    let seconds = u64::try_from(found.ctime()).unwrap_or_default();
    let nanos = u32::try_from(found.ctime_nsec()).unwrap_or_default();
    SystemTime::UNIX_EPOCH + Duration::new(seconds, nanos)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    fn run(folder: &Path, script: &str) {
        let mut shell = Command::new("sh");
        let config = ["user.name=a", "user.email=a@example.org"];
        let script =
            format!("git() {{ command git -c {} -c {} \"$@\"; }}\n{script}", config[0], config[1]);
        let output = shell.args(["-ec", &script]).current_dir(folder).output().unwrap();
        assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
    }

    fn folders(place: &Path) -> GitFolders {
        GitFolders::new(place, &gix::open(place).unwrap())
    }

    /// Whatever its age.
    fn sum(folders: &GitFolders) -> Option<u64> {
        let mut files = Files::default();
        files.read(folders).ok().map(|()| files.sum)
    }

    #[test]
    fn the_fingerprint_changes_with_what_the_branches_show() {
        let place = tempfile::tempdir().unwrap();
        let repo = place.path().join("r");
        run(
            place.path(),
            "git init -q -b main r; cd r; git commit -q --allow-empty -m one; git branch side
             git worktree add -q ../tree side",
        );
        let at = [folders(&repo), folders(&place.path().join("tree"))];
        for (script, moves) in [
            ("git commit -q --allow-empty -m two", true),
            ("git branch deep/er/new", true),
            ("git update-ref refs/heads/deep/er/new HEAD~", true),
            ("git update-ref refs/remotes/origin/main HEAD", true),
            ("git update-ref refs/remotes/origin/main HEAD~", true),
            ("git tag t", true),
            ("git pack-refs --all", true),
            ("git config zoekt.archived 1", true),
            ("git branch -D deep/er/new", true),
            ("git -C ../tree commit -q --allow-empty -m two", true),
            ("echo 1 > a; git add a; git status; git commit-tree -m x HEAD^{tree}", false),
        ] {
            let before = at.each_ref().map(sum);
            run(&repo, script);
            let after = at.each_ref().map(sum);
            assert!(after.iter().all(Option::is_some), "{script}");
            assert_eq!([before[0] != after[0], before[1] != after[1]], [moves; 2], "{script}");
        }
        let before = sum(&at[0]);
        run(place.path(), "mv r other; cp -a other r");
        assert_ne!(sum(&at[0]), before, "another one is in its place");
        run(&repo, "git branch again");
        assert_eq!(
            at[0].fingerprint(),
            None,
            "it may be written again within the same tick of the clock"
        );
        run(&repo, "rm -r .git");
        assert_eq!(sum(&at[0]), None);
    }

    #[test]
    fn what_links_lead_to_is_not_vouched_for() {
        let place = tempfile::tempdir().unwrap();
        run(place.path(), "git init -q -b main; ln -s ../../HEAD .git/refs/heads/link");
        assert_eq!(sum(&folders(place.path())), None);
    }
}
