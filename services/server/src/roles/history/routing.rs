//! Orders the ingest processes for a request, and tries them in turn.
//!
//! `query.history_urls` only gives addresses. Each response names its disk, so a query node learns
//! which address has which mirrors.

use super::unavailable;
use ax_cluster::{Member, MirrorCopy, Rows};
use ax_model::{Code, CodedError};
use ax_proto::search::{HistoryPart, HistoryResponse};
use futures::{StreamExt as _, stream::FuturesUnordered};
use std::time::Duration;

pub(super) const UNREACHABLE: &str = "ingest is unreachable at `query.history_urls`";
/// How long to wait for a response before also trying the next process.
const HEDGE_AFTER: Duration = Duration::from_millis(700);
/// The same for trends and searches, whose requests normally run for up to three seconds.
const HEDGE_SCAN_AFTER: Duration = Duration::from_secs(4);

/// How likely an address is to have a current mirror, best first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    Newest,
    Unknown,
    OtherCopy,
    NoCopy,
}

/// Ranks an address by the disk that last answered there. `copies` are sorted newest first.
pub(super) fn rank(disk: Option<&String>, copies: &[MirrorCopy], members: &Rows<Member>) -> Rank {
    let Some(disk) = disk else { return Rank::Unknown };
    let mut running =
        copies.iter().filter(|copy| members.values().any(|member| member.disk == copy.disk));
    match running.position(|copy| copy.disk == *disk) {
        Some(0) => Rank::Newest,
        Some(_) => Rank::OtherCopy,
        None => Rank::NoCopy,
    }
}

/// Starts each call when an earlier one fails or is slow, and returns the first response. A lasting
/// error from the newest copy is final, because an outdated mirror would not have answered. If all calls
/// fail, prefers a lasting error, and then one from a process that responded.
pub(super) async fn first_answer<F>(
    part: HistoryPart,
    mut calls: Vec<(Rank, F)>,
) -> Result<HistoryResponse, CodedError>
where
    F: Future<Output = Result<HistoryResponse, CodedError>>,
{
    let is_scan = matches!(part, HistoryPart::Trend | HistoryPart::Scan | HistoryPart::Matches);
    let hedge_after = if is_scan { HEDGE_SCAN_AFTER } else { HEDGE_AFTER };
    calls.sort_by_key(|(rank, _)| *rank);
    let (mut waiting, mut running, mut why) =
        (calls.into_iter(), FuturesUnordered::new(), unavailable(UNREACHABLE));
    loop {
        if let Some((rank, call)) = waiting.next() {
            running.push(async move { (rank, call.await) });
        }
        match tokio::time::timeout(hedge_after, running.next()).await {
            Ok(None) => return Err(why),
            Ok(Some((_, Ok(answer)))) => return Ok(answer),
            Ok(Some((Rank::Newest, Err(fault)))) if fault.code == Code::NoHistory => {
                return Err(fault);
            }
            Ok(Some((_, Err(fault))))
                if fault.message != UNREACHABLE && why.code == Code::HistoryUnavailable =>
            {
                why = fault
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{super::lacks, Rank::*, *};

    async fn outcome(calls: &[(Rank, &'static str)]) -> String {
        let call = async |behaviour: &str| match behaviour {
            "hangs" => std::future::pending().await,
            "down" => Err(unavailable(UNREACHABLE)),
            "lacks" => Err(lacks(behaviour)),
            disk => Ok(HistoryResponse { disk: disk.into(), ..Default::default() }),
        };
        let calls = calls.iter().map(|(rank, behaviour)| (*rank, call(behaviour))).collect();
        first_answer(HistoryPart::Blame, calls)
            .await
            .map_or_else(|fault| fault.message, |answer| answer.disk)
    }

    #[tokio::test(start_paused = true)]
    async fn standby_answers_only_if_the_owner_is_down_or_slow() {
        for (owner, expected) in
            [("owner", "owner"), ("lacks", "lacks"), ("down", "standby"), ("hangs", "standby")]
        {
            assert_eq!(
                outcome(&[(NoCopy, "third"), (OtherCopy, "standby"), (Newest, owner)]).await,
                expected
            );
        }
    }

    #[tokio::test]
    async fn success_is_preferred_and_then_a_specific_error() {
        assert_eq!(
            outcome(&[(Unknown, "down"), (Unknown, "lacks"), (NoCopy, "third")]).await,
            "third"
        );
        assert_eq!(
            outcome(&[(Unknown, "down"), (Unknown, "lacks"), (NoCopy, "down")]).await,
            "lacks"
        );
    }
}
