//! Reads repository metadata from the git configuration of a local repository.
//!
//! The keys match those of Zoekt's mirroring tools and indexer, so clones made for Zoekt also work
//! here: `zoekt.archived`, `zoekt.fork`, `zoekt.public` and, for the rank, `zoekt.priority` or else
//! `zoekt.github-stars`. The file is read for every snapshot, not when the repository is opened.

use ax_model::PartialFacts;
use gix::config::{File, Source};
use std::path::Path;

/// Reads the metadata from a configuration file. An unreadable file yields no metadata, because it
/// must not stall the repository.
pub(super) fn from_git_config(path: &Path) -> PartialFacts {
    match File::from_path_no_includes(path.to_owned(), Source::Local) {
        Ok(config) => from_config(&config),
        Err(error) => {
            tracing::debug!(path = %path.display(), %error, "cannot read repository metadata from the git configuration");
            PartialFacts::default()
        }
    }
}

fn from_config(config: &File) -> PartialFacts {
    // Values that cannot be parsed are treated as unknown.
    let flag = |key: &str| config.boolean(key).ok().flatten();
    let priority = config.string("zoekt.priority").and_then(|text| rank(&text.to_string()));
    let stars = || config.string("zoekt.github-stars").and_then(|text| rank(&text.to_string()));
    let mut facts = PartialFacts { rank: priority.or_else(stars), ..PartialFacts::default() };
    facts.archived = flag("zoekt.archived");
    facts.fork = flag("zoekt.fork");
    facts.public = flag("zoekt.public");
    facts
}

/// Parses a rank, dropping the fractional part that Zoekt allows.
fn rank(text: &str) -> Option<u32> {
    let number: f64 = text.trim().parse().ok()?;
    (number >= 0.0).then_some(number as u32) // saturates
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> PartialFacts {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("config");
        std::fs::write(&path, text).unwrap();
        from_git_config(&path)
    }

    #[test]
    fn what_other_tools_write_is_read() {
        let all = read(
            "[core]\n\tbare = true\n[zoekt]\n\tarchived = 1\n\tfork = 0\n\tpublic = true\n\
             \tname = acme/api\n\tgithub-stars = 42\n",
        );
        let mut expected = PartialFacts { rank: Some(42), ..PartialFacts::default() };
        (expected.archived, expected.fork, expected.public) = (Some(true), Some(false), Some(true));
        assert_eq!(all, expected);
        let both = read("[zoekt]\n\tgithub-stars = 42\n\tpriority = 7.5\n");
        assert_eq!(both, PartialFacts { rank: Some(7), ..PartialFacts::default() });
    }

    #[test]
    fn what_cannot_be_parsed_is_unknown() {
        let odd =
            "[zoekt]\n\tarchived = maybe\n\tfork = yes\n\tpriority = -1\n\tgithub-stars = x\n";
        assert_eq!(read(odd), PartialFacts { fork: Some(true), ..PartialFacts::default() });
        for text in ["", "[core]\n", "[zoekt", "\u{0}"] {
            assert_eq!(read(text), PartialFacts::default(), "{text:?}");
        }
        assert_eq!(from_git_config(Path::new("/nowhere/config")), PartialFacts::default());
        assert_eq!(read("[zoekt]\n\tpriority = 1e300\n").rank, Some(u32::MAX));
    }
}
