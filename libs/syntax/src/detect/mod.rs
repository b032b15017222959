//! Detects the language of a file.

mod header;
mod prefilter;

use std::sync::LazyLock;

use crate::{
    Language,
    language::{Index, by_extension, index, usual},
};

/// Number of bytes at the start of a file that [`detect`] examines.
const HEAD: usize = 8 << 10;

/// Detects a file's language from its full name, then its extension, then its `#!` line. If
/// languages share an extension, github-linguist's heuristics are applied to `first_bytes`, which
/// may be truncated at any byte.
pub fn detect(path: &str, first_bytes: &[u8]) -> Option<&'static Language> {
    let head = &first_bytes[..first_bytes.len().min(HEAD)];
    let head = head.utf8_chunks().next().map_or("", |chunk| chunk.valid());
    let name = path.rsplit('/').next().unwrap_or(path);
    by_file_name(name).or_else(|| by_name_end(name, head)).or_else(|| by_shebang(head))
}

fn by_file_name(name: &str) -> Option<&'static Language> {
    static INDEX: LazyLock<Index> = LazyLock::new(|| index(|one| one.file_names.as_slice()));
    INDEX.get(name)?.first().copied()
}

/// Detects the language from the longest known extension: `x.blade.php` tries `blade.php` first,
/// and then `php`.
fn by_name_end(name: &str, head: &str) -> Option<&'static Language> {
    let name = name.to_lowercase();
    let mut extensions = name.match_indices('.').map(|(at, _)| &name[at + 1..]);
    let extension = extensions.find(|extension| !by_extension(extension).is_empty())?;
    match by_extension(extension) {
        [only] => Some(only),
        several => by_content(extension, several, head).or_else(|| usual(extension)),
    }
}

/// Uses the content to choose among languages that share an extension; `None` if inconclusive.
fn by_content(
    extension: &str,
    several: &[&'static Language],
    head: &str,
) -> Option<&'static Language> {
    if extension == "h" {
        let name = header::language(head);
        return several.iter().find(|one| one.name == name).copied();
    }
    let head = if prefilter::says_nothing(extension, head) { "" } else { head };
    let found = linguist::disambiguate(format!("x.{extension}"), head).ok()?;
    let [found] = &found[..] else { return None };
    several.iter().find(|one| one.name == found.name).copied()
}

/// Detects the language from the `#!` interpreter, ignoring its directory, version and `env`.
fn by_shebang(head: &str) -> Option<&'static Language> {
    static INDEX: LazyLock<Index> = LazyLock::new(|| index(|one| one.interpreters.as_slice()));
    let line = head.strip_prefix("#!")?.lines().next()?;
    let mut words = line.split_whitespace().map(|word| word.rsplit('/').next().unwrap_or(word));
    let program = match words.next()? {
        "env" => words.find(|word| !word.starts_with('-') && !word.contains('='))?,
        program => program,
    };
    let plain = program.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.' || c == '-');
    let having = INDEX.get(program).or_else(|| INDEX.get(plain))?;
    having.iter().find(|one| one.has_definitions()).or_else(|| having.first()).copied()
}

#[cfg(test)]
mod tests;
