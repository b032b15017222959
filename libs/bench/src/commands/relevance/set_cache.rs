//! Generates query sets from an index and caches them in `work/sets/NAME.set`. The first line of
//! each file records the corpus and the settings, and the set is reused while they are unchanged.

use super::{
    corpus::Corpus,
    error::{Result, unusable},
    files::write,
    progress::Progress,
};
use crate::relevance::{
    FileId, JudgedSet,
    generate::{Draw, Frequencies, NameSampler, SETS, text_sets},
    parse, print,
};
use ax_model::{DocKey, RepoName};
use ax_terminal::files::read_text;
use clap::{Args, ValueEnum};
use rayon::prelude::*;
use std::path::{Path, PathBuf};

/// Options for generating query sets.
#[derive(Debug, Args)]
pub struct DrawArgs {
    /// Known-item query sets to generate from the corpus. Defaults to all four if no set is given.
    #[arg(long, value_enum, value_delimiter = ',', value_name = "SET,…")]
    pub draw: Vec<DrawnSet>,
    /// Maximum number of queries per generated set.
    #[arg(long, value_name = "N", default_value_t = 200)]
    pub per_set: usize,
    /// Random seed for sampling queries.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
}

/// A query set that can be generated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum DrawnSet {
    /// Symbols that are defined in only one file.
    Names,
    /// The words that make up those symbols.
    Subwords,
    /// The most distinctive words in a file.
    Words,
    /// The words in a file's name, plus its most distinctive word.
    Filename,
}

impl DrawnSet {
    /// Returns the set's name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Names => "names",
            Self::Subwords => "subwords",
            Self::Words => "words",
            Self::Filename => "filename",
        }
    }
}

/// Number of files in each parallel word-counting job.
const FILES_PER_JOB: usize = 256;

/// Returns all four sets with their file paths, generating them if they are not cached.
pub fn sets(corpus: &Corpus, draw: Draw) -> Result<Vec<(JudgedSet, PathBuf)>> {
    let folder = corpus.work.join("sets");
    std::fs::create_dir_all(&folder).map_err(|error| unusable(&folder, &error))?;
    let origin =
        format!("drawn with seed {}, at most {}, of {}", draw.seed, draw.per_set, corpus.identity);
    let place = |name: &str| folder.join(format!("{name}.set"));
    let kept: Option<Vec<_>> =
        SETS.iter().map(|name| Some((kept(name, &place(name), &origin)?, place(name)))).collect();
    if let Some(kept) = kept {
        return Ok(kept);
    }
    let drawn = draw_all(corpus, draw)?;
    for set in &drawn {
        let note =
            "each line has a query, a tab and the expected file; see docs/internals/relevance.md"
                .to_owned();
        write(&place(&set.name), print(set, &[origin.clone(), note]).as_bytes())?;
    }
    Ok(drawn.into_iter().map(|set| (place(&set.name), set)).map(|(at, set)| (set, at)).collect())
}

fn kept(name: &str, place: &Path, origin: &str) -> Option<JudgedSet> {
    let text = read_text(place).ok()?;
    let is_same = text.lines().next()?.strip_prefix("# ")? == origin;
    // A generated set may be empty, but `parse` rejects empty sets.
    let empty = || JudgedSet { name: name.to_owned(), queries: Vec::new() };
    let has_queries = text.lines().any(|line| !line.starts_with('#'));
    let set = if has_queries { parse(name, &text).ok()? } else { empty() };
    is_same.then_some(set)
}

fn draw_all(corpus: &Corpus, draw: Draw) -> Result<Vec<JudgedSet>> {
    let mut names = NameSampler::new(draw);
    corpus.snapshot.each_definition(|found| names.count(found.name, found.document as u32))?;
    corpus.snapshot.each_definition(|found| {
        if !found.is_test {
            names.offer(found.name, found.kind, found.document as u32);
        }
    })?;
    let [names, subwords] = names.finish(&corpus.files);
    let frequencies = frequencies(corpus)?;
    let texts =
        text_sets(draw, &corpus.files, &frequencies, |place| text(corpus, &corpus.files[place]))?;
    Ok(vec![names, subwords, texts.words, texts.filename])
}

fn frequencies(corpus: &Corpus) -> Result<Frequencies> {
    let progress = Progress::of("counting word frequencies", corpus.files.len() as u64);
    let jobs = corpus.files.par_chunks(FILES_PER_JOB).map(|files| {
        let mut counted = Frequencies::default();
        for file in files {
            if let Some(text) = text(corpus, file)? {
                counted.add(&text);
            }
            progress.add(1);
        }
        Ok(counted)
    });
    jobs.try_reduce(Frequencies::default, |a, b| Ok(a.merge(b)))
}

fn text(corpus: &Corpus, file: &FileId) -> Result<Option<Vec<u8>>> {
    let Ok(repo) = RepoName::new(file.repo.as_str()) else { return Ok(None) };
    let Ok(key) = DocKey::new(repo, file.path.clone()) else { return Ok(None) };
    Ok(corpus.snapshot.file(&key, None)?.and_then(|view| view.text.ok()))
}
