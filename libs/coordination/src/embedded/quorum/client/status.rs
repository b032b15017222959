//! Quorum status, as reported by the members. It works without a leader, which is when it is needed
//! most.

use super::QuorumClient;
use crate::embedded::quorum::{
    access::reason,
    proto::{Description, Member},
};
use futures::future::join_all;
use std::collections::BTreeMap;

/// The status of all members, and of endpoints that are not members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QuorumStatus {
    /// The quorum id, or `None` if no reachable process belongs to a quorum.
    pub id: Option<u64>,
    /// The Raft term.
    pub term: u64,
    /// The members and endpoints, sorted by address.
    pub members: Vec<MemberStatus>,
}

/// The status of a member or endpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberStatus {
    /// The member id, or `None` for a non-member.
    pub id: Option<u64>,
    /// The network address.
    pub address: String,
    /// The role in the quorum.
    pub role: MemberRole,
    /// Index of the last applied entry, if the member is reachable.
    pub applied: Option<u64>,
    /// A human-readable description of any problem.
    pub problem: Option<String>,
}

/// A process's role in the quorum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemberRole {
    /// The voter that serves clients.
    Leader,
    /// Any other voter.
    Voter,
    /// A member that receives the log but does not vote yet.
    Learner,
    /// An endpoint that is not a member.
    Outside,
}

impl QuorumStatus {
    /// Returns the leader, if there is one.
    pub fn leader(&self) -> Option<&MemberStatus> {
        self.members.iter().find(|member| member.role == MemberRole::Leader)
    }

    /// Checks whether there is a leader and no member has a problem.
    pub fn is_healthy(&self) -> bool {
        let is_well =
            |member: &MemberStatus| member.role == MemberRole::Outside || member.problem.is_none();
        self.leader().is_some() && self.members.iter().all(is_well)
    }
}

type Answers = BTreeMap<String, Result<Description, String>>;

impl QuorumClient {
    /// Queries the endpoints and the members that they list.
    pub async fn status(&self) -> QuorumStatus {
        let config = &self.0.config;
        let (mut answers, mut unasked) = (Answers::new(), config.endpoints.clone());
        while !unasked.is_empty() {
            let said =
                join_all(unasked.iter().map(|address| config.access.describe(address))).await;
            let said = said.into_iter().map(|said| said.map_err(|status| reason(&status)));
            answers.extend(unasked.into_iter().zip(said));
            let named = best_informed(&answers).members.into_iter().map(|member| member.address);
            unasked = named.filter(|address| !answers.contains_key(address)).collect();
        }
        let best = best_informed(&answers);
        let is_lost = is_majority_lost(&answers, &best);
        let mut members = Vec::new();
        for (address, answer) in &answers {
            let here = best.members.iter().filter(|member| member.address == *address);
            let here: Vec<_> = here.map(|member| inside(member, answer, &best, is_lost)).collect();
            if here.is_empty() {
                members.push(outside(address, answer));
            }
            members.extend(here);
        }
        let id = (best.quorum != 0).then_some(best.quorum);
        let mut status = QuorumStatus { id, term: best.term, members };
        if id.is_some() && status.leader().is_none() {
            status.members.iter_mut().for_each(defer_change_of_members);
        }
        status
    }
}

/// Extends advice to change the membership with a reminder that this needs a leader.
fn defer_change_of_members(member: &mut MemberStatus) {
    if let Some(problem) = member.problem.as_mut().filter(|it| it.contains("`ax quorum ")) {
        *problem += ", but restore a majority first, because that command needs a leader";
    }
}

/// Checks whether so many voters have lost their logs that the rest can never elect a leader.
fn is_majority_lost(answers: &Answers, best: &Description) -> bool {
    let voters = || best.members.iter().filter(|member| member.is_voter);
    let has_lost_log = |member: &&Member| matches!(answers.get(&member.address), Some(Ok(said)) if said.id != member.id);
    !best.serves && 2 * voters().filter(has_lost_log).count() >= voters().count()
}

fn best_informed(answers: &Answers) -> Description {
    let members = answers.values().flatten().filter(|said| said.quorum != 0);
    members.max_by_key(|said| (said.serves, said.term, said.applied)).cloned().unwrap_or_default()
}

fn inside(
    member: &Member,
    answer: &Result<Description, String>,
    best: &Description,
    is_majority_lost: bool,
) -> MemberStatus {
    let role = match member.is_voter {
        true if best.serves && best.id == member.id => MemberRole::Leader,
        true => MemberRole::Voter,
        false => MemberRole::Learner,
    };
    let mut status = MemberStatus { id: Some(member.id), role, ..outside(&member.address, answer) };
    if answer.as_ref().is_ok_and(|said| said.id != member.id) {
        status.problem = Some(if is_majority_lost {
            "has lost its log, and too few logs are left for a majority. Stop all coordinators, \
             delete `coordination/` in each one's data directory, and restart them. The new \
             quorum is restored from the object store"
                .to_owned()
        } else {
            format!("has lost its log; run `ax quorum replace {}`", member.address)
        });
    }
    status
}

fn outside(address: &str, answer: &Result<Description, String>) -> MemberStatus {
    let problem = match answer {
        Ok(said) if said.waits_for.is_empty() => None,
        Ok(said) => Some(format!("waiting for {}", said.waits_for)),
        Err(why) => Some(format!("unreachable: {why}")),
    };
    let applied = answer.as_ref().ok().map(|said| said.applied);
    MemberStatus {
        id: None,
        address: address.to_owned(),
        role: MemberRole::Outside,
        applied,
        problem,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Three voters. Each letter says whether one is `i`ntact, has `l`ost its log, or is `u`nreachable.
    fn is_lost(states: &str) -> bool {
        let voter = |id: u64| Member { id, address: id.to_string(), is_voter: true };
        let best = Description { members: (1..=3).map(voter).collect(), ..Description::default() };
        let answer = |(id, state): (u64, char)| match state {
            'u' => (id.to_string(), Err("refused".to_owned())),
            'i' => (id.to_string(), Ok(Description { id, ..Description::default() })),
            _ => (id.to_string(), Ok(Description { id: 99, ..Description::default() })),
        };
        is_majority_lost(&(1..).zip(states.chars()).map(answer).collect(), &best)
    }

    #[test]
    fn majority_is_lost_only_when_too_many_logs_are_gone() {
        assert!(is_lost("ill"));
        assert!(!is_lost("iil") && !is_lost("ilu") && !is_lost("iuu"));
    }
}
