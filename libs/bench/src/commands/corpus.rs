//! Loads a workload's patterns, which are listed inline, read from a file or sampled from the
//! corpus.

use super::error::PerfError;
use crate::perf::{
    words::{Places, first_word},
    workload::{Class, Source, Workload},
};
use ax_model::{Code, CodedError};
use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::{Read, Seek, SeekFrom},
    path::{Path, PathBuf},
};

/// Number of bytes to read at a sampled position when looking for a word.
const WINDOW: u64 = 512;
/// Maximum number of attempts per word. An attempt fails if it hits a binary file, a long run of
/// whitespace or a word that was already sampled.
const TRIES: usize = 50;

/// Returns the patterns of every class, and fails if a class has none. Pattern files are relative
/// to `folder`, the workload's directory.
pub fn patterns(workload: &Workload, folder: &Path) -> Result<Vec<Vec<String>>, PerfError> {
    let corpus = workload.corpus.path.as_deref();
    let classes = workload.classes.iter().enumerate();
    classes
        .map(|(number, class)| {
            // Each class has its own seed, so it samples its own words, the same in every run.
            let seed = workload.load.seed.wrapping_add(number as u64);
            let patterns = class_queries(class, folder, corpus, seed)?;
            if patterns.is_empty() {
                return Err(PerfError::Other(format!("class `{}` has no queries", class.name)));
            }
            Ok(patterns)
        })
        .collect()
}

fn class_queries(
    class: &Class,
    folder: &Path,
    corpus: Option<&Path>,
    seed: u64,
) -> Result<Vec<String>, PerfError> {
    match &class.source {
        Source::List(list) => Ok(list.clone()),
        Source::File(path) => {
            let text = ax_terminal::files::read_text(&folder.join(path))?;
            let lines = text.lines().filter(|line| !line.trim().is_empty());
            Ok(lines.map(str::to_owned).collect())
        }
        Source::Words { num } => {
            let corpus =
                corpus.ok_or_else(|| PerfError::Other("corpus.path is not set".to_owned()))?;
            words(corpus, *num, seed).map_err(|error| {
                let message = format!("corpus.path: {}: {error}", corpus.display());
                CodedError::new(Code::ConfigBadValue, message).in_field("corpus.path").into()
            })
        }
    }
}

/// Samples `num` distinct words from the files under `folder`. The result depends only on the files
/// and the seed.
fn words(folder: &Path, num: usize, seed: u64) -> std::io::Result<Vec<String>> {
    let mut files = Vec::new();
    list(folder, &mut files)?;
    files.sort();
    let sizes: Vec<u64> = files.iter().map(|(_, size)| *size).collect();
    let mut places = Places::new(&sizes, seed);
    let (mut words, mut seen) = (Vec::new(), BTreeSet::new());
    for _ in 0..num * TRIES {
        let Some((file, at)) = places.draw() else { break };
        let text = window(&files[file].0, at)?;
        if let Some(word) = first_word(&text).filter(|_| !text.contains(&0))
            && seen.insert(word.to_owned())
        {
            words.push(word.to_owned());
            if words.len() == num {
                return Ok(words);
            }
        }
    }
    Err(std::io::Error::other(format!("sampling found only {} distinct words", words.len())))
}

/// Lists files and their sizes recursively, skipping `.git` directories and symbolic links.
fn list(folder: &Path, files: &mut Vec<(PathBuf, u64)>) -> std::io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let kind = entry.file_type()?;
        if kind.is_dir() && entry.file_name() != ".git" {
            list(&entry.path(), files)?;
        } else if kind.is_file() {
            files.push((entry.path(), entry.metadata()?.len()));
        }
    }
    Ok(())
}

fn window(path: &Path, at: u64) -> std::io::Result<Vec<u8>> {
    let mut file = File::open(path)?;
    file.seek(SeekFrom::Start(at))?;
    let mut text = Vec::new();
    file.take(WINDOW).read_to_end(&mut text)?;
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_sampled_deterministically_from_the_corpus() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir_all(folder.path().join("a/.git")).unwrap();
        let text = (0..200).map(|n| format!("word_{n} = {n};\n")).collect::<String>();
        fs::write(folder.path().join("a/text.c"), text).unwrap();
        fs::write(folder.path().join("a/.git/hidden"), "hidden_word hidden_word\n".repeat(900))
            .unwrap();
        fs::write(folder.path().join("binary"), b"\0binary_word binary_word ".repeat(900)).unwrap();
        let drawn = words(folder.path(), 20, 7).unwrap();
        assert_eq!(drawn, words(folder.path(), 20, 7).unwrap());
        assert_ne!(drawn, words(folder.path(), 20, 8).unwrap());
        assert!(drawn.iter().all(|word| word.starts_with("word_")), "{drawn:?}");
        assert_eq!(drawn.iter().collect::<BTreeSet<_>>().len(), 20);
        let error = words(folder.path(), 201, 7).unwrap_err();
        assert!(error.to_string().contains("only"), "{error}");
    }
}
