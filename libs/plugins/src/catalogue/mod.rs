//! The catalogue of published and installed plugins, and the rules for changing it. Performs no
//! I/O.

#[cfg(test)]
mod tests;

use crate::{Capability, Manifest, Policy, Release, Review, Signature, bundled, refused};
use ax_model::{Code, CodedError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of releases. Every change rewrites the whole list.
const MAX_RELEASES: usize = 2000;
/// Maximum number of installed plugins. Each is loaded by every process whose role calls it.
pub(crate) const MAX_INSTALLED: usize = 50;

/// One version of the registry's state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Catalogue {
    /// Sequence number of this version. The empty catalogue is zero.
    pub number: u64,
    /// All releases, in publication order.
    pub releases: Vec<Release>,
    /// Installed plugins, by name.
    pub installed: BTreeMap<String, Installation>,
}

/// An installed plugin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Installation {
    /// The installed version.
    pub version: String,
    /// The granted capabilities.
    pub grants: BTreeSet<Capability>,
    /// Settings that override the manifest's defaults.
    pub config: BTreeMap<String, String>,
    /// Whether the plugin is enabled.
    pub enabled: bool,
    /// Number of times the plugin was enabled. Enabling it resets its budget and retries the files
    /// that it failed on.
    pub attempt: u64,
    /// The user who last installed or upgraded the plugin.
    pub installed_by: String,
    /// Time of the last install or upgrade, in milliseconds since the Unix epoch.
    pub installed_at_ms: i64,
}

/// Parameters of an install or upgrade.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Install {
    /// The version to install. Defaults to the newest that is not yanked.
    pub version: Option<String>,
    /// Capabilities to grant. Required whenever the plugin requests a new capability or host.
    pub grants: Option<BTreeSet<Capability>>,
    /// Settings to add or change.
    pub config: BTreeMap<String, String>,
}

/// An operation on a plugin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Change {
    /// Installs the plugin. If it is already installed, updates its settings and grants, and only
    /// changes the version if one is given.
    Install(Install),
    /// Replaces the installed version.
    Upgrade(Install),
    /// Stops calling the plugin, but retains its settings.
    Disable {},
    /// Resumes calling the plugin.
    Enable {},
    /// Uninstalls the plugin and deletes its settings.
    Remove {},
    /// Blocks or unblocks new installations of a version.
    Yank {
        /// The version to yank.
        version: String,
        /// False undoes the yank.
        yanked: bool,
    },
    /// Sets the review status of a version.
    Review {
        /// The reviewed version.
        version: String,
        /// The new review status.
        review: Review,
    },
}

impl Review {
    /// Returns the name used in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Unreviewed => "unreviewed",
            Self::Approved => "approved",
            Self::Rejected => "rejected",
        }
    }
}

impl Catalogue {
    /// Looks up one version of a plugin.
    pub fn release(&self, name: &str, version: &str) -> Option<&Release> {
        self.releases.iter().find(|it| it.manifest.name == name && it.manifest.version == version)
    }

    /// Adds the releases bundled with `ax`, unless another author already owns their names.
    pub fn with_bundled(mut self) -> Self {
        for package in bundled::all() {
            let _ = self
                .add(Release::new(&package, Signature::default(), ("ax", 0)), &Policy::default());
        }
        self
    }

    /// Adds a release, unless it already exists. Versions are immutable. A name belongs to its
    /// first author, or is shared by the authors listed in the policy.
    pub(crate) fn add(&mut self, release: Release, policy: &Policy) -> Result<(), CodedError> {
        policy.allow_author(&release)?;
        let Manifest { name, version, world, .. } = &release.manifest;
        if let Some(there) = self.release(name, version) {
            let differs = if there.digest != release.digest {
                "with different contents"
            } else if there.signature.author != release.signature.author {
                "with a different key"
            } else {
                return Ok(());
            };
            return Err(refused(format!("{name}@{version} is already published {differs}"))
                .hint("increase `version` in plugin.toml"));
        }
        if let Some(first) = self.releases.iter().find(|it| it.manifest.name == *name) {
            let author = &first.signature.author;
            if *author != release.signature.author
                && (policy.authors.is_empty() || author.is_empty())
            {
                return Err(refused(format!("the name `{name}` belongs to another author"))
                    .hint("choose a different `name` in plugin.toml"));
            }
            if first.manifest.world != *world {
                return Err(refused(format!(
                    "`{name}` was published for the `{}` world, which cannot be changed",
                    first.manifest.world.name()
                )));
            }
        }
        if self.releases.len() >= MAX_RELEASES {
            return Err(refused(format!(
                "the registry has reached its limit of {MAX_RELEASES} releases"
            )));
        }
        self.releases.push(release);
        Ok(())
    }

    pub(crate) fn apply(
        &mut self,
        name: &str,
        change: &Change,
        by: (&str, i64),
        policy: &Policy,
    ) -> Result<(), CodedError> {
        match change {
            Change::Install(wanted) => {
                let version = wanted
                    .version
                    .clone()
                    .or_else(|| Some(self.installed.get(name)?.version.clone()));
                self.install(name, &Install { version, ..wanted.clone() }, by, policy)?;
            }
            Change::Upgrade(wanted) => {
                let installed = self.installation(name)?.version.clone();
                // Keep an installed pre-release if the newest stable release is older.
                let newest = self.newest(name).and_then(|it| it.manifest.semver());
                let stays = self
                    .release(name, &installed)
                    .is_some_and(|it| it.is_offered() && it.manifest.semver() > newest);
                let version = wanted.version.clone().or(stays.then_some(installed));
                self.install(name, &Install { version, ..wanted.clone() }, by, policy)?;
            }
            Change::Disable {} => self.installation(name)?.enabled = false,
            Change::Enable {} => {
                let installation = self.installation(name)?;
                (installation.enabled, installation.attempt) = (true, installation.attempt + 1);
            }
            Change::Remove {} => {
                self.installation(name)?;
                self.installed.remove(name);
            }
            Change::Yank { version, yanked } => self.find(name, Some(version))?.yanked = *yanked,
            Change::Review { version, review } => self.find(name, Some(version))?.review = *review,
        }
        Ok(())
    }

    fn install(
        &mut self,
        name: &str,
        wanted: &Install,
        (who, now_ms): (&str, i64),
        policy: &Policy,
    ) -> Result<(), CodedError> {
        let before = self.installed.get(name).cloned();
        if before.is_none() && self.installed.len() >= MAX_INSTALLED {
            return Err(refused(format!(
                "the limit of {MAX_INSTALLED} installed plugins has been reached"
            )));
        }
        let known = before
            .as_ref()
            .and_then(|it| Some((&self.release(name, &it.version)?.manifest, &it.grants)));
        let known = known.map(|(manifest, grants)| (manifest.clone(), grants.clone()));
        let release = self.find(name, wanted.version.as_ref())?;
        let manifest = &release.manifest;
        let is_new = before.as_ref().is_none_or(|it| it.version != manifest.version);
        if is_new && release.yanked {
            return Err(refused(format!("{} is yanked", manifest.id())));
        }
        let grants = grants_for(manifest, wanted, known)?;
        policy.allow(release, &grants)?;
        let config = config_for(manifest, wanted, before.as_ref())?;
        let (version, installed_by) = (manifest.version.clone(), who.to_owned());
        let (enabled, attempt) = before.as_ref().map_or((true, 0), |it| (it.enabled, it.attempt));
        let now = Installation {
            version,
            grants,
            config,
            enabled,
            attempt,
            installed_by,
            installed_at_ms: now_ms,
        };
        release.installs += u64::from(is_new);
        if before.is_none_or(|it| {
            (&it.version, &it.grants, &it.config) != (&now.version, &now.grants, &now.config)
        }) {
            self.installed.insert(name.to_owned(), now);
        }
        Ok(())
    }

    fn installation(&mut self, name: &str) -> Result<&mut Installation, CodedError> {
        self.installed.get_mut(name).ok_or_else(|| {
            CodedError::new(Code::UnknownPlugin, format!("plugin `{name}` is not installed"))
                .hint("run `ax plugin` to list the installed plugins")
        })
    }

    /// Returns the version that `install` selects by default. Pre-releases are only selected if
    /// there is no stable release.
    pub fn newest(&self, name: &str) -> Option<&Release> {
        let all = self.releases.iter().filter(|it| it.manifest.name == name && it.is_offered());
        all.max_by_key(|it| it.manifest.semver().map(|it| (it.pre.is_empty(), it)))
    }

    /// Finds the given version, or the newest if `version` is `None`.
    fn find(&mut self, name: &str, version: Option<&String>) -> Result<&mut Release, CodedError> {
        let wanted = version.or_else(|| Some(&self.newest(name)?.manifest.version)).cloned();
        let is_wanted = |it: &Release| {
            it.manifest.name == name && Some(&it.manifest.version) == wanted.as_ref()
        };
        self.releases.iter_mut().find(|it| is_wanted(it)).ok_or_else(|| {
            let which = version
                .map_or("that can be installed".to_owned(), |it| format!("with version {it}"));
            CodedError::new(
                Code::UnknownPlugin,
                format!("the registry has no release of `{name}` {which}"),
            )
            .hint("run `ax plugin search` to list the available plugins")
        })
    }
}

/// Determines the grants. Existing grants carry over if the plugin requests nothing new.
fn grants_for(
    manifest: &Manifest,
    wanted: &Install,
    known: Option<(Manifest, BTreeSet<Capability>)>,
) -> Result<BTreeSet<Capability>, CodedError> {
    let asked = &manifest.capabilities;
    let is_known = |old: &Manifest| {
        asked.is_subset(&old.capabilities) && manifest.hosts.iter().all(|it| old.hosts.contains(it))
    };
    let kept = known.filter(|(old, _)| is_known(old)).map(|(_, grants)| grants);
    match wanted.grants.clone().or(kept) {
        Some(grants) => Ok(&grants & asked),
        None if asked.is_empty() => Ok(BTreeSet::new()),
        None => {
            let (list, hosts) = (Capability::list(asked), manifest.hosts.join(", "));
            let hosts = if hosts.is_empty() { hosts } else { format!(", and access to {hosts}") };
            let fault =
                refused(format!("{} requests the capabilities {list}{hosts}", manifest.id()));
            Err(fault.in_field("grants").hint(format!("to allow this, add `--grant {list}`")))
        }
    }
}

pub(crate) fn config_for(
    manifest: &Manifest,
    wanted: &Install,
    before: Option<&Installation>,
) -> Result<BTreeMap<String, String>, CodedError> {
    if let Some(key) = wanted.config.keys().find(|key| !manifest.config.contains_key(*key)) {
        let known = manifest.config.keys().cloned().collect::<Vec<_>>().join(", ");
        let hint = if known.is_empty() {
            "the plugin has no settings".to_owned()
        } else {
            format!("available settings: {known}")
        };
        return Err(refused(format!("{} has no setting `{key}`", manifest.id()))
            .in_field("config")
            .hint(hint));
    }
    let mut config = before.map(|it| it.config.clone()).unwrap_or_default();
    config.retain(|key, _| manifest.config.contains_key(key));
    config.extend(wanted.config.clone());
    Ok(config)
}
