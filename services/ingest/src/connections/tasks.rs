//! Runs operator tasks on a connection. Tasks are idempotent, so the next follower can restart
//! them.

use super::follower::{Follower, Planned, counts};
use ax_coordination::Expect;
use ax_hosts::plan::{Action, Step};
use ax_model::{Code, CodedError, now_ms};
use ax_proto::connections::{ConnectionTask, PlanEntry};

/// Half of the coordination store's maximum value size.
const MAX_ENTRY_BYTES: usize = 512 << 10;

impl Follower {
    pub(super) async fn answer(&mut self, id: &str) -> Result<(), CodedError> {
        let cluster = self.connections.cluster().clone();
        let Some(stored) =
            cluster.get::<ConnectionTask>(id).await?.filter(|it| it.value.ended_at_ms == 0)
        else {
            return Ok(());
        };
        let record = cluster.connection(&stored.value.connection).await?;
        if !record.declared && record.settings.as_ref() != Some(&self.client.settings().given) {
            return Ok(()); // leave the task to the follower with the new settings
        }
        let request = stored.value.request.clone().unwrap_or_default();
        let result = match request.action.as_str() {
            "plan" => self.plan(request.allow_removals).await,
            "sync" => self.sync(request.allow_removals).await,
            "webhook" => self.set_up_webhooks(&request.ingest_url).await,
            other => Err(CodedError::new(
                Code::OlderRelease,
                format!("this version of ingest does not support `{other}`"),
            )),
        };
        let (steps, failure) = result.unwrap_or_else(|fault| (Vec::new(), Some(fault)));
        let task = ConnectionTask {
            ended_at_ms: now_ms(),
            failure: failure.map(|it| it.to_string()).unwrap_or_default(),
            counts: counts(&steps),
            entries: entries(steps),
            ..stored.value
        };
        cluster.put(&task, Expect::At(stored.revision), None).await?;
        Ok(())
    }

    async fn set_up_webhooks(&self, ingest_url: &str) -> Result<Planned, CodedError> {
        let (given, config) = (&self.client.settings().given, &self.connections.config);
        let url = ax_hosts::webhook_guide(&given.kind)?.url(ingest_url)?;
        let refused = |why: &str| Err(CodedError::new(Code::BadRequest, why));
        if config.webhook_secret.is_empty() {
            return refused("`ingest.webhook_secret` is not set");
        }
        // Otherwise a caller could specify their own server and receive the secret.
        if !self.connections.may_get_secret(&self.client) {
            return refused(
                "the webhook secret is only sent to https:// hosts declared in the \
                 configuration; set up this webhook manually",
            );
        }
        if given.orgs.is_empty() && given.groups.is_empty() {
            return refused("webhooks can only be set up for `orgs` and `groups`");
        }
        self.check_limit()?;
        let mut steps = Vec::new();
        for org in given.orgs.iter().chain(&given.groups) {
            let action = match self.client.set_up_webhook(org, &url, &config.webhook_secret).await {
                Ok(true) => Action::Add,
                Ok(false) => Action::Update,
                Err(error) => return Ok((steps, Some(error.fault))),
            };
            steps.push(Step { action, name: org.clone(), reason: url.clone(), wanted: None });
        }
        Ok((steps, None))
    }
}

fn entries(steps: Vec<Step>) -> Vec<PlanEntry> {
    let mut num_bytes = 0;
    let fits = |entry: &PlanEntry| {
        num_bytes += prost::Message::encoded_len(entry);
        num_bytes <= MAX_ENTRY_BYTES
    };
    let shown = steps.into_iter().filter(|it| it.action != Action::Keep);
    shown
        .map(|it| PlanEntry { action: it.action.name(), name: it.name, reason: it.reason })
        .take_while(fits)
        .collect()
}
