//! Keeps the cost of a page from growing with the number of shards.
//!
//! If each of 64 shards returned a full page, they would read 3,200 files to show 50. The root
//! therefore asks each shard for a **shortlist**: its expected share of the page, plus a margin. It
//! asks again, for a full page, only those shards whose whole shortlist reaches the page. The second
//! reply replaces the first, so each shard's files still come from one version (I7).

use super::{
    ResolvedSearch, Root,
    merge::{ShardResult, in_order},
};
use ax_model::ShardId;
use ax_proto::search::Missing;
use ax_query::{Atom, PatternSyntax, Select, Sort};
use ax_shard_cache::result_cache::ShardReply;
use futures::{StreamExt, stream::FuturesUnordered};
use std::{collections::BTreeMap, time::Duration};

/// With fewer shards, a second round costs more than shortlists save.
const MIN_SHARDS: u32 = 8;
/// How long the second round waits for the slowest shortlist. One unresponsive shard must not use
/// up the time that the others need.
const MAX_FIRST_ROUND: Duration = Duration::from_millis(250);

/// Returns the length of each shard's shortlist, or `None` if shards should return full pages.
pub(super) fn length(resolved: &ResolvedSearch, num_shards: u32) -> Option<u32> {
    if num_shards < MIN_SHARDS || resolved.query.shape.mode == Some(ax_query::Mode::Question) {
        return None;
    }
    let is_page = !resolved.options.all
        && !resolved.options.count_only
        && matches!(resolved.query.shape.select, Select::Match | Select::File);
    // A repository is in only a few shards, which would all be searched twice. A regex may spend
    // most of its time before its first match, so a second search could miss the deadline.
    let is_risky = resolved.query.atoms().iter().any(|(atom, is_negated)| match atom {
        Atom::Repo(_) => !is_negated,
        Atom::Text { pattern, .. } => pattern.syntax() == PatternSyntax::Regex,
        _ => false,
    });
    let page = resolved.num_candidates();
    // If matches are spread evenly, three standard deviations make a second round rare.
    let share = f64::from(page) / f64::from(num_shards);
    let length = (share + 3.0 * share.sqrt()).ceil() as u32 + 2;
    (is_page && !is_risky && length <= page / 2).then_some(length)
}

impl Root {
    /// Searches every shard for a shortlist of `length` files, and some again for a full page.
    pub(super) async fn ask_for_shortlists(
        &self,
        resolved: &ResolvedSearch,
        length: u32,
    ) -> BTreeMap<ShardId, ShardResult> {
        let (num_shards, page) = (self.sharding().shards, resolved.num_candidates());
        let ask =
            |shard, limit| async move { (shard, self.ask_shard(resolved, shard, limit).await) };
        let mut calls: FuturesUnordered<_> =
            (0..num_shards).map(|shard| ask(ShardId(shard), length)).collect();
        let patience = MAX_FIRST_ROUND.min((resolved.deadline - resolved.started) / 4);
        let mut timer = std::pin::pin!(tokio::time::sleep(patience));
        let (mut results, mut undecided, mut is_late) = (BTreeMap::new(), Vec::new(), false);
        loop {
            tokio::select! {
                biased;
                done = calls.next() => match done {
                    None => return results,
                    Some((shard, Err(fault))) if super::is_request_error(fault.code) => {
                        return BTreeMap::from([(shard, Err(fault))]);
                    }
                    Some((shard, result)) => match results.get_mut(&shard) {
                        Some(first) => replace(first, result),
                        None => {
                            undecided.push(shard);
                            results.insert(shard, result);
                        }
                    },
                },
                () = &mut timer, if !is_late => is_late = true,
            }
            if !undecided.is_empty() && (is_late || results.len() == num_shards as usize) {
                let may_have_more = may_have_more(&results, resolved.sort, length, page);
                for shard in undecided.drain(..).filter(may_have_more) {
                    metrics::counter!("ax_query_second_rounds_total").increment(1);
                    calls.push(ask(shard, page));
                }
            }
        }
    }
}

/// Returns a predicate that checks whether a shard may have more files for the page than its
/// shortlist. Further replies can only push files off the page, so a negative answer is final.
fn may_have_more(
    results: &BTreeMap<ShardId, ShardResult>,
    sort: Sort,
    length: u32,
    page: u32,
) -> impl Fn(&ShardId) -> bool {
    let mut files: Vec<_> = results.values().flatten().flat_map(|reply| &reply.files).collect();
    let last_on_page = (files.len() >= page as usize)
        .then(|| *files.select_nth_unstable_by(page as usize - 1, |a, b| in_order(sort, a, b)).1);
    move |shard| {
        let Some(Ok(ShardReply { files, summary, .. })) = results.get(shard) else { return false };
        // A shorter reply was cut by another limit, which would cut a second reply too.
        let is_full = summary.more && !summary.timed_out && files.len() == length as usize;
        let is_on_page = |file| last_on_page.is_none_or(|last| in_order(sort, file, last).is_lt());
        is_full && files.iter().all(is_on_page)
    }
}

/// Replaces a shortlist with the shard's second result. If that is incomplete and no longer, keeps
/// the shortlist, and marks it as incomplete.
fn replace(first: &mut ShardResult, second: ShardResult) {
    let Ok(shortlist) = first else { return };
    match second {
        Ok(reply) if !reply.summary.timed_out || reply.files.len() > shortlist.files.len() => {
            *shortlist = reply;
        }
        Ok(_) => shortlist.summary.timed_out = true,
        Err(fault) => {
            let answer = shortlist.summary.answer.get_or_insert_default();
            let reason = format!("only the shard's best files were returned: {}", fault.message);
            answer.stale = Some(Missing {
                shard: answer.shard,
                code: fault.code.to_string(),
                reason,
                ..Missing::default()
            });
        }
    }
}
