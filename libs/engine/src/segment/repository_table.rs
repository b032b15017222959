//! A segment's documents by repository, so that a filter or a mask costs as much as the repositories that it
//! selects. The table is not stored. Each part is built in memory when a search first needs it.

use crate::{NameTrigrams, Segment, segment::docs::flag, util::bit_set::BitSet};
use ax_access::NameIndex;
use ax_query::grams::GramQuery;
use std::{ops::Range, sync::OnceLock};

#[derive(Debug, Default)]
pub(crate) struct RepositoryTable {
    runs: OnceLock<Vec<Run>>,
    trigrams: OnceLock<NameTrigrams>,
    /// The names that documents refer to, and the names of the segment's repository records.
    names: OnceLock<[NameIndex; 2]>,
}

/// Adjacent documents of one repository.
#[derive(Debug)]
pub(crate) struct Run {
    repo: u32,
    pub(crate) docs: Range<u32>,
    /// The total length of the text, path and symbol fields, from the stored (rounded) lengths.
    pub(crate) lengths: [u64; 3],
    /// The number and size of the documents whose symbols have not been extracted.
    pub(crate) unparsed: (u64, u64),
}

impl Segment {
    /// Returns the documents of the repository that has number `repo` in the segment, including dead ones.
    pub(crate) fn runs_of(&self, repo: u32) -> impl Iterator<Item = &Run> {
        let runs = self.table.runs.get_or_init(|| self.find_runs());
        runs[runs.partition_point(|run| run.repo < repo)..]
            .iter()
            .take_while(move |run| run.repo == repo)
    }

    /// Returns the repositories whose names may satisfy a trigram query.
    pub(crate) fn repositories_with(&self, formula: &GramQuery) -> BitSet {
        let index = || NameTrigrams::new(&mut self.docs.strings.repos.iter().map(String::as_str));
        self.table.trigrams.get_or_init(index).candidates(formula)
    }

    /// Returns the names that documents refer to, and the names of the repository records.
    pub(crate) fn name_indexes(&self) -> &[NameIndex; 2] {
        self.table.names.get_or_init(|| {
            [
                NameIndex::new(self.docs.strings.repos.iter().map(String::as_str)),
                NameIndex::new(self.repositories.iter().map(|record| record.name.as_str())),
            ]
        })
    }

    fn find_runs(&self) -> Vec<Run> {
        let fields = self.words.fields;
        let norms =
            [fields.text, fields.path, fields.symbol].map(|field| &self.words.field(field).lengths);
        let mut runs: Vec<Run> = Vec::new();
        for doc in 0..self.docs.num() {
            let repo = self.docs.repo(doc);
            let new = Run { repo, docs: doc..doc, lengths: [0; 3], unparsed: (0, 0) };
            let mut run = runs.pop_if(|last| last.repo == repo).unwrap_or(new);
            run.docs.end += 1;
            run.lengths
                .iter_mut()
                .zip(norms)
                .for_each(|(sum, norms)| *sum += u64::from(norms.fieldnorm(doc)));
            if self.docs.prior_facts(doc).0 & flag::UNPARSED != 0 {
                run.unparsed =
                    (run.unparsed.0 + 1, run.unparsed.1 + self.docs.text(doc).len() as u64);
            }
            runs.push(run);
        }
        runs.sort_by_key(|run| run.repo);
        runs.shrink_to_fit();
        runs
    }
}
