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
    pub(super) fn standing(&self) -> MemberState {
        self.handle.standing.borrow().clone()
    }

    pub(super) fn description(&self) -> Description {
        let standing = self.standing();
        Description {
            id: standing.id,
            address: self.config.address.clone(),
            quorum: standing.quorum,
            term: standing.term,
            serves: standing.serves,
            applied: standing.applied,
            members: standing.members.iter().map(Into::into).collect(),
            num_requests: standing.num_requests,
            endpoints: self.config.endpoints.clone(),
            is_claimed: self.claimed_at.borrow().is_some_and(|at| at.elapsed() < SILENCE),
            waits_for: self.waits_for(&standing).unwrap_or_default(),
        }
    }

    pub(super) fn waits_for(&self, standing: &MemberState) -> Option<String> {
        if let Health::Recovering(why) | Health::Failed(why) = &*self.handle.health.borrow() {
            return Some(format!("its disk to recover: {why}"));
        }
        let what = match standing.members.iter().find(|member| member.id == standing.id) {
            None if standing.quorum == 0 => return Some(self.founding.borrow().clone()),
            None => "shutdown: it was removed from the quorum",
            Some(_) if standing.leader == 0 => "a quorum leader",
            Some(own) if !own.is_voter || standing.is_behind => "the rest of the quorum's log",
            Some(_) => return None,
        };
        Some(what.to_owned())
    }
}

/// Logs changes and updates the gauges until the driver stops.
pub(super) async fn run(shared: Arc<Shared>) {
    let mut changes = shared.handle.standing.clone();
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

fn set_gauges(standing: &MemberState) {
    let num_voters = standing.members.iter().filter(|member| member.is_voter).count();
    gauge!("ax_quorum_has_leader").set(u8::from(standing.quorum != 0 && standing.leader != 0));
    gauge!("ax_quorum_is_leader").set(u8::from(standing.serves));
    gauge!("ax_quorum_voters").set(num_voters as f64);
    gauge!("ax_quorum_learners").set((standing.members.len() - num_voters) as f64);
    gauge!("ax_quorum_silent_voters").set(standing.num_silent as f64);
    gauge!("ax_quorum_applied_index").set(standing.applied as f64);
    gauge!("ax_quorum_slowdown").set(standing.slowdown as f64);
}
