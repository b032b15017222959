//! Narrows a list of short names by their trigrams, at the cost of a few bit operations for every 64 names.

use super::bit_set::BitSet;
use ax_query::grams::{Gram, GramQuery, folded_trigrams};

/// Trigrams are hashed into this many buckets. A name fills about a tenth of them.
const NUM_BUCKETS: usize = 256;

/// For each bucket, the names that have one of its trigrams.
#[derive(Debug)]
pub struct NameTrigrams(Vec<BitSet>);

impl NameTrigrams {
    /// Indexes `names` by their position.
    pub fn new(names: &mut dyn ExactSizeIterator<Item = &str>) -> Self {
        let mut buckets = vec![BitSet::none(names.len() as u32); NUM_BUCKETS];
        for (number, name) in (0..).zip(names) {
            folded_trigrams(name.as_bytes()).for_each(|gram| buckets[bucket(gram)].insert(number));
        }
        Self(buckets)
    }

    /// Returns the names that may satisfy a trigram query.
    pub(crate) fn candidates(&self, formula: &GramQuery) -> BitSet {
        let num = self.0[0].len();
        let combine =
            |mut found: BitSet, operands: &[GramQuery], with: fn(&mut BitSet, &BitSet)| {
                operands.iter().for_each(|operand| with(&mut found, &self.candidates(operand)));
                found
            };
        match formula {
            GramQuery::All => BitSet::all(num),
            GramQuery::None => BitSet::none(num),
            GramQuery::Gram(gram) => self.0[bucket(*gram)].clone(),
            GramQuery::And(operands) => combine(BitSet::all(num), operands, BitSet::intersect),
            GramQuery::Or(operands) => combine(BitSet::none(num), operands, BitSet::union),
        }
    }
}

fn bucket([a, b, c]: Gram) -> usize {
    // Fibonacci hashing: the top bits of the product depend on all three bytes.
    (u32::from_le_bytes([a, b, c, 0]).wrapping_mul(0x9e37_79b1)
        >> (u32::BITS - NUM_BUCKETS.ilog2())) as usize
}
