//! Quorum bootstrap. *Every* endpoint must respond, because an unreachable one may already belong
//! to a quorum.
//!
//! | local log | other endpoints | result |
//! |---|---|---|
//! | any | one is unreachable, has a log, or receives messages from a quorum | wait |
//! | a sole voter's | all are empty, or there are none | become a single-member quorum, keeping the data |
//! | empty | all are empty and list the same endpoints | the first endpoint forms a quorum of all of them |
//! | empty | there are none | wait for an operator: this may be a member of a quorum that has since grown, with a lost disk |
//!
//! The first snapshot lists the ids of all initial members, so nothing is committed until a
//! majority has it.

use super::Shared;
use crate::embedded::{
    quorum::{access::reason, new_id, proto::Description},
    wire::{FoundCommand, MemberImage},
};
use futures::future::join_all;
use std::{sync::Arc, time::Duration};
use tokio::time::sleep;

/// Interval between polling rounds.
const PAUSE: Duration = Duration::from_millis(200);

/// Number of consecutive rounds that must allow bootstrapping. This gives members that are not
/// among the endpoints time to make contact.
const ROUNDS: u32 = 3;

/// Runs until the log belongs to a quorum.
pub(super) async fn run(shared: Arc<Shared>) {
    let mut num_rounds = 0;
    while shared.member_state().quorum == 0 {
        let others = ask_others(&shared).await;
        match others.and_then(|others| founders(shared.description(), others)) {
            Ok(founders) if num_rounds + 1 >= ROUNDS => shared.found(founders).await,
            Ok(_) => num_rounds += 1,
            Err(what) => {
                num_rounds = 0;
                if shared.founding.send_replace(what.clone()) != what {
                    tracing::info!(waits_for = what, "not a member of a quorum yet");
                }
            }
        }
        sleep(PAUSE).await;
    }
}

impl Shared {
    pub(super) async fn found(&self, founders: Vec<Description>) {
        let voter = |Description { id, address, .. }| MemberImage {
            id,
            address,
            is_voter: true,
            replaces: 0,
        };
        let found =
            FoundCommand { quorum: new_id(), members: founders.into_iter().map(voter).collect() };
        self.handle.submit(|node| node.found(found)).await;
    }
}

async fn ask_others(shared: &Shared) -> Result<Vec<Description>, String> {
    let config = &shared.config;
    let others: Vec<_> =
        config.endpoints.iter().filter(|other| **other != config.address).collect();
    let answers = join_all(others.iter().map(|other| config.access.describe(other))).await;
    if let Some(member) = answers.iter().flatten().find(|other| other.quorum != 0) {
        return Ok(vec![member.clone()]); // a quorum already exists
    }
    let checked = others.into_iter().zip(answers).map(|(address, answer)| match answer {
        Ok(other) if other.address == *address => Ok(other),
        Ok(other) => Err(format!("{address}, which advertises {} instead", other.address)),
        Err(status) => Err(format!("{address}: {}", reason(&status))),
    });
    checked.collect()
}

/// Returns the initial voters if this process should form a quorum, or else the reason for waiting.
fn founders(own: Description, mut others: Vec<Description>) -> Result<Vec<Description>, String> {
    let address = &own.address;
    if let Some(other) = others.iter().find(|other| other.applied > 0) {
        return Err(admission(&own, other));
    }
    if own.is_claimed || others.iter().any(|other| other.is_claimed) {
        return Err(format!(
            "`ax quorum replace {address}`: a quorum exists, but none of the endpoints belongs \
             to it"
        ));
    }
    if own.applied > 0 {
        return Ok(vec![own]);
    }
    if others.is_empty() {
        return Err(
            "`ax quorum init`, or the other coordinators in `coordination.endpoints`".to_owned()
        );
    }
    if let Some(other) = others.iter().find(|other| other.endpoints != own.endpoints) {
        return Err(format!(
            "`coordination.endpoints` to be the same here and at {}",
            other.address
        ));
    }
    if let Some(first) = own.endpoints.first().filter(|first| *first != address) {
        return Err(format!("{first} to form the quorum"));
    }
    others.push(own);
    Ok(others)
}

/// Describes the step needed to join the quorum of `other`.
fn admission(own: &Description, other: &Description) -> String {
    if own.applied > 0 {
        format!("an empty directory: both this process and {} already have a log", other.address)
    } else if other.members.iter().any(|member| member.id == own.id) {
        "the quorum's log".to_owned()
    } else if other.members.iter().any(|member| member.address == own.address) {
        format!(
            "`ax quorum replace {}`: the member at this address had a different log",
            own.address
        )
    } else {
        format!("`ax quorum add {}`", own.address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn empty(address: &str) -> Description {
        let endpoints = vec!["a".to_owned(), "b".to_owned()];
        Description { address: address.to_owned(), endpoints, ..Description::default() }
    }

    #[test]
    fn who_founds_a_quorum_and_of_how_many() {
        let with_log = |address| Description { applied: 5, ..empty(address) };
        for (own, other, num_founders) in [
            (empty("a"), Some(empty("b")), 2),
            (empty("b"), Some(empty("a")), 0),
            (empty("a"), None, 0),
            (empty("a"), Some(with_log("b")), 0),
            (empty("a"), Some(Description { is_claimed: true, ..empty("b") }), 0),
            (empty("a"), Some(Description { endpoints: vec![], ..empty("b") }), 0),
            (with_log("b"), Some(empty("a")), 1),
            (with_log("a"), None, 1),
            (with_log("a"), Some(with_log("b")), 0),
        ] {
            let found = founders(own.clone(), other.iter().cloned().collect());
            assert_eq!(found.unwrap_or_default().len(), num_founders, "{own:?} {other:?}");
        }
    }
}
