//! Merges repository metadata from a webhook into the registration. Does no I/O.

use ax_cluster::{facts_from_proto, facts_to_proto};
use ax_hosts::HostReport;
use ax_proto::cluster::Registration;

/// Returns the registration updated with the reported metadata, or `None` if nothing needs writing.
///
/// Every push includes the star count. Changes of 10% or less are ignored, because every update to
/// a registration is a write that all ingest processes must read.
pub(crate) fn merge_host_facts(
    registration: &Registration,
    report: &HostReport,
) -> Option<Registration> {
    // Connections take metadata from their listings, which would overwrite any difference.
    if registration.removed || !registration.connection.is_empty() {
        return None;
    }
    let before = facts_from_proto(registration.heard.as_ref());
    let mut now = report.facts.or(before);
    if let (Some(old), Some(new)) = (before.rank, now.rank)
        && u64::from(old.abs_diff(new)) * 10 <= u64::from(old)
    {
        now.rank = before.rank;
    }
    let heard = facts_to_proto(now);
    let host_id = if report.id.is_empty() { &registration.host_id } else { &report.id };
    let is_news = now != before || *host_id != registration.host_id;
    is_news.then(|| Registration { heard, host_id: host_id.clone(), ..registration.clone() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_model::PartialFacts;

    fn host_facts(registration: &Registration) -> PartialFacts {
        facts_from_proto(registration.heard.as_ref())
    }

    fn merge_host_facts(known: &Registration, facts: PartialFacts) -> Option<Registration> {
        super::merge_host_facts(known, &HostReport { facts, ..HostReport::default() })
    }

    #[test]
    fn the_id_stays_once_it_is_known() {
        let report = |id: &str| HostReport { id: id.into(), ..HostReport::default() };
        let known = Registration::default();
        let known = super::merge_host_facts(&known, &report("github.com/42")).unwrap();
        assert_eq!(known.host_id, "github.com/42");
        assert_eq!(super::merge_host_facts(&known, &report("")), None);
        assert_eq!(super::merge_host_facts(&known, &report("github.com/42")), None);
    }

    #[test]
    fn only_news_changes_the_registration() {
        let none = PartialFacts::default();
        let new = Registration { name: "r".into(), ..Default::default() };
        assert_eq!(merge_host_facts(&new, none), None);
        let facts = PartialFacts { archived: Some(false), rank: Some(100), ..none };
        let first = merge_host_facts(&new, facts).unwrap();
        assert_eq!((host_facts(&first), first.name.as_str()), (facts, "r"));
        for no_news in [none, facts, PartialFacts { rank: Some(110), ..none }] {
            assert_eq!(merge_host_facts(&first, no_news), None, "{no_news:?}");
        }
        let more = merge_host_facts(&first, PartialFacts { rank: Some(111), ..none }).unwrap();
        assert_eq!(host_facts(&more), PartialFacts { rank: Some(111), ..facts });
        let archived = PartialFacts { archived: Some(true), rank: Some(101), ..none };
        let archived = merge_host_facts(&first, archived).unwrap();
        assert_eq!(host_facts(&archived), PartialFacts { archived: Some(true), ..facts });
        let removed = Registration { removed: true, ..new };
        assert_eq!(merge_host_facts(&removed, facts), None);
    }
}
