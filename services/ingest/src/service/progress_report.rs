//! Publishes the per-repository progress that `ax status` displays.
//!
//! Progress is stored only in the coordination store, which can lose it, be restored from a backup,
//! or be unavailable. This process therefore remembers what it last reported for each of its
//! repositories. If the stored value differs, the repository is checked again, and each check ends
//! by correcting the stored value. The check comes first, because another process may have claimed
//! the repository in the meantime.

use super::Shared;
use crate::Deps;
use ax_git::progress::{Phase, Progress};
use ax_proto::cluster::IngestProgress;
use std::time::Duration;

/// Timeout for publishing progress.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Publishes progress in this process and in the coordination store.
pub(super) async fn show(deps: &Deps, shared: &Shared, progress: &Progress) {
    let now = with_earlier_steps(deps, shared, progress);
    remember(shared, now.clone());
    write(deps, now).await;
}

/// Publishes progress at the end of a step. Most steps find no changes and need no write.
pub(super) async fn show_end(deps: &Deps, shared: &Shared, progress: &Progress) {
    let now = with_earlier_steps(deps, shared, progress);
    let before = remember(shared, now.clone());
    // The cached row may predate what this process wrote during the step.
    if before.is_some_and(|before| !is_same(&before, &now)) || !is_shown(deps, &now) {
        write(deps, now).await;
    }
}

/// Returns the repositories whose stored progress differs from this process's last report.
pub(super) fn not_shown(deps: &Deps, shared: &Shared) -> Vec<String> {
    let said = shared.progress.borrow();
    let missing = said.iter().filter(|(_, said)| !is_shown(deps, said));
    missing.map(|(name, _)| name.clone()).collect()
}

/// Completes a step's report with the findings of earlier steps, also those of other processes.
fn with_earlier_steps(deps: &Deps, shared: &Shared, progress: &Progress) -> IngestProgress {
    let mut now = progress.publish();
    let own = shared.progress.borrow().get(&now.name).cloned();
    let before = own.or_else(|| deps.records.shown(&now.name)).unwrap_or_default();
    retain_history_import(&mut now, &before);
    now.tags = now.tags.or(before.tags);
    if let Some(earlier) = before.emitted {
        let emitted = now.emitted.get_or_insert_default();
        emitted.selection = earlier.selection;
        for (version, earlier) in [
            (&mut emitted.first_import, earlier.first_import),
            (&mut emitted.files, earlier.files),
            (&mut emitted.history, earlier.history),
        ] {
            if version.is_empty() {
                *version = earlier;
            }
        }
    }
    if let Some(emitted) = now.emitted.as_mut().filter(|_| now.phase == Phase::Done.as_str()) {
        // Newly selected branches and files are an import, which searches report until they have it.
        let earlier = std::mem::replace(&mut emitted.selection, progress.selection());
        if earlier != 0 && earlier != emitted.selection {
            emitted.first_import.clone_from(&emitted.files);
        }
    }
    if now.phase != Phase::Done.as_str() {
        let first = (now.phase == Phase::Failed.as_str()).then_some(now.started_at_ms);
        let since = Some(before.failing_since_ms).filter(|since| *since > 0).or(first);
        now.failing_since_ms = since.unwrap_or_default();
    }
    now
}

/// A new worker has not examined the history index yet, and then treats its first turn as an import.
/// If the import had already ended, that must not make history searches partial after a handover.
fn retain_history_import(now: &mut IngestProgress, before: &IngestProgress) {
    let ended = before.notes.as_ref().and_then(|notes| notes.history.as_ref());
    let Some(ended) = ended.filter(|history| history.is_complete) else { return };
    let is_new_import = now.emitted.as_ref().is_some_and(|now| !now.first_import.is_empty());
    if is_new_import || now.registration_number != before.registration_number {
        return;
    }
    now.notes.get_or_insert_default().history.get_or_insert_with(|| ended.clone());
    if let Some((emitted, earlier)) = now.emitted.as_mut().zip(before.emitted.as_ref())
        && !earlier.history.is_empty()
    {
        emitted.history.clone_from(&earlier.history);
    }
}

fn remember(shared: &Shared, now: IngestProgress) -> Option<IngestProgress> {
    let mut before = None;
    shared.progress.send_modify(|all| before = all.insert(now.name.clone(), now));
    before
}

async fn write(deps: &Deps, now: IngestProgress) {
    match tokio::time::timeout(TIMEOUT, deps.records.show(now)).await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => tracing::debug!(%error, "cannot publish progress"),
        Err(_) => tracing::debug!("timed out publishing progress"),
    }
}

fn is_shown(deps: &Deps, said: &IngestProgress) -> bool {
    deps.records.shown(&said.name).is_some_and(|shown| is_same(&shown, said))
}

/// Checks whether two rows are equal, ignoring times and counts.
fn is_same(one: &IngestProgress, other: &IngestProgress) -> bool {
    (&one.phase, &one.failure, &one.version) == (&other.phase, &other.failure, &other.version)
        && one.registration_number == other.registration_number
        && (&one.notes, &one.tags) == (&other.notes, &other.tags)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_proto::cluster::{EmittedVersions, HistoryProgress, SourceNotes};

    fn report(number: u64, is_complete: Option<bool>, version: &str) -> IngestProgress {
        let history =
            is_complete.map(|is_complete| HistoryProgress { is_complete, ..Default::default() });
        IngestProgress {
            registration_number: Some(number),
            notes: Some(SourceNotes { history, ..Default::default() }),
            emitted: Some(EmittedVersions { history: version.into(), ..Default::default() }),
            ..Default::default()
        }
    }

    #[test]
    fn finished_history_import_survives_a_handover_but_not_a_new_registration() {
        let before = report(1, Some(true), "g1.0:5");
        for (mut now, expected) in [
            (report(1, None, ""), before.clone()),
            (report(1, Some(true), "g1.0:9"), before.clone()),
            (report(2, None, ""), report(2, None, "")),
        ] {
            retain_history_import(&mut now, &before);
            assert_eq!(now, expected);
        }
    }
}
