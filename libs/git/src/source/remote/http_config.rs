//! Reads the `[http]` and `[http "ADDRESS"]` sections of the git configuration, as git does.

use super::credentials::{is_same_port, is_under};
use gix::{Url, bstr::ByteSlice, config::File};

/// Per-server settings that gix does not read.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct HttpConfig {
    /// Value of `http.proxy`. An empty string disables the proxy.
    pub proxy: Option<String>,
    /// Values of `http.extraHeader`.
    pub headers: Vec<String>,
}

/// How specifically a section matches a URL. Higher is better, and plain `[http]` ranks lowest.
type Fit = (usize, usize, bool);

impl HttpConfig {
    /// Returns the settings for `url`. If `is_foreign` is set, omits headers configured for all
    /// servers.
    pub fn of(config: &File, url: &Url, is_foreign: bool) -> Self {
        let proxy = values(config, url, "proxy", false).pop();
        let mut headers = Vec::new();
        for header in values(config, url, "extraHeader", is_foreign) {
            match header.is_empty() {
                true => headers.clear(), // as in git, an empty value resets the list
                false => headers.push(header),
            }
        }
        Self { proxy, headers }
    }
}

/// Returns the values of a key in the matching sections, in file order. Ignores a section that is
/// less specific than an earlier one.
fn values(config: &File, url: &Url, key: &str, only_named: bool) -> Vec<String> {
    let (mut best, mut found) = (Fit::default(), Vec::new());
    for section in config.sections_by_name("http").into_iter().flatten() {
        let fit = match section.header().subsection_name() {
            Some(address) => fit(&address.to_str_lossy(), url),
            None => (!only_named).then(Fit::default),
        };
        let values = section.values(key);
        if let Some(fit) = fit.filter(|fit| *fit >= best && !values.is_empty()) {
            best = fit;
            found.extend(values.iter().map(|value| value.to_str_lossy().into_owned()));
        }
    }
    found
}

/// Scores how well a section's URL matches `url`, or returns `None` if it does not match. A `*` in
/// the host matches one label.
fn fit(address: &str, url: &Url) -> Option<Fit> {
    let pattern = gix::url::parse(address).ok()?;
    let (wanted, host) = (pattern.host()?, url.host()?);
    let is_part = |(wanted, part): (&str, &str)| wanted == "*" || wanted.eq_ignore_ascii_case(part);
    let is_host = wanted.split('.').count() == host.split('.').count()
        && wanted.split('.').zip(host.split('.')).all(is_part);
    let is_user = pattern.user().is_none_or(|user| url.user() == Some(user));
    let fits =
        is_host && is_user && is_same_port(&pattern, url) && is_under(&url.path, &pattern.path);
    let path = pattern.path.trim_end_with(|c| c == '/').len();
    fits.then(|| (wanted.replace('*', "").len() + 1, path, pattern.user().is_some()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str, url: &str, is_foreign: bool) -> (Option<String>, Vec<String>) {
        let config = File::try_from(text).unwrap();
        let found = HttpConfig::of(&config, &gix::url::parse(url).unwrap(), is_foreign);
        (found.proxy, found.headers)
    }

    #[test]
    fn the_address_that_fits_best_counts() {
        let text = "[http]\n proxy = general\n[http \"https://git.example/team\"]\n proxy = team\n\
                    [http \"https://git.example\"]\n proxy = host\n\
                    [http \"https://*.example/\"]\n proxy = any\n\
                    [http \"https://inside.example:8443\"]\n proxy =\n";
        for (url, proxy) in [
            ("https://git.example/team/a.git", "team"),
            ("https://git.example/teams/a.git", "host"),
            ("https://GIT.example:443/a", "host"),
            ("https://www.example/a", "any"),
            ("https://a.b.example/a", "general"),
            ("http://git.example/a", "general"),
            ("https://inside.example:8443/a", ""),
        ] {
            assert_eq!(read(text, url, false).0.as_deref(), Some(proxy), "{url}");
        }
    }

    #[test]
    fn headers_add_up_until_one_is_empty() {
        let text = "[http]\n extraHeader = A: 1\n[http \"https://one.example\"]\n extraHeader = B: 2\n\
                    extraHeader = C: 3\n[http \"https://two.example\"]\n extraHeader =\n\
                    extraHeader = D: 4\n";
        let headers = |url, is_foreign| read(text, url, is_foreign).1;
        assert_eq!(headers("https://one.example/x", false), ["A: 1", "B: 2", "C: 3"]);
        assert_eq!(headers("https://one.example/x", true), ["B: 2", "C: 3"]);
        assert_eq!(headers("https://two.example/x", false), ["D: 4"]);
        assert_eq!(headers("https://new.example/x", false), ["A: 1"]);
        assert!(headers("https://new.example/x", true).is_empty());
    }
}
