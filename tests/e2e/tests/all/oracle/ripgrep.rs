//! Runs ripgrep to get the expected results.

use super::{
    Line,
    corpus::{BULK, Corpus, SAMPLE},
    edges::{LATIN1_FOLDER, LONE_RETURNS},
    patterns::{Kind, Pattern},
};
use anyhow::{Context as _, bail};
use std::{collections::BTreeSet, path::Path};
use tokio::process::Command;

/// ripgrep over the corpus, all files but those that ax leaves out.
pub struct Ripgrep<'a> {
    corpus: &'a Corpus,
    left_out: BTreeSet<String>,
}

impl<'a> Ripgrep<'a> {
    /// Searches `corpus`, except for the files in `left_out`.
    pub fn new(corpus: &'a Corpus, left_out: BTreeSet<String>) -> Self {
        Self { corpus, left_out }
    }

    /// Returns the matching lines in the edge cases and the sample.
    pub async fn search_sample(&self, pattern: &Pattern) -> anyhow::Result<BTreeSet<Line>> {
        let mut found = self.search(pattern, &["edges", SAMPLE]).await?;
        found.retain(|(path, _)| {
            !path.starts_with(LATIN1_FOLDER) && !LONE_RETURNS.contains(&path.as_str())
        });
        // ax recognises Windows-1252 by itself; ripgrep has to be told.
        found.extend(self.search(pattern, &["-E", "windows-1252", LATIN1_FOLDER]).await?);
        found.extend(self.search_unix(pattern, LONE_RETURNS).await?);
        Ok(found)
    }

    /// Returns the matching lines in the remaining files.
    pub async fn search_bulk(&self, pattern: &Pattern) -> anyhow::Result<BTreeSet<Line>> {
        self.search(pattern, &[BULK]).await
    }

    /// Within lines, ripgrep finds matches with `--crlf` in the files as they were saved. A pattern over several lines
    /// needs the line ends of Unix.
    async fn search(&self, pattern: &Pattern, args: &[&str]) -> anyhow::Result<BTreeSet<Line>> {
        // ripgrep treats a CR in a pattern as part of a line ending.
        let has_return = pattern.text.contains('\r') || pattern.text.contains(r"\r");
        match pattern.kind == Kind::MultiLine || has_return {
            true => self.search_unix(pattern, args).await,
            false => {
                self.search_in(self.corpus.root(), pattern, &[&["--crlf"], args].concat()).await
            }
        }
    }

    async fn search_unix(
        &self,
        pattern: &Pattern,
        args: &[&str],
    ) -> anyhow::Result<BTreeSet<Line>> {
        let pattern = Pattern { text: pattern.text.replace(r"\r\n", r"\n"), ..pattern.clone() };
        self.search_in(self.corpus.unix_root(), &pattern, args).await
    }

    async fn search_in(
        &self,
        root: &Path,
        pattern: &Pattern,
        args: &[&str],
    ) -> anyhow::Result<BTreeSet<Line>> {
        let (mut rg, mut found) = (rg(root), BTreeSet::new());
        rg.args([
            "--text",
            "--line-number",
            "--no-heading",
            "--with-filename",
            "--null",
            "--threads=1",
        ]);
        rg.args(flags(pattern)).args(["-e", &pattern.text]).args(args);
        parse(&run(rg).await?, &mut found)?;
        found.retain(|(path, _)| !self.left_out.contains(path));
        Ok(found)
    }
}

/// Returns the files that ripgrep considers binary.
pub async fn binary_files(root: &Path) -> anyhow::Result<BTreeSet<String>> {
    let mut rg = rg(root);
    rg.args(["--binary", "--no-heading", "--with-filename", "-e", r"\x00|[^\x00]", "./"]);
    let printed = run(rg).await?;
    // `./x: binary file matches (found "\0" byte around offset 7)`
    let lines = printed.split(|byte| *byte == b'\n').map(String::from_utf8_lossy);
    let named = lines.filter_map(|line| {
        let (path, _) = line.split_once(": binary file matches (found")?;
        Some(path.trim_start_matches("./").to_owned())
    });
    Ok(named.collect())
}

fn rg(root: &Path) -> Command {
    let mut rg = Command::new("rg");
    rg.args(["--no-config", "--no-ignore", "--hidden", "--color=never"]).current_dir(root);
    rg
}

fn flags(pattern: &Pattern) -> Vec<&'static str> {
    let mut flags = vec![if pattern.case_sensitive { "--case-sensitive" } else { "--ignore-case" }];
    match pattern.kind {
        Kind::Literal => flags.push("--fixed-strings"),
        Kind::Regex => {}
        Kind::MultiLine => flags.push("--multiline"),
    }
    flags
}

async fn run(mut rg: Command) -> anyhow::Result<Vec<u8>> {
    let done = rg.output().await.context("run rg; `make install` installs it")?;
    match done.status.code() {
        Some(0 | 1) => Ok(done.stdout),
        _ => bail!("rg {}: {}", done.status, String::from_utf8_lossy(&done.stderr)),
    }
}

/// Reads lines of the form `path NUL number : text`.
fn parse(printed: &[u8], found: &mut BTreeSet<Line>) -> anyhow::Result<()> {
    for line in printed.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()) {
        let nul = line.iter().position(|byte| *byte == 0).context("a path ends at a NUL")?;
        let path = std::str::from_utf8(&line[..nul])?;
        let rest = &line[nul + 1..];
        let colon =
            rest.iter().position(|byte| *byte == b':').context("a number ends at a colon")?;
        let number = std::str::from_utf8(&rest[..colon])?.parse()?;
        found.insert((path.to_owned(), number));
    }
    Ok(())
}
