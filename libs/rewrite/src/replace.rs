//! Rewrites one file, and restores the line endings and the byte order mark that the index removed.

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};
use ax_api::history::FileDiff;
use ax_model::{Code, CodedError};
use ax_query::{Mode, Pattern, Query};
use ax_search::root::FoundFile;
use ax_syntax::{Edit, StructuralPattern};
use regex::{Regex, RegexBuilder};
use std::time::Instant;

pub(super) const MAX_BYTES: usize = 32 << 20;

pub(super) struct Replacer {
    matcher: Matcher,
    replacement: String,
}

pub(super) struct Rewritten {
    pub diff: FileDiff,
    pub num_edits: u64,
    /// Side effects, each with its line number.
    pub warnings: Vec<(usize, String)>,
}

enum Matcher {
    Structural(StructuralPattern),
    /// As in a search, a match stays within a line unless the regex contains a line break.
    Regex {
        regex: Regex,
        spans_lines: bool,
    },
}

impl Replacer {
    /// Checks that the replacement uses only what the pattern captures.
    pub fn new(query: &Query, source: &str, replacement: String) -> Result<Self, CodedError> {
        let (matcher, unknown) = if let Some(pattern) = ax_engine::structural_pattern(query) {
            let source = query.subject(Mode::Structural).unwrap_or(source);
            (
                Matcher::Structural(pattern),
                StructuralPattern::unknown_variable(source, &replacement).map(str::to_owned),
            )
        } else {
            let regex = RegexBuilder::new(source).multi_line(true).build();
            let regex =
                regex.map_err(|error| CodedError::new(Code::QueryRegex, error.to_string()))?;
            let unknown = unknown_group(&regex, &replacement);
            (Matcher::Regex { regex, spans_lines: Pattern::regex(source)?.multi_line() }, unknown)
        };
        let Some(name) = unknown else { return Ok(Self { matcher, replacement }) };
        let hint = match matcher {
            Matcher::Structural(_) => {
                "use the same name and the same number of $ signs in both, as in $$$ARGS"
            }
            Matcher::Regex { .. } => "write ${1} or ${name} for a group, and $$ for a dollar sign",
        };
        let message = format!("the replacement uses {name}, which the pattern does not capture");
        Err(CodedError::new(Code::QueryBadValue, message).in_field("replacement").hint(hint))
    }

    /// Returns the diff against the file in git, or why there can be none.
    pub fn apply(
        &self,
        path: &str,
        file: &FoundFile,
        deadline: Instant,
    ) -> Result<Rewritten, String> {
        let old = String::from_utf8_lossy(&file.text);
        let (mut new, mut done, mut num_edits) = (String::new(), 0, 0);
        let (mut warnings, mut line) = (Vec::new(), 1);
        let mut hint = match &self.matcher {
            Matcher::Regex { regex, .. } => backslash_hint(regex, &self.replacement),
            Matcher::Structural(_) => None,
        };
        for Edit { range, text, warning } in self.edits(&old, &file.language, deadline)? {
            line += old[done..range.start].matches('\n').count();
            warnings.extend(warning.or(hint.take()).map(|warning| (line, warning)));
            line += old[range.clone()].matches('\n').count();
            num_edits += u64::from(old[range.clone()] != text);
            new.extend([&old[done..range.start], &text]);
            done = range.end;
            if new.len() > MAX_BYTES || Instant::now() >= deadline {
                return Err("the result is too large, or the deadline expired".to_owned());
            }
        }
        new += &old[done..];
        self.check_syntax(&file.language, [&old, &new], deadline)?;
        let restore = |text: &str, (mark, ending): (&str, &str)| {
            format!("{mark}{}", text.replace('\n', ending))
        };
        let forms = [("", "\n"), ("", "\r\n"), ("\u{feff}", "\n"), ("\u{feff}", "\r\n")];
        let form = forms
            .into_iter()
            .find(|form| num_edits == 0 || has_blob_id(&restore(&old, *form), &file.blob));
        let form = form.ok_or(
            "it is not UTF-8, mixes line endings, is a notebook, or was changed by a filter plugin",
        )?;
        let hunks = ax_history::hunks(&restore(&old, form), &restore(&new, form));
        let count = |sign| {
            hunks.iter().flat_map(|hunk| &hunk.lines).filter(|line| line.starts_with(sign)).count()
                as u64
        };
        let (num_added, num_removed) = (count('+'), count('-'));
        let diff = FileDiff {
            old_path: path.into(),
            new_path: path.into(),
            num_added,
            num_removed,
            hunks,
            ..Default::default()
        };
        Ok(Rewritten { diff, num_edits, warnings })
    }

    /// Fails if a structural rewrite adds a syntax error, as `f($$$A, 1)` does if `$$$A` is empty.
    fn check_syntax(
        &self,
        language: &str,
        [old, new]: [&str; 2],
        deadline: Instant,
    ) -> Result<(), String> {
        let (Matcher::Structural(pattern), Some(language)) =
            (&self.matcher, ax_syntax::find_language(language))
        else {
            return Ok(());
        };
        // JavaScript's grammar accepts empty arguments, although the language does not.
        if [",,", "(,"].iter().any(|gap| new.matches(gap).count() > old.matches(gap).count())
            && ["JavaScript", "TypeScript", "TSX", "Vue", "Svelte"].contains(&language.name)
        {
            return Err("the result would have an empty argument".to_owned());
        }
        let errors = |text| {
            pattern
                .error_lines(language, text, &|| Instant::now() >= deadline)
                .map_err(|error| error.to_string())
        };
        let after = errors(new)?;
        let before = if after.is_empty() { Vec::new() } else { errors(old)? };
        let first_new = before.iter().zip(&after).take_while(|(a, b)| a == b).count();
        match after.get(first_new).filter(|_| after.len() > before.len()) {
            Some(line) => Err(format!("the result would have a syntax error in line {line}")),
            None => Ok(()),
        }
    }

    fn edits<'a>(
        &'a self,
        text: &'a str,
        language: &str,
        deadline: Instant,
    ) -> Result<Box<dyn Iterator<Item = Edit> + 'a>, String> {
        match &self.matcher {
            Matcher::Structural(pattern) => {
                let language =
                    ax_syntax::find_language(language).ok_or("its language is unknown")?;
                let edits = pattern
                    .replace(language, text, &self.replacement, &|| Instant::now() >= deadline);
                Ok(Box::new(edits.map_err(|error| error.to_string())?.into_iter()))
            }
            Matcher::Regex { regex, spans_lines } => {
                let mut next = 0;
                Ok(Box::new(text.split_terminator(|c| c == '\n' && !*spans_lines).flat_map(
                    move |part| {
                        let start = next;
                        next += part.len() + 1;
                        regex.captures_iter(part).map(move |groups| {
                            let (whole, mut text) = (groups.get_match(), String::new());
                            groups.expand(&self.replacement, &mut text);
                            Edit {
                                range: start + whole.start()..start + whole.end(),
                                text,
                                warning: None,
                            }
                        })
                    },
                )))
            }
        }
    }
}

/// The regex crate would silently replace an unknown group, such as `$1_old`, with nothing.
fn unknown_group(regex: &Regex, replacement: &str) -> Option<String> {
    replacement.split("$$").flat_map(|part| part.split('$').skip(1)).find_map(|rest| {
        let name = match rest.strip_prefix('{') {
            Some(rest) => rest.split_once('}')?.0,
            None => rest.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next()?,
        };
        let is_known = name.parse().is_ok_and(|index: usize| index < regex.captures_len())
            || regex.capture_names().any(|group| group == Some(name));
        (!is_known && !name.is_empty()).then(|| format!("${name}"))
    })
}

/// Warns about sed's syntax for a group. It is not an error, because code can contain `\1`.
fn backslash_hint(regex: &Regex, replacement: &str) -> Option<String> {
    let group =
        (1..regex.captures_len()).find(|group| replacement.contains(&format!("\\{group}")))?;
    Some(format!("inserts \\{group} literally; write ${{{group}}} for the group"))
}

fn has_blob_id(text: &str, id: &str) -> bool {
    let algorithm = if id.len() == 64 { &SHA256 } else { &SHA1_FOR_LEGACY_USE_ONLY };
    hex::encode(digest(algorithm, format!("blob {}\0{text}", text.len()).as_bytes())) == id
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backslash_before_the_number_of_a_group_gets_a_hint() {
        let hint = |replacement| backslash_hint(&Regex::new("(a)").unwrap(), replacement);
        assert_eq!(hint(r"b\1").unwrap(), r"inserts \1 literally; write ${1} for the group");
        assert_eq!(hint(r"${1}\2\0"), None);
    }
}
