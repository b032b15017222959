//! Reads the files that users name on the command line.

use ax_model::{Code, CodedError};
use std::path::Path;

/// Reads a text file, accepting byte order marks, UTF-16 and CRLF. Fails with AX-F003 if the file
/// cannot be read.
pub fn read_text(path: &Path) -> Result<String, CodedError> {
    let unreadable = |reason: String| {
        let fault =
            CodedError::new(Code::ConfigUnreadable, format!("{}: {reason}", path.display()));
        fault.in_field(path.display().to_string())
    };
    let bytes = std::fs::read(path).map_err(|error| unreadable(error.to_string()))?;
    ax_model::decode_saved_text(bytes).map_err(|error| unreadable(error.to_string()))
}
