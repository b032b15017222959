//! Terminal hyperlinks (OSC 8) from results to files.

use ax_api::search::FileBody;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};
use std::{os::unix::ffi::OsStrExt, path::Path};

/// The characters to encode in a path or a query parameter.
const RESERVED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_').remove(b'~');

/// The target of hyperlinks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LinkFormat {
    /// No hyperlinks.
    Off,
    /// The file in the web UI.
    Web,
    /// A URL template for files in a checkout. Other files link to the web UI.
    Local(String),
}

impl LinkFormat {
    /// Parses the value of `--hyperlink-format`.
    pub fn parse(text: &str) -> Result<Self, String> {
        let template = match text {
            "" | "none" => return Ok(Self::Off),
            "web" => return Ok(Self::Web),
            "default" | "file" => "file://{path}",
            "vscode" => "vscode://file{path}:{line}:{column}",
            template => template,
        };
        let rest = fill(template, "", 1, 1);
        if !template.contains("{path}") || rest.contains(['{', '}']) {
            return Err("expected none, default, file, vscode, web, or a URL with {path} and \
                        optionally {line} and {column}"
                .to_owned());
        }
        Ok(Self::Local(template.to_owned()))
    }

    /// Returns the URL of a position in a file. `root` is the checkout that contains the file.
    pub fn url(
        &self,
        server: &str,
        root: Option<&Path>,
        file: &FileBody,
        (line, column): (u64, u32),
    ) -> Option<String> {
        match (self, root) {
            (Self::Off, _) => None,
            (Self::Local(template), Some(root)) => {
                let path = encode(root.join(&file.path).as_os_str().as_bytes());
                Some(fill(template, &path, line, column))
            }
            _ => {
                let server = ax_model::without_secrets(server.trim_end_matches('/'));
                let [repo, path, branch] =
                    [&file.repo, &file.path, &file.branch].map(|text| encode(text.as_bytes()));
                let version = match file.commit.as_str() {
                    "" => format!("branch={branch}"),
                    commit => format!("commit={}", encode(commit.as_bytes())),
                };
                Some(format!("{server}/file?repo={repo}&path={path}&{version}#L{line}"))
            }
        }
    }
}

/// Makes `text` a hyperlink.
pub fn link(url: &str, text: &str) -> String {
    format!("\x1b]8;;{url}\x1b\\{text}\x1b]8;;\x1b\\")
}

fn fill(template: &str, path: &str, line: u64, column: u32) -> String {
    let url = template.replace("{line}", &line.to_string());
    url.replace("{column}", &column.to_string()).replace("{path}", path)
}

fn encode(bytes: &[u8]) -> String {
    percent_encode(bytes, RESERVED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(format: &str, root: Option<&str>) -> Option<String> {
        let file = FileBody {
            repo: "acme/shop".into(),
            branch: "a&b".into(),
            path: "x \x1b.rs".into(),
            ..FileBody::default()
        };
        let format = LinkFormat::parse(format).unwrap();
        format.url("https://me:secret@code.example/ax/", root.map(Path::new), &file, (7, 3))
    }

    #[test]
    fn urls_are_encoded_and_have_no_credentials() {
        let web = "https://code.example/ax/file?repo=acme/shop&path=x%20%1B.rs&branch=a%26b#L7";
        assert_eq!(url("vscode", None).unwrap(), web);
        assert_eq!(url("web", Some("/src")).unwrap(), web);
        assert_eq!(url("vscode", Some("/src")).unwrap(), "vscode://file/src/x%20%1B.rs:7:3");
        assert_eq!(url("default", Some("/src")).unwrap(), "file:///src/x%20%1B.rs");
        assert_eq!(url("none", Some("/src")), None);
    }

    #[test]
    fn unknown_aliases_and_variables_are_rejected() {
        for format in ["emacs", "editor://{path}:{lnie}", "editor://{line}"] {
            assert!(LinkFormat::parse(format).is_err(), "{format}");
        }
    }
}
