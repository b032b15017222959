//! Formats a file's matching lines.

use super::{
    ColorWhen, OutputArgs,
    branches::{self, BranchNotes, Printed},
    links::{LinkFormat, link},
    notebook::{LocalNotebook, Place},
    positions::{MultiLinePatterns, excerpt_offset},
};
use crate::{checkout::Checkout, output::highlight::highlight};
use ax_api::search::{FileBody, LineBody};
use ax_terminal::{
    out::visible,
    style::{Styles, paint, wants_colour},
};
use std::io::{self, IsTerminal, Write};

/// Formats the files of one response.
#[derive(Debug)]
pub struct Formatter {
    /// The styles, which are plain if colour is off.
    pub styles: Styles,
    /// Whether file names are printed above their lines.
    pub headings: bool,
    /// The files whose branch the output does not show.
    pub notes: BranchNotes,
    args: OutputArgs,
    /// Whether the text will reach a terminal, so that control characters must be escaped.
    escapes: bool,
    links: LinkFormat,
    server: String,
    checkout: Option<Checkout>,
    printed: Printed,
    /// Number of file versions that were omitted because they have no new matching lines.
    num_repeated: u64,
    multi_line: MultiLinePatterns,
}

/// How the ranges of a line map to positions in an editor.
#[derive(Clone, Copy)]
struct LinePosition {
    /// The position of a notebook's line in the local file.
    in_json: Option<Place>,
    /// Number of bytes that were cut from the start of the line.
    offset: u32,
    /// Whether the first range belongs to a match that was already printed.
    is_continued: bool,
}

impl Formatter {
    /// Creates a formatter for standard output.
    pub fn new(args: &OutputArgs, server: &str, checkout: Option<Checkout>) -> Self {
        Self::with_terminal(args, server, checkout, io::stdout().is_terminal())
    }

    fn with_terminal(
        args: &OutputArgs,
        server: &str,
        checkout: Option<Checkout>,
        is_terminal: bool,
    ) -> Self {
        let is_coloured = match args.color {
            ColorWhen::Never => false,
            ColorWhen::Auto => is_terminal && wants_colour(),
            ColorWhen::Always => true,
        };
        Self {
            styles: if is_coloured { Styles::coloured() } else { Styles::default() },
            headings: !args.vimgrep && !args.no_heading && (args.heading || is_terminal),
            notes: BranchNotes::default(),
            args: args.clone(),
            escapes: is_terminal || is_coloured,
            links: args.hyperlink_format.clone().filter(|_| is_coloured).unwrap_or(LinkFormat::Off),
            server: server.to_owned(),
            checkout,
            printed: Printed::default(),
            num_repeated: 0,
            multi_line: MultiLinePatterns::default(),
        }
    }

    /// Sets the query, so that `--vimgrep` can print a match of several lines once.
    pub fn set_query(&mut self, query: &str) {
        if self.args.vimgrep
            && let Ok(parsed) = ax_query::interpret(query, &Default::default())
        {
            self.multi_line = MultiLinePatterns::new(&parsed.query);
        }
    }

    /// Writes a file, without the lines that were already written for another version of it.
    pub fn file(&mut self, out: &mut impl Write, file: &FileBody) -> io::Result<()> {
        self.file_with_footer(out, file, &[])
    }

    /// Like [`Self::file`], and writes the `footer` lines below the file's lines.
    pub fn file_with_footer(
        &mut self,
        out: &mut impl Write,
        file: &FileBody,
        footer: &[String],
    ) -> io::Result<()> {
        if file.history.is_some() {
            return super::commit::print(out, file, self.styles, self.headings, self.escapes);
        }
        let Some(lines) = self.select_lines(file) else {
            self.num_repeated += 1;
            return Ok(());
        };
        let name = self.name(file);
        if self.headings {
            let note = match file.commit.as_str() {
                "" => branches::describe(&file.branches),
                commit => format!("commit {commit:.12}"),
            };
            let note = if note.is_empty() || self.is_checked_out(file) {
                String::new()
            } else {
                format!("  {}", paint(self.styles.faint, &visible(&note)))
            };
            writeln!(out, "{}{note}", self.linked(file, (1, 1), &name))?;
        } else if lines.is_empty() {
            // An editor needs a position even if only the path matches.
            let position = if self.args.vimgrep { ":1:1:" } else { "" };
            writeln!(out, "{}{position}", self.linked(file, (1, 1), &name))?;
        }
        let mut notebook =
            self.checkout_with(file).and_then(|checkout| LocalNotebook::open(&checkout.root, file));
        let checkout = self.checkout_with(file).filter(|_| lines.iter().any(|line| line.cut));
        let local = checkout
            .and_then(|checkout| std::fs::read_to_string(checkout.root.join(&file.path)).ok());
        let local_lines: Vec<_> = local.iter().flat_map(|text| text.lines()).collect();
        let continued = self.multi_line.continued_lines(&lines);
        for line in lines {
            let in_json = notebook.as_mut().map(|notebook| notebook.find(&line.text));
            let offset = excerpt_offset(&local_lines, line).unwrap_or(0);
            let is_continued = continued.contains(&line.number);
            self.line(out, file, &name, line, LinePosition { in_json, offset, is_continued })?;
        }
        for note in footer {
            writeln!(out, "{}", paint(self.styles.faint, &visible(note)))?;
        }
        if self.headings {
            writeln!(out)?;
        } else if !self.is_checked_out(file) && (!self.args.show_branch || self.checkout.is_some())
        {
            self.notes.add(&file.repo, &file.path, &file.branches);
        }
        Ok(())
    }

    /// Under headings, writes the number of file versions that were omitted.
    pub fn omitted_versions(&self, out: &mut impl Write) -> io::Result<()> {
        if !self.headings || self.num_repeated == 0 {
            return Ok(());
        }
        let versions = ax_common::plural(self.num_repeated, "other version");
        let note = format!("the same lines are in {versions}; use --show-branch to see all");
        writeln!(out, "{}", paint(self.styles.faint, &note))
    }

    /// Returns the lines to write, or `None` if this version of the file adds no match.
    fn select_lines<'a>(&mut self, file: &'a FileBody) -> Option<Vec<&'a LineBody>> {
        let FileBody { repo, path, lines, .. } = file;
        if self.args.show_branch {
            return Some(lines.iter().collect());
        }
        let is_new_path = self.printed.insert((repo, path));
        // The ranges are part of the key, because a context line may be a match in another version.
        let new: Vec<&LineBody> = lines
            .iter()
            .filter(|line| self.printed.insert((repo, path, line.number, &line.text, &line.ranges)))
            .collect();
        if !is_new_path && new.iter().all(|line| line.ranges.is_empty()) {
            return None;
        }
        // A heading identifies the version, so the version can be shown in full.
        Some(if self.headings { lines.iter().collect() } else { new })
    }

    fn is_checked_out(&self, file: &FileBody) -> bool {
        self.checkout.as_ref().is_some_and(|checkout| checkout.contains(&file.repo, &file.branches))
    }

    fn name(&self, file: &FileBody) -> String {
        let revision = if file.commit.is_empty() { &file.branch } else { &file.commit };
        let branch = if self.args.show_branch { revision.as_str() } else { "" };
        let name = match self.checkout_with(file) {
            Some(checkout) => checkout.relative_path(&file.path),
            None => branches::file_name(&file.repo, branch, &file.path),
        };
        // Escape in a pipe too: a newline in a path would look like another match.
        paint(self.styles.path, &visible(&name))
    }

    fn checkout_with(&self, file: &FileBody) -> Option<&Checkout> {
        self.checkout.as_ref().filter(|checkout| checkout.repo == file.repo)
    }

    /// Writes a line. As in grep, the separator is `:` for a match and `-` for context.
    fn line(
        &self,
        out: &mut impl Write,
        file: &FileBody,
        name: &str,
        line: &LineBody,
        LinePosition { in_json, offset, is_continued }: LinePosition,
    ) -> io::Result<()> {
        let ranges: Vec<_> =
            line.ranges.iter().map(|&(start, end)| (start as usize, end as usize)).collect();
        let text = highlight(&line.text, &ranges, self.styles, self.escapes);
        let mark = if ranges.is_empty() { '-' } else { ':' };
        let local_line = in_json.map_or(line.number, |place| place.line);
        let local_column =
            |column: u32| in_json.map_or(offset + column, |place| place.column(&line.text, column));
        let number = paint(self.styles.number, &local_line.to_string());
        let place = if self.headings { number } else { format!("{name}{mark}{number}") };
        let num_copies = if self.args.vimgrep { ranges.len().max(1) } else { 1 };
        for index in usize::from(is_continued)..num_copies {
            let column = line.ranges.get(index).map(|range| range.0 + 1);
            let place = match column {
                Some(column) if self.args.column || self.args.vimgrep => {
                    format!("{place}:{}", local_column(column))
                }
                _ => place.clone(),
            };
            let column = column.unwrap_or(1);
            let position = match self.links {
                LinkFormat::Local(_) => (local_line, local_column(column)),
                LinkFormat::Off | LinkFormat::Web => (line.number, column),
            };
            let place = self.linked(file, position, &place);
            writeln!(out, "{place}{mark}{text}")?;
        }
        Ok(())
    }

    fn linked(&self, file: &FileBody, position: (u64, u32), text: &str) -> String {
        let root = self.checkout_with(file).map(|checkout| checkout.root.as_path());
        match self.links.url(&self.server, root, file, position) {
            Some(url) => link(&url, text),
            None => text.to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a version of `shop:a.rs` in which every `x` is a match.
    fn version(branch: &str, text: &str) -> FileBody {
        let line = |(number, text): (u64, &str)| LineBody {
            number,
            text: text.to_owned(),
            ranges: text.match_indices('x').map(|(at, _)| (at as u32, at as u32 + 1)).collect(),
            cut: false,
        };
        FileBody {
            repo: "shop".into(),
            path: "a.rs".into(),
            branch: branch.into(),
            branches: vec![branch.into()],
            lines: (1..).zip(text.lines()).map(line).collect(),
            ..FileBody::default()
        }
    }

    fn piped(args: OutputArgs, files: &[FileBody]) -> String {
        let mut formatter = Formatter::with_terminal(&args, "http://ax", None, false);
        let mut out = Vec::new();
        for file in files {
            formatter.file(&mut out, file).unwrap();
        }
        formatter.omitted_versions(&mut out).unwrap();
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn lines_that_branches_share_are_printed_once() {
        let files = [version("main", "x"), version("same", "x\ny"), version("more", "x\nx2")];
        assert_eq!(piped(OutputArgs::default(), &files), "shop:a.rs:1:x\nshop:a.rs:2:x2\n");
        assert_eq!(
            piped(OutputArgs { heading: true, ..OutputArgs::default() }, &files),
            "shop:a.rs  branch main\n1:x\n\nshop:a.rs  branch more\n1:x\n2:x2\n\n\
             the same lines are in 1 other version; use --show-branch to see all\n"
        );
        assert_eq!(
            piped(OutputArgs { show_branch: true, ..OutputArgs::default() }, &files[..2]),
            "shop@main:a.rs:1:x\nshop@same:a.rs:1:x\nshop@same:a.rs-2-y\n"
        );
    }

    #[test]
    fn columns_count_bytes() {
        let files = [version("main", "é x x\ny")];
        assert_eq!(
            piped(OutputArgs { column: true, ..OutputArgs::default() }, &files),
            "shop:a.rs:1:4:é x x\nshop:a.rs-2-y\n"
        );
        let vimgrep = OutputArgs { vimgrep: true, heading: true, ..OutputArgs::default() };
        assert_eq!(
            piped(vimgrep.clone(), &files),
            "shop:a.rs:1:4:é x x\nshop:a.rs:1:6:é x x\nshop:a.rs-2-y\n"
        );
        assert_eq!(piped(vimgrep, &[version("main", "")]), "shop:a.rs:1:1:\n");
    }

    #[test]
    fn forced_colour_enables_links_and_escaping() {
        let files = [version("main", "x\x07")];
        let args = OutputArgs { hyperlink_format: Some(LinkFormat::Web), ..OutputArgs::default() };
        assert_eq!(piped(args.clone(), &files), "shop:a.rs:1:x\x07\n");
        let coloured = piped(OutputArgs { color: ColorWhen::Always, ..args }, &files);
        let start = "\x1b]8;;http://ax/file?repo=shop&path=a.rs&branch=main#L1\x1b\\\x1b[35mshop";
        assert!(coloured.starts_with(start) && coloured.ends_with("\\u{7}\n"), "{coloured:?}");
    }

    #[test]
    fn piped_text_is_unchanged() {
        let plain = |text, ranges| highlight(text, ranges, Styles::default(), false);
        assert_eq!(plain("let x = 1;", &[(4, 5)]), "let x = 1;");
        assert_eq!(plain("é", &[(1, 9)]), "é");
        assert_eq!(plain("a\x1b]0;x\x07b\r", &[(0, 1)]), "a\x1b]0;x\x07b\r", "as grep does");
    }

    #[test]
    fn control_characters_are_escaped_on_a_terminal() {
        let shown = highlight("a\x1b]0;x\x07\tb\r", &[(1, 3)], Styles::default(), true);
        assert_eq!(shown, "a\\u{1b}]0;x\\u{7}\tb");
    }
}
