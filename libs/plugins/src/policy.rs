//! `[plugins]`: what the operator allows.

use crate::{Capability, Manifest, Release, Review, World, bundled, refused};
use ax_model::Fault;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Fuel that a ranker gets for each millisecond of its time.
const RANKER_FUEL_PER_MS: u64 = 4_000_000;
/// Less is not enough to enter a component.
const MIN_STACK_BYTES: u64 = 16 << 10;

/// The operator's policy. `docs/configuration.md` has each key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Policy {
    /// Public keys of the authors whose plugins may run; none for any.
    pub authors: Vec<String>,
    /// Only releases that an admin has approved may run.
    pub approved_only: bool,
    /// What may be granted.
    pub capabilities: Vec<Capability>,
    /// What `http` may reach.
    pub hosts: Vec<String>,
    /// Filters without which ingest emits nothing.
    pub required: Vec<String>,
    /// Time between two looks at the catalogue, in milliseconds.
    pub poll_ms: u64,
    /// Of one call.
    pub fuel: u64,
    /// Of one call, in milliseconds.
    pub call_ms: u64,
    /// The same for a ranker.
    pub ranker_ms: u64,
    /// Of one call.
    pub memory_bytes: u64,
    /// Of one call.
    pub table_elements: u64,
    /// Of one call.
    pub stack_bytes: u64,
    /// Of one call.
    pub answer_bytes: u64,
    /// Of one call.
    pub log_lines: u64,
    /// Processor time of a plugin in a minute, in each process.
    pub budget_seconds: u64,
    /// Its failed calls in a minute.
    pub budget_failures: u64,
    /// Longest compilation.
    pub compile_seconds: u64,
    /// Most memory of a compilation.
    pub compile_bytes: u64,
}

/// The limits of one call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// About one for each instruction.
    pub fuel: u64,
    /// From its start, with the time that the host takes for it.
    pub time: Duration,
    /// Of all its memories.
    pub memory_bytes: u64,
    /// Of all its tables.
    pub table_elements: u64,
    /// Of its stack.
    pub stack_bytes: u64,
    /// Of what it returns, or passes to the host at once.
    pub answer_bytes: u64,
    /// Further ones are dropped.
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
    /// The smaller of each of its limits and the manifest's.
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

    /// Refuses a release that is not signed by an allowed author.
    pub(crate) fn allow_author(&self, release: &Release) -> Result<(), Fault> {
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
        Err(fault.hint(format!("the key is {author}")))
    }

    /// Refuses a release that may not run with these capabilities.
    pub(crate) fn allow<'a>(
        &self,
        release: &Release,
        grants: impl IntoIterator<Item = &'a Capability>,
    ) -> Result<(), Fault> {
        self.allow_author(release)?;
        let id = release.manifest.id();
        match release.review {
            Review::Rejected => Err(refused(format!("{id} was rejected in its review"))),
            Review::Unreviewed if self.approved_only && !bundled::has(&release.digest) => {
                let fault =
                    refused(format!("{id} is not approved, and `plugins.approved_only` is set"));
                Err(fault.hint(format!("an admin does that with `ax plugin review {id} approved`")))
            }
            _ => self.allow_grants(&release.manifest, grants),
        }
    }

    pub(crate) fn allow_grants<'a>(
        &self,
        manifest: &Manifest,
        grants: impl IntoIterator<Item = &'a Capability>,
    ) -> Result<(), Fault> {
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
