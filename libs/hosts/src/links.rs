//! The layout of a code host's web site.

/// How to recognise a host by a clone URL, and how to link to its pages.
pub(crate) struct Links {
    /// Parts of a host name that identify this kind of host.
    pub host_names: &'static [&'static str],
    /// The separate host names that its public service has for SSH.
    pub ssh_hosts: &'static [&'static str],
    /// Recognises a typical port or path, if the host name identifies no host.
    pub recognises: fn(&CloneUrl) -> bool,
    /// Returns the repository's page. The second argument is the connection's URL, or is empty.
    pub repository: fn(&CloneUrl, &str) -> String,
    /// The suffix that selects a file, with the placeholders `{commit}` and `{path}`.
    pub file: &'static str,
    /// The suffix that selects lines, with the placeholders `FROM` and `TO`.
    pub lines: &'static str,
    /// The parameter that shows the source of a Markdown file, whose preview has no line numbers.
    pub markdown_source: &'static str,
}

/// A clone URL, translated to the scheme and host of the web site.
pub(crate) struct CloneUrl {
    scheme: &'static str,
    pub host: String,
    /// The port of an SSH or git URL, which may be empty. `None` for HTTP.
    pub git_port: Option<String>,
    pub path: String,
}

impl CloneUrl {
    pub fn parse(source: &str) -> Option<Self> {
        let (scheme, (authority, path)) = match source.split_once("://") {
            Some((scheme, rest)) => (scheme, rest.split_once('/')?),
            None => ("ssh", source.split_once(':').filter(|(host, _)| !host.contains('/'))?),
        };
        let host = authority.rsplit('@').next()?.to_ascii_lowercase();
        let path = path.trim_matches('/');
        let path = path.strip_suffix(".git").unwrap_or(path).to_owned();
        match scheme {
            "http" => Some(Self { scheme: "http", host, git_port: None, path }),
            "https" => Some(Self { scheme: "https", host, git_port: None, path }),
            "ssh" | "git" | "git+ssh" | "ssh+git" => {
                let with_port = host.rsplit_once(':').filter(|(_, port)| !port.ends_with(']'));
                let (host, port) = with_port.unwrap_or((&host, ""));
                Some(Self { scheme: "https", host: host.into(), git_port: Some(port.into()), path })
            }
            _ => None,
        }
    }

    pub fn origin(&self) -> String {
        format!("{}://{}", self.scheme, self.host)
    }

    pub fn address(&self) -> String {
        format!("{}/{}", self.origin(), self.path)
    }
}
