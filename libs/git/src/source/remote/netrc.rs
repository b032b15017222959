//! Reads accounts from `~/.netrc`, as git does.

use gix::sec::identity::Account;
use std::path::{Path, PathBuf};

/// Returns the path of the user's netrc file. `NETRC` overrides it, as in curl.
pub fn file() -> Option<PathBuf> {
    let named = std::env::var_os("NETRC").map(PathBuf::from);
    named.or_else(|| std::env::home_dir().map(|home| home.join(".netrc")))
}

/// Looks up the account for `host`, and for `user` if given. Returns `None` if there is no match or
/// the file is unreadable.
pub fn look_up(file: &Path, host: &str, user: Option<&str>) -> Option<Account> {
    let text = ax_model::decode_saved_text(std::fs::read(file).ok()?).ok()?;
    account(&text, host, user)
}

/// An entry for one host, or the default entry.
#[derive(Default)]
struct Entry {
    host: Option<String>,
    username: String,
    password: String,
}

/// Returns the account from the first matching entry.
fn account(text: &str, host: &str, user: Option<&str>) -> Option<Account> {
    let fits = |entry: &Entry| {
        entry.host.as_ref().is_none_or(|name| name.eq_ignore_ascii_case(host))
            && user.is_none_or(|user| user == entry.username)
            && !entry.password.is_empty()
    };
    let Entry { username, password, .. } = entries(text).into_iter().find(fits)?;
    Some(Account { username, password, oauth_refresh_token: None })
}

fn entries(text: &str) -> Vec<Entry> {
    let (mut found, mut in_macro) = (Vec::new(), false);
    let lines = text.lines().filter(|line| {
        // `macdef` starts a macro, which continues until a blank line.
        let is_command = in_macro;
        in_macro = (in_macro && !line.trim().is_empty()) || line.trim_start().starts_with("macdef");
        !is_command && !in_macro && !line.trim_start().starts_with('#')
    });
    let mut words = lines.flat_map(split_quoted_words);
    while let Some(word) = words.next() {
        match (word.as_str(), found.last_mut()) {
            ("machine", _) => found.push(Entry { host: words.next(), ..Entry::default() }),
            ("default", _) => found.push(Entry::default()),
            ("login", Some(entry)) => entry.username = words.next().unwrap_or_default(),
            ("password", Some(entry)) => entry.password = words.next().unwrap_or_default(),
            ("account", _) => drop(words.next()),
            _ => {}
        }
    }
    found
}

/// Splits a line into words. Quoted words may contain spaces and backslash-escaped quotes.
fn split_quoted_words(line: &str) -> Vec<String> {
    let (mut words, mut rest) = (Vec::new(), line.trim_start());
    while !rest.is_empty() {
        let is_quoted = rest.starts_with('"');
        let (mut word, mut is_escaped, mut end) = (String::new(), false, rest.len());
        for (at, c) in rest.char_indices().skip(usize::from(is_quoted)) {
            match c {
                _ if is_escaped => is_escaped = false,
                '\\' if is_quoted => {
                    is_escaped = true;
                    continue;
                }
                '"' if is_quoted => {
                    end = at + 1;
                    break;
                }
                c if c.is_whitespace() && !is_quoted => {
                    end = at;
                    break;
                }
                _ => {}
            }
            word.push(c);
        }
        words.push(word);
        rest = rest[end..].trim_start();
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_entry_of_the_host_counts() {
        let text = "# ours\nmachine git.example login me password p1\nmachine other.example\n  login x\n  password p2\n\
                    default login any password p3\n";
        let found =
            |host| account(text, host, None).map(|it| format!("{}:{}", it.username, it.password));
        assert_eq!(found("git.example").as_deref(), Some("me:p1"));
        assert_eq!(found("Other.example").as_deref(), Some("x:p2"));
        assert_eq!(found("new.example").as_deref(), Some("any:p3"));
        let quoted = account(r#"machine a login b password "c \"d\" e" "#, "a", None).unwrap();
        assert_eq!(quoted.password, "c \"d\" e");
        assert!(account("machine a login b", "a", None).is_none(), "no password");
        assert!(account("machine a login b password c", "b", None).is_none());
        let several = "machine a login x password 1\nmacdef init\nmachine a login no password 0\n\n\
                       machine a login y password 2\n";
        let of = |user| account(several, "a", user).map(|it| it.password);
        assert_eq!(of(None).as_deref(), Some("1"));
        assert_eq!(of(Some("y")).as_deref(), Some("2"));
        assert_eq!(of(Some("no")), None, "it is a command");
    }
}
