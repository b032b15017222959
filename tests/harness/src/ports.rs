//! Free ports, each reserved for one test process.

use std::fs::{self, File, Permissions};
use std::hash::{BuildHasher as _, RandomState};
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::Mutex;

use anyhow::Context as _;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use tokio::net::TcpSocket;

/// Below the range that the kernel gives to outgoing connections, 32768 and up. Rejected: binding
/// port 0 and letting go of it, since any client's connection may take that port before the server
/// does, and again each time the server is down between a kill and a restart.
const FIRST: u16 = 20_000;
const NUM_PORTS: u16 = 12_000;
/// Each port holds a lock file open. The end-to-end tests take hundreds of ports in one process,
/// which leaves too little of the common limit of 1,024 open files.
const MIN_OPEN_FILES: u64 = 8192;

/// Locks of the ports given out, held until this process ends, however it ends.
static HELD: Mutex<Vec<File>> = Mutex::new(Vec::new());

/// A loopback port that nobody listens on, and that no other test process will be given while this one
/// lives, so that a server can be restarted on it.
pub fn free_port() -> anyhow::Result<u16> {
    raise_open_file_limit()?;
    // Not under TMPDIR, which differs between test runs that may overlap.
    let folder = Path::new("/tmp").join("ax-harness-ports");
    fs::create_dir_all(&folder).with_context(|| format!("create {}", folder.display()))?;
    // Shared with other users of the machine; fails harmlessly when the folder is another's.
    let _ = fs::set_permissions(&folder, Permissions::from_mode(0o777));
    // Each process starts elsewhere, or all would queue for the same locks.
    let start = RandomState::new().hash_one(std::process::id()) % u64::from(NUM_PORTS);
    let mut held = HELD.lock().map_err(|_| anyhow::anyhow!("a thread died choosing a port"))?;
    (0..NUM_PORTS)
        .map(|step| FIRST + (start as u16 + step) % NUM_PORTS)
        .find_map(|port| Some((port, claim(&folder, port)?)))
        .map(|(port, lock)| {
            held.push(lock);
            port
        })
        .context("every port is taken")
}

fn claim(folder: &Path, port: u16) -> Option<File> {
    let lock = File::create(folder.join(port.to_string())).ok()?;
    lock.try_lock().ok()?;
    // The probe binds but does not listen. A child that another thread is spawning has a copy of
    // the socket until it calls exec, and a listening copy would make the caller's own bind fail.
    let probe = TcpSocket::new_v4().ok()?;
    probe.set_reuseaddr(true).ok()?;
    probe.bind(SocketAddr::from((Ipv4Addr::LOCALHOST, port))).ok()?;
    Some(lock)
}

fn raise_open_file_limit() -> anyhow::Result<()> {
    let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE)?;
    let wanted = MIN_OPEN_FILES.min(hard);
    if soft < wanted {
        setrlimit(Resource::RLIMIT_NOFILE, wanted, hard).context("raise the open file limit")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn ports_are_given_once() {
        let ports: BTreeSet<u16> = (0..50).map(|_| free_port().unwrap()).collect();
        assert_eq!(ports.len(), 50);
        assert!(ports.iter().all(|port| (FIRST..FIRST + NUM_PORTS).contains(port)));
    }
}
