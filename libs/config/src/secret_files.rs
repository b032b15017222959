//! Reads secrets from separate files, as provided by Kubernetes and systemd.

use crate::Config;
use ax_model::{Code, CodedError, decode_saved_text};

/// Loads each secret whose `_file` setting is set.
pub fn read(config: &mut Config) -> Result<(), CodedError> {
    let Config { cluster, changes, coordination, store, ingest, oidc, monitors, models, .. } =
        config;
    for (key, secret, file) in [
        ("cluster.admin_token", &mut cluster.admin_token, &cluster.admin_token_file),
        ("changes.password", &mut changes.password, &changes.password_file),
        ("coordination.password", &mut coordination.password, &coordination.password_file),
        ("store.access_key", &mut store.access_key, &store.access_key_file),
        ("store.secret_key", &mut store.secret_key, &store.secret_key_file),
        ("store.session_token", &mut store.session_token, &store.session_token_file),
        ("ingest.webhook_secret", &mut ingest.webhook_secret, &ingest.webhook_secret_file),
        ("oidc.client_secret", &mut oidc.client_secret, &oidc.client_secret_file),
        ("monitors.smtp_password", &mut monitors.smtp_password, &monitors.smtp_password_file),
        ("models.embeddings_key", &mut models.embeddings_key, &models.embeddings_key_file),
        ("models.chat_key", &mut models.chat_key, &models.chat_key_file),
    ] {
        if file.is_empty() {
            continue;
        }
        if !secret.is_empty() {
            let message = format!("`{key}` and `{key}_file` are both set");
            return Err(CodedError::new(Code::ConfigBadValue, message)
                .in_field(key)
                .hint("set only one of them"));
        }
        *secret = read_secret(file).map_err(|reason| {
            CodedError::new(Code::ConfigUnreadable, format!("{file}: {reason}"))
                .in_field(format!("{key}_file"))
        })?;
    }
    Ok(())
}

/// Returns the contents of a file without trailing newlines. An empty file is an error, because an
/// empty secret could disable authentication.
fn read_secret(file: &str) -> Result<String, String> {
    let bytes = std::fs::read(file).map_err(|error| error.to_string())?;
    let text = decode_saved_text(bytes).map_err(|error| error.to_string())?;
    match text.trim_end_matches('\n') {
        "" => Err("the file is empty".to_owned()),
        secret => Ok(secret.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secret_is_read_from_its_file() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let read_as = |bytes: &[u8]| {
            std::fs::write(file.path(), bytes).unwrap();
            let mut config = Config::default();
            config.cluster.admin_token_file = file.path().display().to_string();
            read(&mut config).map(|()| config.cluster.admin_token)
        };
        for saved in [&b"s3cret"[..], b"s3cret\n", b"s3cret\r\n", b"\xef\xbb\xbfs3cret\n"] {
            assert_eq!(read_as(saved).unwrap(), "s3cret", "{saved:?}");
        }
        assert_eq!(read_as(b" with spaces \n").unwrap(), " with spaces ");
        assert!(read_as(b"\n").unwrap_err().message.ends_with("the file is empty"));
        let mut both = Config::default();
        both.store.secret_key = "x".to_owned();
        both.store.secret_key_file = "/nowhere".to_owned();
        assert_eq!(read(&mut both).unwrap_err().field, "store.secret_key");
    }
}
