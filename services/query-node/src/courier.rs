//! Prepares monitor events with their owners' current permissions.

use crate::generations::OpenGenerations;
use async_trait::async_trait;
use ax_auth::Gate;
use ax_cluster::monitors::{Event, Monitor, Target};
use ax_model::CodedError;
use ax_monitors::{Courier, MonitorSettings, Notice, SendError, Sender};
use ax_revisions::MonitorQueries;
use std::{sync::Arc, time::Duration};

/// How long to wait for the matching lines, before an event is sent without them.
const READ_TIME: Duration = Duration::from_secs(3);

pub(crate) struct NodeCourier {
    servings: OpenGenerations,
    gate: Arc<Gate>,
    sender: Sender,
}

impl NodeCourier {
    pub fn new(servings: OpenGenerations, gate: Arc<Gate>, settings: MonitorSettings) -> Self {
        Self { servings, gate, sender: Sender::new(settings) }
    }
}

#[async_trait]
impl Courier for NodeCourier {
    async fn prepare(
        &self,
        monitor: &Monitor,
        event: &Event,
    ) -> Result<Option<Notice>, CodedError> {
        let Some(visibility) = self.gate.owner_visibility(monitor.owner.as_ref()).await? else {
            return Ok(None);
        };
        let root = self.servings.served().root.with_visibility(visibility);
        if !root.may_read(&event.repo) {
            return Ok(None);
        }
        let mut found = None;
        if !monitor.targets.is_empty() {
            let queries = MonitorQueries::new(&root);
            let reading = queries.event_matches(&monitor.query, event);
            found = tokio::time::timeout(READ_TIME, reading).await.unwrap_or_default();
        }
        Ok(Some(Notice::new(monitor, event, found, &self.gate.address(""))))
    }

    async fn send(&self, target: &Target, notice: &Notice) -> Result<(), SendError> {
        self.sender.send(target, notice).await
    }
}
