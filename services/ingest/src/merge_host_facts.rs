//! Merges facts that a code host sends with its webhooks into the registration. Pure.

use ax_cluster::{facts_from_proto, facts_to_proto};
use ax_model::PartialFacts;
use ax_proto::cluster::Registration;

/// What a code host says of a repository.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct HostReport {
    /// Its facts.
    pub facts: PartialFacts,
    /// What the host calls it whatever its name; empty when it does not say.
    pub id: String,
}

/// The registration with the facts that its code host sent now; `None` when there is nothing to write.
///
/// Every push carries the number of stars. A change of a tenth or less is ignored, since every change of a
/// registration is a write that each ingest process reads.
pub(crate) fn merge_host_facts(
    registration: &Registration,
    report: &HostReport,
) -> Option<Registration> {
    // A connection takes facts from its listings, which would undo what differs.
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
