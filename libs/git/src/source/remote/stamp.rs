//! A file in a replicated mirror that records how new the mirror is.

use crate::SourceError;
use std::{fs, path::Path};

/// The file contains the version, a space and the repository's name.
const FILE: &str = "ax-version";

/// The version of the refs that a mirror has reached. See `ax.cluster.v1.MirrorCopy`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MirrorStamp {
    /// The repository's name, which the name of the directory does not reveal.
    pub name: String,
    /// The version, or zero before the first fetch.
    pub version: u64,
}

impl MirrorStamp {
    /// Reads the stamp. A missing or unreadable one has no name and version zero. Blocking.
    pub fn read(mirror: &Path) -> Self {
        let text = fs::read_to_string(mirror.join(FILE)).unwrap_or_default();
        let (version, name) = text.split_once(' ').unwrap_or_default();
        Self { name: name.to_owned(), version: version.parse().unwrap_or_default() }
    }

    /// Replaces the stamp atomically, if it differs. Blocking.
    pub fn write(&self, mirror: &Path) -> Result<(), SourceError> {
        if Self::read(mirror) == *self {
            return Ok(());
        }
        let temporary = mirror.join(".tmp-version");
        fs::write(&temporary, format!("{} {}", self.version, self.name))
            .and_then(|()| fs::rename(&temporary, mirror.join(FILE)))
            .map_err(|error| SourceError::Disk(format!("{}: {error}", mirror.display())))
    }
}
