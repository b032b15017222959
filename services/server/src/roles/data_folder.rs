//! Checks and identifies the data directory at startup.

use ax_model::{Code, CodedError};
use std::{
    io::{Error, ErrorKind},
    path::Path,
};
use uuid::Uuid;

/// Creates the directory if necessary, and fails with AX-F006 if it is not writable. Without this
/// check, the backends would misreport the problem as a broken store. A full disk is accepted,
/// because space may be available again by the next write.
pub fn ensure_writable(data: &Path) -> Result<(), CodedError> {
    std::fs::create_dir_all(data).map_err(|error| unusable(data, &error))?;
    let probe = data.join(format!(".ax-writable-{}", std::process::id()));
    match std::fs::write(&probe, b"") {
        Ok(()) => std::fs::remove_file(&probe).map_err(|error| unusable(data, &error)),
        Err(error) if error.kind() == ErrorKind::StorageFull => Ok(()),
        Err(error) => Err(unusable(data, &error)),
    }
}

/// Returns the ID of a role's data, which is created at the first start. Placement uses it, so that
/// a process that restarts with its disk is given the shards or mirrors that it already has.
pub fn disk_id(data: &Path, role: &str) -> String {
    let path = data.join(format!("{role}.id"));
    let saved =
        std::fs::read_to_string(&path).ok().and_then(|text| Uuid::parse_str(text.trim()).ok());
    let id = saved.unwrap_or_else(Uuid::new_v4).simple().to_string();
    if saved.is_none()
        && let Err(error) = std::fs::write(&path, &id)
    {
        tracing::warn!(path = %path.display(), %error, "cannot save the disk's ID; a restart will change the placement");
    }
    id
}

fn unusable(data: &Path, error: &Error) -> CodedError {
    let data = data.display();
    let message = match error.kind() {
        ErrorKind::AlreadyExists | ErrorKind::NotADirectory => {
            format!("the data directory `{data}`, or one of its parents, is not a directory")
        }
        _ => format!("the data directory `{data}` is not writable: {error}"),
    };
    CodedError::new(Code::DataFolderUnusable, message)
        .in_field("cluster.data")
        .hint("choose another directory with --data or `cluster.data`, or fix the permissions")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_is_rejected_as_data_directory() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("file");
        std::fs::write(&file, b"x").unwrap();
        for data in [file.clone(), file.join("below")] {
            let fault = ensure_writable(&data).unwrap_err();
            assert_eq!(fault.code, Code::DataFolderUnusable);
            assert!(fault.message.contains("is not a directory"), "{fault}");
        }
    }

    #[test]
    fn unwritable_directory_is_reported() {
        // Not even root can create files there.
        let fault = ensure_writable(Path::new("/proc/ax-data")).unwrap_err();
        assert_eq!(fault.code, Code::DataFolderUnusable);
        assert!(fault.message.contains("/proc/ax-data"), "{fault}");
    }

    #[test]
    fn missing_directory_is_created_empty() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("a/b");
        ensure_writable(&data).unwrap();
        assert_eq!(std::fs::read_dir(&data).unwrap().count(), 0);
    }
}
