//! Confirms with the code host that a registration is still right, before new commits are fetched for it.
//!
//! Permissions use the id and the visibility from the last listing, but git fetches by name. Between two listings, another
//! repository can take over the name, or a public repository can become private. Without this check, the commits of a
//! private repository would then be shown to the wrong readers.
//!
//! Rejected: checking only after a webhook with another id or an unrelated history. Webhooks get lost, and a private fork
//! shares its history with the public repository that it replaces.

use super::{Connections, TICK};
use ax_hosts::{Client, Event, HostError};
use ax_proto::cluster::Registration;
use std::sync::Arc;

/// How many ticks to wait for the connection's client, which a process that has just started may not have yet.
const CLIENT_TICKS: u32 = 5;

/// Why new commits are held back.
enum Mismatch {
    /// The host could not be queried.
    Unknown(String),
    /// The name leads to another repository, or to none.
    Replaced,
    /// The repository is registered as public, but has become private.
    Private,
    /// The repository is registered as public, but the whole host now requires a sign-in.
    HostClosed,
    /// The API still calls the repository public, but git has started to require credentials.
    GitClosed,
}

impl Connections {
    /// Fails with the reason unless the host confirms the registration's id and visibility. `lost_anonymous_access`
    /// means that git has just been asked for credentials, which it did not need before.
    pub(super) async fn confirm(
        &self,
        registration: &Registration,
        lost_anonymous_access: bool,
    ) -> Result<(), String> {
        let mismatch = match self.compare_with_host(registration).await {
            Ok(()) if lost_anonymous_access && self.shows_as_public(registration) => {
                Mismatch::GitClosed
            }
            Ok(()) => return Ok(()),
            Err(mismatch) => mismatch,
        };
        let connection = &registration.connection;
        let (handled, reason) = match &mismatch {
            Mismatch::Unknown(reason) if !lost_anonymous_access => return Err(reason.clone()),
            Mismatch::Unknown(reason) => (self.doubt(registration).await, reason.as_str()),
            Mismatch::Replaced => (
                match lost_anonymous_access {
                    true => self.doubt(registration).await,
                    false => self.note(connection, &Event::default(), None).await,
                },
                "its name no longer leads to the registered repository at the code host",
            ),
            Mismatch::Private => (self.hide(registration).await, "it is no longer public"),
            Mismatch::HostClosed => {
                (self.doubt(registration).await, "the code host now requires a sign-in")
            }
            Mismatch::GitClosed => {
                let closed =
                    Registration { in_doubt: true, is_closed: true, ..registration.clone() };
                let registered = self.register(&closed, Some(registration)).await;
                let listed = self.note(connection, &Event::default(), None).await;
                (registered.and(listed), "git now requires credentials for it")
            }
        };
        if let Err(fault) = handled {
            // The commits are held back regardless, and the next attempt repeats this.
            tracing::warn!(connection, repo = registration.name, %fault, "cannot request a listing");
        }
        Err(format!(
            "{reason}; the next listing of the connection {connection} updates the registration"
        ))
    }

    /// Lets the next listing decide again whether a repository is public, because git serves it without credentials again.
    pub(super) async fn reopen(&self, registration: &Registration) {
        let open = Registration { is_closed: false, ..registration.clone() };
        if let Err(fault) = self.register(&open, Some(registration)).await {
            tracing::warn!(repo = registration.name, %fault, "cannot mark the repository as open again");
        }
    }

    fn shows_as_public(&self, registration: &Registration) -> bool {
        self.config.has_permissions && is_listed_as_public(registration) && !registration.is_closed
    }

    async fn compare_with_host(&self, registration: &Registration) -> Result<(), Mismatch> {
        let connection = &registration.connection;
        let client = self.wait_for_client(connection).await.ok_or_else(|| {
            Mismatch::Unknown(format!("the connection {connection} does not exist; add it again"))
        })?;
        let unknown = |error: HostError| {
            Mismatch::Unknown(format!("the code host cannot confirm its identity: {}", error.fault))
        };
        let found = client.look_up(&registration.name).await.map_err(unknown)?;
        let found = found.filter(|found| found.host_id == registration.host_id);
        let is_public = found.ok_or(Mismatch::Replaced)?.is_public;
        if !is_listed_as_public(registration) {
            Ok(())
        } else if !client.is_open_to_strangers().await.map_err(unknown)? {
            Err(Mismatch::HostClosed)
        } else if is_public {
            Ok(())
        } else {
            Err(Mismatch::Private)
        }
    }

    async fn wait_for_client(&self, connection: &str) -> Option<Arc<Client>> {
        for _ in 0..CLIENT_TICKS {
            if self.client(connection).is_some() {
                break;
            }
            tokio::time::sleep(TICK).await;
        }
        self.client(connection)
    }

    /// Does the same as a webhook that reports that the repository has become private.
    async fn hide(&self, registration: &Registration) -> Result<(), ax_model::Fault> {
        let event = Event { is_public: Some(false), ..Event::default() };
        self.note(&registration.connection, &event, Some(registration.host_id.clone())).await?;
        self.remove(registration, "it is no longer public").await
    }

    /// Stops treating the repository as public until a listing shows that it is, and requests that listing.
    async fn doubt(&self, registration: &Registration) -> Result<(), ax_model::Fault> {
        if is_listed_as_public(registration) {
            let doubted = Registration { in_doubt: true, ..registration.clone() };
            self.register(&doubted, Some(registration)).await?;
        }
        self.note(&registration.connection, &Event::default(), None).await
    }
}

fn is_listed_as_public(registration: &Registration) -> bool {
    registration.heard.is_some_and(|facts| facts.public == Some(true))
}
