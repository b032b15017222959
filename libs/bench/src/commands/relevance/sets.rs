//! Loads the query sets for a run and parses their queries.

use super::{
    corpus::Corpus,
    error::Result,
    set_cache::{self, DrawArgs},
};
use crate::relevance::{FileId, Half, Judged, JudgedSet, generate::Draw, parse};
use ax_model::{Code, CodedError};
use ax_query::{Limits, Query};
use ax_terminal::files::read_text;
use std::{collections::HashSet, path::PathBuf};

/// A judged query together with its parsed form.
pub struct Question {
    pub set: String,
    pub judged: Judged,
    pub query: Query,
}

impl Question {
    pub fn half(&self) -> Half {
        Half::of(&self.judged.expected)
    }
}

/// Returns the queries from the sets in `files`, followed by those from the generated sets.
pub fn gather(
    files: &[PathBuf],
    wanted: &DrawArgs,
    corpus: Option<&Corpus>,
) -> Result<Vec<Question>> {
    let mut sets = Vec::new();
    for path in files {
        let shown = path.display().to_string();
        let mut set = parse(&shown, &read_text(path)?)?;
        check_files(&set, corpus)?;
        let stem = path.file_stem().map(|stem| stem.to_string_lossy().into_owned());
        set.name = stem.unwrap_or_else(|| shown.clone());
        sets.push((shown, set));
    }
    if let Some(corpus) = corpus.filter(|_| files.is_empty() || !wanted.draw.is_empty()) {
        let draw = Draw { seed: wanted.seed, per_set: wanted.per_set };
        let is_wanted =
            |name: &str| wanted.draw.is_empty() || wanted.draw.iter().any(|set| set.name() == name);
        let drawn = set_cache::sets(corpus, draw)?.into_iter();
        let drawn = drawn.filter(|(set, _)| is_wanted(&set.name));
        sets.extend(drawn.map(|(set, place)| (place.display().to_string(), set)));
    }
    let mut questions = Vec::new();
    for (place, set) in sets {
        questions.extend(read_queries(&place, set)?);
    }
    if questions.is_empty() {
        let what = "no queries to run: pass --set, or a --corpus to generate them from";
        return Err(CodedError::new(Code::ConfigBadValue, what).in_field("--set").into());
    }
    Ok(questions)
}

/// Rejects a set that expects files that are not in the corpus. The paths are probably misspelt.
fn check_files(set: &JudgedSet, corpus: Option<&Corpus>) -> Result<()> {
    let Some(corpus) = corpus else { return Ok(()) };
    let files: HashSet<&FileId> = corpus.files.iter().collect();
    for Judged { expected, line, .. } in &set.queries {
        if let Some(one) = expected.iter().find(|one| !files.contains(&one.file)) {
            let what = format!("{}, line {line}: `{}` is not in any corpus", set.name, one.file);
            let fault = CodedError::new(Code::JudgedSetMalformed, what).in_field(set.name.clone());
            return Err(fault
                .hint(
                    "use the same repository name as the set, such as --corpus linux=DIR, or \
                     correct the path",
                )
                .into());
        }
    }
    Ok(())
}

/// Parses the queries of a set. Errors include the file, `place`, and the line number.
fn read_queries(place: &str, set: JudgedSet) -> Result<Vec<Question>> {
    let read = |judged: Judged| {
        let query = ax_query::parse(&judged.query, &Limits::default())
            .and_then(|query| ax_engine::check_names(&query).map(|()| query))
            .map_err(|error| {
                let Judged { query, line, .. } = &judged;
                let what = format!("{place}, line {line}: `{query}`: {}", error.message);
                CodedError::new(error.code(), what).in_field(place.to_owned()).hint(error.hint)
            })?;
        Ok(Question { set: set.name.clone(), judged, query })
    };
    set.queries.into_iter().map(read).collect()
}
