//! Applies webhook events to connections, in whichever process receives the webhook.

use super::Connections;
use crate::IngestHandle;
use ax_cluster::PutOutcome;
use ax_coordination::Expect;
use ax_hosts::{Event, PermissionChange, Settings};
use ax_model::{CodedError, now_ms};
use ax_proto::{
    access::HostChange,
    cluster::Registration,
    connections::{ConnectionEvents, HiddenRepository},
};

/// How long a webhook takes precedence over listings, which may be stale or may predate it.
const HIDDEN_MS: i64 = 600_000;
/// Maximum number of hidden repositories per connection. They must fit in one coordination value.
const MAX_HIDDEN: usize = 5000;

impl Connections {
    /// Hides repositories that a webhook reports as deleted or private, records permission changes,
    /// and triggers a listing. An ordinary push writes nothing.
    pub(crate) async fn receive(
        &self,
        route: &str,
        event: &Event,
        ingest: &IngestHandle,
    ) -> Result<(), CodedError> {
        let clients = self.clients.lock().clone();
        for (name, client) in
            clients.iter().filter(|(_, it)| may_match_connection(it.settings(), route, event))
        {
            let server = client.settings().server();
            if let Some(PermissionChange { account, repository, is_loss }) =
                event.permissions.clone()
            {
                let change = HostChange {
                    server: server.to_owned(),
                    account,
                    repository,
                    is_loss,
                    at_ms: now_ms(),
                };
                self.cluster().put(&change, Expect::Any, None).await?;
            }
            let host_id = event.id.as_ref().map(|id| format!("{server}/{id}"));
            // IDs are only unique per host. If the webhook does not identify its host, the path
            // must match too.
            let is_sure = |it: &Registration| {
                event.server.is_some()
                    || event.path.as_ref().is_some_and(|path| it.name == format!("{server}/{path}"))
            };
            let goes = |it: &Registration| {
                event.is_deleted
                    || (event.is_public == Some(false)
                        && it.heard.is_some_and(|it| it.public == Some(true)))
            };
            let going = ingest.look_up(host_id.as_deref().as_slice(), |it| {
                !it.removed
                    && it.connection == *name
                    && Some(&it.host_id) == host_id.as_ref()
                    && is_sure(it)
                    && goes(it)
            });
            if event.changes_listing || !going.is_empty() {
                // Record the event first, so that the follower finishes the job if this process
                // dies.
                self.note(
                    name,
                    event,
                    host_id.filter(|_| event.server.is_some() || !going.is_empty()),
                )
                .await?;
            }
            for registration in &going {
                self.remove(
                    registration,
                    "a webhook reported the repository as deleted or private",
                )
                .await?;
            }
        }
        Ok(())
    }

    /// Records an event, which triggers a listing.
    pub(super) async fn note(
        &self,
        name: &str,
        event: &Event,
        host_id: Option<String>,
    ) -> Result<(), CodedError> {
        loop {
            let stored = self.cluster().get::<ConnectionEvents>(name).await?;
            let expect = stored.as_ref().map_or(Expect::Absent, |it| Expect::At(it.revision));
            let ConnectionEvents { count, mut hidden, .. } =
                stored.map(|it| it.value).unwrap_or_default();
            hidden.retain(|it| it.until_ms > now_ms());
            if let Some(host_id) =
                host_id.clone().filter(|_| event.is_deleted || event.is_public.is_some())
            {
                hidden.retain(|it| it.host_id != host_id || it.deleted);
                if event.is_deleted || event.is_public == Some(false) {
                    hidden.push(HiddenRepository {
                        host_id,
                        until_ms: now_ms() + HIDDEN_MS,
                        deleted: event.is_deleted,
                    });
                }
            }
            hidden.drain(..hidden.len().saturating_sub(MAX_HIDDEN));
            let events = ConnectionEvents { name: name.to_owned(), count: count + 1, hidden };
            if let PutOutcome::Done(_) = self.cluster().put(&events, expect, None).await? {
                return Ok(());
            }
        }
    }
}

fn may_match_connection(settings: &Settings, route: &str, event: &Event) -> bool {
    ax_hosts::webhook_guide(&settings.given.kind).is_ok_and(|guide| guide.route == route)
        && event.server.as_ref().is_none_or(|server| server == settings.server())
}
