//! The quorum as its members describe it. It needs no leader, since it is wanted most when there is none.

use super::QuorumClient;
use crate::embedded::quorum::{
    access::reason,
    proto::{Description, Member},
};
use futures::future::join_all;
use std::collections::BTreeMap;

/// The members, and the endpoints that are none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QuorumStatus {
    /// Identity of the quorum; `None` when nobody who answers belongs to one.
    pub id: Option<u64>,
    /// The Raft term.
    pub term: u64,
    /// In the order of their addresses.
    pub members: Vec<MemberStatus>,
}

/// A member, or an endpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberStatus {
    /// Its identity in the quorum.
    pub id: Option<u64>,
    /// Where it is reached.
    pub address: String,
    /// What it is to the quorum.
    pub role: MemberRole,
    /// Index of the last entry that it has applied, if it answers.
    pub applied: Option<u64>,
    /// What is wrong with it, for people.
    pub problem: Option<String>,
}

/// What a process is to the quorum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemberRole {
    /// The voter that answers clients.
    Leader,
    /// Any other voter.
    Voter,
    /// It gets the log, and does not vote yet.
    Learner,
    /// An endpoint that is no member.
    Outside,
}

impl QuorumStatus {
    /// The member that leads.
    pub fn leader(&self) -> Option<&MemberStatus> {
        self.members.iter().find(|member| member.role == MemberRole::Leader)
    }

    /// Whether there is a leader, and no member has a problem.
    pub fn is_healthy(&self) -> bool {
        let is_well =
            |member: &MemberStatus| member.role == MemberRole::Outside || member.problem.is_none();
        self.leader().is_some() && self.members.iter().all(is_well)
    }
}

type Answers = BTreeMap<String, Result<Description, String>>;

impl QuorumClient {
    /// Asks the endpoints, and the members that they name.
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
        let mut members = Vec::new();
        for (address, answer) in &answers {
            let here = best.members.iter().filter(|member| member.address == *address);
            let here: Vec<_> = here.map(|member| inside(member, answer, &best)).collect();
            if here.is_empty() {
                members.push(outside(address, answer));
            }
            members.extend(here);
        }
        QuorumStatus { id: (best.quorum != 0).then_some(best.quorum), term: best.term, members }
    }
}

fn best_informed(answers: &Answers) -> Description {
    let members = answers.values().flatten().filter(|said| said.quorum != 0);
    members.max_by_key(|said| (said.serves, said.term, said.applied)).cloned().unwrap_or_default()
}

fn inside(
    member: &Member,
    answer: &Result<Description, String>,
    best: &Description,
) -> MemberStatus {
    let role = match member.is_voter {
        true if best.serves && best.id == member.id => MemberRole::Leader,
        true => MemberRole::Voter,
        false => MemberRole::Learner,
    };
    let mut status = MemberStatus { id: Some(member.id), role, ..outside(&member.address, answer) };
    if answer.as_ref().is_ok_and(|said| said.id != member.id) {
        status.problem =
            Some(format!("has lost its log; run `ax quorum replace {}`", member.address));
    }
    status
}

fn outside(address: &str, answer: &Result<Description, String>) -> MemberStatus {
    let problem = match answer {
        Ok(said) if said.waits_for.is_empty() => None,
        Ok(said) => Some(format!("waits for {}", said.waits_for)),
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
