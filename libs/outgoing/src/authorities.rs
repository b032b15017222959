//! The CAs that are trusted in addition to the system's.

use ax_model::{Code, CodedError};
use reqwest::Certificate;
use serde::{Deserialize, Serialize};
use std::{io, path::Path, sync::OnceLock};

/// The contents of `outgoing.ca_file`. Like the system's CAs, they apply to the whole process, so
/// that a new client cannot omit them.
static SHARED: OnceLock<(Vec<u8>, Vec<Certificate>)> = OnceLock::new();

/// The `[outgoing]` section of the configuration.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct OutgoingSettings {
    /// A PEM file of CAs to trust in addition to the system's.
    pub ca_file: String,
}

impl OutgoingSettings {
    /// Applies the settings to all clients that this process builds later. Call it once, at startup.
    pub fn install(&self) -> Result<(), CodedError> {
        if !self.ca_file.is_empty() {
            let loaded = load(Path::new(&self.ca_file)).map_err(|error| {
                CodedError::new(Code::ConfigBadValue, format!("`outgoing.ca_file`: {error}"))
                    .in_field("outgoing.ca_file")
            })?;
            SHARED.get_or_init(|| loaded);
        }
        Ok(())
    }
}

/// Returns the CAs in `outgoing.ca_file`.
pub fn shared_authorities() -> Vec<Certificate> {
    SHARED.get().map(|(_, certificates)| certificates.clone()).unwrap_or_default()
}

/// Returns the text of `outgoing.ca_file`, for protocols other than HTTP.
pub fn shared_pem() -> Option<&'static [u8]> {
    SHARED.get().map(|(pem, _)| pem.as_slice())
}

/// Reads the CA certificates from a PEM file.
pub fn read_authorities(file: &Path) -> io::Result<Vec<Certificate>> {
    load(file).map(|(_, certificates)| certificates)
}

fn load(file: &Path) -> io::Result<(Vec<u8>, Vec<Certificate>)> {
    let wrong = |reason: String| {
        io::Error::other(format!("cannot load certificates from {}: {reason}", file.display()))
    };
    let pem = std::fs::read(file).map_err(|error| wrong(error.to_string()))?;
    // Comments between the certificates may use any encoding.
    let pem = ax_model::decode_saved_text(pem.clone()).map_or(pem, String::into_bytes);
    let found = Certificate::from_pem_bundle(&pem).map_err(|error| wrong(error.to_string()))?;
    if found.is_empty() {
        return Err(wrong("the file contains no PEM certificates".to_owned()));
    }
    Ok((pem, found))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn byte_order_marks_and_comments_in_any_encoding_are_skipped() {
        let certificate = "-----BEGIN CERTIFICATE-----\r\nAAAA\r\n-----END CERTIFICATE-----\r\n";
        let two = format!("{certificate}# caf\u{e9}\r\n{certificate}");
        let older = two.chars().map(|c| c as u8).collect(); // a comment in ISO 8859-1
        for saved in [format!("\u{feff}{two}").into_bytes(), two.into_bytes(), older] {
            let folder = tempfile::tempdir().unwrap();
            let file = folder.path().join("ca.pem");
            std::fs::write(&file, &saved).unwrap();
            assert_eq!(read_authorities(&file).unwrap().len(), 2, "{saved:?}");
        }
    }
}
