//! Trigram formulas and their simplification.

use std::fmt;

use super::{Gram, GramLimits};

/// A boolean formula over the trigrams of a document, without negation.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum GramQuery {
    /// Matches every document, because no trigram narrows the search.
    All,
    /// Matches no document, because the regex cannot match.
    None,
    /// The document contains this trigram.
    Gram(Gram),
    /// A conjunction of at least two sorted, distinct operands, none of them `And`, `All` or
    /// `None`.
    And(Vec<GramQuery>),
    /// A disjunction of at least two sorted, distinct operands, none of them `Or`, `All` or `None`.
    Or(Vec<GramQuery>),
}

/// Maximum number of operands for absorption, which takes quadratic time.
const MAX_ABSORB: usize = 16;

impl GramQuery {
    /// Checks whether a document satisfies the formula. `has` tests whether it contains a trigram.
    pub fn matches(&self, has: &dyn Fn(Gram) -> bool) -> bool {
        match self {
            Self::All => true,
            Self::None => false,
            Self::Gram(gram) => has(*gram),
            Self::And(members) => members.iter().all(|member| member.matches(has)),
            Self::Or(members) => members.iter().any(|member| member.matches(has)),
        }
    }

    /// Returns the number of trigrams in the formula.
    pub fn num_grams(&self) -> usize {
        match self {
            Self::All | Self::None => 0,
            Self::Gram(_) => 1,
            Self::And(members) | Self::Or(members) => members.iter().map(Self::num_grams).sum(),
        }
    }

    /// Returns the conjunction of a string's trigrams, or `All` if it is shorter than three bytes.
    pub(crate) fn from_string(folded: &[u8]) -> Self {
        let grams = folded.windows(3).map(|bytes| Self::Gram([bytes[0], bytes[1], bytes[2]]));
        Self::and(grams.collect())
    }

    /// Returns the simplified conjunction of `members`.
    pub fn and(members: Vec<Self>) -> Self {
        let mut flat = Vec::with_capacity(members.len());
        for member in members {
            match member {
                Self::All => {}
                Self::None => return Self::None,
                Self::And(inner) => flat.extend(inner),
                other => flat.push(other),
            }
        }
        flat.sort_unstable();
        flat.dedup();
        absorb(&mut flat, |kept, member| matches!(member, Self::Or(or) if or.contains(kept)));
        one_or(flat, Self::All, Self::And)
    }

    /// Returns the simplified disjunction of `members`, with common parts factored out.
    pub fn or(members: Vec<Self>) -> Self {
        let mut flat = Vec::with_capacity(members.len());
        for member in members {
            match member {
                Self::None => {}
                Self::All => return Self::All,
                Self::Or(inner) => flat.extend(inner),
                other => flat.push(other),
            }
        }
        flat.sort_unstable();
        flat.dedup();
        absorb(&mut flat, |kept, member| implies(member, kept));
        let common = factor_out_common(&mut flat);
        if common.is_empty() {
            return one_or(flat, Self::None, Self::Or);
        }
        let rest = if flat.contains(&Self::All) { Self::All } else { Self::or(flat) };
        Self::and(common.into_iter().chain([rest]).collect())
    }

    /// Weakens the formula until it has at most `limits.max_grams` trigrams. A conjunction can drop
    /// individual operands, but a disjunction can only be dropped as a whole.
    pub(crate) fn within(self, limits: &GramLimits) -> Self {
        self.shrink(limits.max_grams)
    }

    fn shrink(self, budget: usize) -> Self {
        if self.num_grams() <= budget {
            return self;
        }
        match self {
            Self::And(members) => shrink_and(members, budget),
            Self::Or(members) if members.len() <= budget => {
                let share = budget / members.len();
                Self::or(members.into_iter().map(|member| member.shrink(share)).collect())
            }
            _ => Self::All,
        }
    }
}

/// Keeps operands until the budget is spent. Single trigrams come first, as they are the cheapest.
fn shrink_and(members: Vec<GramQuery>, mut budget: usize) -> GramQuery {
    let mut kept = Vec::new();
    for member in members {
        let member = member.shrink(budget);
        budget -= member.num_grams();
        kept.push(member);
        if budget == 0 {
            break;
        }
    }
    GramQuery::and(kept)
}

/// Checks whether `member` implies `part`, judging only by their structure.
fn implies(member: &GramQuery, part: &GramQuery) -> bool {
    match (member, part) {
        (GramQuery::And(all), GramQuery::And(parts)) => {
            parts.iter().all(|part| all.binary_search(part).is_ok())
        }
        (GramQuery::And(all), part) => all.binary_search(part).is_ok(),
        _ => false,
    }
}

/// Removes each operand that another operand `covers`.
fn absorb(members: &mut Vec<GramQuery>, covers: impl Fn(&GramQuery, &GramQuery) -> bool) {
    if members.len() > MAX_ABSORB {
        return;
    }
    let covered = |i: usize| {
        let others = members.iter().enumerate().filter(|(j, _)| *j != i);
        others.into_iter().any(|(_, other)| covers(other, &members[i]))
    };
    let keep: Vec<bool> = (0..members.len()).map(|i| !covered(i)).collect();
    let mut keep = keep.into_iter();
    members.retain(|_| keep.next().unwrap_or(true));
}

/// Removes the parts that all operands share, and returns those parts.
fn factor_out_common(members: &mut [GramQuery]) -> Vec<GramQuery> {
    if members.len() < 2 {
        return Vec::new();
    }
    let mut common = parts(&members[0]).to_vec();
    for member in &members[1..] {
        let parts = parts(member);
        common.retain(|part| parts.binary_search(part).is_ok());
        if common.is_empty() {
            return common;
        }
    }
    for member in members.iter_mut() {
        let rest = parts(member).iter().filter(|part| common.binary_search(part).is_err());
        *member = GramQuery::and(rest.cloned().collect());
    }
    common
}

fn parts(member: &GramQuery) -> &[GramQuery] {
    match member {
        GramQuery::And(parts) => parts,
        other => std::slice::from_ref(other),
    }
}

fn one_or(
    mut members: Vec<GramQuery>,
    none: GramQuery,
    many: fn(Vec<GramQuery>) -> GramQuery,
) -> GramQuery {
    match members.len() {
        0 => none,
        1 => members.pop().unwrap_or(none),
        _ => many(members),
    }
}

/// Prints the formula as `abc (bcd | cde def)`, where a space means "and" and a bar means "or".
/// Bytes other than printable ASCII are escaped.
impl fmt::Display for GramQuery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::All => f.write_str("all"),
            Self::None => f.write_str("none"),
            Self::Gram(gram) => write!(f, "{}", gram.escape_ascii()),
            Self::And(members) => join(f, members, " "),
            Self::Or(members) => {
                f.write_str("(")?;
                join(f, members, " | ")?;
                f.write_str(")")
            }
        }
    }
}

fn join(f: &mut fmt::Formatter<'_>, members: &[GramQuery], between: &str) -> fmt::Result {
    for (i, member) in members.iter().enumerate() {
        f.write_str(if i == 0 { "" } else { between })?;
        write!(f, "{member}")?;
    }
    Ok(())
}
