//! The `ax refs` command, which lists the references to a symbol.

use crate::{
    ServerArgs,
    output::{Formatter, OutputArgs, written},
    position::Position,
    suggestions,
};
use ax_api::{
    endpoints::FIND_REFERENCES,
    navigate::{Certainty, OccurrenceBody, ReferenceFileBody, ReferencesBody},
    search::{FileBody, LineBody},
};
use ax_client::{ApiError, Client};
use clap::Args;
use serde_json::Value;
use std::{
    collections::BTreeMap,
    io::{self, Write},
    process::ExitCode,
};

/// The server's limits on files, and on occurrences in one file.
const MAX_FILES: u32 = 10_000;
const MAX_OCCURRENCES: u32 = 1_000;
/// The server may have truncated a line of this length, so that the occurrence is not in its text.
const TRUNCATED_BYTES: usize = 390;

/// Arguments of `ax refs`.
#[derive(Debug, Args)]
pub struct RefsArgs {
    /// Position of the symbol, as `REPO:PATH:LINE:COLUMN`, or `PATH:LINE:COLUMN` with `--local`.
    /// Or an exact, case-sensitive name, which matches every symbol that has that name.
    #[arg(value_name = "POSITION|NAME")]
    pub name: String,
    /// Search only the repository with this exact name.
    #[arg(long, value_name = "NAME", conflicts_with = "local")]
    pub repo: Option<String>,
    /// Print only references that are at least this certain. It needs a position.
    #[arg(long, value_name = "LEVEL", value_parser = ["precise", "resolved", "name"])]
    pub certainty: Option<String>,
    /// Search only files in this language, and in languages that share its symbols.
    #[arg(long, value_name = "LANGUAGE")]
    pub lang: Option<String>,
    /// Maximum number of files to print.
    #[arg(long, short = 'n', value_name = "N", default_value_t = 50)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub limit: u32,
    /// Print one JSON object per file.
    #[arg(long)]
    pub json: bool,
    /// Output options.
    #[command(flatten)]
    pub output: OutputArgs,
    /// Server connection options.
    #[command(flatten)]
    pub server: ServerArgs,
}

/// Runs `ax refs`. Exit status: 0 references found, 1 no references, 2 error.
pub async fn run(args: RefsArgs) -> Result<ExitCode, ApiError> {
    let api = Client::new(&args.server.server)?;
    let checkout = args.output.checkout(&api).await?;
    let position = Position::parse(&args.name);
    // A name matches on all branches, so `--local` selects from as many files as it can get.
    let is_filtered = checkout.is_some() && position.is_none();
    let local_repo = checkout.as_ref().filter(|_| !is_filtered).map(|checkout| &checkout.repo);
    let is_one_repo = args.repo.is_some() || checkout.is_some();
    let request = || {
        api.call(FIND_REFERENCES, [])
            .query_opt("lang", args.lang.as_ref())
            .query_opt("in_repo", args.repo.as_ref().or(local_repo))
            .query_opt("certainty", args.certainty.as_ref())
            .query("limit", if is_filtered { MAX_FILES } else { args.limit })
            .query("lines", MAX_OCCURRENCES)
    };
    let answer = match &position {
        Some(position) => position.send(checkout.as_ref(), request).await?,
        None => request().query("symbol", &args.name).send().await?,
    };
    let mut files: Vec<_> = answer.files.iter().zip(answer.json_items("files")).collect();
    if let Some(checkout) = &checkout {
        files.retain(|(file, _)| checkout.contains(&file.repo, &file.branches));
    }
    let summary = &answer.summary;
    let is_capped = summary.more && (is_filtered || args.limit == MAX_FILES);
    let has_more = summary.more || files.len() > args.limit as usize;
    files.truncate(args.limit as usize);

    let mut formatter = Formatter::new(&args.output, &args.server.server, checkout);
    written(print(&args, &answer, &files, &mut formatter))?;
    if position.is_some() && !args.json && !formatter.headings && !files.is_empty() {
        eprintln!(
            "ax: {}",
            count_certainties(files.iter().flat_map(|(file, _)| &file.occurrences))
        );
    }

    suggestions::print_gaps(&summary.coverage, &summary.missing);
    if answer.limited && !is_one_repo {
        eprintln!("ax: add --repo to resolve the uses in one repository");
    }
    if is_capped {
        eprintln!("ax: results may be missing, because the name is too common; add --lang");
    } else if has_more {
        eprintln!("ax: there are more results; use --limit N to see more");
    }
    if files.iter().any(|(file, _)| file.num_occurrences > file.occurrences.len() as u64) {
        eprintln!("ax: only the first {MAX_OCCURRENCES} references in each file are listed");
    }
    formatter.notes.print(&api).await;
    Ok(match (files.is_empty(), summary.partial || is_capped) {
        (false, _) => ExitCode::SUCCESS,
        (true, false) => ExitCode::from(1),
        (true, true) => ExitCode::from(2),
    })
}

fn print(
    args: &RefsArgs,
    answer: &ReferencesBody,
    files: &[(&ReferenceFileBody, &Value)],
    formatter: &mut Formatter,
) -> io::Result<()> {
    let mut out = args.output.pager(args.json);
    for (file, json) in files {
        if args.json {
            writeln!(out, "{json}")?;
        } else {
            let result = as_search_result(&answer.name, file);
            // Scripts parse the lines, so the certainty is shown only under a heading.
            if answer.place.is_some() && formatter.headings {
                let footer = [describe_certainty(&file.occurrences)];
                formatter.file_with_footer(&mut out, &result, &footer)?;
            } else {
                formatter.file(&mut out, &result)?;
            }
        }
    }
    formatter.omitted_versions(&mut out)?;
    out.finish()
}

/// Counts the occurrences of each certainty, as in `resolved: 3, name match: 1`.
fn count_certainties<'a>(occurrences: impl Iterator<Item = &'a OccurrenceBody>) -> String {
    let mut counts = BTreeMap::<Certainty, u64>::new();
    occurrences.for_each(|found| *counts.entry(found.certainty).or_default() += 1);
    let counts = counts.iter().rev().map(|(level, count)| format!("{}: {count}", level.label()));
    counts.collect::<Vec<_>>().join(", ")
}

/// Names the highest certainty in a file, and the lines that are only name matches.
fn describe_certainty(occurrences: &[OccurrenceBody]) -> String {
    let best = occurrences.iter().map(|found| found.certainty).max().unwrap_or_default();
    let weaker = occurrences.iter().filter(|found| found.certainty < best);
    let mut lines: Vec<String> = weaker.map(|found| found.line.to_string()).collect();
    lines.dedup();
    match lines.as_slice() {
        [] => best.label().to_owned(),
        [line] => format!("{}; name match on line {line}", best.label()),
        _ => format!("{}; name matches on lines {}", best.label(), lines.join(", ")),
    }
}

fn as_search_result(name: &str, file: &ReferenceFileBody) -> FileBody {
    let lines = file.occurrences.chunk_by(|a, b| a.line == b.line);
    FileBody {
        repo: file.repo.clone(),
        path: file.path.clone(),
        language: file.language.clone(),
        branch: file.branch.clone(),
        branches: file.branches.clone(),
        lines: lines.map(|occurrences| as_line(name, occurrences)).collect(),
        ..FileBody::default()
    }
}

/// Converts the occurrences on one line, of which there must be at least one.
///
/// The API removes the line's indentation, and counts columns in characters. Editors need columns
/// in bytes. This finds the indentation that puts a whole word at every occurrence, and restores it
/// as spaces. The word is `name`, unless the file uses an alias.
fn as_line(name: &str, occurrences: &[OccurrenceBody]) -> LineBody {
    let (first, text) = (&occurrences[0], &occurrences[0].text);
    let offsets: Vec<usize> = text.char_indices().map(|(at, _)| at).chain([text.len()]).collect();
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    let word = |found: &OccurrenceBody, indent: usize| {
        let offset = |column: u32| offsets.get((column as usize).checked_sub(indent + 1)?).copied();
        let (start, end) = (offset(found.col)?, offset(found.end_col)?);
        let (word, before, after) = (text.get(start..end)?, &text[..start], &text[end..]);
        let is_name = word == name || (text.len() < TRUNCATED_BYTES && word.chars().all(is_word));
        (is_name && !before.ends_with(is_word) && !after.starts_with(is_word)).then_some(start..end)
    };
    let column = first.col as usize;
    let fitting = (column.saturating_sub(offsets.len())..column).filter_map(|indent| {
        let words = occurrences.iter().map(|found| word(found, indent));
        Some((indent, words.collect::<Option<Vec<_>>>()?))
    });
    let best = fitting.min_by_key(|(_, words)| {
        words.iter().filter(|word| text[word.start..word.end] != *name).count()
    });
    let (indent, ranges) = match best {
        Some((indent, words)) => {
            let shift = |at: usize| (at + indent) as u32;
            (indent, words.iter().map(|word| (shift(word.start), shift(word.end))).collect())
        }
        // A very long line may be truncated before the name.
        None => {
            let starts = occurrences.iter().map(|found| found.col.saturating_sub(1));
            (0, starts.map(|start| (start, start)).collect())
        }
    };
    LineBody { number: first.line, text: " ".repeat(indent) + text, ranges, cut: false }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(name: &str, text: &str, columns: &[u32]) -> (String, Vec<(u32, u32)>) {
        let occurrence = |&col: &u32| OccurrenceBody {
            col,
            end_col: col + 1,
            text: text.to_owned(),
            ..OccurrenceBody::default()
        };
        let line = as_line(name, &columns.iter().map(occurrence).collect::<Vec<_>>());
        (line.text, line.ranges)
    }

    #[test]
    fn name_matches_among_resolved_references_are_named() {
        let all = [(2, Certainty::Resolved), (5, Certainty::Name), (5, Certainty::Name)]
            .map(|(line, certainty)| OccurrenceBody { line, certainty, ..Default::default() });
        assert_eq!(describe_certainty(&all), "resolved; name match on line 5");
        assert_eq!(describe_certainty(&all[1..]), "name match");
        assert_eq!(count_certainties(all.iter()), "resolved: 1, name match: 2");
    }

    #[test]
    fn columns_become_byte_ranges_in_the_indented_line() {
        assert_eq!(line("i", "for i in", &[9]), ("    for i in".to_owned(), vec![(8, 9)]));
        assert_eq!(line("f", "f(é, f)", &[2, 7]), (" f(é, f)".to_owned(), vec![(1, 2), (7, 8)]));
        assert_eq!(line("f", "truncated", &[900]), ("truncated".to_owned(), vec![(899, 899)]));
    }

    #[test]
    fn alias_is_highlighted() {
        assert_eq!(line("f", "éé; g(12)", &[5]).1, [(6, 7)]);
        assert_eq!(line("f", "use éé::f as g", &[11, 16]).1, [(12, 13), (17, 18)]);
        assert_eq!(line("f", &"a ".repeat(200), &[450]).1, [(449, 449)], "the line is truncated");
    }
}
