//! Repository discovery on code hosts. A [`Client`] lists the repositories selected by a
//! connection's validated [`Settings`], [`plan`] compares the listing with the registrations, and
//! [`Event`] parses webhooks. An [`AccountHost`] fetches one user's read permissions. Ingest
//! executes the plan: this crate does not touch git, the change stream or coordination.

mod account;
mod client;
mod error;
mod event;
mod hosts;
mod http;
mod meter;
pub mod plan;
mod rules;
mod settings;
mod token;
mod validation;

pub use account::{Account, AccountHost};
pub use client::{Client, Identity, Listed, Listing};
pub use error::HostError;
pub use event::{Event, PermissionChange};
pub use hosts::{KINDS, WebhookGuide, webhook_guide};
pub use http::rate_limit_wait;
pub use meter::{Meter, metered_host};
pub use settings::{Settings, check_name};
