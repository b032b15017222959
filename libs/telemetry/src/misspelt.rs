//! Corrects misspelt levels and wrong separators in log filter directives.
//!
//! A filter treats an unknown word as a module name, and disables logging for all other modules.
//! Without correction, `warning` would silence every error.

const LEVELS: [&str; 6] = ["off", "error", "warn", "info", "debug", "trace"];

/// Level names used by other programs, and their equivalents.
const OTHERS: [(&str, &str); 10] = [
    ("all", "trace"),
    ("critical", "error"),
    ("default", "info"),
    ("fatal", "error"),
    ("none", "off"),
    ("normal", "info"),
    ("notice", "info"),
    ("quiet", "error"),
    ("silent", "error"),
    ("verbose", "debug"),
];

/// Keys that other programs use for the log level, as in `level=info`.
const KEYS: [&str; 5] = ["level", "log", "log_level", "default", "root"];

/// A misspelt log level.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Misspelt {
    /// The word as written.
    pub word: String,
    /// The level that was probably intended.
    pub level: &'static str,
}

/// Returns the corrected directives, and the misspelt words that were replaced.
pub(crate) fn correct(directives: &str) -> (String, Vec<Misspelt>) {
    let mut found = Vec::new();
    let mut corrected = |word: &str| match meant(word) {
        Some(level) => {
            found.push(Misspelt { word: word.to_owned(), level });
            level.to_owned()
        }
        None => word.to_owned(),
    };
    let has_span = directives.contains('['); // span fields may contain separators
    let ends = |c: char| c == ',' || !has_span && (";|/".contains(c) || c.is_whitespace());
    let words = directives.split(ends).map(str::trim).filter(|word| !word.is_empty());
    let words = words.flat_map(|word| if has_span { vec![word.to_owned()] } else { parts(word) });
    let words: Vec<String> = words.map(|word| corrected(&word)).collect();
    (words.join(","), found)
}

/// Normalises a directive that misuses colons or has a key for the level: `info:ax=debug`,
/// `ax:debug`, `level=info`.
fn parts(word: &str) -> Vec<String> {
    let is_level = |word: &str| LEVELS.iter().any(|level| level.eq_ignore_ascii_case(word));
    match word.split_once(':') {
        Some((level, rest)) if is_level(level) => vec![level.to_owned(), rest.to_owned()],
        Some((module, level)) if is_level(level) => vec![format!("{module}={level}")],
        _ => match word.split_once('=') {
            Some((name, level)) if KEYS.contains(&name.to_ascii_lowercase().as_str()) => {
                vec![level.to_owned()]
            }
            _ => vec![word.to_owned()],
        },
    }
}

/// Adds `error` as the default level if the directives have none. Enabling one module should not
/// hide errors from the others; use `off` for that.
pub(crate) fn with_errors(directives: &str) -> String {
    let is_general = |word: &str| {
        LEVELS.contains(&word.to_ascii_lowercase().as_str()) || word.parse::<u8>().is_ok()
    };
    match directives.is_empty() || directives.split(',').any(is_general) {
        true => directives.to_owned(),
        false => format!("error,{directives}"),
    }
}

/// Returns the first bare word that is treated as a module name but is not one of our modules.
pub(crate) fn foreign_module(directives: &str) -> Option<&str> {
    let is_word = |word: &&str| word.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let is_level = |word: &str| {
        LEVELS.contains(&word.to_ascii_lowercase().as_str()) || word.parse::<u8>().is_ok()
    };
    directives.split(',').filter(is_word).find(|word| !is_level(word) && *word != "ax")
}

/// Returns the level that a misspelt word probably stands for, or `None` if it needs no correction.
fn meant(word: &str) -> Option<&'static str> {
    let word = word.to_ascii_lowercase();
    if LEVELS.contains(&word.as_str()) || !word.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return None;
    }
    let other = OTHERS.iter().find(|(other, _)| *other == word).map(|(_, level)| *level);
    let longer = || LEVELS.into_iter().skip(1).find(|level| word.starts_with(level));
    let is_near = |level: &&str| strsim::damerau_levenshtein(level, &word) <= level.len() / 2;
    other.or_else(longer).or_else(|| LEVELS.into_iter().find(is_near))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_that_reads_like_a_level_is_taken_for_it() {
        for (word, level) in [
            ("warning", "warn"),
            ("WARNING", "warn"),
            ("errors", "error"),
            ("error1", "error"),
            ("inof", "info"),
            ("information", "info"),
            ("dbug", "debug"),
            ("of", "off"),
            ("fatal", "error"),
            ("all", "trace"),
            ("quiet", "error"),
        ] {
            let expected = Misspelt { word: word.to_owned(), level };
            assert_eq!(correct(word), (level.to_owned(), vec![expected]));
        }
        let (corrected, found) = correct("warning, ax_indexer=debug");
        assert_eq!((corrected.as_str(), found.len()), ("warn,ax_indexer=debug", 1));
        for separated in [
            "info ax=debug",
            "info;ax=debug",
            "info|ax=debug",
            "info, ax=debug,",
            "info\n ax=debug",
            "info:ax=debug",
            "info/ax:debug",
            "level=info,ax=debug",
        ] {
            assert_eq!(correct(separated), ("info,ax=debug".to_owned(), Vec::new()), "{separated}");
        }
    }

    #[test]
    fn errors_are_logged_unless_all_is_off() {
        for (directives, all) in [
            ("ax_indexer=debug", "error,ax_indexer=debug"),
            ("low", "error,low"),
            ("[query{shard=3}]=trace", "error,[query{shard=3}]=trace"),
            ("warn,ax=debug", "warn,ax=debug"),
            ("off", "off"),
            ("2", "2"),
            ("", ""),
        ] {
            assert_eq!(with_errors(directives), all);
        }
        assert_eq!(foreign_module("info,low"), Some("low"));
        assert_eq!(foreign_module("info,ax,ax_indexer,2,hyper=info"), None);
    }

    #[test]
    fn levels_and_modules_stay_as_they_are() {
        for directives in [
            "",
            "info",
            "WARN",
            "2",
            "off",
            "ax_indexer",
            "ax_ingest::source",
            "hyper",
            "tower",
            "tonic",
            "h2",
            "gix",
            "info,ax_indexer=debug,ax_ingest=debug",
            "warn,[query{shard=3}]=trace",
        ] {
            assert_eq!(correct(directives), (directives.to_owned(), Vec::new()));
        }
    }
}
