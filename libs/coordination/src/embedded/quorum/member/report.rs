//! Reports a member's status to clients, logs and metrics.

use super::Shared;
use crate::embedded::{
    health::Health,
    node::MemberState,
    quorum::{DESCRIBE_EVERY, SILENCE, proto::Description},
};
use metrics::{counter, gauge};
use std::sync::Arc;
use tokio::time::timeout;

impl Shared {
    pub(super) fn member_state(&self) -> MemberState {
        self.handle.member_state.borrow().clone()
    }

    pub(super) fn description(&self) -> Description {
        let member_state = self.member_state();
        Description {
            id: member_state.id,
            address: self.config.address.clone(),
            quorum: member_state.quorum,
            term: member_state.term,
            serves: member_state.serves,
            applied: member_state.applied,
            members: member_state.members.iter().map(Into::into).collect(),
            num_requests: member_state.num_requests,
            endpoints: self.config.endpoints.clone(),
            is_claimed: self.claimed_at.borrow().is_some_and(|at| at.elapsed() < SILENCE),
            waits_for: self.waits_for(&member_state).unwrap_or_default(),
        }
    }

    pub(super) fn waits_for(&self, member_state: &MemberState) -> Option<String> {
        if let Health::Recovering(why) | Health::Failed(why) = &*self.handle.health.borrow() {
            return Some(format!("its disk to recover: {why}"));
        }
        let what = match member_state.members.iter().find(|member| member.id == member_state.id) {
            None if member_state.quorum == 0 => return Some(self.founding.borrow().clone()),
            None => "shutdown: it was removed from the quorum",
            Some(_) if member_state.leader == 0 => "a quorum leader",
            Some(own) if !own.is_voter || member_state.is_behind => "the rest of the quorum's log",
            Some(_) => return None,
        };
        Some(what.to_owned())
    }
}

/// Logs changes and updates the gauges until the driver stops.
pub(super) async fn run(shared: Arc<Shared>) {
    let mut changes = shared.handle.member_state.clone();
    let (mut led_term, mut members) = (0, Vec::new());
    loop {
        let now = changes.borrow_and_update().clone();
        set_gauges(&now);
        if let Some(leader) = now.members.iter().find(|member| member.id == now.leader)
            && now.term != led_term
        {
            led_term = now.term;
            counter!("ax_quorum_leader_changes_total").increment(1);
            tracing::info!(leader = leader.address, term = now.term, "the quorum has a leader");
        }
        if now.members != members {
            members = now.members;
            let addresses = |is_voter| {
                let chosen = members.iter().filter(|member| member.is_voter == is_voter);
                chosen.map(|member| member.address.as_str()).collect::<Vec<_>>().join(" ")
            };
            tracing::info!(
                voters = addresses(true),
                learners = addresses(false),
                "the quorum's membership has changed"
            );
        }
        if let Ok(Err(_)) = timeout(DESCRIBE_EVERY, changes.changed()).await {
            return;
        }
    }
}

fn set_gauges(member_state: &MemberState) {
    let num_voters = member_state.members.iter().filter(|member| member.is_voter).count();
    gauge!("ax_quorum_has_leader")
        .set(u8::from(member_state.quorum != 0 && member_state.leader != 0));
    gauge!("ax_quorum_is_leader").set(u8::from(member_state.serves));
    gauge!("ax_quorum_voters").set(num_voters as f64);
    gauge!("ax_quorum_learners").set((member_state.members.len() - num_voters) as f64);
    gauge!("ax_quorum_silent_voters").set(member_state.num_silent as f64);
    gauge!("ax_quorum_applied_index").set(member_state.applied as f64);
    gauge!("ax_quorum_slowdown").set(member_state.slowdown as f64);
}
