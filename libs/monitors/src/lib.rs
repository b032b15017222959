//! Delivers the events of monitors. [`deliver_events`] works through the cluster's queue, a
//! [`Notice`] renders an event, and a [`Sender`] sends it to the targets that the operator allows.
//!
//! Ingest finds the events, and `ax-cluster` stores them. The query node checks the owner's
//! permissions and reads the matching lines, through the [`Courier`] trait.

mod feed;
mod notice;
mod queue;
mod schedule;
mod sender;
mod settings;
mod signature;

pub use feed::atom_feed;
pub use notice::Notice;
pub use queue::{Courier, deliver_events};
pub use sender::{SendError, Sender};
pub use settings::{MonitorSettings, redacted_address};
pub use signature::new_secret;
