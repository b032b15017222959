//! Membership changes. Once the leader has recorded a change, it completes even if the caller gives
//! up.

use super::{QuorumClient, call::failure};
use crate::{
    CoordinationError,
    embedded::quorum::proto::{Add, Answer, Call, Empty, Member, Outcome, call::Op},
};
use ax_model::Code;
use std::time::Duration;
use tokio::time::sleep;

/// Polling interval while waiting for a new member to become a voter.
const PAUSE: Duration = Duration::from_millis(50);

/// An error from a membership change.
#[derive(Debug, thiserror::Error)]
pub enum ChangeError {
    /// The change is invalid, or would make the quorum unavailable.
    #[error("{0}")]
    Refused(String),
    /// The quorum did not respond. The change may still take effect.
    #[error(transparent)]
    Coordination(#[from] CoordinationError),
}

impl ChangeError {
    /// Returns the stable error code.
    pub fn code(&self) -> Code {
        match self {
            Self::Refused(_) => Code::QuorumChangeRefused,
            Self::Coordination(error) => error.code(),
        }
    }
}

impl QuorumClient {
    /// Initialises a single-member quorum at the only endpoint, whose log must be empty.
    pub async fn init(&self) -> Result<(), ChangeError> {
        let config = &self.0.config;
        let [address] = config.endpoints.as_slice() else {
            return Err(ChangeError::Refused(
                "a single-member quorum must have exactly one endpoint".to_owned(),
            ));
        };
        let call =
            config.access.admin_request(Call { op: Some(Op::Init(Empty {})), ..Call::default() });
        let answer = async { config.access.connect(address)?.ask(call).await }.await;
        accepted(answer.map_err(|status| failure(&status))?.into_inner())?;
        Ok(self.members().await.map(drop)?)
    }

    /// Adds the process at `address`, whose log must be empty. Waits indefinitely until it is a
    /// voter.
    pub async fn add(&self, address: &str) -> Result<(), ChangeError> {
        self.admit(address, 0).await
    }

    /// Adds the process at `address`, and then removes the member `old`, given as an address or a
    /// hexadecimal id. `address` defaults to the old member's address.
    pub async fn replace(&self, old: &str, address: Option<&str>) -> Result<(), ChangeError> {
        let old = self.member(old).await?;
        self.admit(address.unwrap_or(&old.address), old.id).await
    }

    /// Removes a member, given as an address or a hexadecimal id.
    pub async fn remove(&self, member: &str) -> Result<(), ChangeError> {
        let id = self.member(member).await?.id;
        accepted(self.call(Op::Remove(id)).await?).map(drop)
    }

    pub(super) async fn members(&self) -> Result<Vec<Member>, CoordinationError> {
        Ok(self.call(Op::Members(Empty {})).await?.members)
    }

    async fn member(&self, name: &str) -> Result<Member, ChangeError> {
        let id = u64::from_str_radix(name, 16).ok();
        let mut named = self.members().await?;
        named.retain(|member| member.address == name || Some(member.id) == id);
        match named.pop() {
            Some(member) if named.is_empty() => Ok(member),
            Some(_) => Err(ChangeError::Refused(format!(
                "two members have the address {name}; specify the member id instead"
            ))),
            None => Err(ChangeError::Refused(format!("{name} is not a member"))),
        }
    }

    async fn admit(&self, address: &str, replaces: u64) -> Result<(), ChangeError> {
        let add = Add { address: address.to_owned(), replaces };
        let id = accepted(self.call(Op::Add(add)).await?)?.members.first().map(|new| new.id);
        loop {
            let members = match self.members().await {
                Err(error) if error.is_retryable() => {
                    sleep(PAUSE).await;
                    continue;
                }
                members => members?,
            };
            let Some(new) = members.iter().find(|member| Some(member.id) == id) else {
                return Err(ChangeError::Refused(format!(
                    "{address} was removed while it was being added"
                )));
            };
            if new.is_voter && members.iter().all(|member| member.id != replaces) {
                return Ok(());
            }
            sleep(PAUSE).await;
        }
    }
}

fn accepted(answer: Answer) -> Result<Answer, ChangeError> {
    match answer.outcome() {
        Outcome::Done => Ok(answer),
        _ => Err(ChangeError::Refused(answer.reason)),
    }
}
