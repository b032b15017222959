//! The keys of `ax login`, by server, in a file that only its user may read.

use std::{
    collections::BTreeMap,
    ffi::OsString,
    io::{self, Write as _},
    path::PathBuf,
};

const FILE: &str = "logins.toml";

/// The key or the admin token that commands show to servers. It stands in no argument, since every user of a machine can read those.
#[allow(clippy::disallowed_methods)] // A client has no configuration file.
pub fn token() -> Option<OsString> {
    std::env::var_os("AX_TOKEN").filter(|token| !token.is_empty())
}

/// The folder of this user's own files for `ax`.
pub fn user_config_dir() -> Option<PathBuf> {
    let given =
        std::env::var_os("XDG_CONFIG_HOME").map(PathBuf::from).filter(|it| it.is_absolute());
    Some(given.or_else(|| Some(std::env::home_dir()?.join(".config")))?.join("automatosx"))
}

/// The key that was saved for a server.
pub fn key_of(server: &str) -> Option<String> {
    read().remove(&normal(server))
}

/// Saves the key of a server, or forgets it. Returns the file.
pub fn save(server: &str, key: Option<&str>) -> io::Result<PathBuf> {
    let folder = user_config_dir().ok_or_else(|| io::Error::other("there is no home folder"))?;
    let mut all = read();
    all.remove(&normal(server));
    all.extend(key.map(|key| (normal(server), key.to_owned())));
    std::fs::create_dir_all(&folder)?;
    let mut file = tempfile::NamedTempFile::new_in(&folder)?; // with mode 600
    file.write_all(toml::to_string(&all).map_err(io::Error::other)?.as_bytes())?;
    file.persist(folder.join(FILE))?;
    Ok(folder.join(FILE))
}

fn read() -> BTreeMap<String, String> {
    let text = user_config_dir()
        .and_then(|it| ax_model::decode_saved_text(std::fs::read(it.join(FILE)).ok()?).ok());
    text.and_then(|it| toml::from_str(&it).ok()).unwrap_or_default()
}

/// The same for all spellings of an address.
fn normal(server: &str) -> String {
    let url = reqwest::Url::parse(server.trim()).map_or_else(|_| server.to_owned(), String::from);
    ax_model::without_secrets(url.trim_end_matches('/'))
}
