//! Chooses the next events to deliver, without reading the whole queue for each of them.

use ax_cluster::{Record, monitors::Event};
use std::collections::{BTreeMap, VecDeque};

const MAX_RUNNING: usize = 64;
/// This limit stops a monitor with a slow target from delaying the others.
const MAX_RUNNING_PER_MONITOR: usize = 4;

#[derive(Default)]
pub(crate) struct Schedule {
    /// The monitors in the order of their turns, each with the keys of its due events.
    due: VecDeque<(String, VecDeque<String>)>,
    /// The monitor of each event that is being delivered.
    running: BTreeMap<String, String>,
}

impl Schedule {
    /// Replaces the due events.
    pub fn refill(&mut self, mut events: Vec<&Event>) {
        events.sort_by_key(|event| (&event.monitor, event.due_at_ms, event.at_ms));
        let mut groups: Vec<_> = events.chunk_by(|a, b| a.monitor == b.monitor).collect();
        groups.sort_by_key(|group| (group[0].due_at_ms, group[0].at_ms));
        let keys = |group: &[&Event]| group.iter().map(|event| event.id()).collect();
        self.due =
            groups.into_iter().map(|group| (group[0].monitor.clone(), keys(group))).collect();
    }

    /// Returns the key of an event that may start now, and marks it as running.
    pub fn start_next(&mut self) -> Option<String> {
        while self.running.len() < MAX_RUNNING {
            let has_room = |monitor: &String| {
                self.running.values().filter(|it| *it == monitor).count() < MAX_RUNNING_PER_MONITOR
            };
            let place = self.due.iter().position(|(monitor, _)| has_room(monitor))?;
            let (monitor, mut keys) = self.due.remove(place)?;
            let Some(key) = keys.pop_front() else { continue };
            self.due.push_back((monitor.clone(), keys));
            if self.running.insert(key.clone(), monitor).is_none() {
                return Some(key);
            }
        }
        None
    }

    pub fn finish(&mut self, key: &str) {
        self.running.remove(key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backlog_drains_from_one_scan_without_delaying_other_monitors() {
        let event = |at_ms: i64| {
            let monitor = if at_ms == 99 { "quiet" } else { "busy" }.into();
            Event { id: at_ms.to_string(), monitor, at_ms, ..Event::default() }
        };
        let (events, mut schedule): (Vec<_>, _) =
            ((0..100).map(event).collect(), Schedule::default());
        schedule.refill(events.iter().rev().collect());
        let started: Vec<_> = std::iter::from_fn(|| schedule.start_next()).collect();
        assert_eq!(started, [0, 99, 1, 2, 3].map(|at| events[at].id()));

        schedule.refill(events[1..].iter().collect());
        schedule.finish(&events[0].id());
        for event in &events[4..99] {
            assert_eq!([schedule.start_next(), schedule.start_next()], [Some(event.id()), None]);
            schedule.finish(&event.id());
        }
        assert_eq!(schedule.start_next(), None);
    }
}
