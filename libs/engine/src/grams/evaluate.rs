//! Finds the units that satisfy a Boolean trigram query.
//!
//! For example, the literal `abcd` becomes `abc AND bcd`. If `abc` occurs in units 1, 4 and 9, and
//! `bcd` in units 4, 7 and 9, the candidates are 4 and 9. The caller must still verify them,
//! because the index does not record where in a unit each trigram occurs.

use super::{
    GramIndex, MAX_ANNOUNCED,
    posting_list::{PostingList, intersection},
};
use crate::{Result, util::bit_set::BitSet};
use ax_query::grams::GramQuery;

/// The candidate units, which may contain a match.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Units {
    /// Every unit is a candidate.
    All,
    /// Only these units are candidates. They are in ascending order.
    Some(Vec<u32>),
}

impl GramIndex {
    /// Returns the units that satisfy `formula`.
    pub(crate) fn evaluate(&self, formula: &GramQuery) -> Result<Units> {
        self.evaluate_up_to(formula, usize::MAX)
    }

    /// Like `evaluate`, but may stop early once it has found more than `most` units.
    pub(crate) fn evaluate_up_to(&self, formula: &GramQuery, most: usize) -> Result<Units> {
        self.request(formula);
        match formula {
            GramQuery::All => Ok(Units::All),
            GramQuery::None => Ok(Units::Some(Vec::new())),
            GramQuery::Gram(_) => self.intersect_all(std::slice::from_ref(formula), most),
            GramQuery::And(members) => self.intersect_all(members, most),
            GramQuery::Or(members) => self.union_all(members),
        }
    }

    /// Like `evaluate`, but restricted to the ascending units in `among`, if given. The cost then
    /// depends on the length of `among` rather than on the lengths of the posting lists.
    pub(crate) fn evaluate_among(
        &self,
        formula: &GramQuery,
        among: Option<&[u32]>,
    ) -> Result<Units> {
        match among {
            Some(units) if *formula != GramQuery::All => {
                self.request(formula);
                self.narrow(formula, units).map(Units::Some)
            }
            _ => self.evaluate(formula),
        }
    }

    /// Evaluates `formula` if it only requires trigrams common enough to be stored as bitmaps.
    pub(crate) fn evaluate_bitmaps(&self, formula: &GramQuery) -> Result<Option<BitSet>> {
        let members = match formula {
            GramQuery::And(members) => members,
            other => std::slice::from_ref(other),
        };
        self.prefetch_data(members);
        let mut lists = Vec::new();
        for member in members {
            let list = self.as_one_list(member)?.flatten();
            let Some(list) = list.filter(|it| it.bitmap().is_some()) else { return Ok(None) };
            lists.push(list);
        }
        Ok(Some(BitSet::in_all(self.num_units, lists.iter().filter_map(PostingList::bitmap))))
    }

    /// Returns an upper bound on the number of matching units, using only posting list lengths.
    pub(crate) fn estimate(&self, formula: &GramQuery) -> Result<u64> {
        let all = u64::from(self.num_units);
        Ok(match formula {
            GramQuery::All => all,
            GramQuery::None => 0,
            GramQuery::Gram(gram) => self.count(*gram)?.into(),
            GramQuery::And(members) => members.iter().try_fold(all, |least, member| {
                Ok::<_, crate::EngineError>(least.min(self.estimate(member)?))
            })?,
            GramQuery::Or(members) => members.iter().try_fold(0, |sum: u64, member| {
                Ok::<_, crate::EngineError>((sum + self.estimate(member)?).min(all))
            })?,
        })
    }

    /// Returns the owners whose units jointly satisfy `formula`, for matches that may span units.
    /// The owner of a block is its document. `owner_of` must be non-decreasing.
    pub(crate) fn evaluate_by_owner(
        &self,
        formula: &GramQuery,
        among: Option<&[u32]>,
        owner_of: &dyn Fn(u32) -> u32,
    ) -> Result<Units> {
        match formula {
            GramQuery::All => Ok(Units::All),
            GramQuery::None => Ok(Units::Some(Vec::new())),
            GramQuery::Gram(_) => {
                let Units::Some(mut units) = self.evaluate_among(formula, among)? else {
                    return Ok(Units::All);
                };
                units.iter_mut().for_each(|unit| *unit = owner_of(*unit));
                units.dedup();
                Ok(Units::Some(units))
            }
            GramQuery::And(members) => {
                let none = Units::Some(Vec::new());
                members.iter().try_fold(Units::All, |found, member| {
                    if found == none {
                        return Ok(found);
                    }
                    Ok(both(found, self.evaluate_by_owner(member, among, owner_of)?))
                })
            }
            GramQuery::Or(members) => {
                let mut owners = Vec::new();
                for member in members {
                    match self.evaluate_by_owner(member, among, owner_of)? {
                        Units::All => return Ok(Units::All),
                        Units::Some(found) => owners.extend(found),
                    }
                }
                owners.sort_unstable();
                owners.dedup();
                Ok(Units::Some(owners))
            }
        }
    }

    /// Returns the subset of `units` that satisfies `formula`.
    fn narrow(&self, formula: &GramQuery, units: &[u32]) -> Result<Vec<u32>> {
        let damaged = || self.corrupt("cannot decode posting list");
        let mut left = Vec::new();
        match formula {
            GramQuery::None => {}
            GramQuery::All => left = units.to_vec(),
            GramQuery::Gram(gram) => match self.find(*gram)? {
                None => {}
                Some(list) if list.len() < units.len() => {
                    left = list.decode().ok_or_else(damaged)?;
                    left.retain(|unit| units.binary_search(unit).is_ok());
                }
                Some(list) => {
                    left = units.to_vec();
                    list.retain(&mut left).ok_or_else(damaged)?;
                }
            },
            GramQuery::And(members) => {
                let estimated = members.iter().map(|it| Ok((self.estimate(it)?, it)));
                let mut members = estimated.collect::<Result<Vec<_>>>()?;
                members.sort_by_key(|it| it.0);
                left = units.to_vec();
                for (_, member) in members {
                    left = self.narrow(member, &left)?;
                }
            }
            GramQuery::Or(members) => {
                for member in members {
                    left.extend(self.narrow(member, units)?);
                }
                left.sort(); // the stable sort merges the presorted runs
                left.dedup();
            }
        }
        Ok(left)
    }

    /// Intersects `members`, starting with the rarest trigram and leaving disjunctions until last.
    fn intersect_all(&self, members: &[GramQuery], most: usize) -> Result<Units> {
        let (mut lists, mut others) = (Vec::with_capacity(members.len()), Vec::new());
        for member in
            members.chunks(MAX_ANNOUNCED).inspect(|some| self.prefetch_data(some)).flatten()
        {
            match self.as_one_list(member)? {
                Some(Some(list)) => lists.push(list),
                Some(None) => return Ok(Units::Some(Vec::new())),
                None => others.push(member),
            }
        }
        let most = if others.is_empty() { most } else { usize::MAX };
        let mut found = match lists.is_empty() {
            true => Units::All,
            false => Units::Some(
                intersection(lists, most)
                    .ok_or_else(|| self.corrupt("cannot decode posting list"))?,
            ),
        };
        for member in others {
            found = match found {
                Units::Some(units) if units.is_empty() => return Ok(Units::Some(units)),
                Units::Some(units) if is_flat(member) => Units::Some(self.narrow(member, &units)?),
                found => both(found, self.evaluate(member)?),
            };
        }
        Ok(found)
    }

    /// Returns the posting list if `formula` reduces to one: either a single trigram, or a few
    /// alternatives of which at most one is in the index (typically `s` and its non-ASCII case
    /// variant). The inner `None` means an empty list.
    fn as_one_list(&self, formula: &GramQuery) -> Result<Option<Option<PostingList<'_>>>> {
        let members = match formula {
            GramQuery::Gram(_) => std::slice::from_ref(formula),
            GramQuery::Or(members) if is_flat(formula) => members,
            _ => return Ok(None),
        };
        let mut only = None;
        for member in members {
            if let GramQuery::Gram(gram) = member
                && let Some(list) = self.find(*gram)?
                && only.replace(list).is_some()
            {
                return Ok(None);
            }
        }
        Ok(Some(only))
    }

    fn union_all(&self, members: &[GramQuery]) -> Result<Units> {
        let mut all = BitSet::none(self.num_units);
        for member in members {
            match self.evaluate(member)? {
                Units::All => return Ok(Units::All),
                Units::Some(units) => units.into_iter().for_each(|unit| all.insert(unit)),
            }
        }
        Ok(Units::Some(all.to_vec()))
    }
}

/// Checks whether `formula` is a disjunction of a few plain trigrams.
fn is_flat(formula: &GramQuery) -> bool {
    let is_gram = |member: &GramQuery| matches!(member, GramQuery::Gram(_));
    matches!(formula, GramQuery::Or(members) if members.len() <= 8 && members.iter().all(is_gram))
}

fn both(a: Units, b: Units) -> Units {
    match (a, b) {
        (Units::All, other) | (other, Units::All) => other,
        (Units::Some(mut a), Units::Some(b)) => {
            let mut b = b.into_iter().peekable();
            a.retain(|unit| {
                while b.next_if(|other| other < unit).is_some() {}
                b.peek() == Some(unit)
            });
            Units::Some(a)
        }
    }
}
