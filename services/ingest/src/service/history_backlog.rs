//! Lets the repositories with waiting commits take turns, one at a time and after all other work.

use super::IngestService;
use std::{
    collections::{HashSet, VecDeque},
    sync::atomic::Ordering,
};

#[derive(Default)]
pub(super) struct HistoryBacklog {
    waiting: VecDeque<String>,
    /// The names in `waiting`.
    queued: HashSet<String>,
    /// The repository whose turn is running.
    pub running: Option<String>,
}

impl IngestService {
    /// Queues a repository if it has waiting commits.
    pub(super) fn note_waiting_commits(&mut self, name: &str) {
        if self.has_waiting_commits(name) && self.history.queued.insert(name.to_owned()) {
            self.history.waiting.push_back(name.to_owned());
        }
    }

    /// Starts the next turn. A repository that is busy is queued again when its step ends.
    pub(super) fn continue_history(&mut self) {
        while self.history.running.is_none()
            && let Some(name) = self.history.waiting.pop_front()
        {
            self.history.queued.remove(&name);
            if !self.has_waiting_commits(&name) {
                continue;
            }
            if !self.scheduler.borrow(&name) {
                return self.note_waiting_commits(&name);
            }
            self.history.running = Some(name.clone());
            self.start(&name);
        }
    }

    /// Ends the history work of a repository's running step, because a push is waiting.
    pub(super) fn interrupt_history(&self, name: &str) {
        if let Some(slot) = self.slots.get(name) {
            slot.is_awaited.store(true, Ordering::Relaxed);
        }
    }

    fn has_waiting_commits(&self, name: &str) -> bool {
        let slot = self.slots.get(name).filter(|slot| !slot.failed && slot.discard.is_none());
        slot.and_then(|slot| slot.worker.as_ref())
            .is_some_and(|worker| worker.has_waiting_commits())
    }
}
