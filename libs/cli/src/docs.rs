//! The `ax docs` command, which prints the manual that is embedded in the binary.

use crate::error_codes;
use ax_terminal::out::{fail, line, visible};
use clap::Args;
use std::process::ExitCode;

/// Arguments of `ax docs`.
#[derive(Debug, Args)]
pub struct DocsArgs {
    /// Page to print, such as `docs/guides/backup.md` or `guides/backup`. Append `#heading` to print
    /// only that section. Without a page, all pages are listed.
    pub page: Option<String>,
}

/// Lists the pages, or prints one as Markdown.
pub fn run(args: &DocsArgs) -> ExitCode {
    match args.page.as_deref().map_or_else(|| Ok(listing()), read) {
        Ok(text) => {
            line(text.trim_end());
            ExitCode::SUCCESS
        }
        Err(message) => fail(message),
    }
}

fn listing() -> String {
    let entries = ax_manual::contents();
    let width = entries.iter().map(|entry| entry.path.len()).max().unwrap_or(0);
    let mut lines = vec!["Print a page with `ax docs PAGE`.".to_owned(), String::new()];
    let mut part = "";
    for entry in entries {
        if entry.part != part {
            part = entry.part;
            lines.push(format!("\n{part}"));
        }
        lines.push(format!("  {:width$}  {}", entry.path, entry.title));
    }
    lines.join("\n")
}

/// Returns the page or section that `wanted` names, or an error message.
fn read(wanted: &str) -> Result<String, String> {
    let (path, anchor) = wanted.split_once('#').unwrap_or((wanted, ""));
    // A path that was copied from a sentence may include the full stop.
    let path = path.trim_end_matches('.').trim_start_matches('/');
    let path = path.strip_prefix("docs/").unwrap_or(path);
    let file = ax_manual::find(path).or_else(|| ax_manual::find(&format!("../{path}")));
    let page = file.and_then(|file| std::str::from_utf8(file.bytes).ok());
    let page = page.ok_or_else(|| not_found(path))?;
    let anchor = anchor.trim_end_matches('.');
    // The `doc` field of an error points to a table row, which has no heading.
    let part = section(page, anchor).or_else(|| error_codes::describe(anchor));
    Ok(part.unwrap_or_else(|| page.to_owned()))
}

fn not_found(path: &str) -> String {
    let name = path.rsplit('/').next().unwrap_or(path).trim_end_matches(".md").to_lowercase();
    let mut lines = vec![format!("the manual has no page `{}`", visible(path))];
    let entries = ax_manual::contents();
    let similar = entries.iter().filter(|entry| {
        entry.path.to_lowercase().contains(&name) || entry.title.to_lowercase().contains(&name)
    });
    lines.extend(similar.take(5).map(|entry| format!("Did you mean `ax docs {}`?", entry.path)));
    lines.push("Run `ax docs` to list all pages.".to_owned());
    lines.join("\n")
}

/// Returns the heading that has this anchor, with its text and subsections.
fn section(page: &str, anchor: &str) -> Option<String> {
    let (mut lines, mut wanted_level, mut in_code) = (Vec::new(), None, false);
    for text in page.lines() {
        in_code ^= text.trim_start().starts_with("```");
        let title = text.trim_start_matches('#');
        let level = text.len() - title.len();
        if !in_code && level > 0 && title.starts_with(' ') {
            match wanted_level {
                Some(wanted) if level <= wanted => break,
                None if ax_manual::anchor(title) == anchor => wanted_level = Some(level),
                _ => {}
            }
        }
        if wanted_level.is_some() {
            lines.push(text);
        }
    }
    wanted_level.map(|_| lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_from_help_texts_and_older_releases_are_accepted() {
        let page = ax_manual::page("guides/backup.md").unwrap();
        for path in
            ["docs/guides/backup.md", "docs/guides/backup.md.", "guides/backup", "backup.md"]
        {
            assert_eq!(read(path).as_deref(), Ok(page), "{path}");
        }
        assert!(read("ARCHITECTURE.md").is_ok());
    }

    #[test]
    fn link_from_an_error_prints_only_that_error() {
        assert!(read("docs/errors.md#ax-s004").unwrap().starts_with("AX-S004"));
    }

    #[test]
    fn unknown_page_suggests_similar_pages() {
        let message = read("troubleshoot").unwrap_err();
        assert!(message.contains("`ax docs guides/troubleshooting.md`"), "{message}");
    }

    #[test]
    fn anchor_selects_a_section_with_its_subsections() {
        let page = "# Page\n## One step\n```sh\n# comment\n```\n### Detail\ntext\n## Two\nmore";
        let expected = "## One step\n```sh\n# comment\n```\n### Detail\ntext";
        assert_eq!(section(page, "one-step").as_deref(), Some(expected));
        assert_eq!(section(page, "comment"), None);
    }
}
