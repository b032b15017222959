//! An index in memory, for tests and for measuring accuracy without a server.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use ax_syntax::{Budget, detect, outline};

use crate::{Candidate, FileId, Lookup, Position, name_match::proximity};

/// Maximum number of results of a lookup.
const MAX_RESULTS: usize = 200;

/// A [`Lookup`] over files in memory.
#[derive(Debug, Default)]
pub struct MemoryLookup {
    texts: BTreeMap<FileId, Arc<[u8]>>,
    definitions: HashMap<String, Vec<Candidate>>,
}

impl MemoryLookup {
    /// Adds a file, and indexes its definitions by the same rules as the server.
    pub fn add(&mut self, file: FileId, text: &[u8]) {
        if let Some(language) = detect(&file.path, text)
            && let Ok(Some(outline)) = outline(language, text, &Budget::default())
        {
            let (mut position, mut at) = (Position { line: 1, column: 1 }, 0);
            for found in outline.definitions {
                for character in String::from_utf8_lossy(&text[at..found.start]).chars() {
                    position = match character {
                        '\n' => Position { line: position.line + 1, column: 1 },
                        _ => Position { column: position.column + 1, ..position },
                    };
                }
                at = found.start;
                self.definitions.entry(found.name).or_default().push(Candidate {
                    file: file.clone(),
                    language: language.name.to_owned(),
                    kind: found.kind.as_str().to_owned(),
                    container: found.container,
                    position,
                });
            }
        }
        self.texts.insert(file, text.into());
    }
}

impl Lookup for MemoryLookup {
    fn read(&self, file: &FileId) -> Option<Arc<[u8]>> {
        self.texts.get(file).cloned()
    }

    fn definitions(&self, name: &str, repo: Option<&str>, near: &FileId) -> Vec<Candidate> {
        let mut found = self.definitions.get(name).cloned().unwrap_or_default();
        found.retain(|candidate| repo.is_none_or(|repo| candidate.file.repo == repo));
        found.sort_by_cached_key(|candidate| Reverse(proximity(near, &candidate.file)));
        found.truncate(MAX_RESULTS);
        found
    }

    fn files(&self, suffix: &str, repo: Option<&str>) -> Vec<FileId> {
        let files = self.texts.keys().filter(|file| repo.is_none_or(|repo| file.repo == repo));
        files.filter(|file| file.root_before(suffix).is_some()).take(MAX_RESULTS).cloned().collect()
    }
}
