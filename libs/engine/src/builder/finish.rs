//! Writes the sections that follow the content, and moves the file to its final path.

use super::{BuildPool, SegmentBuilder, chunk::add_names};
use crate::{
    BuiltSegment, EngineError, Result,
    grams::GramBuilder,
    layout::format::{FORMAT, manifest_entry},
    segment::{
        docs::{Interner, Strings, flag, write_docs},
        keys::KeyKind,
        repositories,
    },
};
use ax_model::{OffsetRange, SegmentEntry, Tokenizer};
use ax_proto::manifest::SegmentFooter;
use std::{io, path::Path};
use tempfile::TempPath;

/// Number of keys whose path trigrams are sorted in one run.
const KEYS_PER_RUN: usize = 1 << 15;

impl SegmentBuilder {
    /// Completes the segment, which covers the changes in `range`, and atomically moves it to
    /// `dest`.
    pub fn finish(mut self, range: OffsetRange, dest: &Path) -> Result<BuiltSegment> {
        self.flush()?;
        let footer = self.footer(range);
        let places = self.keys.places();
        self.docs.iter_mut().for_each(|doc| doc.key = places[doc.key as usize]);
        self.write_path_grams()?;
        self.sorters.clear(); // frees their buffers before memory use reaches its peak
        let Self {
            mut out, mut keys, docs, blocks, grams, options, mut words, digests, pool, ..
        } = self;
        let num_blocks = blocks.num();
        let finish_words = || words.add_all(digests).and_then(|()| words.finish());
        let write_tables = || {
            add_names(&mut self.names, &mut self.symbols, &mut self.tables.symbol_kinds);
            blocks.write(self.text_bytes, &mut out)?;
            self.block_filters.write(&mut out)?;
            write_docs(&docs, &mut out)?;
            strings(self.tables).write(&mut out)?;
            keys.write(&mut out)?;
            repositories::write(self.repositories.values(), &mut out)?;
            self.symbols.write(&mut out, &options.scratch_dir)?;
            self.marks.write(&mut out)?;
            self.findings.write(&mut out)?;
            grams.finish(&mut out, "content", num_blocks)
        };
        let (written, finished) = pool.run(|| match pool {
            // These builds are the largest. Freeing the symbols first lowers their peak memory.
            BuildPool::Background => (write_tables(), finish_words()),
            BuildPool::Foreground | BuildPool::Merges => rayon::join(write_tables, finish_words),
        });
        written?;
        finished?.write(&mut out)?;
        let entry = SegmentEntry { is_provisional: self.is_provisional, ..manifest_entry(&footer) };
        let (num_bytes, checksum) = out.finish(footer)?;
        persist(self.file, dest)?;
        let analysed = self.analysis.map_or(0, |it| it.stamp());
        Ok(BuiltSegment {
            entry: SegmentEntry { num_bytes, checksum, analysed, ..entry },
            path: dest.to_owned(),
            extraction: self.extraction,
        })
    }

    fn footer(&self, range: OffsetRange) -> SegmentFooter {
        let unparsed = self.docs.iter().filter(|doc| doc.flags & flag::UNPARSED != 0);
        SegmentFooter {
            format: FORMAT,
            id: self.options.id.to_string(),
            shard: self.options.shard.0,
            generation: self.options.generation.0,
            range_from: range.from.0,
            range_to: range.to.0,
            num_docs: self.docs.len() as u64,
            text_bytes: self.text_bytes,
            num_tombstones: self.keys.num_tombstones(),
            sections: Vec::new(),
            rules: self.rules.get(),
            is_history: self.is_history,
            num_unparsed: unparsed.clone().count() as u64,
            unparsed_bytes: unparsed.map(|doc| doc.text.end - doc.text.start).sum(),
            tokenizer: match self.tokenizer {
                Tokenizer::Code => String::new(),
                other => other.to_string(),
            },
        }
    }

    /// Writes the path trigram index. Its units are key indexes. Only keys that have documents
    /// contribute trigrams.
    fn write_path_grams(&mut self) -> Result<()> {
        let mut grams = GramBuilder::new(&self.options.scratch_dir);
        let sorter = &mut self.sorters[0];
        let mut num_keys = 0u32;
        for (key, state) in self.keys.iter() {
            let path = memchr::memchr(0, key).map_or(&[][..], |at| &key[at + 1..]);
            if state.kind == KeyKind::Put {
                sorter.add(num_keys, path, path.len());
            }
            num_keys += 1;
            if (num_keys as usize).is_multiple_of(KEYS_PER_RUN) {
                grams.push(&sorter.take_run())?;
            }
        }
        grams.push(&sorter.take_run())?;
        grams.finish(&mut self.out, "path", num_keys)
    }
}

fn strings(tables: super::Tables) -> Strings {
    Strings {
        repos: Interner::into_strings(tables.repos),
        languages: tables.languages.into_strings(),
        encodings: tables.encodings.into_strings(),
        branch_sets: tables.branch_sets.into_strings(),
        symbol_kinds: tables.symbol_kinds.into_strings(),
    }
}

/// Renames the finished file to `dest`, copying it first if `dest` is on another file system.
fn persist(file: TempPath, dest: &Path) -> Result<()> {
    let error = match file.persist(dest) {
        Ok(()) => return Ok(()),
        Err(error) => error,
    };
    if error.error.kind() != io::ErrorKind::CrossesDevices {
        return Err(EngineError::Io { path: dest.to_owned(), source: error.error });
    }
    let folder = dest.parent().unwrap_or(Path::new("."));
    let copy = tempfile::Builder::new().tempfile_in(folder).map_err(EngineError::io(folder))?;
    std::fs::copy(&error.path, copy.path()).map_err(EngineError::io(dest))?;
    copy.as_file().sync_data().map_err(EngineError::io(dest))?;
    copy.persist(dest)
        .map(|_| ())
        .map_err(|error| EngineError::Io { path: dest.to_owned(), source: error.error })
}
