//! Lease deadlines. Only the leader tracks them, and they are not part of the replicated state.
//!
//! A deadline is meaningful only on the clock of the process that set it, so deadlines are neither
//! replicated nor persisted. As in etcd, a new leader resets every lease to its full TTL. If the
//! same process reopens its log after a failed write, its clock is unchanged. Each lease then
//! resumes with the time that it had left when the store stopped responding, because it could not
//! be renewed during the outage.
//!
//! This errs on the safe side. A lease that expires late only delays its successor. A lease that
//! expired early, because the wall clock jumped between two runs, would break the guarantee to its
//! holder. It also means that a renewal is not a write, and needs no disk access.

use std::{collections::HashMap, time::Duration};

/// Lease deadlines by id. Does no I/O: the caller passes in the time.
#[derive(Debug, Default)]
pub(super) struct Lessor {
    leases: HashMap<i64, LeaseTimer>,
}

#[derive(Debug)]
struct LeaseTimer {
    ttl: Duration,
    deadline: Duration,
    /// Set once revocation has been proposed. The lease can no longer be renewed, because the log
    /// is about to revoke it and its holder may already have been notified.
    expired: bool,
    /// Set while a revocation is proposed but not yet applied.
    revoking: bool,
}

impl Lessor {
    /// Adds a lease with its full TTL.
    pub(super) fn add(&mut self, id: i64, ttl: Duration, now: Duration) {
        let deadline = now.saturating_add(ttl);
        self.leases.insert(id, LeaseTimer { ttl, deadline, expired: false, revoking: false });
    }

    /// Removes a revoked lease.
    pub(super) fn remove(&mut self, id: i64) {
        self.leases.remove(&id);
    }

    /// Removes all leases, for use when leadership changes.
    pub(super) fn clear(&mut self) {
        self.leases.clear();
    }

    /// Renews a lease and returns its TTL. Returns `None` if it has been or is about to be revoked.
    pub(super) fn renew(&mut self, id: i64, now: Duration) -> Option<Duration> {
        let timer = self.leases.get_mut(&id).filter(|timer| !timer.expired)?;
        timer.deadline = now.saturating_add(timer.ttl);
        Some(timer.ttl)
    }

    /// Returns the expired leases, each only once. The caller must propose their revocation.
    pub(super) fn take_due(&mut self, now: Duration) -> Vec<i64> {
        let is_due =
            |timer: &LeaseTimer| !timer.revoking && (timer.expired || timer.deadline <= now);
        let due = self.leases.iter_mut().filter(|(_, timer)| is_due(timer));
        let mut ids: Vec<_> = due
            .map(|(&id, timer)| {
                (timer.expired, timer.revoking) = (true, true);
                id
            })
            .collect();
        ids.sort_unstable();
        ids
    }

    /// Restores each lease's remaining time from `earlier`, which stopped responding `outage` ago.
    /// Expired leases stay expired. Leases that are not in `earlier` keep their full TTL.
    pub(super) fn resume(&mut self, earlier: &Self, outage: Duration) {
        for (id, timer) in &mut self.leases {
            if let Some(known) = earlier.leases.get(id) {
                timer.deadline = known.deadline.saturating_add(outage);
                timer.expired = known.expired;
            }
        }
    }

    /// Marks a lease as due again after its revocation could not be proposed.
    pub(super) fn retry_revoke(&mut self, id: i64) {
        if let Some(timer) = self.leases.get_mut(&id) {
            timer.revoking = false;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TTL: Duration = Duration::from_secs(5);

    fn at(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn a_lease_is_due_a_ttl_after_its_last_renewal_and_once_only() {
        let mut lessor = Lessor::default();
        lessor.add(7, TTL, at(10));
        assert_eq!(lessor.renew(7, at(12)), Some(TTL));
        assert!(lessor.take_due(at(16)).is_empty());
        assert_eq!(lessor.take_due(at(17)), [7]);
        assert!(lessor.take_due(at(17)).is_empty());
        assert_eq!(lessor.renew(7, at(17)), None, "its end is proposed already");
        lessor.retry_revoke(7);
        assert_eq!(lessor.take_due(at(18)), [7]);
    }

    #[test]
    fn a_silence_of_the_store_takes_no_time_from_a_lease_and_revives_none() {
        let mut before = Lessor::default();
        before.add(1, TTL, at(10));
        before.add(2, TTL, at(13));
        assert_eq!(before.take_due(at(15)), [1]);
        let mut after = Lessor::default();
        for id in 1..=3 {
            after.add(id, TTL, at(115));
        }
        after.resume(&before, at(100));
        assert_eq!(after.renew(1, at(115)), None, "it had expired");
        assert_eq!(after.take_due(at(115)), [1], "and its end is proposed again");
        assert!(after.take_due(at(117)).is_empty());
        assert_eq!(after.take_due(at(118)), [2], "it had three seconds left");
        assert_eq!(after.take_due(at(120)), [3], "nobody knew it before");
    }

    #[test]
    fn an_endless_ttl_does_not_overflow() {
        let mut lessor = Lessor::default();
        lessor.add(1, Duration::MAX, at(1));
        assert!(lessor.take_due(at(u64::MAX)).is_empty());
    }
}
