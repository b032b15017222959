//! Converts repository metadata to and from its protobuf form in registrations and checkpoints.

use ax_model::{PartialFacts, copy_facts};
use ax_proto::cluster::{Registration, RepositoryFacts};

/// Converts a message to metadata. Without a message, every field is unset.
pub fn facts_from_proto(message: Option<&RepositoryFacts>) -> PartialFacts {
    let mut facts = PartialFacts::default();
    if let Some(message) = message {
        copy_facts!(message => facts);
    }
    facts
}

/// Converts metadata to a message. Returns `None` if no field is set, so that records without
/// metadata are unchanged.
pub fn facts_to_proto(facts: PartialFacts) -> Option<RepositoryFacts> {
    let mut message = RepositoryFacts::default();
    copy_facts!(facts => message);
    (facts != PartialFacts::default()).then_some(message)
}

/// Returns a registered repository's metadata. Values given at registration override those from the
/// code host.
pub fn registered_facts(registration: &Registration) -> PartialFacts {
    let of_host = facts_from_proto(registration.heard.as_ref());
    facts_from_proto(registration.facts.as_ref()).or(of_host)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn facts_survive_the_store() {
        let facts = ax_model::RepositoryFacts {
            archived: true,
            public: true,
            rank: 9,
            ..Default::default()
        };
        let stored = facts_to_proto(facts.without_defaults());
        assert_eq!(facts_from_proto(stored.as_ref()).with_defaults(), facts);
        let none = ax_model::RepositoryFacts::default();
        assert_eq!(facts_to_proto(none.without_defaults()), None);
        let no = PartialFacts { archived: Some(false), ..PartialFacts::default() };
        assert_eq!(facts_from_proto(facts_to_proto(no).as_ref()), no, "a no is more than silence");
    }

    #[test]
    fn who_registers_it_knows_better_than_the_code_host() {
        let no = PartialFacts { archived: Some(false), ..PartialFacts::default() };
        let yes =
            PartialFacts { archived: Some(true), fork: Some(true), ..PartialFacts::default() };
        let (facts, heard) = (facts_to_proto(no), facts_to_proto(yes));
        let known = registered_facts(&Registration { facts, heard, ..Default::default() });
        assert_eq!(known, PartialFacts { archived: Some(false), ..yes });
    }
}
