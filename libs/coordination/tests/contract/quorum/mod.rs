//! What a quorum owes beyond the contract. Its members run in this process, on real disks and sockets.

mod access;
mod faults;
mod group;
mod killer;
mod members;

pub use group::Group;
pub use killer::Killer;
