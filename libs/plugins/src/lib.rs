//! Sandboxed WebAssembly plugins: analysers, filters, rankers and commands. [`Plugins`] follows the
//! [`Catalogue`] in the object store and keeps each installed [`Plugin`] loaded. A [`Package`] is
//! the file for one version. The roles decide when to call plugins, and the authoring tools are in
//! `ax`.

pub mod api;
mod budget;
mod bundled;
mod catalogue;
mod compile;
mod filters;
mod host;
mod http;
pub mod interface;
mod manifest;
pub mod oci;
mod package;
mod plugin;
mod policy;
mod registry;
mod release;
pub mod sandbox;
mod signature;
mod state;
mod world;

pub use catalogue::{Catalogue, Change, Install, Installation};
pub use compile::{Compiler, compile_as_child};
pub use filters::Filtered;
pub use host::{HostSettings, Plugins};
pub use manifest::{Manifest, WantedLimits};
pub use package::{MAX_PACKAGE_BYTES, Package};
pub use plugin::{Plugin, Searcher};
pub use policy::{Limits, Policy};
pub use release::{Release, Review};
pub use signature::{AuthorKey, Signature};
pub use state::{Slot, State};
pub use world::{Capability, World};

use ax_model::{Code, CodedError};

fn invalid(message: impl Into<String>) -> CodedError {
    CodedError::new(Code::PluginInvalid, message)
}

fn refused(message: impl Into<String>) -> CodedError {
    CodedError::new(Code::PluginRefused, message)
}

/// Sanitises a plugin's text for use in our messages: one line of at most 500 characters.
fn printable(text: &str) -> String {
    text.chars().take(500).map(|c| if c.is_control() { ' ' } else { c }).collect()
}
