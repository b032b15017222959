//! Tracks why the index may be older than the repositories: ingest is down, blocked, or failing for a repository.
//!
//! A background task keeps the list up to date, so a search only reads it. The list is usually empty.

pub use crate::stale_sources::SourceFreshness;

use crate::{cluster_view::ClusterView, stale_sources::stale};
use ax_api::health::STANDBY_BEHIND_MS;
use ax_cluster::{IngestProgress, Role, standby::copied_until_ms};
use ax_model::{Code, now_ms};
use ax_proto::search::StaleSource;
use std::{
    sync::{Arc, Weak},
    time::Duration,
};

/// Interval between updates of the list.
const UPDATE_EVERY: Duration = Duration::from_secs(1);

/// Updates `view.sources` until the future is dropped. A cause is listed only after it has lasted
/// for `grace`.
pub async fn follow(view: ClusterView, grace: Duration) {
    let mut without_ingest_since = None;
    let (mut scanned, mut failures) = (Weak::new(), Vec::new());
    loop {
        let is_loaded = view.registrations.is_loaded() && view.progress.is_loaded();
        let (now, registrations) = (now_ms(), view.registrations.rows());
        let has_ingest = view.members.rows().values().any(|member| member.role() == Role::Ingest);
        let standby = view.standby.state();
        let needs_ingest = standby.is_none() && !registrations.is_empty();
        let is_down = view.members.is_loaded() && !has_ingest && needs_ingest;
        without_ingest_since = is_down.then(|| without_ingest_since.unwrap_or(now));
        let mut sources = Vec::new();
        sources.extend(
            without_ingest_since.map(|at| stale(String::new(), Code::IngestDown.as_str(), at)),
        );
        let copied_ms = standby.as_ref().and_then(copied_until_ms);
        let behind_since = copied_ms.filter(|at| now - at > STANDBY_BEHIND_MS);
        sources
            .extend(behind_since.map(|at| stale(String::new(), Code::StandbyBehind.as_str(), at)));
        // Ingest cannot write its checkpoints without coordination.
        if let Some(lost_for) = view.members.lost_for().filter(|time| !time.is_zero()) {
            let code = Code::CoordinationUnavailable.as_str();
            sources.push(stale(String::new(), code, now - to_ms(lost_for)));
        }
        let progress = view.progress.rows();
        if !scanned.ptr_eq(&Arc::downgrade(&progress)) {
            scanned = Arc::downgrade(&progress);
            failures = progress.values().filter_map(failing).collect();
        }
        sources.extend(
            failures.iter().filter(|source| registrations.contains_key(&source.repo)).cloned(),
        );
        sources.retain(|source| now - source.since_ms >= to_ms(grace));
        {
            let mut unregistered = view.sources.unregistered.lock();
            unregistered.retain(|source| !registrations.contains_key(&source.repo));
            metrics::gauge!("ax_query_unregistered_repositories").set(unregistered.len() as f64);
            sources.extend(unregistered.iter().cloned());
        }
        sources.sort_by_key(|source| (!source.repo.is_empty(), source.since_ms));
        view.sources.stale.store(Arc::new(sources));
        drop((registrations, progress)); // a table copies its rows if they change while held
        // A node that has just started reports stored failures as soon as it has read them.
        let loading = futures::future::join(view.registrations.loaded(), view.progress.loaded());
        tokio::select! {
            () = tokio::time::sleep(UPDATE_EVERY) => {}
            _ = loading, if !is_loaded => {}
        }
    }
}

fn failing(progress: &IngestProgress) -> Option<StaleSource> {
    let since_ms = match progress.failing_since_ms {
        0 if progress.phase == "failed" => progress.started_at_ms, // Written by an older release.
        0 => return None,
        since_ms => since_ms,
    };
    // `failure` is empty while ingest retries. Omit the message, because it can reveal paths and
    // servers.
    let code = progress.failure.split(':').next().filter(|code| code.starts_with("AX-"));
    Some(stale(progress.name.clone(), code.unwrap_or_default(), since_ms))
}

fn to_ms(time: Duration) -> i64 {
    i64::try_from(time.as_millis()).unwrap_or(i64::MAX)
}
