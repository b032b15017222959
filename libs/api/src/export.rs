//! Search results as CSV or JSON Lines. The web UI and `ax search --export` write the same bytes.

use crate::history_search::CommitMatchBody;
use crate::search::{FileBody, GroupBody, LineBody};
use serde::Serialize;

/// The byte order mark, without which spreadsheets do not detect UTF-8.
pub(crate) const BOM: &str = "\u{feff}";

/// The words that a spreadsheet accepts in a number, date or time, such as the `e` of an exponent.
/// Months and days of the week may be abbreviated.
const VALUE_WORDS: &str = "am e pm t january february march april may june july august september \
                           october november december monday tuesday wednesday thursday \
                           friday saturday sunday";

/// The file format of an export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// CSV as in RFC 4180, with text escaped for spreadsheets.
    Csv,
    /// One JSON object per line, with the exact text.
    JsonLines,
}

/// A row of an export.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub enum Row<'a> {
    /// A matching line, or a file that has no lines to show.
    Match {
        /// Name of the repository.
        repo: &'a str,
        /// Path of the file within the repository.
        path: &'a str,
        /// All branches that contain this version of the file.
        branches: &'a [String],
        /// Language of the file. Empty if unknown.
        language: &'a str,
        /// Line number, starting at 1.
        line: Option<u64>,
        /// Text of the line.
        text: Option<&'a str>,
        /// Whether `text` is only a part of a very long line.
        cut: bool,
    },
    /// The counts for one repository, language or tag of a `select:` query.
    Group(&'a GroupBody),
    /// A matching line or file of a commit, or a commit without either.
    Change(ChangeRow<'a>),
}

/// Returns one row for each matching line of `file`, or a single row if it has none.
pub fn rows(file: &FileBody) -> Vec<Row<'_>> {
    if let Some(found) = &file.history {
        return change_rows(file, found).into_iter().map(Row::Change).collect();
    }
    let matching = file.lines.iter().filter(|line| !line.ranges.is_empty());
    let found: Vec<Row<'_>> = matching.map(|line| match_row(file, Some(line))).collect();
    if found.is_empty() { vec![match_row(file, None)] } else { found }
}

/// A row of a history search.
#[derive(Debug, Clone, Default, Serialize)]
pub struct ChangeRow<'a> {
    repo: &'a str,
    commit: &'a str,
    date: String,
    author: &'a str,
    subject: &'a str,
    path: &'a str,
    /// `added`, `removed`, `message`, or empty if the row has no line.
    change: &'static str,
    line: Option<u64>,
    text: Option<&'a str>,
    cut: bool,
}

fn change_rows<'a>(result: &'a FileBody, found: &'a CommitMatchBody) -> Vec<ChangeRow<'a>> {
    let commit = ChangeRow {
        repo: &result.repo,
        commit: &result.commit,
        date: ax_common::dates::format(result.committed_at_ms),
        author: &found.author,
        subject: &found.subject,
        ..ChangeRow::default()
    };
    let row = |path, change, line: &'a LineBody| ChangeRow {
        path,
        change,
        line: Some(line.number),
        text: Some(&line.text),
        cut: line.cut,
        ..commit.clone()
    };
    let mut rows: Vec<_> = found.message.iter().map(|line| row("", "message", line)).collect();
    for file in &found.files {
        rows.extend(
            file.lines.is_empty().then(|| ChangeRow { path: &file.path, ..commit.clone() }),
        );
        rows.extend(
            file.lines
                .iter()
                .map(|it| row(&file.path, if it.removed { "removed" } else { "added" }, &it.line)),
        );
    }
    if rows.is_empty() { vec![commit] } else { rows }
}

fn match_row<'a>(file: &'a FileBody, line: Option<&'a LineBody>) -> Row<'a> {
    Row::Match {
        repo: &file.repo,
        path: &file.path,
        branches: &file.branches,
        language: &file.language,
        line: line.map(|line| line.number),
        text: line.map(|line| line.text.as_str()),
        cut: line.is_some_and(|line| line.cut),
    }
}

impl FileBody {
    /// Checks whether `lines` has some of the file's matching lines, but not all of them.
    pub fn has_more_lines(&self) -> bool {
        let num_listed = self.lines.iter().filter(|line| !line.ranges.is_empty()).count() as u64;
        num_listed > 0 && self.num_matched_lines > num_listed || self.omitted_changes().is_some()
    }
}

impl Format {
    /// Returns the text that precedes the rows. `has_groups` selects the columns of [`Row::Group`].
    pub fn header(self, has_groups: bool, is_history: bool) -> String {
        match self {
            Self::Csv if has_groups => format!("{BOM}name,num_files,num_lines\r\n"),
            Self::Csv if is_history => {
                format!("{BOM}repo,commit,date,author,subject,path,change,line,text,cut\r\n")
            }
            Self::Csv => format!("{BOM}repo,path,branches,language,line,text,cut\r\n"),
            Self::JsonLines => String::new(),
        }
    }

    /// Encodes one row, including its line ending.
    pub fn encode(self, row: &Row<'_>) -> String {
        match self {
            Self::Csv => csv_row(row),
            Self::JsonLines => {
                serde_json::to_string(row).expect("a row has only strings and numbers") + "\n"
            }
        }
    }
}

fn csv_row(row: &Row<'_>) -> String {
    match row {
        Row::Match { repo, path, branches, language, line, text, cut } => {
            // A branch name cannot contain a space.
            let branches = branches.join(" ");
            let names = [*repo, *path, branches.as_str(), *language].map(text_cell).join(",");
            let line = line.map(|number| number.to_string()).unwrap_or_default();
            let text = text_cell(text.unwrap_or_default());
            format!("{names},{line},{text},{cut}\r\n")
        }
        Row::Change(row @ ChangeRow { date, change, cut, .. }) => {
            let cells = [
                row.repo,
                row.commit,
                row.author,
                row.subject,
                row.path,
                row.text.unwrap_or_default(),
            ];
            let [repo, commit, author, subject, path, text] = cells.map(text_cell);
            let line = row.line.map(|number| number.to_string()).unwrap_or_default();
            format!(
                "{repo},{commit},{date},{author},{subject},{path},{change},{line},{text},{cut}\r\n"
            )
        }
        Row::Group(group) => {
            format!("{},{},{}\r\n", text_cell(&group.name), group.num_files, group.num_lines)
        }
    }
}

/// Quotes a cell. Quotes alone do not stop a spreadsheet from evaluating or converting the text.
pub(crate) fn text_cell(text: &str) -> String {
    let escaped = escape_formulas(text);
    let mark = if looks_like_value(text) && !escaped.starts_with('\'') { "'" } else { "" };
    format!("\"{mark}{}\"", escaped.replace('"', "\"\""))
}

/// Escapes a cell so that spreadsheets do not treat it as a formula, even if they split cells at
/// semicolons or tabs.
pub fn escape_formulas(cell: &str) -> String {
    let guarded = |part: &str| {
        let begin = part.trim_start_matches(|c: char| c.is_whitespace() || c == '"');
        let is_formula = begin.starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']);
        format!("{}{part}", if is_formula { "'" } else { "" })
    };
    cell.split_inclusive([';', '\t', '\r', '\n']).map(guarded).collect()
}

/// Checks whether a spreadsheet may convert the text to a number, date, time or boolean. For
/// example, it would show the branch `1.10` as 1.1.
fn looks_like_value(text: &str) -> bool {
    let text = text.trim().to_ascii_lowercase();
    let is_value_word = |word: &str| {
        VALUE_WORDS
            .split(' ')
            .any(|known| known == word || (word.len() >= 3 && known.starts_with(word)))
    };
    let mut words = text.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty());
    matches!(text.as_str(), "true" | "false")
        || (text.bytes().any(|byte| byte.is_ascii_digit()) && words.all(is_value_word))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn export(format: Format, file: &FileBody) -> String {
        rows(file).iter().map(|row| format.encode(row)).collect()
    }

    fn file() -> FileBody {
        let line =
            |number, text: &str, ranges| LineBody { number, text: text.into(), ranges, cut: false };
        FileBody {
            repo: "shop".into(),
            path: "a,b.txt".into(),
            branches: vec!["main".into(), "dev".into()],
            lines: vec![line(1, "context", vec![]), line(2, "=say(\"é\")", vec![(1, 4)])],
            ..FileBody::default()
        }
    }

    #[test]
    fn csv_has_a_quoted_row_for_each_matching_line() {
        let names = r#""shop","a,b.txt","main dev","""#;
        let expected = format!("{names},2,\"'=say(\"\"é\"\")\",false\r\n");
        assert_eq!(export(Format::Csv, &file()), expected);
        let without_lines = FileBody { lines: Vec::new(), ..file() };
        assert_eq!(export(Format::Csv, &without_lines), format!("{names},,\"\",false\r\n"));
    }

    #[test]
    fn json_lines_have_the_exact_text() {
        let expected = r#"{"repo":"shop","path":"a,b.txt","branches":["main","dev"],"language":"","line":2,"text":"=say(\"é\")","cut":false}"#;
        assert_eq!(export(Format::JsonLines, &file()), format!("{expected}\n"));
    }

    #[test]
    fn formulas_and_values_stay_text() {
        for text in
            "=1+1|+a|-1|@Test|  =a|007|1.10|1e5|(12)|50%|3/4|2024-01-02|MARCH1|2 Sept|9:30 pm|TRUE"
                .split('|')
        {
            assert_eq!(text_cell(text), format!("\"'{text}\""));
        }
        assert_eq!(text_cell("Fri Jan 5 2024"), "\"'Fri Jan 5 2024\"");
        assert_eq!(text_cell("a;=b\t-c"), "\"a;'=b\t'-c\"");
    }

    #[test]
    fn other_text_is_unchanged() {
        for text in ["", "main", "v1.10", "a = b - 1;", "may", "f(1)", "}", "s3", "日本1"] {
            assert_eq!(text_cell(text), format!("\"{text}\""));
        }
    }
}
