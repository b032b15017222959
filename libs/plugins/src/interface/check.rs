//! Validates a plugin's output against its input. Error messages never quote the plugin's text.

use super::{Definition, Field, Findings, Input, Output, Span, Verdict};

/// Maximum number of entries in each list of a file's findings.
const MAX_ENTRIES: usize = 1000;
const MAX_VALUE_BYTES: usize = 200;
const MAX_NAME_BYTES: usize = 40;
/// Overhead charged per entry, in addition to its text. Indexers and query nodes hold all findings
/// in memory.
const ENTRY_BYTES: usize = 16;

impl Output {
    /// Checks that this is a valid output for `input`.
    pub(crate) fn check(&self, input: &Input) -> Result<(), String> {
        match (self, input) {
            (Self::Findings(all), Input::Analyse(files)) => {
                one_each(all.len(), files.len())?;
                all.iter().zip(files).try_for_each(|(it, file)| findings(it, &file.text))
            }
            (Self::Verdicts(all), Input::Check(texts)) => {
                one_each(all.len(), texts.len())?;
                all.iter().zip(texts).try_for_each(|(it, file)| verdict(it, &file.text))
            }
            (Self::Scores(scores), Input::Rank { hits, .. }) => {
                one_each(scores.len(), hits.len())?;
                require(scores.iter().all(|it| it.is_finite()), "a score is not a finite number")
            }
            _ => Ok(()),
        }
    }
}

fn one_each(returned: usize, given: usize) -> Result<(), String> {
    let results = ax_common::plural(returned, "result");
    let files = ax_common::plural(given, "file");
    require(returned == given, &format!("the plugin returned {results} for {files}"))
}

fn findings(found: &Findings, text: &str) -> Result<(), String> {
    let Findings { tags, fields, definitions, references } = found;
    let lengths = [tags.len(), fields.len(), definitions.len(), references.len()];
    require(lengths.iter().all(|len| *len <= MAX_ENTRIES), "a list has more than 1,000 entries")?;
    let texts = tags.iter().chain(fields.iter().flat_map(|it| [&it.name, &it.value]));
    let num_bytes =
        texts.map(String::len).sum::<usize>() + lengths.iter().sum::<usize>() * ENTRY_BYTES;
    require(
        num_bytes <= 4096 + 4 * text.len(),
        "the findings exceed 4 KiB plus four times the file size (each entry counts as its text \
         plus 16 bytes)",
    )?;
    let is_value =
        |it: &String| (1..=MAX_VALUE_BYTES).contains(&it.len()) && !it.contains(char::is_control);
    require(
        tags.iter().chain(fields.iter().map(|it| &it.value)).all(is_value),
        "a tag or value is empty, is longer than 200 bytes, or contains a control character",
    )?;
    require(
        fields.iter().all(has_name),
        "a field name must be 1 to 40 lowercase letters, digits, `-` or `_`, and must not be \
         `plugin-failed`",
    )?;
    definitions.iter().try_for_each(|it| definition(it, text))?;
    let is_place = |at: &u32| (*at as usize) < text.len() && text.is_char_boundary(*at as usize);
    require(
        references.iter().all(is_place),
        "a reference does not point to the start of a character in the text",
    )
}

fn has_name(Field { name, .. }: &Field) -> bool {
    let is_allowed =
        |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"-_".contains(&byte);
    (1..=MAX_NAME_BYTES).contains(&name.len())
        && name.bytes().all(is_allowed)
        && name != Findings::FAILED
}

fn definition(Definition { start, end, kind }: &Definition, text: &str) -> Result<(), String> {
    let name = text.get(*start as usize..*end as usize).unwrap_or_default();
    require(
        (1..=MAX_VALUE_BYTES).contains(&name.len()) && !name.contains(char::is_control),
        "a definition must span 1 to 200 bytes within one line of the text; offsets are in UTF-8 \
         bytes",
    )?;
    require(
        ax_syntax::Kind::from_name(kind).is_some(),
        "a definition's kind is not a valid `symkind:` value",
    )
}

fn verdict(verdict: &Verdict, text: &str) -> Result<(), String> {
    let Verdict::Redact(spans) = verdict else { return Ok(()) };
    let is_part = |it: &Span| text.get(it.start as usize..it.end as usize).is_some();
    require(
        spans.iter().all(is_part),
        "a span is not a valid range of the text; offsets are in UTF-8 bytes",
    )
}

fn require(holds: bool, why_not: &str) -> Result<(), String> {
    if holds { Ok(()) } else { Err(why_not.to_owned()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn findings_grow_no_faster_than_their_file() {
        let tags = |num| Findings { tags: vec!["t".repeat(48); num], ..Findings::default() };
        assert_eq!(findings(&tags(64), ""), Ok(()));
        assert!(findings(&tags(65), "").unwrap_err().contains("4 KiB"));
        assert_eq!(findings(&tags(65), &" ".repeat(16)), Ok(()));
    }
}
