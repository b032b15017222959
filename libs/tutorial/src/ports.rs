//! Maps the ports that a page shows to free ports, so that a tutorial never reaches a server that
//! the user is already running.

use std::net::{Ipv4Addr, TcpListener};

/// The first port that pages use, which is the default port of `ax serve`.
const PAGE_BASE: u16 = 7080;
/// The number of ports in each of the two ranges.
const NUM_PORTS: u16 = 40;
/// The distance of the second range from the first, as in `tests/cluster/cluster.sh`.
const SECOND_RANGE: u16 = 10_000;

/// Two ranges of loopback ports that were free, and that no other tutorial will take.
#[derive(Debug)]
pub struct Ports {
    base: u16,
    /// Listens on the port after the first range. Other runners try that port first.
    _lock: TcpListener,
}

impl Ports {
    /// Finds free ranges. Both lie below the ports of the test harness and of outgoing connections.
    pub fn reserve() -> Option<Self> {
        let bind = |port: u16| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok();
        (7150..8000).step_by(50).find_map(|base: u16| {
            let lock = bind(base + NUM_PORTS)?;
            let mut ports = (base..base + NUM_PORTS).flat_map(|port| [port, port + SECOND_RANGE]);
            ports.all(|port| bind(port).is_some()).then_some(Self { base, _lock: lock })
        })
    }

    /// Replaces the page's ports in `text` with the real ones.
    pub fn to_real(&self, text: &str) -> String {
        shift(text, PAGE_BASE, self.base)
    }

    /// Replaces the real ports in `text` with the page's.
    pub fn to_page(&self, text: &str) -> String {
        shift(text, self.base, PAGE_BASE)
    }
}

/// Moves each number in the ranges that start at `from`. Digits within a longer word are kept.
fn shift(text: &str, from: u16, to: u16) -> String {
    let is_separator = |c: char| !c.is_ascii_alphanumeric();
    let mut shifted = String::with_capacity(text.len());
    for piece in text.split_inclusive(is_separator) {
        let word = piece.trim_end_matches(is_separator);
        let port = word.parse::<u16>().ok().filter(|_| !word.starts_with('0'));
        match port.and_then(|port| port.checked_sub(from)) {
            Some(offset) if offset % SECOND_RANGE < NUM_PORTS && offset / SECOND_RANGE < 2 => {
                shifted.push_str(&(to + offset).to_string());
                shifted.push_str(&piece[word.len()..]);
            }
            _ => shifted.push_str(piece),
        }
    }
    shifted
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_numbers_in_the_ranges_are_shifted() {
        assert_eq!(shift("h:7080/…7119 17085", 7080, 7200), "h:7200/…7239 17205");
        let others = "7079 7120 27080 a7080 7080f 07080 170800";
        assert_eq!(shift(others, 7080, 7200), others);
    }

    #[test]
    fn two_runs_get_different_ports() {
        let (first, second) = (Ports::reserve().unwrap(), Ports::reserve().unwrap());
        assert_ne!(first.to_real("7080"), second.to_real("7080"));
        assert_eq!(first.to_page(&first.to_real(":7083")), ":7083");
    }
}
