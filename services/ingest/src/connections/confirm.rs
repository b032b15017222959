//! Verifies a registration with the code host before new commits are fetched.
//!
//! Permissions use the ID and visibility from the last listing, but git fetches by name. Between
//! listings, another repository can take over the name, or a public repository can become private.
//! Without this check, commits from a private repository could be shown to the wrong users.
//!
//! It is not enough to check only after a webhook with a different ID, or after seeing unrelated
//! history. Webhooks get lost, and a private fork shares its history with the public repository
//! that it replaces.

use super::{Connections, TICK};
use ax_hosts::{Client, Event, HostError};
use ax_proto::cluster::Registration;
use std::sync::Arc;

/// Number of ticks to wait for the connection's client, which may not exist yet just after startup.
const CLIENT_TICKS: u32 = 5;

/// The reason for holding back new commits.
enum Mismatch {
    /// The host could not be queried.
    Unknown(String),
    /// The name now refers to another repository, or to none.
    Replaced,
    /// The repository is registered as public, but has become private.
    Private,
    /// The repository is registered as public, but the whole host now requires authentication.
    HostClosed,
    /// The API still reports the repository as public, but git now requires credentials.
    GitClosed,
}

impl Connections {
    /// Verifies the registration's ID and visibility with the host, and returns the reason on
    /// failure. `lost_anonymous_access` means that git has just been asked for credentials that it
    /// did not need before.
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
                "the name no longer refers to the registered repository on the code host",
            ),
            Mismatch::Private => {
                (self.hide(registration).await, "the repository is no longer public")
            }
            Mismatch::HostClosed => {
                (self.doubt(registration).await, "the code host now requires authentication")
            }
            Mismatch::GitClosed => {
                let closed =
                    Registration { in_doubt: true, is_closed: true, ..registration.clone() };
                let registered = self.register(&closed, Some(registration)).await;
                let listed = self.note(connection, &Event::default(), None).await;
                (registered.and(listed), "git now requires credentials for the repository")
            }
        };
        if let Err(fault) = handled {
            // The commits are held back either way, and the next attempt retries this.
            tracing::warn!(connection, repo = registration.name, %fault, "cannot request a listing");
        }
        Err(format!(
            "{reason}; the registration will be updated by the next sync of connection \
             {connection}"
        ))
    }

    /// Lets the next listing re-evaluate whether the repository is public, now that git serves it
    /// without credentials again.
    pub(super) async fn reopen(&self, registration: &Registration) {
        let open = Registration { is_closed: false, ..registration.clone() };
        if let Err(fault) = self.register(&open, Some(registration)).await {
            tracing::warn!(repo = registration.name, %fault, "cannot record that anonymous access works again");
        }
    }

    fn shows_as_public(&self, registration: &Registration) -> bool {
        self.config.has_permissions && is_listed_as_public(registration) && !registration.is_closed
    }

    async fn compare_with_host(&self, registration: &Registration) -> Result<(), Mismatch> {
        let connection = &registration.connection;
        let client = self.wait_for_client(connection).await.ok_or_else(|| {
            Mismatch::Unknown(format!("connection {connection} does not exist; add it again"))
        })?;
        let unknown = |error: HostError| {
            Mismatch::Unknown(format!(
                "cannot verify the repository's identity with the code host: {}",
                error.fault
            ))
        };
        let found = client.look_up(&registration.name).await.map_err(unknown)?;
        let found = found.filter(|found| found.host_id == registration.host_id);
        let is_public = found.ok_or(Mismatch::Replaced)?.is_public;
        if !is_listed_as_public(registration) {
            Ok(())
        } else if !client.allows_anonymous_access().await.map_err(unknown)? {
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

    /// Hides the repository, as if a webhook had reported that it is now private.
    async fn hide(&self, registration: &Registration) -> Result<(), ax_model::CodedError> {
        let event = Event { is_public: Some(false), ..Event::default() };
        self.note(&registration.connection, &event, Some(registration.host_id.clone())).await?;
        self.remove(registration, "the repository is no longer public").await
    }

    /// Stops treating the repository as public until a listing confirms it, and requests a listing.
    async fn doubt(&self, registration: &Registration) -> Result<(), ax_model::CodedError> {
        if is_listed_as_public(registration) {
            let doubted = Registration { in_doubt: true, ..registration.clone() };
            self.register(&doubted, Some(registration)).await?;
        }
        self.note(&registration.connection, &Event::default(), None).await
    }
}

pub(super) fn is_listed_as_public(registration: &Registration) -> bool {
    registration.heard.is_some_and(|facts| facts.public == Some(true))
}
