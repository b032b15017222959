//! Stores the keys from `ax login`, one per server, in a file that only its owner can read.

use std::{
    collections::BTreeMap,
    ffi::OsString,
    io::{self, Write as _},
    path::PathBuf,
};

const FILE: &str = "logins.toml";

/// Returns the API key or admin token in `AX_TOKEN`. There is no flag for it, because command-line
/// arguments are visible to every user on the machine.
#[allow(clippy::disallowed_methods)] // A client has no configuration file.
pub fn token() -> Option<OsString> {
    std::env::var_os("AX_TOKEN").filter(|token| !token.is_empty())
}

/// Returns the current user's configuration directory for `ax`.
pub fn user_config_dir() -> Option<PathBuf> {
    user_dir("XDG_CONFIG_HOME", ".config")
}

/// Returns the current user's cache directory for `ax`.
pub fn user_cache_dir() -> Option<PathBuf> {
    user_dir("XDG_CACHE_HOME", ".cache")
}

fn user_dir(variable: &str, in_home: &str) -> Option<PathBuf> {
    let given = std::env::var_os(variable).map(PathBuf::from).filter(|it| it.is_absolute());
    Some(given.or_else(|| Some(std::env::home_dir()?.join(in_home)))?.join("automatosx"))
}

/// Returns the saved key for a server.
pub fn saved_key(server: &str) -> Option<String> {
    read().remove(&normal(server))
}

/// Saves the key for a server, or deletes it if `key` is `None`. Returns the path of the file.
pub fn save(server: &str, key: Option<&str>) -> io::Result<PathBuf> {
    let folder =
        user_config_dir().ok_or_else(|| io::Error::other("cannot find the home directory"))?;
    let mut all = read();
    all.remove(&normal(server));
    all.extend(key.map(|key| (normal(server), key.to_owned())));
    std::fs::create_dir_all(&folder)?;
    let mut file = tempfile::NamedTempFile::new_in(&folder)?; // created with mode 600
    file.write_all(toml::to_string(&all).map_err(io::Error::other)?.as_bytes())?;
    file.persist(folder.join(FILE))?;
    Ok(folder.join(FILE))
}

fn read() -> BTreeMap<String, String> {
    let text = user_config_dir()
        .and_then(|it| ax_model::decode_saved_text(std::fs::read(it.join(FILE)).ok()?).ok());
    text.and_then(|it| toml::from_str(&it).ok()).unwrap_or_default()
}

/// Normalises a server URL, so that equivalent URLs share one entry.
fn normal(server: &str) -> String {
    let url = reqwest::Url::parse(server.trim()).map_or_else(|_| server.to_owned(), String::from);
    ax_model::without_secrets(url.trim_end_matches('/'))
}
