//! BM25F scoring of a document against the query words, over the text, path and symbol fields.
//!
//! ```text
//! score(doc) = sum over words of  weight * idf * saturate(frequency(doc))  /  sum of  weight * idf
//! frequency  = sum over fields of  field_weight * count / (1 - b + b * length / average_length)
//! saturate   = frequency / (k1 + frequency)
//! idf        = ln(1 + (n - df + 0.5) / (df + 0.5)),  where df is the maximum over all fields
//! ```
//!
//! Based on S. Robertson and H. Zaragoza, The Probabilistic Relevance Framework: BM25 and Beyond
//! (2009), section 3.6. The score, called `fit` in the code, is normalised to between 0 and 1. This
//! makes scores comparable across shards, and keeps the weights of other signals independent of how
//! rare the query words are. `count` comes from the document's digest, which stores the logarithm
//! of the term frequency.

use super::{Terms, terms::Identifiers};
use crate::{
    RankingParameters, Result, Segment, Snapshot, Stop,
    words::{FieldReader, Identifier, MAX_WHOLE, query_identifiers, spaced},
};
use std::{borrow::Cow, cell::OnceCell};
use tantivy::{
    DocSet, TERMINATED, TantivyError, Term,
    postings::{Postings, TermInfo},
    schema::{Field, IndexRecordOption},
};

/// Maximum number of query words to score, including identifier parts. Each word costs one pass
/// over its postings.
const MAX_WORDS: usize = 64;
/// The cost of one seek in a posting list, expressed as the number of postings that could be
/// scanned, or documents added to a lookup table, in the same time.
const POSTINGS_PER_SEEK: u64 = 4;
const DOCS_PER_SEEK: u64 = 32;

/// The words of a query, weighted by their frequency in a snapshot.
#[derive(Default)]
pub(super) struct Bm25Scorer {
    words: Vec<Word>,
    /// Each query identifier's share of the maximum score, including its parts.
    shares: Vec<f32>,
    k1: f32,
    b: f32,
    own_name: f32,
}

/// A word of the query.
struct Word {
    fields: Vec<FieldTerm>,
    /// The word's share of the maximum score.
    share: f32,
    /// The identifier that the word comes from, as a single bit.
    identifier: Identifiers,
}

struct FieldTerm {
    /// Location of the term's postings in each segment of the snapshot.
    infos: Vec<Option<TermInfo>>,
    field: Field,
    weight: f32,
    average_len: f32,
}

impl Bm25Scorer {
    /// Creates a scorer by looking up the document frequency of each word.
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

    /// Returns each identifier's share of the maximum score, in query order. The shares add up to
    /// 1, or to 0 if no word is scored.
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
        // Treat a word that is missing here as occurring in one file: another shard may have it.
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

    /// Returns the BM25F score of each of `docs`, which must be in ascending order. `part` is the
    /// segment's index in the snapshot. For each document, `own` holds the identifiers that name
    /// its repository. If `stop` fires, the remaining words are skipped.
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

/// Splits a query identifier in the same way as the snapshot's tokenizer.
fn as_indexed<'a>(snapshot: &Snapshot, identifier: &'a Identifier) -> Cow<'a, [Identifier]> {
    let tokenizer = snapshot.parts.last().map(|part| part.segment.tokenizer());
    match spaced(tokenizer.unwrap_or_default(), &identifier.typed) {
        Cow::Borrowed(_) => Cow::Borrowed(std::slice::from_ref(identifier)),
        Cow::Owned(text) => Cow::Owned(query_identifiers(&text)),
    }
}

/// The documents to score in one segment.
struct Wanted<'a> {
    /// Document numbers, in ascending order.
    docs: &'a [u32],
    /// Maps each document in the segment to its index in `docs`, or to `docs.len()` if it is not
    /// being scored. Built on first use.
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
    /// Adds this field's weighted term frequencies. `frequencies` has one slot per wanted document,
    /// plus a final slot that absorbs all other documents.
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
