//! The `[plugins]` configuration section, in which the operator restricts plugins.

use crate::{Capability, Manifest, Release, Review, World, bundled, refused};
use ax_model::CodedError;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Fuel given to a ranker per millisecond of its timeout.
const RANKER_FUEL_PER_MS: u64 = 4_000_000;
/// The minimum stack size needed to enter a component.
const MIN_STACK_BYTES: u64 = 16 << 10;

/// The operator's plugin policy. `docs/reference/configuration.md` describes each key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Policy {
    /// Public keys of the authors whose plugins may run. Empty allows any author.
    pub authors: Vec<String>,
    /// Whether to run only releases that an admin has approved.
    pub approved_only: bool,
    /// Capabilities that may be granted.
    pub capabilities: Vec<Capability>,
    /// Hosts that plugins may contact with `http`.
    pub hosts: Vec<String>,
    /// Filters that must be running before ingest emits any changes.
    pub required: Vec<String>,
    /// Interval between catalogue polls, in milliseconds.
    pub poll_ms: u64,
    /// Maximum fuel per call.
    pub fuel: u64,
    /// Timeout per call, in milliseconds.
    pub call_ms: u64,
    /// Timeout per ranker call, in milliseconds.
    pub ranker_ms: u64,
    /// Maximum memory per call, in bytes.
    pub memory_bytes: u64,
    /// Maximum number of table elements per call.
    pub table_elements: u64,
    /// Maximum stack size per call, in bytes.
    pub stack_bytes: u64,
    /// Maximum output size per call, in bytes.
    pub answer_bytes: u64,
    /// Maximum number of log lines per call.
    pub log_lines: u64,
    /// CPU seconds that a plugin may use per minute in each process.
    pub budget_seconds: u64,
    /// Number of failed calls allowed per plugin per minute.
    pub budget_failures: u64,
    /// Compilation timeout, in seconds.
    pub compile_seconds: u64,
    /// Maximum memory for a compilation, in bytes.
    pub compile_bytes: u64,
}

/// The effective limits for one call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Maximum fuel. An instruction costs about one unit.
    pub fuel: u64,
    /// Wall-clock timeout, including time spent in host calls.
    pub time: Duration,
    /// Maximum total size of all memories.
    pub memory_bytes: u64,
    /// Maximum total number of table elements.
    pub table_elements: u64,
    /// Maximum stack size.
    pub stack_bytes: u64,
    /// Maximum size of the output, or of the arguments of one host call.
    pub answer_bytes: u64,
    /// Maximum number of log lines. Further lines are dropped.
    pub log_lines: u64,
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            authors: Vec::new(),
            approved_only: false,
            capabilities: vec![Capability::Log, Capability::Config, Capability::Search],
            hosts: Vec::new(),
            required: Vec::new(),
            poll_ms: 2000,
            fuel: 4_000_000_000,
            call_ms: 10_000,
            ranker_ms: 5,
            memory_bytes: 256 << 20,
            table_elements: 100_000,
            stack_bytes: 512 << 10,
            answer_bytes: 4 << 20,
            log_lines: 20,
            budget_seconds: 30,
            budget_failures: 100,
            compile_seconds: 600,
            compile_bytes: 4 << 30,
        }
    }
}

impl Policy {
    /// Returns the effective limits: the lower of the policy's and the manifest's value for each.
    pub fn limits(&self, manifest: &Manifest) -> Limits {
        let least = |wanted: Option<u64>, most: u64| wanted.map_or(most, |it| it.min(most));
        let (wanted, is_ranker) = (manifest.limits, manifest.world == World::Ranker);
        let ms = least(wanted.call_ms, if is_ranker { self.ranker_ms } else { self.call_ms });
        let fuel = if is_ranker {
            self.fuel.min(ms.saturating_mul(RANKER_FUEL_PER_MS))
        } else {
            self.fuel
        };
        Limits {
            fuel: least(wanted.fuel, fuel),
            time: Duration::from_millis(ms),
            memory_bytes: least(wanted.memory_bytes, self.memory_bytes),
            table_elements: least(wanted.table_elements, self.table_elements),
            stack_bytes: least(wanted.stack_bytes, self.stack_bytes).max(MIN_STACK_BYTES),
            answer_bytes: least(wanted.answer_bytes, self.answer_bytes),
            log_lines: least(wanted.log_lines, self.log_lines),
        }
    }

    /// Checks that a release is signed by an allowed author.
    pub(crate) fn allow_author(&self, release: &Release) -> Result<(), CodedError> {
        if bundled::has(&release.digest) {
            return Ok(());
        }
        release.signature.verify(&release.digest)?;
        let author = &release.signature.author;
        if self.authors.is_empty() || self.authors.contains(author) {
            return Ok(());
        }
        let fault =
            refused(format!("the author of {} is not in `plugins.authors`", release.manifest.id()));
        Err(fault.hint(format!("the author's key is {author}")))
    }

    /// Checks that a release may run with the given capabilities.
    pub(crate) fn allow<'a>(
        &self,
        release: &Release,
        grants: impl IntoIterator<Item = &'a Capability>,
    ) -> Result<(), CodedError> {
        self.allow_author(release)?;
        let id = release.manifest.id();
        match release.review {
            Review::Rejected => Err(refused(format!("{id} was rejected in review"))),
            Review::Unreviewed if self.approved_only && !bundled::has(&release.digest) => {
                let fault =
                    refused(format!("{id} is not approved, and `plugins.approved_only` is set"));
                Err(fault
                    .hint(format!("an admin can approve it with `ax plugin review {id} approved`")))
            }
            _ => self.allow_grants(&release.manifest, grants),
        }
    }

    pub(crate) fn allow_grants<'a>(
        &self,
        manifest: &Manifest,
        grants: impl IntoIterator<Item = &'a Capability>,
    ) -> Result<(), CodedError> {
        for grant in grants {
            if !self.capabilities.contains(grant) {
                return Err(refused(format!(
                    "the capability `{grant}` is not in `plugins.capabilities`"
                )));
            }
            let unknown = manifest.hosts.iter().find(|host| !self.hosts.contains(host));
            if let Some(host) = unknown.filter(|_| *grant == Capability::Http) {
                return Err(refused(format!("the host {host} is not in `plugins.hosts`")));
            }
        }
        Ok(())
    }
}
