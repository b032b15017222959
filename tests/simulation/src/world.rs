//! All that is outside the simulated processes.

use crate::{
    backends::{Bucket, Etcd, Stream},
    invariants::Checker,
    network::Network,
    process::Machine,
};
use parking_lot::{Mutex, MutexGuard};
use std::{sync::LazyLock, time::Duration};

#[derive(Default)]
pub struct World {
    pub machines: Vec<Machine>,
    pub network: Network,
    pub bucket: Bucket,
    pub etcd: Etcd,
    pub stream: Stream,
    pub checker: Checker,
    /// The commits that monitors and history searches have reported.
    pub commits: crate::monitors::Observed,
    pub mirrors: crate::mirrors::Observed,
}

/// The world of this run. Must not be held while the thread waits.
pub fn world() -> MutexGuard<'static, World> {
    static WORLD: LazyLock<Mutex<World>> = LazyLock::new(Mutex::default);
    WORLD.try_lock().expect("nobody waits while holding the world")
}

/// Lets simulated time pass.
pub async fn pause(time: Duration) {
    if !time.is_zero() {
        tokio::time::sleep(time).await; // tidy: sleep. The clock is simulated
    }
}
