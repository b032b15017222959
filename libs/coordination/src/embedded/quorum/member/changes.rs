//! Membership changes requested by an operator. Each is idempotent.

use super::{Shared, calls::unavailable};
use crate::embedded::{
    node::{Node, Step},
    quorum::{
        HOLD,
        access::reason,
        proto::{Add, Answer, Outcome},
    },
    wire::MemberImage,
};
use tokio::time::{Instant, sleep};
use tonic::Status;

impl Shared {
    /// Adds a member. The leader fetches the new member's id itself, which proves that it is
    /// reachable.
    pub(super) async fn add(&self, Add { address, replaces }: Add) -> Result<Answer, Status> {
        let new = match self.config.access.describe(&address).await {
            Ok(new) => new,
            Err(status) => {
                return Ok(refused(format!(
                    "the leader cannot reach {address}: {}",
                    reason(&status)
                )));
            }
        };
        if new.address != address {
            return Ok(refused(format!("{address} advertises {}; use that address", new.address)));
        }
        let own = self.member_state();
        let is_member = new.quorum == own.quorum && own.members.iter().any(|old| old.id == new.id);
        if new.applied > 0 && !is_member {
            return Ok(refused(format!(
                "{address} already has a log; start it with an empty directory"
            )));
        }
        let learner = MemberImage { id: new.id, address, is_voter: false, replaces };
        let members = vec![(&learner).into()];
        Ok(Answer { members, ..self.change(move |node| node.add(learner)).await? })
    }

    /// Removes a member. A voter is considered up only if it responds after this request arrives.
    pub(super) async fn remove(&self, id: u64) -> Result<Answer, Status> {
        let since = self.handle.run(|node| node.num_ticks()).await.map_err(unavailable)?;
        self.change(move |node| node.remove(id, since + 1)).await
    }

    pub(super) async fn init(&self) -> Answer {
        let own = self.description();
        if own.applied > 0 || own.is_claimed {
            return refused("a quorum already exists".to_owned());
        }
        if own.endpoints.iter().any(|endpoint| *endpoint != own.address) {
            return refused(
                "several endpoints are configured; they form a quorum automatically once all of \
                 them are running"
                    .to_owned(),
            );
        }
        self.found(vec![own]).await;
        Outcome::Done.into()
    }

    async fn change(
        &self,
        step: impl FnOnce(&mut Node) -> Step + Clone + Send + 'static,
    ) -> Result<Answer, Status> {
        let tick = self.config.store.tick;
        let deadline = Instant::now() + HOLD + 4 * tick;
        loop {
            match self.handle.run(step.clone()).await.map_err(unavailable)? {
                Step::Done => return Ok(Outcome::Done.into()),
                Step::Refused(why) => return Ok(refused(why)),
                Step::NotLeader => {
                    return Err(Status::unavailable("this member is not the leader"));
                }
                Step::Pending | Step::NoMajority if Instant::now() < deadline => sleep(tick).await,
                Step::Pending => {
                    return Err(Status::unavailable(
                        "a membership change has not been committed yet",
                    ));
                }
                Step::NoMajority => {
                    let why = "too few of the other voters are responding to form a majority; \
                               remove the unavailable ones first";
                    return Ok(refused(why.to_owned()));
                }
            }
        }
    }
}

fn refused(reason: String) -> Answer {
    Answer { reason, ..Outcome::Refused.into() }
}
