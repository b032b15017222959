//! Remembers how many steps of a tutorial the user has completed.

use crate::page::Tutorial;
use serde::{Deserialize, Serialize};
use std::{
    fs,
    hash::{DefaultHasher, Hash as _, Hasher as _},
    io,
    path::PathBuf,
};

/// The progress file of one tutorial.
#[derive(Debug)]
pub struct Progress {
    /// `None` if the user has no home directory.
    path: Option<PathBuf>,
    fingerprint: u64,
}

#[derive(Serialize, Deserialize)]
struct Record {
    /// A hash of the steps. The progress does not apply to a tutorial whose steps have changed.
    fingerprint: u64,
    num_steps_done: usize,
}

impl Progress {
    /// Locates the file, which need not exist.
    pub fn new(tutorial: &Tutorial) -> Self {
        let mut hasher = DefaultHasher::new();
        tutorial.steps.iter().for_each(|step| step.action.hash(&mut hasher));
        let file = format!("automatosx/tutorials/{}.json", tutorial.name);
        Self { path: state_directory().map(|state| state.join(file)), fingerprint: hasher.finish() }
    }

    /// Returns the number of completed steps, or 0 if the file is missing, damaged or outdated.
    pub fn load(&self) -> usize {
        let bytes = self.path.as_ref().and_then(|path| fs::read(path).ok()).unwrap_or_default();
        match serde_json::from_slice::<Record>(&bytes) {
            Ok(record) if record.fingerprint == self.fingerprint => record.num_steps_done,
            _ => 0,
        }
    }

    /// Saves the number of completed steps.
    pub fn save(&self, num_steps_done: usize) -> io::Result<()> {
        let path = self.path.as_ref().ok_or_else(|| io::Error::other("no home directory"))?;
        if let Some(directory) = path.parent() {
            fs::create_dir_all(directory)?;
        }
        let record = Record { fingerprint: self.fingerprint, num_steps_done };
        fs::write(path, serde_json::to_vec(&record)?)
    }
}

fn state_directory() -> Option<PathBuf> {
    let given = std::env::var_os("XDG_STATE_HOME").map(PathBuf::from);
    let given = given.filter(|path| path.is_absolute());
    given.or_else(|| Some(std::env::home_dir()?.join(".local/state")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_is_dropped_when_the_steps_change() {
        let directory = tempfile::tempdir().unwrap();
        let path = Some(directory.path().join("state/name.json"));
        let progress = Progress { path: path.clone(), fingerprint: 1 };
        assert_eq!(progress.load(), 0);
        progress.save(3).unwrap();
        assert_eq!(progress.load(), 3);
        assert_eq!(Progress { path, fingerprint: 2 }.load(), 0);
    }
}
