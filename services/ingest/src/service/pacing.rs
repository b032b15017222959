//! Passes the state of the code hosts to the scheduler: their request counts, their pauses, and
//! which repositories need few polls.

use super::{IngestHandle, IngestService, Shared};
use crate::{Deps, IngestError, Phase, scheduler::Pace};
use ax_git::SourceError;
use ax_hosts::{Meter, metered_host, rate_limit_wait};
use ax_proto::cluster::{IngestProgress, Registration};
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::Notify;

/// How long a webhook is taken as proof that the repository's further pushes are reported too.
const WEBHOOK_TRUST: Duration = Duration::from_secs(24 * 3600);

/// For this long after a push was reported, a new owner fetches it, in case its predecessor has not.
const REPORT_OPEN_FOR: Duration = Duration::from_secs(600);

/// The state that the service shares with connections and webhooks.
#[derive(Default)]
pub(crate) struct Pacing {
    meters: Mutex<BTreeMap<String, Arc<Meter>>>,
    /// Time of each repository's last webhook.
    webhooks: Mutex<BTreeMap<String, Instant>>,
    /// Time of each repository's last reported push, whichever process received the report.
    reports: Mutex<BTreeMap<String, Instant>>,
    /// Repositories that a listing or a watch shows as changed.
    changed: Mutex<BTreeSet<String>>,
    /// Wakes the service after a repository has changed or a pause has ended early.
    pub(super) wake: Notify,
}

impl Pacing {
    /// Returns the meter of the host at `url`, or `None` unless the URL is HTTP or HTTPS.
    pub(crate) fn meter(&self, url: &str) -> Option<Arc<Meter>> {
        let host = metered_host(url)?;
        Some(self.meters.lock().entry(host).or_default().clone())
    }

    /// Ends the pause of the host at `url`.
    pub(crate) fn resume(&self, url: &str) {
        if let Some(meter) = self.meter(url) {
            meter.resume();
            self.wake.notify_one();
        }
    }

    pub(crate) fn note_webhook(&self, name: &str) {
        self.webhooks.lock().insert(name.to_owned(), Instant::now());
    }

    pub(crate) fn note_report(&self, name: &str) {
        self.reports.lock().insert(name.to_owned(), Instant::now());
    }

    /// Pauses the host at `url` if it has rate-limited a fetch.
    pub(super) fn note_failure(&self, url: &str, error: &IngestError) {
        if let IngestError::Source(SourceError::Limited { retry_after, .. }) = error
            && let Some(meter) = self.meter(url)
        {
            meter.pause_for(rate_limit_wait(retry_after.as_deref()));
        }
    }
}

impl Shared {
    /// Checks whether a repository is polled at a fixed interval, whatever listings show.
    fn has_fixed_pace(&self, registration: &Registration) -> bool {
        self.is_remote_poll_fixed
            || registration.poll_seconds > 0
            || registration.connection.is_empty()
    }

    /// Checks whether a takeover may leave the fetch to the listings or the polls. A repository with
    /// a fixed pace has no listings, and a webhook may have been lost while it had no owner.
    pub(super) async fn may_resume(&self, deps: &Deps, registration: &Registration) -> bool {
        let Some(connections) = self.connections.get() else { return false };
        if self.has_fixed_pace(registration) {
            return false;
        }
        connections.loaded(&registration.connection).await;
        let was_synced =
            |shown: IngestProgress| shown.phase == Phase::Done.as_str() && shown.failure.is_empty();
        deps.records.shown(&registration.name).is_some_and(was_synced)
            && !self.pacing.reports.lock().contains_key(&registration.name)
    }

    /// Checks whether listings report a repository's pushes.
    pub(super) fn is_listed(&self, registration: &Registration) -> bool {
        self.connections.get().is_some_and(|connections| connections.is_quiet(registration, false))
    }
}

impl IngestHandle {
    pub(crate) fn pacing(&self) -> &Arc<Pacing> {
        &self.shared.pacing
    }

    /// Triggers a fetch in whichever process holds the repository, unless it has a fixed interval.
    /// The fetch does not overtake webhooks.
    pub(crate) async fn fetch_changed(&self, registration: &Registration) {
        if self.shared.has_fixed_pace(registration) {
            return;
        }
        self.forward(&registration.name, None).await;
        self.recheck([registration.name.clone()]);
    }

    /// Triggers a step for each repository, without overtaking webhooks.
    pub(crate) fn recheck(&self, names: impl IntoIterator<Item = String>) {
        self.shared.pacing.changed.lock().extend(names);
        self.shared.pacing.wake.notify_one();
    }
}

impl IngestService {
    /// Applies the hosts' request counts and pauses, and the changes that listings have found.
    pub(super) fn follow_hosts(&mut self, now: Duration) {
        let meters = self.shared.pacing.meters.lock().clone();
        for (host, meter) in meters {
            self.scheduler.charge(&host, meter.take_requests(), now);
            self.scheduler.pause(&host, meter.remaining_pause().unwrap_or_default(), now);
        }
        let changed = std::mem::take(&mut *self.shared.pacing.changed.lock());
        changed.iter().for_each(|name| self.scheduler.recheck(name, now));
    }

    /// Sets the host and the pace of a new or changed registration.
    pub(super) fn set_host(&mut self, registration: &Registration, now: Duration) {
        // A removal sends no requests, and must not wait for a paused host.
        let host = metered_host(&registration.source).filter(|_| !registration.removed);
        self.scheduler.set_host(&registration.name, host);
        self.update_pace(&registration.name, now);
    }

    /// Updates every repository's pace, because listings and webhooks may have stopped.
    pub(super) fn update_paces(&mut self) {
        self.shared.pacing.webhooks.lock().retain(|_, at| at.elapsed() < WEBHOOK_TRUST);
        self.shared.pacing.reports.lock().retain(|_, at| at.elapsed() < REPORT_OPEN_FOR);
        let (names, now) = (Vec::from_iter(self.slots.keys().cloned()), self.begun.elapsed());
        names.iter().for_each(|name| self.update_pace(name, now));
    }

    pub(super) fn update_pace(&mut self, name: &str, now: Duration) {
        let Some(slot) = self.slots.get(name) else { return };
        let pace = self.pace(&slot.registration);
        self.scheduler.set_pace(name, pace, now);
    }

    fn pace(&self, registration: &Registration) -> Pace {
        if self.shared.has_fixed_pace(registration) {
            return Pace::Fixed;
        }
        let has_webhook = self.shared.pacing.webhooks.lock().contains_key(&registration.name);
        match self.shared.connections.get() {
            Some(connections) if connections.is_quiet(registration, has_webhook) => Pace::Quiet,
            _ => Pace::Budgeted,
        }
    }
}
