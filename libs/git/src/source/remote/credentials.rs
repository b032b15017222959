//! Looks up server credentials in the source URL, in a file, or through git's credential helpers.

use super::netrc;
use gix::{
    bstr::ByteSlice,
    credentials::{
        helper::Action,
        protocol::{Context, Outcome},
    },
    sec::identity::Account,
};
use std::{io, path::Path};

/// Removes and returns the user name and password of a URL, so that library errors cannot leak
/// them.
pub fn take_from(url: &mut gix::Url) -> Option<Account> {
    let (user, password) = (url.user().map(str::to_owned), url.password().map(str::to_owned));
    if !matches!(url.scheme, gix::url::Scheme::Https | gix::url::Scheme::Http) {
        url.set_password(None); // ssh does not use it
        return None;
    }
    url.set_user(None);
    url.set_password(None);
    // A token on its own appears in the user name position.
    let username = user?;
    Some(Account { username, password: password.unwrap_or_default(), oauth_refresh_token: None })
}

/// Returns the credentials for a server. Tries the source URL (if it is for the same server), the
/// credentials file, `~/.netrc` and git's credential helpers, in that order. If the URL has only a
/// user name, looks up that user's credentials, and falls back to the name itself, which may be a
/// token. Unlike git, does not erase rejected credentials from the helpers, because the rejection
/// may be temporary.
pub fn answer(
    action: Action,
    own: Option<(&gix::Url, &Account)>,
    file: Option<&Path>,
    helpers: &mut dyn FnMut(Action) -> gix::Result<Option<Outcome>>,
) -> gix::Result<Option<Outcome>> {
    let Action::Get(context) = &action else { return Ok(None) };
    let asked = context.url.as_ref().map(|url| gix::url::parse(url.as_bstr())).transpose()?;
    let is_own = |url| asked.as_ref().is_some_and(|asked| is_same_server(asked, url));
    let own = own.filter(|(url, _)| is_own(url)).map(|(_, account)| account);
    let found = match (&asked, own) {
        (_, Some(account)) if !account.password.is_empty() => Some(account.clone()),
        (Some(asked), own) => {
            let user = own.map(|account| account.username.as_str());
            let in_file = match file {
                Some(file) => look_up(file, asked, user).map_err(gix::Error::from_error)?,
                None => None,
            };
            let in_netrc = || netrc::look_up(&netrc::file()?, asked.host()?, user);
            in_file.or_else(in_netrc).or_else(|| own.cloned())
        }
        (None, _) => None,
    };
    match found {
        Some(identity) => Ok(Some(Outcome { identity, next: Context::default().into() })),
        None => helpers(action),
    }
}

/// Checks whether `action` requests credentials for the server of `url`.
pub fn is_for_server(action: &Action, url: &gix::Url) -> bool {
    let Action::Get(context) = action else { return false };
    let asked = context.url.as_ref().and_then(|asked| gix::url::parse(asked.as_bstr()).ok());
    asked.is_some_and(|asked| is_same_server(&asked, url))
}

/// Looks up a URL in a file of `https://user:password@host[/path]` lines. The line with the longest
/// matching path prefix wins. If `user` is set, only that user's lines are considered.
fn look_up(file: &Path, asked: &gix::Url, user: Option<&str>) -> io::Result<Option<Account>> {
    let unreadable = |kind: io::ErrorKind, reason: String| {
        io::Error::new(kind, format!("credentials file {}: {reason}", file.display()))
    };
    let bytes = std::fs::read(file).map_err(|error| unreadable(error.kind(), error.to_string()))?;
    let text = ax_model::decode_saved_text(bytes)
        .map_err(|error| unreadable(io::ErrorKind::InvalidData, error.to_string()))?;
    let mut best: Option<(usize, Account)> = None;
    for line in text.lines().map(str::trim).filter(|line| !line.is_empty()) {
        let Ok(mut url) = gix::url::parse(line) else { continue };
        let covers = is_same_server(asked, &url) && is_under(&asked.path, &url.path);
        let length = url.path.len();
        let Some(account) = take_from(&mut url).filter(|_| covers) else { continue };
        if user.is_some_and(|user| user != account.username) {
            continue;
        }
        if best.as_ref().is_none_or(|(longest, _)| length > *longest) {
            best = Some((length, account));
        }
    }
    Ok(best.map(|(_, account)| account))
}

/// Checks whether two URLs refer to the same server, and may therefore share a password.
pub fn is_same_server(a: &gix::Url, b: &gix::Url) -> bool {
    a.host() == b.host() && is_same_port(a, b)
}

/// Checks whether two URLs have the same scheme and port.
pub fn is_same_port(a: &gix::Url, b: &gix::Url) -> bool {
    a.scheme == b.scheme && a.port_or_default() == b.port_or_default()
}

/// Checks whether `path` is `folder` or is under it.
pub fn is_under(path: &[u8], folder: &[u8]) -> bool {
    let folder = folder.strip_suffix(b"/").unwrap_or(folder);
    path.strip_prefix(folder).is_some_and(|rest| rest.is_empty() || rest.starts_with(b"/"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    fn url(text: &str) -> gix::Url {
        gix::url::parse(text).unwrap()
    }

    fn found(lines: impl AsRef<[u8]>, asked: &str) -> Option<String> {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        file.write_all(lines.as_ref()).unwrap();
        let account = look_up(file.path(), &url(asked), None).unwrap()?;
        Some(format!("{}:{}", account.username, account.password))
    }

    #[test]
    fn the_longest_path_of_the_same_server_wins() {
        let lines = "https://a:1@host.example\nnonsense\n\nhttps://b:2@host.example/team\n\
                     https://c:3@host.example:8443\nhttps://d:p%40%2F@other.example\n";
        for (asked, account) in [
            ("https://host.example/x.git", Some("a:1")),
            ("https://host.example:443/x.git", Some("a:1")),
            ("https://host.example/team/x.git", Some("b:2")),
            ("https://host.example/teams/x.git", Some("a:1")),
            ("https://host.example:8443/team/x.git", Some("c:3")),
            ("https://other.example/x", Some("d:p@/")),
            ("http://host.example/x.git", None),
            ("https://evil.example/x.git", None),
        ] {
            assert_eq!(found(lines, asked).as_deref(), account, "{asked}");
        }
    }

    /// A byte order mark does not invalidate the first line.
    #[test]
    fn a_file_is_read_as_editors_save_it() {
        let lines = "https://a:1@one.example\r\nhttps://b:2@two.example\r\n";
        let utf16 = format!("\u{feff}{lines}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let with_mark = format!("\u{feff}{lines}").into_bytes();
        for saved in [with_mark, utf16, lines.replace('\n', "").into_bytes()] {
            assert_eq!(found(&saved, "https://one.example/x").as_deref(), Some("a:1"), "{saved:?}");
            assert_eq!(found(&saved, "https://two.example/x").as_deref(), Some("b:2"), "{saved:?}");
        }
    }

    #[test]
    fn a_url_loses_its_secrets() {
        let mut with = url("https://user:p%20w@host.example/x");
        let account = take_from(&mut with).unwrap();
        assert_eq!((account.username.as_str(), account.password.as_str()), ("user", "p w"));
        assert_eq!(with, url("https://host.example/x"));
        assert!(take_from(&mut with).is_none());
        let mut ssh = url("ssh://git:pw@host.example/x");
        assert!(take_from(&mut ssh).is_none());
        assert_eq!(ssh, url("ssh://git@host.example/x"));
    }

    #[test]
    fn the_urls_own_account_goes_to_its_own_server_only() {
        let mut home = url("https://u:p@host.example/x");
        let account = take_from(&mut home).unwrap();
        let mut asked_helpers = 0;
        for elsewhere in ["https://evil.example/x", "https://host.example:8443/x"] {
            let mut helpers = |_| {
                asked_helpers += 1;
                Ok(None)
            };
            let action = Action::get_for_url(elsewhere);
            let given = answer(action, Some((&home, &account)), None, &mut helpers).unwrap();
            assert!(given.is_none());
        }
        assert_eq!(asked_helpers, 2);
        let action = Action::get_for_url("https://host.example/x");
        let given = answer(action, Some((&home, &account)), None, &mut |_| unreachable!()).unwrap();
        assert_eq!(given.unwrap().identity.password, "p");
    }

    #[test]
    fn a_user_alone_names_the_account() {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        file.write_all(b"https://other:1@host.example\nhttps://u:2@host.example\n").unwrap();
        for (source, password) in
            [("https://u@host.example/x", "2"), ("https://token@host.example/x", "")]
        {
            let mut home = url(source);
            let account = take_from(&mut home).unwrap();
            let action = Action::get_for_url("https://host.example/x");
            let own = Some((&home, &account));
            let given = answer(action, own, Some(file.path()), &mut |_| unreachable!()).unwrap();
            assert_eq!(given.unwrap().identity.password, password, "{source}");
        }
    }

    #[test]
    fn nothing_is_stored_or_erased() {
        let mut helpers = |_| -> gix::Result<Option<Outcome>> { unreachable!() };
        for action in [Action::Store("x".into()), Action::Erase("x".into())] {
            assert!(answer(action, None, None, &mut helpers).unwrap().is_none());
        }
    }

    #[test]
    fn a_file_that_is_not_there_is_said() {
        let error = look_up(Path::new("/none"), &url("https://h/x"), None).unwrap_err();
        assert!(error.to_string().contains("/none"), "{error}");
    }
}
