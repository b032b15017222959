//! Syncs one connection. Lists the host's repositories on schedule, after a webhook, after a token
//! change, and on request.

use super::{
    Connections, LastFailure, TICK, lock_name, polling::PushTimes, registrations::Pending,
};
use crate::IngestHandle;
use ax_api::connections::CONNECTION_TASK_MS;
use ax_cluster::{ClusterError, Lock};
use ax_coordination::{Expect, LeaseKeeper};
use ax_hosts::{
    Client, Listing,
    plan::{Action, PlanInput, Step},
};
use ax_model::{Code, CodedError, ContentHash, now_ms};
use ax_proto::{
    cluster::Registration,
    connections::{
        Connection, ConnectionEvents, ConnectionSettings, ConnectionState, ConnectionTask,
    },
};
use futures::{StreamExt, stream};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::time::{Instant, sleep};

/// Maximum retry delay after a listing fails with a transient error.
const RETRY_AFTER: Duration = Duration::from_secs(60);
/// Interval between counts of the failing fetches.
const REPORT_EVERY: Duration = Duration::from_secs(5);
/// Number of fetches that are forwarded to other processes concurrently.
const FORWARDS_AT_ONCE: usize = 16;

pub(super) struct Follower {
    pub connections: Arc<Connections>,
    pub client: Arc<Client>,
    name: String,
    state: ConnectionState,
    /// Registered repositories that were absent from the last complete listing.
    missed: BTreeSet<String>,
    /// Abandoned connections. This follower adopts their repositories if it lists them too.
    abandoned: BTreeSet<String>,
    pending: Vec<Pending>,
    secret: Option<ContentHash>,
    /// Webhook count at the start of the last listing.
    num_events: u64,
    due: Instant,
    /// Earliest time for a webhook-triggered listing. Webhooks often arrive in bursts.
    rested: Instant,
    ingest: IngestHandle,
    push_times: PushTimes,
    reported_at: Instant,
}

/// A plan, and the error if the listing was incomplete.
pub(super) type Planned = (Vec<Step>, Option<CodedError>);

/// Runs until dropped.
pub(super) async fn run(
    connections: Arc<Connections>,
    name: String,
    client: Arc<Client>,
    ingest: IngestHandle,
) {
    let mut follower = Follower {
        connections,
        client: client.clone(),
        name: name.clone(),
        state: ConnectionState::default(),
        missed: BTreeSet::new(),
        abandoned: BTreeSet::new(),
        pending: Vec::new(),
        secret: client.secret_hash().await,
        num_events: 0,
        due: Instant::now() + TICK, // let the user's request run the first listing
        rested: Instant::now(),
        ingest: ingest.clone(),
        push_times: PushTimes::default(),
        reported_at: Instant::now(),
    };
    let following = async {
        let mut failure = LastFailure::default();
        loop {
            failure.note(&name, follower.lead().await);
            sleep(TICK).await;
        }
    };
    tokio::join!(following, retry_with_new_tokens(&name, &client, &ingest));
}

/// Retries failed fetches as soon as the token changes, instead of waiting out a backoff that can
/// last minutes. Runs in every process.
async fn retry_with_new_tokens(name: &str, client: &Client, ingest: &IngestHandle) {
    let mut known = None;
    loop {
        let now = client.secret_hash().await;
        let before = std::mem::replace(&mut known, now);
        if before != now {
            if before.is_some() {
                // The lock holder knows nothing of a pause that this process has started.
                ingest.pacing().resume(client.settings().base());
            }
            ingest.retry_failed(name).await;
        }
        sleep(TICK).await;
    }
}

impl Follower {
    /// Acquires the lock, then syncs the connection until the lock is lost.
    async fn lead(&mut self) -> Result<(), CodedError> {
        let connections = self.connections.clone();
        let (cluster, config) = (connections.cluster(), &connections.config);
        let lease = LeaseKeeper::start(cluster.store().clone(), config.lease_ttl)
            .await
            .map_err(ClusterError::from)?;
        let lock = lock_name(&self.name);
        // Read first, because every attempt is a write.
        while Lock::is_held(cluster, &lock).await?
            || Lock::try_take(cluster, &lock, &config.holder, &lease).await?.is_none()
        {
            self.declare(false).await?;
            if let Some(stored) = cluster.get::<ConnectionState>(&self.name).await? {
                self.adopt(stored.value);
            }
            sleep(TICK).await;
        }
        // Another process may have run a listing in the meantime.
        self.missed.clear();
        self.pending.clear();
        match cluster.get::<ConnectionState>(&self.name).await? {
            Some(stored) => self.adopt(stored.value),
            None => self.save().await?,
        }
        let changed_at_ms =
            cluster.get::<Connection>(&self.name).await?.map(|stored| stored.value.number);
        if changed_at_ms > Some(self.state.tried_at_ms.cast_unsigned()) {
            self.forget_limits();
        }
        self.push_times = PushTimes::since(self.state.complete_at_ms);
        let _held = HeldGauge(self.name.clone());
        tokio::select! {
            () = lease.lost() => Ok(()),
            () = self.work() => Ok(()),
        }
    }

    /// Takes over the stored state, including any pause that another process has started or ended.
    fn adopt(&mut self, state: ConnectionState) {
        let (settings, pacing) = (self.client.settings(), &self.connections.pacing);
        if state.paused_until_ms == 0 && self.state.paused_until_ms > now_ms() {
            pacing.resume(settings.base());
        } else if let Some(meter) = pacing.meter(settings.base()) {
            meter.pause_until(state.paused_until_ms);
        }
        self.connections.cover(&self.name, settings, &state);
        self.state = state;
    }

    /// Ends the wait for a rate limit, which may have been for another token.
    fn forget_limits(&mut self) {
        self.state.limited_until_ms = 0;
        self.connections.pacing.resume(self.client.settings().base());
    }

    /// Saves the number of failing fetches and the host's pause, if they have changed.
    async fn report_fetches(&mut self) -> Result<(), CodedError> {
        if self.reported_at.elapsed() < REPORT_EVERY {
            return Ok(());
        }
        self.reported_at = Instant::now();
        let failures = self.ingest.failures(&self.name);
        let meter = self.connections.pacing.meter(self.client.settings().base());
        let state = ConnectionState {
            num_failing: failures.len() as u32,
            fetch_failure: failures.first().cloned().unwrap_or_default(),
            paused_until_ms: meter.map_or(0, |meter| meter.paused_until_ms()),
            name: self.name.clone(),
            ..self.state.clone()
        };
        if state != self.state {
            self.connections.cluster().put(&state, Expect::Any, None).await?;
            self.state = state;
        }
        Ok(())
    }

    /// Fetches the connection's registered repositories that the listing shows as changed.
    async fn fetch_pushed(&mut self, listing: &Listing, known: &BTreeMap<String, Registration>) {
        let lag_ms = self.client.settings().push_time_lag_ms();
        let mut fetches = Vec::new();
        for name in self.push_times.changed(listing, lag_ms, now_ms()) {
            let own = known.get(&name).filter(|registration| {
                registration.connection == self.name && !registration.removed
            });
            if let Some(registration) = own {
                fetches.push(self.ingest.fetch_changed(registration));
            }
        }
        stream::iter(fetches).buffer_unordered(FORWARDS_AT_ONCE).collect::<Vec<()>>().await;
    }

    async fn work(&mut self) {
        let (mut tasks, mut failure) =
            (self.connections.cluster().table::<ConnectionTask>(), LastFailure::default());
        loop {
            let is_open = |task: &&ConnectionTask| {
                task.connection == self.name
                    && task.ended_at_ms == 0
                    && now_ms() - task.asked_at_ms < CONNECTION_TASK_MS
            };
            let task = tasks
                .loaded()
                .await
                .values()
                .filter(is_open)
                .min_by_key(|task| task.asked_at_ms)
                .map(|task| task.id.clone());
            let result = self.turn(task).await;
            if result.is_err() {
                sleep(TICK * 5).await;
            }
            failure.note(&self.name, result);
            tokio::select! {
                () = tasks.changed() => {}
                () = sleep(TICK) => {}
            }
        }
    }

    async fn turn(&mut self, task: Option<String>) -> Result<(), CodedError> {
        self.declare(true).await?;
        let secret = self.client.secret_hash().await;
        if std::mem::replace(&mut self.secret, secret) != secret {
            self.due = Instant::now();
            self.forget_limits();
        }
        let abandoned = self.connections.abandoned.lock().clone();
        if !abandoned.is_subset(&self.abandoned) {
            self.due = Instant::now();
        }
        self.abandoned = abandoned;
        if let Some(id) = task {
            self.answer(&id).await?;
        }
        if self.events().await?.count != self.num_events {
            self.due = self.due.min(self.rested);
        }
        if self.due <= Instant::now()
            && !self.client.settings().given.paused
            && self.check_limit().is_ok()
        {
            self.sync(false).await?;
        }
        self.finish_pending().await?;
        self.report_fetches().await
    }

    /// Completes the pending steps that are due. On failure, the next listing rediscovers the rest.
    async fn finish_pending(&mut self) -> Result<(), CodedError> {
        if self.pending.is_empty() {
            return Ok(());
        }
        let (published, events) = (self.connections.published().await?, self.events().await?);
        // Leave repositories that a webhook has since hidden to the next listing.
        for hidden in events.hidden.iter().filter(|_| events.count != self.num_events) {
            self.pending.retain(|step| !step.registers(&hidden.host_id));
        }
        for mut step in std::mem::take(&mut self.pending) {
            if !self.connections.finish(&mut step, &published).await? {
                self.pending.push(step);
            }
        }
        Ok(())
    }

    /// Writes the record of a declared connection. If processes have different configurations, the
    /// record reflects the lock holder's settings.
    async fn declare(&self, holds_lock: bool) -> Result<(), CodedError> {
        if !self.connections.config.declared.contains_key(&self.name) {
            return Ok(());
        }
        let settings = Some(self.without_token());
        let record = Connection {
            name: self.name.clone(),
            settings: settings.clone(),
            declared: true,
            ..Default::default()
        };
        let is_stale =
            |there: &Connection| Ok(!there.declared || (holds_lock && there.settings != settings));
        self.connections.cluster().put_connection(record, is_stale).await
    }

    /// Lists the host's repositories and updates the registrations.
    pub async fn sync(&mut self, allow_removals: bool) -> Result<Planned, CodedError> {
        if let Err(fault) = self.connections.cluster().require_connections().await {
            self.state.failure = fault.to_string();
            return self.save().await.and(Err(fault));
        }
        self.num_events = self.events().await?.count;
        let (began, interval) = (Instant::now(), self.client.settings().interval());
        let listing = self.list().await?;
        self.rested = Instant::now() + TICK + began.elapsed();
        self.due = Instant::now() + interval.min(RETRY_AFTER);
        let (steps, known) = self.compare(&listing, allow_removals).await?;
        self.note(&steps, &listing);
        let earlier = std::mem::take(&mut self.pending);
        self.pending = self.connections.apply(&steps, &known).await?;
        self.pending.iter_mut().for_each(|step| step.continue_from(&earlier));
        self.fetch_pushed(&listing, &known).await;
        let failure = listing.failure.map(|failure| failure.fault);
        if failure
            .as_ref()
            .is_none_or(|error| matches!(error.code, Code::HostRefused | Code::UnknownOwner))
        {
            self.due = Instant::now() + interval;
        }
        self.save().await?;
        Ok((steps, failure))
    }

    /// Lists the host's repositories and returns a plan without applying it.
    pub async fn plan(&mut self, allow_removals: bool) -> Result<Planned, CodedError> {
        let listing = self.list().await?;
        Ok((
            self.compare(&listing, allow_removals).await?.0,
            listing.failure.map(|failure| failure.fault),
        ))
    }

    pub fn check_limit(&self) -> Result<(), CodedError> {
        match self.state.limited_until_ms - now_ms() {
            ..=0 => Ok(()),
            left => Err(CodedError::new(
                Code::HostLimited,
                format!("the host's rate limit was exceeded; it resets in {} s", left / 1000 + 1),
            )),
        }
    }

    async fn list(&mut self) -> Result<Listing, CodedError> {
        self.check_limit()?;
        let listing = self.client.list().await;
        if let Some(wait) = listing.failure.as_ref().and_then(|failure| failure.wait) {
            self.state.limited_until_ms = now_ms() + wait.as_secs().cast_signed() * 1000;
        }
        let result =
            listing.failure.as_ref().map_or("complete", |failure| failure.fault.code.as_str());
        metrics::counter!("ax_ingest_listings_total", "connection" => self.name.clone(), "result" => result).increment(1);
        Ok(listing)
    }

    async fn compare(
        &self,
        listing: &Listing,
        allow_removals: bool,
    ) -> Result<(Vec<Step>, BTreeMap<String, Registration>), CodedError> {
        // A webhook records its event before it removes a registration. Read them in the opposite
        // order, so that a removal is never seen without its event.
        let known = self.connections.cluster().list::<Registration>().await?;
        let known =
            known.into_iter().map(|stored| (stored.value.name.clone(), stored.value)).collect();
        let mut hidden = self.events().await?.hidden;
        hidden.retain(|entry| entry.until_ms > now_ms());
        let applied = &self.state.applied_settings;
        let situation = PlanInput {
            connection: &self.name,
            settings: self.client.settings(),
            listing,
            registrations: &known,
            hidden: &hidden,
            missed: &self.missed,
            abandoned: &self.abandoned,
            has_new_settings: !applied.is_empty()
                && *applied != selection_hash(&self.client.settings().given),
            allow_removals,
        };
        Ok((situation.plan(), known))
    }

    /// Records the outcome of this listing, for operators and for the next listing.
    fn note(&mut self, steps: &[Step], listing: &Listing) {
        self.state.tried_at_ms = now_ms();
        if let Some(error) = &listing.failure {
            tracing::warn!(connection = self.name, fault = %error.fault, "the repository listing is incomplete");
            self.state.failure = error.fault.to_string();
            for seen in listing.repositories.iter().filter(|repo| repo.excluded_by.is_none()) {
                self.missed.remove(&seen.name);
            }
            return;
        }
        let named = |action| {
            steps.iter().filter(move |step| step.action == action).map(|step| step.name.clone())
        };
        self.missed = named(Action::Wait).chain(named(Action::Hold)).collect();
        if named(Action::Wait).next().is_none() {
            self.state.applied_settings = selection_hash(&self.client.settings().given);
        }
        let held = named(Action::Hold).count();
        if held > 0 {
            tracing::warn!(
                connection = self.name,
                held,
                "more than 10% of the repositories would be removed; see `ax connections plan`"
            );
        }
        set_held(&self.name, held);
        self.state.failure.clear();
        (self.state.complete_at_ms, self.state.counts) = (now_ms(), counts(steps));
        self.state.has_push_times =
            listing.repositories.iter().any(|repo| repo.pushed_at_ms.is_some());
        self.connections.cover(&self.name, self.client.settings(), &self.state);
    }

    async fn save(&mut self) -> Result<(), CodedError> {
        self.state.name.clone_from(&self.name);
        self.connections.cluster().put(&self.state, Expect::Any, None).await?;
        Ok(())
    }

    async fn events(&self) -> Result<ConnectionEvents, CodedError> {
        Ok(self
            .connections
            .cluster()
            .get(&self.name)
            .await?
            .map(|stored| stored.value)
            .unwrap_or_default())
    }

    fn without_token(&self) -> ConnectionSettings {
        ConnectionSettings { token: String::new(), ..self.client.settings().given.clone() }
    }
}

pub(super) fn counts(steps: &[Step]) -> BTreeMap<String, u32> {
    let mut counts = BTreeMap::new();
    for step in steps {
        *counts.entry(step.action.name()).or_default() += 1;
    }
    counts
}

/// Hashes the settings that select repositories. Changes to other settings cannot explain a
/// removal.
fn selection_hash(settings: &ConnectionSettings) -> String {
    let ConnectionSettings { url, orgs, groups, users, repos, topics, urls, exclude, .. } =
        settings.clone();
    let chosen = ConnectionSettings {
        url,
        orgs,
        groups,
        users,
        repos,
        topics,
        urls,
        exclude,
        ..Default::default()
    };
    ContentHash::of(&prost::Message::encode_to_vec(&chosen)).to_string()
}

/// Resets a connection's gauge when this process stops following the connection.
struct HeldGauge(String);

impl Drop for HeldGauge {
    fn drop(&mut self) {
        set_held(&self.0, 0);
    }
}

fn set_held(connection: &str, held: usize) {
    metrics::gauge!("ax_ingest_held_removals", "connection" => connection.to_owned())
        .set(held as f64);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_another_choice_of_repositories_releases_held_removals() {
        let usual = ConnectionSettings::default;
        let slower = ConnectionSettings { sync_seconds: 9, token_file: "b".into(), ..usual() };
        let narrower = ConnectionSettings { topics: vec!["rust".into()], ..usual() };
        assert_eq!(selection_hash(&slower), selection_hash(&usual()));
        assert_ne!(selection_hash(&narrower), selection_hash(&usual()));
    }
}
