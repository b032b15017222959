//! Reads the list of a commit's files, which precedes the index in an upload. A SCIP index does not
//! say which content it describes, so this list supplies the blob of each path.
//!
//! ```text
//! upload  := entry* NUL index
//! entry   := mode SP type SP blob TAB path NUL     as `git ls-tree -r -z` prints it
//! ```

use crate::too_large;
use ax_model::{Code, CodedError};
use std::collections::{BTreeSet, HashMap};

/// Maximum size of the list, which is enough for about 300,000 files.
pub const MAX_LISTING_BYTES: usize = 32 << 20;
/// Maximum length of an upload's root folder.
const MAX_ROOT_BYTES: usize = 1024;

/// Converts a root folder to its stored form, which has no leading or trailing slash.
pub fn normalize_root(root: &str) -> Result<String, CodedError> {
    let is_valid = root.len() <= MAX_ROOT_BYTES && !root.contains(char::is_control);
    join("", root).filter(|_| is_valid).ok_or_else(|| {
        CodedError::new(Code::BadRequest, "`root` is not a folder within the repository")
            .in_field("root")
            .hint("use a path from the top of the repository, such as services/web")
    })
}

/// Resolves `path` relative to the folder `root`. Returns `None` if it leaves the repository.
pub(crate) fn join(root: &str, path: &str) -> Option<String> {
    let mut parts = Vec::new();
    for part in root.split('/').chain(path.split(['/', '\\'])) {
        match part {
            "" | "." => {}
            ".." => _ = parts.pop()?,
            part => parts.push(part),
        }
    }
    Some(parts.join("/"))
}

/// The files of a commit.
#[derive(Default)]
pub(crate) struct Listing {
    /// Blobs that were purged, and must not be stored again.
    withheld: BTreeSet<String>,
    blobs: HashMap<String, String>,
    /// The incomplete last entry.
    entry: Vec<u8>,
    num_bytes: usize,
    pub is_complete: bool,
}

impl Listing {
    pub fn without(withheld: BTreeSet<String>) -> Self {
        Self { withheld, ..Self::default() }
    }

    /// Reads entries until the list ends, and returns the bytes that follow it.
    pub fn read<'a>(&mut self, mut bytes: &'a [u8]) -> Result<&'a [u8], CodedError> {
        while !self.is_complete
            && let Some((&byte, rest)) = bytes.split_first()
        {
            (bytes, self.num_bytes) = (rest, self.num_bytes + 1);
            match byte {
                _ if self.num_bytes > MAX_LISTING_BYTES => {
                    let limit = MAX_LISTING_BYTES >> 20;
                    return Err(too_large(format!("the list of files is larger than {limit} MiB")));
                }
                0 if self.entry.is_empty() => self.is_complete = true,
                0 => self.add_entry()?,
                _ if self.entry.is_empty() && !byte.is_ascii_digit() => return Err(invalid()),
                _ => self.entry.push(byte),
            }
        }
        Ok(bytes)
    }

    /// Returns the blob at `path`, but only once, so that a repeated document is skipped.
    pub fn take(&mut self, path: &str) -> Option<String> {
        self.blobs.remove(path)
    }

    fn add_entry(&mut self) -> Result<(), CodedError> {
        let entry = std::mem::take(&mut self.entry);
        let entry = String::from_utf8_lossy(&entry);
        let (fields, path) = entry.split_once('\t').ok_or_else(invalid)?;
        let fields: Vec<_> = fields.splitn(3, ' ').collect();
        let [mode, _, blob] = fields[..] else { return Err(invalid()) };
        if !matches!(blob.len(), 40 | 64) || !blob.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Err(invalid());
        }
        let blob = blob.to_ascii_lowercase();
        // Other modes are symbolic links and submodules, whose blobs are not the indexed text.
        if mode.starts_with("100") && !self.withheld.contains(&blob) {
            self.blobs.insert(path.to_owned(), blob);
        }
        Ok(())
    }
}

pub(crate) fn invalid() -> CodedError {
    CodedError::new(
        Code::ScipInvalid,
        "the upload does not start with the list of the commit's files",
    )
    .hint(
        "use `ax scip upload`, or send the output of `git ls-tree -r -z --full-tree COMMIT`, \
             a NUL byte, and then the index",
    )
}
