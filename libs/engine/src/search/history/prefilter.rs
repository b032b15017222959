//! Rules out most queries for a commit with one pass over its text.

use crate::util::bit_set::BitSet;
use ax_proto::changes::{CommitHeader, DiffPart};
use ax_query::{
    Atom, CommitFilter, Expr, Query,
    grams::{GramLimits, GramQuery, fold, plan},
};

/// The set of trigrams has 2¹⁸ bits. A collision only causes an unnecessary match attempt.
const HASH_BITS: u32 = 18;

/// The trigrams that a commit must contain to match a query.
#[derive(Debug, Clone)]
pub struct CommitPrefilter(GramQuery);

/// The trigrams of a commit, in lower case.
#[derive(Debug)]
pub struct Trigrams(BitSet);

impl CommitPrefilter {
    /// Derives the filter from a history query.
    pub fn new(query: &Query) -> Self {
        Self(required(&query.expr))
    }

    /// Returns false only if the query cannot match the commit.
    pub fn may_match(&self, commit: &Trigrams) -> bool {
        self.0.matches(&|gram| commit.0.has(hash(&gram)))
    }
}

impl Trigrams {
    /// Collects the trigrams of all searchable text in a commit.
    pub fn new(header: &CommitHeader, parts: &[DiffPart]) -> Self {
        let fields = [&header.author, &header.committer, &header.message].map(String::as_bytes);
        let files = parts.iter().flat_map(|part| &part.files);
        let texts = files.flat_map(|it| [it.path.as_bytes(), it.old_path.as_bytes(), &it.text]);
        let mut set = BitSet::none(1 << HASH_BITS);
        texts
            .chain(fields)
            .flat_map(|text| text.windows(3))
            .for_each(|gram| set.insert(hash(gram)));
        Self(set)
    }
}

fn hash(gram: &[u8]) -> u32 {
    let packed = gram.iter().fold(0, |all, byte| all << 8 | u32::from(fold(*byte)));
    packed.wrapping_mul(0x9e37_79b1) >> (32 - HASH_BITS)
}

fn required(expr: &Expr) -> GramQuery {
    let hir = match expr {
        Expr::And(members) => return GramQuery::and(members.iter().map(required).collect()),
        Expr::Or(members) => return GramQuery::or(members.iter().map(required).collect()),
        Expr::Atom(Atom::Text { pattern, .. }) => pattern.hir(),
        Expr::Atom(Atom::File(value) | Atom::Commit(CommitFilter::Field(_, value))) => value.hir(),
        Expr::Not(_) | Expr::Atom(_) => return GramQuery::All,
    };
    plan(hir, &GramLimits::default())
}
