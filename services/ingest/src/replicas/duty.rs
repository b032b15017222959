//! Chooses the standby of a repository. Every process computes the same choice.
//!
//! The goals, in order of priority:
//!
//! 1. The standby is in another zone than the owner.
//! 2. It already has a mirror. A process that is restarting remains a candidate, so nothing is cloned.
//! 3. It is running.
//! 4. Standbys are spread evenly, by rendezvous hashing.

use ax_model::ContentHash;

/// A disk that could have a mirror.
#[derive(Debug, Clone, Copy)]
pub(super) struct Candidate<'a> {
    pub disk: &'a str,
    pub zone: &'a str,
    pub is_running: bool,
    pub is_owner: bool,
    /// The version of its mirror, if it has one.
    pub version: Option<u64>,
}

/// The task of a process that does not own a repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Duty {
    /// Keep a current mirror.
    Standby,
    /// Keep any existing mirror current, because its replacement is not ready.
    Retain,
    /// Delete any mirror.
    Surplus,
}

pub(super) fn choose(name: &str, disk: &str, candidates: &[Candidate<'_>], newest: u64) -> Duty {
    let Some(owner) = candidates.iter().find(|candidate| candidate.is_owner) else {
        return Duty::Retain;
    };
    let standby = candidates.iter().filter(|other| other.disk != owner.disk).max_by_key(|other| {
        let hash = ContentHash::of(format!("{name}\0{}", other.disk).as_bytes());
        (
            other.zone.is_empty() || other.zone != owner.zone,
            other.version.is_some(),
            other.is_running,
            hash.0,
        )
    });
    let is_ready = |copy: &Candidate<'_>| copy.is_running && copy.version == Some(newest);
    match standby {
        Some(standby) if standby.disk == disk => Duty::Standby,
        // After a crash, this process's predecessor is the owner until its lease expires.
        Some(standby) if owner.disk != disk && is_ready(owner) && is_ready(standby) => {
            Duty::Surplus
        }
        _ => Duty::Retain,
    }
}

#[cfg(test)]
mod tests {
    use super::{Duty::*, *};

    /// Each word is a disk, a zone, a version or `-`, and `!` if the process is down. `a` is the owner.
    fn duties(name: &str, cluster: &str) -> [Duty; 3] {
        let candidates = Vec::from_iter(cluster.split(' ').map(|word| Candidate {
            disk: &word[..1],
            zone: &word[1..2],
            version: word[2..3].parse().ok(),
            is_running: !word.ends_with('!'),
            is_owner: word.starts_with('a'),
        }));
        ["a", "b", "c"].map(|disk| choose(name, disk, &candidates, 2))
    }

    #[test]
    fn mirror_is_surplus_only_when_the_owner_and_the_standby_are_current() {
        for (cluster, b, c) in [
            ("ax2 by2 cz-", Standby, Surplus),
            ("ax2 by2! cz-", Standby, Retain),
            ("ax2 by2! cz2", Surplus, Standby),
            ("ax2 bx2 cz-", Retain, Standby),
            ("ax2 bx2 cz1", Retain, Standby),
            ("ax2 bx2 cz2", Surplus, Standby),
            ("ax- bx2 cz2", Retain, Standby),
            ("bx2 cz2", Retain, Retain),
        ] {
            for name in ["one", "two", "three", "four"] {
                assert_eq!(duties(name, cluster), [Retain, b, c], "{cluster}");
            }
        }
    }

    #[test]
    fn new_standbys_are_spread_evenly() {
        let on_b =
            (0..200).filter(|number| duties(&number.to_string(), "ax2 bx- cx-")[1] == Standby);
        assert!((80..120).contains(&on_b.count()));
    }
}
