//! Thread priorities for when there is more work than cores. From highest to lowest: searches
//! and builds of new changes, merges, and background builds.

use thread_priority::{ThreadPriority, ThreadPriorityValue};

/// Priority on a scale of 0 to 99. On Linux this is nice 5, which gets a quarter of a core when
/// competing with a normal thread.
const REDUCED: u8 = 34;

/// Lowers the calling thread's priority slightly.
pub(crate) fn set_reduced() {
    set(crossplatform(REDUCED));
}

fn crossplatform(value: u8) -> ThreadPriority {
    let value = ThreadPriorityValue::try_from(value);
    value.map_or(ThreadPriority::Min, ThreadPriority::Crossplatform)
}

/// Gives the calling thread the lowest priority on the machine.
pub(crate) fn set_lowest() {
    set(ThreadPriority::Min);
}

fn set(priority: ThreadPriority) {
    if let Err(error) = priority.set_for_current() {
        tracing::warn!(%error, "cannot lower the priority of a background thread");
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::{set_lowest, set_reduced};

    /// Returns the nice value of the calling thread.
    pub(crate) fn niceness() -> i32 {
        let stat = std::fs::read_to_string("/proc/thread-self/stat").unwrap();
        // Skip the process name, which may contain anything. proc_pid_stat(5) numbers fields from
        // 1.
        let after = stat.rsplit_once(')').unwrap().1;
        after.split_whitespace().nth(19 - 3).unwrap().parse().unwrap()
    }

    #[test]
    #[cfg(target_os = "linux")] // other systems may not have nice values
    fn there_are_three_priorities() {
        let after = |set: fn()| {
            let niceness = move || (set(), niceness()).1;
            std::thread::spawn(niceness).join().unwrap()
        };
        let all = [after(|| {}), after(set_reduced), after(set_lowest)];
        assert_eq!(all, [niceness(), 5, 19]);
    }
}
