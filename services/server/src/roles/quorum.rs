//! Support for `coordination.backend = "quorum"`: each coordinator runs a quorum member, and every
//! role is a client.

pub use super::backends::quorum_client::client_config;

use super::{
    backends::quorum_client::{access, fault},
    ops,
    process::Started,
};
use ax_config::{Config, address};
use ax_coordination::embedded::quorum::{Member, MemberConfig};
use ax_model::{Code, CodedError};
use std::{sync::Arc, time::Duration};

const LISTEN: &str = "coordination.listen";

/// This coordinator's quorum member, if the coordination backend is `quorum`.
pub struct OwnMember(Option<Arc<Member>>);

impl OwnMember {
    /// Returns the condition that the member is waiting for, if any. A coordinator is not ready
    /// until its member has caught up, so that a rolling restart never loses the majority.
    pub fn waits_for(&self) -> Option<String> {
        self.0.as_ref()?.waits_for()
    }
}

/// Runs a coordinator's `work`. The quorum member starts first and stops last, because the
/// coordinator needs the quorum in order to resign. Fails if the member's log is corrupt.
pub(crate) async fn with_member<F>(
    started: Started,
    work: impl FnOnce(Started, OwnMember) -> F,
) -> Result<(), CodedError>
where
    F: Future<Output = Result<(), CodedError>>,
{
    if !started.config.coordination.is_quorum() {
        return work(started, OwnMember(None)).await;
    }
    let member = Arc::new(start(&started.config).await?);
    let done = tokio::select! {
        done = work(started, OwnMember(Some(member.clone()))) => done,
        error = member.ended() => Err(fault(&error)),
    };
    member.close().await;
    done
}

async fn start(config: &Config) -> Result<Member, CodedError> {
    let (section, access) = (&config.coordination, access(config)?);
    let listen = address::resolve(LISTEN, &section.listen)?;
    if !listen.ip().is_loopback() && access.certificates.is_none() && access.password.is_empty() {
        let message = format!(
            "{LISTEN}: {listen} has no authentication, so anyone who can reach it could modify \
             the cluster"
        );
        let hint = "on all roles, set either `cluster.ca_file` and a certificate, or \
                    `coordination.password`";
        return Err(CodedError::new(Code::ConfigBadValue, message).in_field(LISTEN).hint(hint));
    }
    let (dir, timeout) =
        (super::backends::coordination_folder(config), Duration::from_millis(section.election_ms));
    let member = MemberConfig::new(dir, section.advertised()?, section.members()?, timeout);
    let listener = ops::bind(LISTEN, &listen.to_string()).await?;
    Member::start(MemberConfig { access, ..member }, listener).await.map_err(|error| fault(&error))
}
