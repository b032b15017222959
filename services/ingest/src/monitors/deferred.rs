//! Checks large pushes in the background.
//!
//! A push stays in the checkpoint until a step finds that its events are stored. After a crash or a
//! takeover, it is checked again, and its events get the same IDs.

use super::{
    Push,
    detect::{self, Effort},
    parse_heads, submit,
};
use crate::{Deps, IngestConfig, IngestError};
use ax_git::SourceError;
use ax_model::{RepoName, RepositoryFacts};
use ax_proto::cluster::{DeferredPush, IngestCheckpoint, Registration};
use ax_telemetry::{Priority, in_background};
use futures::FutureExt as _;
use std::{sync::Arc, time::Duration};
use tokio::sync::Semaphore;
use tokio_util::task::AbortOnDropHandle;

/// Delay before a failed check is repeated.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// A worker's background checks. Dropping it abandons them.
#[derive(Default)]
pub(crate) struct DeferredPushes {
    /// Whether the checkpoint may have pushes without a task.
    pub is_stale: bool,
    tasks: Vec<(DeferredPush, AbortOnDropHandle<()>)>,
}

/// The inputs for checking one push.
#[derive(Clone)]
struct Check {
    deps: Deps,
    config: IngestConfig,
    registration: Registration,
    facts: RepositoryFacts,
    push: DeferredPush,
    permits: Arc<Semaphore>,
}

impl DeferredPushes {
    /// Checks whether a checkpoint has deferred pushes.
    pub fn are_in(checkpoint: &IngestCheckpoint) -> bool {
        checkpoint.monitored.as_ref().is_some_and(|state| !state.deferred.is_empty())
    }

    /// Removes the finished pushes from the checkpoint, and starts the others. If `revision` is the
    /// checkpoint's, it stays so.
    pub async fn sync(
        &mut self,
        (deps, config, permits): (&Deps, &IngestConfig, &Arc<Semaphore>),
        (name, registration): (&RepoName, &Registration),
        revision: Option<&mut u64>,
    ) -> Result<(), IngestError> {
        if !self.is_stale && !self.tasks.iter().any(|(_, task)| task.is_finished()) {
            return Ok(());
        }
        self.is_stale = true;
        let Some(mut stored) = deps.records.load(name).await? else { return Ok(()) };
        let facts = ax_cluster::facts_from_proto(stored.value.facts.as_ref()).with_defaults();
        let waiting = &mut stored.value.monitored.get_or_insert_default().deferred;
        let num_stored = waiting.len();
        for (push, task) in self.tasks.extract_if(.., |(_, task)| task.is_finished()) {
            if matches!(task.now_or_never(), Some(Ok(()))) {
                waiting.retain(|other| *other != push);
            }
        }
        for push in waiting.iter() {
            if self.tasks.iter().all(|(started, _)| started != push) {
                let check = Check {
                    deps: deps.clone(),
                    config: config.clone(),
                    registration: registration.clone(),
                    facts,
                    push: push.clone(),
                    permits: permits.clone(),
                };
                self.tasks.push((push.clone(), AbortOnDropHandle::new(tokio::spawn(check.run()))));
            }
        }
        if waiting.len() < num_stored {
            let saved = deps.records.save(stored.value, Some(stored.revision)).await?;
            if let Some(revision) = revision.filter(|known| **known == stored.revision) {
                *revision = saved;
            }
        }
        self.is_stale = false;
        Ok(())
    }
}

impl Check {
    async fn run(self) {
        while let Err(error) = self.attempt().await {
            tracing::warn!(repo = self.registration.name, %error, "cannot run the monitors on a push; retrying");
            tokio::time::sleep(RETRY_AFTER).await;
        }
    }

    async fn attempt(&self) -> Result<(), IngestError> {
        let permit = self.permits.clone().acquire_owned().await;
        let (check, mut monitors) = (self.clone(), self.deps.records.monitors().await?);
        Arc::make_mut(&mut monitors.0)
            .retain(|_, monitor| monitor.record.created_at_ms <= self.push.at_ms);
        let events = in_background("ax-monitors", Priority::Reduced, move || {
            let _permit = permit;
            check.open().map(|push| detect::events(&push, &monitors, Effort::Unlimited))
        });
        submit(&self.deps, &events.await?.unwrap_or_default()).await
    }

    /// Opens the repository. Blocking.
    fn open(self) -> Result<Push, IngestError> {
        let Self { config, registration, facts, push, .. } = self;
        let repo = ax_git_service::open(&config.data_dir, &registration.name, &registration.source)
            .ok_or_else(|| SourceError::Corrupt("the repository cannot be opened".to_owned()))?;
        let recorded = push.before.unwrap_or_default();
        let [before, after] = [&recorded.heads, &push.after]
            .map(|heads| parse_heads(heads.iter().map(|head| (&head.name, &head.commit))));
        let (repo, filter, default_branch) = (repo.into_sync(), config.filter, push.default_branch);
        Ok(Push { repo, registration, filter, facts, default_branch, before, after, recorded })
    }
}
