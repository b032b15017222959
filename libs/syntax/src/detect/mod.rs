//! Detects the language of a file.

mod telltales;

use std::sync::LazyLock;

use crate::Language;
use crate::language::{Index, by_extension, index, usual};

/// The bytes at the start of a file that [`detect`] uses.
const HEAD: usize = 8 << 10;

/// Detects the language of a file by its whole name, then by its extension, then by its `#!` line. `first_bytes` also
/// decides between languages that share an extension, by the rules of github-linguist. It may be cut anywhere.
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

/// Finds the language of the longest known extension: `x.blade.php` has `blade.php` and `php`.
fn by_name_end(name: &str, head: &str) -> Option<&'static Language> {
    let name = name.to_lowercase();
    let mut extensions = name.match_indices('.').map(|(at, _)| &name[at + 1..]);
    let extension = extensions.find(|extension| !by_extension(extension).is_empty())?;
    match by_extension(extension) {
        [only] => Some(only),
        several => by_content(extension, several, head).or_else(|| usual(extension)),
    }
}

/// Decides by content between languages with the same extension. `None` if it does not tell.
fn by_content(
    extension: &str,
    several: &[&'static Language],
    head: &str,
) -> Option<&'static Language> {
    let head = if telltales::says_nothing(extension, head) { "" } else { head };
    let found = linguist::disambiguate(format!("x.{extension}"), head).ok()?;
    let [found] = &found[..] else { return None };
    several.iter().find(|one| one.name == found.name).copied()
}

/// Finds the language of the program in the `#!` line, without folder, version and `env`.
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
