//! Scores files against a question with BM25F, from the index alone.
//!
//! All forms of a word count as one term. The statistics cover only the files that pass the
//! filters, because a word that is rare elsewhere may be common in the selected repository.

use super::words::{Forms, Question};
use crate::{Result, Stop, search::queue::Scored, segment::Segment, words::FieldReader};
use tantivy::{
    TantivyError, Term,
    schema::{Field, IndexRecordOption},
};

const K1: f32 = 3.0;
const B: f32 = 0.5;
/// The weights of the text, the path and the names of definitions.
const FIELD_WEIGHTS: [f32; 3] = [1.0, 6.0, 1.5];

/// Sets each file's score, from 0 to 1. Returns each word's share of the question.
pub(super) fn score(
    question: &Question,
    segments: &[&Segment],
    parts: &mut [Scored],
    stop: &Stop,
) -> Result<Vec<f32>> {
    let num_docs = parts.iter().map(|part| part.docs.len()).sum::<usize>() as f32;
    let (mut lengths, mut weights) = (None, Vec::new());
    for forms in &question.words {
        let mut found = Vec::new();
        for (number, (segment, part)) in segments.iter().zip(&*parts).enumerate() {
            if part.docs.is_empty() || stop.is_due() {
                continue;
            }
            let average = || *lengths.get_or_insert_with(|| average_lengths(segments, parts));
            let all = frequencies(segment, forms, average)?;
            let each = part.docs.iter().map_while(|doc| all.get(*doc as usize)).enumerate();
            found.extend(each.filter(|(_, it)| **it > 0.0).map(|(place, it)| (number, place, *it)));
        }
        let with_word: f32 =
            found.iter().map(|(.., frequency)| frequency.min(1.0)).sum::<f32>().max(1.0);
        let idf = (1.0 + (num_docs - with_word + 0.5).max(0.0) / (with_word + 0.5)).ln();
        // The floor matters in a small repository, where an important word may be in every file.
        let weight = (idf + 0.5) * if found.is_empty() { 0.5 } else { 1.0 };

        for (number, place, frequency) in found {
            parts[number].scores[place] += weight * frequency / (K1 + frequency);
        }
        weights.push(weight);
    }
    let total = weights.iter().sum::<f32>().max(f32::MIN_POSITIVE);
    parts
        .iter_mut()
        .flat_map(|part| &mut part.scores)
        .chain(&mut weights)
        .for_each(|it| *it /= total);
    Ok(weights)
}

/// Returns a word's frequency in each document, or nothing if the segment lacks the word.
fn frequencies(
    segment: &Segment,
    forms: &Forms,
    mut average_lengths: impl FnMut() -> [f32; 3],
) -> Result<Vec<f32>> {
    let mut all = Vec::new();

    for (number, field) in fields(segment).into_iter().enumerate() {
        let FieldReader { index, lengths } = segment.words.field(field);
        for (form, weight) in forms {
            let info = index.get_term_info(&Term::from_field_text(field, form));
            let Some(info) = info.map_err(TantivyError::from)? else { continue };
            let (weight, average) = (weight * FIELD_WEIGHTS[number], average_lengths()[number]);
            all.resize(segment.docs.num() as usize, 0.0);
            let blocks =
                index.read_block_postings_from_terminfo(&info, IndexRecordOption::WithFreqs);
            let mut blocks = blocks.map_err(TantivyError::from)?;
            while !blocks.docs().is_empty() {
                for (doc, count) in blocks.docs().iter().zip(blocks.freqs()) {
                    if let Some(sum) = all.get_mut(*doc as usize) {
                        *sum += weight * *count as f32
                            / (1.0 - B + B * lengths.fieldnorm(*doc) as f32 / average);
                    }
                }
                blocks.advance();
            }
        }
    }
    Ok(all)
}

fn average_lengths(segments: &[&Segment], parts: &[Scored]) -> [f32; 3] {
    let (mut sums, mut num_docs) = ([0u64; 3], 0);
    for (segment, part) in segments.iter().zip(parts) {
        num_docs += part.docs.len();
        for (sum, field) in sums.iter_mut().zip(fields(segment)) {
            let lengths = &segment.words.field(field).lengths;
            *sum += part.docs.iter().map(|doc| u64::from(lengths.fieldnorm(*doc))).sum::<u64>();
        }
    }
    sums.map(|sum| (sum as f32 / num_docs as f32).max(1.0))
}

fn fields(segment: &Segment) -> [Field; 3] {
    let fields = segment.words.fields;
    [fields.text, fields.path, fields.symbol]
}
