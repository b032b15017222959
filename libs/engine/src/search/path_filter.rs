//! Filters documents by path.

use super::finder::{Finder, FinderCache};
use crate::{
    Result, Stop, grams::Units, scan::stop_poller::StopPoller, segment::keys::KeyKind,
    snapshot::LiveSegment, util::bit_set::BitSet,
};
use ax_query::{
    Matcher,
    grams::{GramLimits, GramQuery, plan},
};

/// Number of keys matched between deadline checks.
const KEYS_PER_CHECK: usize = 256;

/// A compiled path filter.
pub(crate) struct PathFilter {
    pub(super) finder: Finder,
    /// The trigrams that a matching path must contain.
    pub(super) grams: GramQuery,
}

impl PathFilter {
    /// Compiles one of the `num` patterns of a query.
    pub(crate) fn new(matcher: &Matcher, num: usize) -> Result<Self> {
        let grams = plan(matcher.hir(), &GramLimits::default());
        Ok(Self { finder: Finder::from_matcher(matcher, num)?, grams })
    }

    /// Checks whether a path matches. Also returns false if `poller` stops the search.
    pub(crate) fn is_match(
        &self,
        cache: &mut FinderCache,
        path: &[u8],
        poller: &StopPoller<'_>,
    ) -> bool {
        self.finder.find(cache, path, 0, path.len(), poller).is_some()
    }

    /// Uses the trigram index to find the documents in `within` whose paths match. Returns `None`
    /// if the index cannot help and every path must be read. The result is incomplete if `stop`
    /// fires.
    pub(crate) fn look_up(
        &self,
        part: &LiveSegment,
        within: &BitSet,
        stop: &Stop,
    ) -> Result<Option<BitSet>> {
        let Units::Some(keys) = part.keys_with(&self.grams)? else { return Ok(None) };
        let segment = &part.segment;
        let stop = || stop.is_due();
        let (mut cache, poller) = (FinderCache::default(), StopPoller::new(&stop));
        let mut docs = BitSet::none(segment.docs.num());
        for (looked_at, key) in keys.into_iter().enumerate() {
            if looked_at % KEYS_PER_CHECK == KEYS_PER_CHECK - 1 && stop() {
                break;
            }
            let is_put = segment.keys.kind(key) == KeyKind::Put;
            let is_wanted = is_put && within.first_in(segment.keys.docs(key)).is_some();
            if is_wanted && self.is_match(&mut cache, segment.keys.path(key), &poller) {
                segment.keys.docs(key).for_each(|doc| docs.insert(doc));
            }
        }
        docs.intersect(within);
        Ok(Some(docs))
    }
}
