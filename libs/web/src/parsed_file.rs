//! Caches the tokens and definitions of the files that were shown, because parsing takes longer than the rest of
//! the page.

use crate::code::{self, Colours};
use ax_common::MemoryUse;
use ax_syntax::{Budget, Definition, OutlineError, Token};
use quick_cache::{Weighter, sync::Cache};
use std::{
    convert::Infallible,
    sync::{Arc, LazyLock},
    time::Duration,
};

/// The CPU time for extracting definitions.
const OUTLINE_TIME: Duration = Duration::from_millis(300);

/// The key is a hash of the language and the text, so only a caller who has the text finds its entry.
static CACHE: LazyLock<Cache<blake3::Hash, Arc<ParsedFile>, ByBytes>> =
    LazyLock::new(|| Cache::with_weighter(64, MemoryUse::FilePages.num_bytes(), ByBytes));

pub(super) struct ParsedFile {
    /// The offsets refer to the text after invalid UTF-8 has been replaced.
    pub(super) tokens: Vec<Token>,
    pub(super) definitions: Result<Vec<Definition>, OutlineError>,
}

impl ParsedFile {
    /// Parses a file, unless it is cached. This call blocks.
    pub(super) fn of(language: &str, text: &[u8]) -> Arc<Self> {
        let key =
            blake3::Hasher::new().update(language.as_bytes()).update(&[0]).update(text).finalize();
        let Ok(parsed) = CACHE
            .get_or_insert_with(&key, || Ok::<_, Infallible>(Self::parse(language, text).into()));
        parsed
    }

    fn parse(language: &str, text: &[u8]) -> Self {
        let budget = Budget { max_bytes: code::MAX_BYTES, timeout: OUTLINE_TIME };
        let outline = ax_syntax::find_language(language)
            .map_or(Ok(None), |language| ax_syntax::outline(language, text, &budget));
        let start = String::from_utf8_lossy(&text[..text.len().min(code::MAX_BYTES + 1)]);
        Self {
            tokens: Colours::for_file().tokenise_file(language, &start),
            definitions: outline.map(|outline| outline.unwrap_or_default().definitions),
        }
    }
}

#[derive(Clone)]
struct ByBytes;

impl Weighter<blake3::Hash, Arc<ParsedFile>> for ByBytes {
    fn weight(&self, _: &blake3::Hash, file: &Arc<ParsedFile>) -> u64 {
        let definitions =
            file.definitions.iter().flatten().map(|one| size_of_val(one) + one.name.len());
        (size_of::<ParsedFile>() + size_of_val(&file.tokens[..]) + definitions.sum::<usize>())
            as u64
    }
}
