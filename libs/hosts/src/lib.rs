//! Code hosts, each of which is a row of [`HOSTS`]. A [`Client`] lists the repositories selected by
//! a connection's validated [`Settings`], and [`plan`] compares the listing with the registrations.
//! A [`Webhook`] verifies and parses deliveries, a [`Site`] builds links, and an [`AccountHost`]
//! fetches one user's read permissions. This crate does not touch git, the change stream or
//! coordination.

mod account;
mod api;
mod client;
mod error;
mod hosts;
mod http;
mod links;
mod meter;
pub mod plan;
mod rules;
mod settings;
mod site;
mod token;
mod validation;
mod webhook;

pub use account::{Account, AccountHost, Reuse};
pub use client::{Client, Identity, Listed, Listing};
pub use error::HostError;
pub use hosts::{CodeHost, HOSTS, KINDS, webhook_at, webhook_guide};
pub use http::rate_limit_wait;
pub use meter::{Meter, metered_host};
pub use settings::{Settings, check_name};
pub use site::{HostLink, Site};
pub use webhook::{Event, HostReport, PermissionChange, Pushed, Signature, Webhook, lookup_keys};
