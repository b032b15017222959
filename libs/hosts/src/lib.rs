//! Code hosts: which repositories they have, and which of these come and go. A [`Client`] lists a host for the checked
//! [`Settings`] of a connection, [`plan`] compares the listing with the registrations, and [`Event`] reads webhooks.
//! An [`AccountHost`] asks what one person may read. Ingest carries the plan out: nothing here touches git, the stream or coordination.

mod account;
mod client;
mod error;
mod event;
mod hosts;
mod http;
pub mod plan;
mod rules;
mod settings;
mod token;

pub use account::{Account, AccountHost};
pub use client::{Client, Identity, Listed, Listing};
pub use error::HostError;
pub use event::{Event, PermissionChange};
pub use hosts::{KINDS, WebhookGuide, webhook_guide};
pub use settings::{Settings, check_name};
