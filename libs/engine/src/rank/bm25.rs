//! BM25F: how well a document fits the words of a query, over the fields text, path and definitions.
//!
//! ```text
//! fit(doc)  = sum over words of  weight * idf * saturate(frequency(doc))  /  sum of  weight * idf
//! frequency = sum over fields of  field_weight * count / (1 - b + b * length / average_length)
//! saturate  = frequency / (k1 + frequency)
//! idf       = ln(1 + (n - df + 0.5) / (df + 0.5)),  df the largest of any field
//! ```
//!
//! After S. Robertson and H. Zaragoza, The Probabilistic Relevance Framework: BM25 and Beyond (2009), section 3.6. Here
//! the value is between 0 and 1, so that scores of different shards can be compared, and other signals need not depend
//! on how rare the query's words are. A count is the one in the digest: the logarithm of the frequency.

use super::{Terms, cover::Identifiers};
use crate::{
    RankingParameters, Result, Segment, Snapshot, Stop,
    words::{FieldReader, Identifier, MAX_WHOLE, identifiers_of, spaced},
};
use std::{borrow::Cow, cell::OnceCell};
use tantivy::{
    DocSet, TERMINATED, TantivyError, Term,
    postings::{Postings, TermInfo},
    schema::{Field, IndexRecordOption},
};

/// The most words of a query that count, with parts. Each costs a pass through its postings.
const MAX_WORDS: usize = 64;
/// In the time of a search for one document in a word's postings, so many postings are read in a row, or so many
/// documents are entered into a table.
const POSTINGS_PER_SEEK: u64 = 4;
const DOCS_PER_SEEK: u64 = 32;

/// The words of a query, with their weights in a snapshot.
#[derive(Default)]
pub(super) struct Bm25Scorer {
    words: Vec<Word>,
    /// The share of each identifier of the query, with its parts.
    shares: Vec<f32>,
    k1: f32,
    b: f32,
    own_name: f32,
}

/// A word of the query.
struct Word {
    fields: Vec<FieldTerm>,
    /// Its share of the best possible fit.
    share: f32,
    /// The one that it is of.
    identifier: Identifiers,
}

struct FieldTerm {
    /// Where its postings are in each part of the snapshot.
    infos: Vec<Option<TermInfo>>,
    field: Field,
    weight: f32,
    average_len: f32,
}

impl Bm25Scorer {
    /// Looks up how frequent each word is.
    pub(super) fn new(
        snapshot: &Snapshot,
        terms: &Terms,
        parameters: &RankingParameters,
    ) -> Result<Self> {
        let (k1, b, own_name) = (parameters.k1, parameters.b, parameters.own_name);
        let mut this = Self { words: Vec::new(), shares: Vec::new(), k1, b, own_name };
        for term in &terms.identifiers {
            let num_before = this.words.len();
            for identifier in as_indexed(snapshot, &term.identifier).iter() {
                this.add(snapshot, &identifier.whole, 1.0, term.is_symbol, parameters)?;
                for part in identifier.strict_parts() {
                    this.add(snapshot, part, parameters.part, term.is_symbol, parameters)?;
                }
            }
            let share = this.words[num_before..].iter().map(|word| word.share).sum();
            this.shares.push(share);
        }
        let total: f32 = this.words.iter().map(|word| word.share).sum();
        let total = total.max(f32::MIN_POSITIVE);
        this.words.iter_mut().for_each(|word| word.share /= total);
        this.shares.iter_mut().for_each(|share| *share /= total);
        Ok(this)
    }

    /// The share of each identifier of the query in the best possible fit, in their order. The sum is 1, or 0 if no
    /// file has any of their words.
    pub(super) fn shares(&self) -> &[f32] {
        &self.shares
    }

    fn add(
        &mut self,
        snapshot: &Snapshot,
        word: &str,
        weight: f32,
        is_symbol: bool,
        parameters: &RankingParameters,
    ) -> Result<()> {
        let Some(first) = snapshot.parts.first() else {
            return Ok(());
        };
        let fields = first.segment.words.fields; // the schema is the same in every segment
        let weights = [
            (fields.symbol, parameters.symbol),
            (fields.text, if is_symbol { 0.0 } else { parameters.text }),
            (fields.path, if is_symbol { 0.0 } else { parameters.path }),
        ];
        let mut found = Vec::new();
        let (mut num_docs, mut most) = (0, 0);
        for (field, weight) in weights.into_iter().filter(|(_, weight)| *weight > 0.0) {
            let term = Term::from_field_text(field, word);
            let (mut with_term, mut docs, mut tokens) = (0u64, 0u64, 0u64);
            let mut infos = Vec::with_capacity(snapshot.parts.len());
            for part in &snapshot.parts {
                let of_part = part.statistics(&term)?;
                with_term += of_part.with_term;
                docs += of_part.num_docs;
                tokens += of_part.num_tokens;
                infos.push(of_part.info);
            }
            if with_term > 0 {
                let average_len = (tokens as f32 / docs.max(1) as f32).max(1.0);
                found.push(FieldTerm { infos, field, weight, average_len });
            }
            (num_docs, most) = (docs, most.max(with_term));
        }
        // a word that is in no file here counts as if it were in one, since it may be in a file of another shard
        if weight > 0.0
            && self.words.len() < MAX_WORDS
            && (!found.is_empty() || word.len() <= MAX_WHOLE)
        {
            let (n, df) = (num_docs as f32, most.max(1) as f32);
            let idf = (1.0 + (n - df + 0.5) / (df + 0.5)).ln();
            let identifier = 1 << self.shares.len();
            self.words.push(Word { fields: found, share: weight * idf, identifier });
        }
        Ok(())
    }

    /// The fit of each of the ascending `docs` of a segment, which is the snapshot's `part`. `own` has for each the identifiers
    /// that name its repository. If `stop` becomes due, some words are left out.
    pub(super) fn fits(
        &self,
        (part, segment): (usize, &Segment),
        docs: &[u32],
        own: &[Identifiers],
        stop: &Stop,
    ) -> Result<Vec<f32>> {
        let (mut fits, mut frequencies) = (vec![0.0; docs.len()], vec![0.0; docs.len() + 1]);
        let wanted = Wanted { docs, places: OnceCell::new() };
        for word in &self.words {
            if stop.is_due() {
                break;
            }
            frequencies.fill(0.0);
            for field in &word.fields {
                if let Some(info) = &field.infos[part] {
                    field.add_to(segment, info, &wanted, self.b, &mut frequencies)?;
                }
            }
            for ((fit, frequency), own) in fits.iter_mut().zip(&frequencies).zip(own) {
                let saturated = frequency / (self.k1 + frequency).max(f32::MIN_POSITIVE);
                *fit +=
                    word.share * if own & word.identifier == 0 { saturated } else { self.own_name };
            }
        }
        Ok(fits)
    }
}

/// What the snapshot's tokenizer makes of an identifier of the query.
fn as_indexed<'a>(snapshot: &Snapshot, identifier: &'a Identifier) -> Cow<'a, [Identifier]> {
    let tokenizer = snapshot.parts.last().map(|part| part.segment.tokenizer());
    match spaced(tokenizer.unwrap_or_default(), &identifier.typed) {
        Cow::Borrowed(_) => Cow::Borrowed(std::slice::from_ref(identifier)),
        Cow::Owned(text) => Cow::Owned(identifiers_of(&text)),
    }
}

/// The documents of a segment that are scored.
struct Wanted<'a> {
    /// Ascending.
    docs: &'a [u32],
    /// For each document of the segment its place among them, or their number. Made when it is first of use.
    places: OnceCell<Vec<u32>>,
}

impl Wanted<'_> {
    fn places(&self, num_docs: u32) -> &[u32] {
        self.places.get_or_init(|| {
            let mut places = vec![self.docs.len() as u32; num_docs as usize];
            (0..).zip(self.docs).for_each(|(place, doc)| places[*doc as usize] = place);
            places
        })
    }
}

impl FieldTerm {
    /// `frequencies` has one for each wanted document, and one for all others.
    fn add_to(
        &self,
        segment: &Segment,
        info: &TermInfo,
        wanted: &Wanted<'_>,
        b: f32,
        frequencies: &mut [f32],
    ) -> Result<()> {
        let FieldReader { index, lengths } = segment.words.field(self.field);
        let frequency = |doc: u32, count: u32| {
            let len = lengths.fieldnorm(doc) as f32;
            self.weight * count as f32 / (1.0 - b + b * len / self.average_len)
        };
        let (num_wanted, option) = (wanted.docs.len() as u64, IndexRecordOption::WithFreqs);
        let is_dense = num_wanted * DOCS_PER_SEEK >= segment.num_docs();
        if is_dense && num_wanted * POSTINGS_PER_SEEK >= info.doc_freq.into() {
            let places = wanted.places(segment.docs.num());
            let blocks = index.read_block_postings_from_terminfo(info, option);
            let mut blocks = blocks.map_err(TantivyError::from)?;
            while !blocks.docs().is_empty() {
                for (doc, count) in blocks.docs().iter().zip(blocks.freqs()) {
                    if let Some(place) = places.get(*doc as usize) {
                        frequencies[*place as usize] += frequency(*doc, *count);
                    }
                }
                blocks.advance();
            }
            return Ok(());
        }
        let postings = index.read_postings_from_terminfo(info, option);
        let mut postings = postings.map_err(TantivyError::from)?;
        for (doc, sum) in wanted.docs.iter().zip(frequencies) {
            if postings.doc() < *doc && postings.seek(*doc) == TERMINATED {
                break;
            }
            if postings.doc() == *doc {
                *sum += frequency(*doc, postings.term_freq());
            }
        }
        Ok(())
    }
}
