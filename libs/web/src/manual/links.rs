//! Maps the paths of embedded files, and the relative links in pages, to URLs.

/// The directory below `/docs` at which embedded documents from outside `docs/` are served.
const OUTSIDE: &str = "repository/";

/// Returns the URL of the embedded file at `path`.
pub(super) fn url(path: &str) -> String {
    match path.strip_prefix("../") {
        Some(outside) => format!("/docs/{OUTSIDE}{outside}"),
        None => format!("/docs/{path}"),
    }
}

/// Returns the embedded path for the part of a URL that follows `/docs/`.
pub(super) fn embedded_path(url_path: &str) -> String {
    url_path.strip_prefix(OUTSIDE).map_or_else(|| url_path.to_owned(), |path| format!("../{path}"))
}

/// Returns the URL for `link` on the page at `from`. A link to a file that is not embedded, such as
/// source code, leads to the project's repository.
pub(super) fn resolve(from: &str, link: &str) -> String {
    if ["#", "http://", "https://", "mailto:"].iter().any(|start| link.starts_with(start)) {
        return link.to_owned();
    }
    let (target, fragment) = link.split_at(link.find('#').unwrap_or(link.len()));
    let path = normalise(&format!("docs/{from}/../{target}"));
    let outside = format!("../{path}");
    let address = match path.strip_prefix("docs/") {
        Some(inside) => url(inside),
        None if path == "docs" => url(""),
        None if ax_manual::find(&outside).is_some() => url(&outside),
        None => format!("{}/blob/main/{path}", env!("CARGO_PKG_REPOSITORY")),
    };
    address + fragment
}

/// Removes the `.` and `..` segments from a path.
fn normalise(path: &str) -> String {
    let mut segments = Vec::new();
    for segment in path.split('/') {
        match segment {
            "" | "." => {}
            ".." => segments.truncate(segments.len().saturating_sub(1)),
            name => segments.push(name),
        }
    }
    segments.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_lead_to_the_server_if_it_has_the_file() {
        let source = concat!(env!("CARGO_PKG_REPOSITORY"), "/blob/main/proto/plugin");
        for (from, link, expected) in [
            ("guides/tls.md", "../errors.md#ax-s004", "/docs/errors.md#ax-s004"),
            ("guides/tls.md", "backup.md", "/docs/guides/backup.md"),
            ("guides/tls.md", "#changes", "#changes"),
            ("guides/tls.md", "https://example.org/a#b", "https://example.org/a#b"),
            ("errors.md", "../ARCHITECTURE.md#crates", "/docs/repository/ARCHITECTURE.md#crates"),
            ("../ARCHITECTURE.md", "docs/errors.md", "/docs/errors.md"),
            ("reference/plugins.md", "../../proto/plugin", source),
        ] {
            assert_eq!(resolve(from, link), expected);
        }
    }

    #[test]
    fn urls_map_back_to_their_files() {
        for file in ax_manual::files() {
            assert_eq!(embedded_path(url(file.path).strip_prefix("/docs/").unwrap()), file.path);
        }
    }
}
