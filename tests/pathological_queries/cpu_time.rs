//! Measures the work of a query as the CPU time of the whole process. Unlike elapsed time, CPU time does not grow
//! while other processes use the cores. Tests in one process must run one at a time to use it.
//!
//! The file is included by tests of the engine and of the query node.

use std::time::Duration;

/// Linux reports CPU time in hundredths of a second on all supported architectures.
const TICK: Duration = Duration::from_millis(10);

/// The CPU time that all threads of this process have used so far.
pub fn cpu_time() -> Duration {
    let stat = std::fs::read_to_string("/proc/self/stat").expect("these tests need Linux");
    // The process name may contain spaces. In proc_pid_stat(5), field 3 follows the name, and fields 14 and 15
    // are the user time and the system time.
    let (_, fields) = stat.rsplit_once(')').unwrap();
    let times = fields.split_whitespace().skip(14 - 3).take(2);
    TICK * times.map(|ticks| ticks.parse::<u32>().unwrap()).sum::<u32>()
}

/// A query that uses this much CPU time has ignored its deadline: two seconds on up to four cores, where deadlines
/// are at most 100 ms. A test in the engine's `search/finder.rs` bounds the work between two deadline checks exactly.
pub fn runaway_cpu_time() -> Duration {
    let num_cores = std::thread::available_parallelism().map_or(1, usize::from);
    Duration::from_secs(2 * num_cores.min(4) as u64)
}
