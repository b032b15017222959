//! What is published and what is installed, and the rules by which that changes. Pure.

#[cfg(test)]
mod tests;

use crate::{Capability, Manifest, Package, Policy, Signature, bundled, refused};
use ax_model::{Code, Fault};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Each change writes all of them again.
const MAX_RELEASES: usize = 2000;
/// Each is loaded by every process of its role.
pub(crate) const MAX_INSTALLED: usize = 50;

/// One state of the registry.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Catalogue {
    /// Its place in the chain; zero for the empty one.
    pub number: u64,
    /// In the order in which they were published.
    pub releases: Vec<Release>,
    /// By name.
    pub installed: BTreeMap<String, Installation>,
}

/// One version of a plugin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Release {
    /// What it says of itself.
    pub manifest: Manifest,
    /// SHA-256 of its file, in hex.
    pub digest: String,
    /// The size of its file.
    pub num_bytes: u64,
    /// Its author's.
    pub signature: Signature,
    /// What an admin has said of it.
    pub review: Review,
    /// It is not installed any more, but goes on running where it is.
    pub yanked: bool,
    /// Who has sent it.
    pub published_by: String,
    /// When, in milliseconds since 1970.
    pub published_at_ms: i64,
    /// How often it was installed, or upgraded to.
    pub installs: u64,
}

/// The state of a release's review.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Review {
    /// Nobody has said anything.
    Unreviewed,
    /// It may run also where only such may.
    Approved,
    /// It runs nowhere.
    Rejected,
}

/// A plugin that is installed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Installation {
    /// Which release.
    pub version: String,
    /// The capabilities that it has.
    pub grants: BTreeSet<Capability>,
    /// Settings over those of the manifest.
    pub config: BTreeMap<String, String>,
    /// False while it is disabled.
    pub enabled: bool,
    /// How often it was enabled. Each time it begins anew, with its budget and with the files that it failed on.
    pub attempt: u64,
    /// Who has installed or upgraded it last.
    pub installed_by: String,
    /// When, in milliseconds since 1970.
    pub installed_at_ms: i64,
}

/// What is installed, or upgraded to.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Install {
    /// By default the newest that is not yanked.
    pub version: Option<String>,
    /// Needed whenever it asks for something new.
    pub grants: Option<BTreeSet<Capability>>,
    /// Settings to set.
    pub config: BTreeMap<String, String>,
}

/// What can be done with a plugin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Change {
    /// Install it. If it is, that changes its settings and grants, and no version unless one is named.
    Install(Install),
    /// Replace the installed version.
    Upgrade(Install),
    /// Stop calling it, and keep its settings.
    Disable {},
    /// Call it again.
    Enable {},
    /// Stop calling it, and forget its settings.
    Remove {},
    /// Keep a version from being installed, or allow that again.
    Yank {
        /// The version.
        version: String,
        /// False allows it again.
        yanked: bool,
    },
    /// Say whether a version may run.
    Review {
        /// The version.
        version: String,
        /// The verdict.
        review: Review,
    },
}

impl Review {
    /// Its name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Unreviewed => "unreviewed",
            Self::Approved => "approved",
            Self::Rejected => "rejected",
        }
    }
}

impl Release {
    fn is_offered(&self) -> bool {
        !self.yanked && self.review != Review::Rejected
    }

    /// A release as it is published.
    pub fn new(package: &Package, signature: Signature, (who, now_ms): (&str, i64)) -> Self {
        Self {
            manifest: package.manifest.clone(),
            digest: package.digest.clone(),
            num_bytes: package.bytes.len() as u64,
            signature,
            review: if bundled::has(&package.digest) {
                Review::Approved
            } else {
                Review::Unreviewed
            },
            yanked: false,
            published_by: who.to_owned(),
            published_at_ms: now_ms,
            installs: 0,
        }
    }
}

impl Catalogue {
    /// One version of a plugin.
    pub fn release(&self, name: &str, version: &str) -> Option<&Release> {
        self.releases.iter().find(|it| it.manifest.name == name && it.manifest.version == version)
    }

    /// The same with the releases that come with `ax`, unless an author has their names.
    pub fn with_bundled(mut self) -> Self {
        for package in bundled::all() {
            let _ = self
                .add(Release::new(&package, Signature::default(), ("ax", 0)), &Policy::default());
        }
        self
    }

    /// Adds a release, unless it is there. A version never changes, and a name belongs to its first author, or to the
    /// authors of the policy.
    pub(crate) fn add(&mut self, release: Release, policy: &Policy) -> Result<(), Fault> {
        policy.allow_author(&release)?;
        let Manifest { name, version, world, .. } = &release.manifest;
        if let Some(there) = self.release(name, version) {
            let differs = if there.digest != release.digest {
                "with other bytes"
            } else if there.signature.author != release.signature.author {
                "with another key"
            } else {
                return Ok(());
            };
            return Err(refused(format!("{name}@{version} is published, {differs}"))
                .hint("raise `version` in plugin.toml"));
        }
        if let Some(first) = self.releases.iter().find(|it| it.manifest.name == *name) {
            let author = &first.signature.author;
            if *author != release.signature.author
                && (policy.authors.is_empty() || author.is_empty())
            {
                return Err(refused(format!("the name `{name}` is another author's"))
                    .hint("choose another `name` in plugin.toml"));
            }
            if first.manifest.world != *world {
                return Err(refused(format!(
                    "`{name}` is of the world `{}`, and stays so",
                    first.manifest.world.name()
                )));
            }
        }
        if self.releases.len() >= MAX_RELEASES {
            return Err(refused(format!(
                "the registry has {MAX_RELEASES} releases, which is the most"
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
    ) -> Result<(), Fault> {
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
                // A pre-release stays, where the newest release is older.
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
    ) -> Result<(), Fault> {
        let before = self.installed.get(name).cloned();
        if before.is_none() && self.installed.len() >= MAX_INSTALLED {
            return Err(refused(format!(
                "{MAX_INSTALLED} plugins are installed, which is the most"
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

    fn installation(&mut self, name: &str) -> Result<&mut Installation, Fault> {
        self.installed.get_mut(name).ok_or_else(|| {
            Fault::new(Code::UnknownPlugin, format!("no plugin `{name}` is installed"))
                .hint("`ax plugin` lists those that are")
        })
    }

    /// What `install` takes if no version is named: a pre-release only if there is no other.
    pub fn newest(&self, name: &str) -> Option<&Release> {
        let all = self.releases.iter().filter(|it| it.manifest.name == name && it.is_offered());
        all.max_by_key(|it| it.manifest.semver().map(|it| (it.pre.is_empty(), it)))
    }

    /// That version, or the newest.
    fn find(&mut self, name: &str, version: Option<&String>) -> Result<&mut Release, Fault> {
        let wanted = version.or_else(|| Some(&self.newest(name)?.manifest.version)).cloned();
        let is_wanted = |it: &Release| {
            it.manifest.name == name && Some(&it.manifest.version) == wanted.as_ref()
        };
        self.releases.iter_mut().find(|it| is_wanted(it)).ok_or_else(|| {
            let which =
                version.map_or("to install".to_owned(), |it| format!("of the version {it}"));
            Fault::new(Code::UnknownPlugin, format!("the registry has no `{name}` {which}"))
                .hint("`ax plugin search` lists what it has")
        })
    }
}

/// The grants of before count as long as the plugin asks for nothing new.
fn grants_for(
    manifest: &Manifest,
    wanted: &Install,
    known: Option<(Manifest, BTreeSet<Capability>)>,
) -> Result<BTreeSet<Capability>, Fault> {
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
            let hosts = if hosts.is_empty() { hosts } else { format!(", and reaches {hosts}") };
            let fault =
                refused(format!("{} asks for the capabilities {list}{hosts}", manifest.id()));
            Err(fault.in_field("grants").hint(format!("if you agree, add `--grant {list}`")))
        }
    }
}

pub(crate) fn config_for(
    manifest: &Manifest,
    wanted: &Install,
    before: Option<&Installation>,
) -> Result<BTreeMap<String, String>, Fault> {
    if let Some(key) = wanted.config.keys().find(|key| !manifest.config.contains_key(*key)) {
        let known = manifest.config.keys().cloned().collect::<Vec<_>>().join(", ");
        let hint =
            if known.is_empty() { "it has none".to_owned() } else { format!("it has {known}") };
        return Err(refused(format!("{} has no setting `{key}`", manifest.id()))
            .in_field("config")
            .hint(hint));
    }
    let mut config = before.map(|it| it.config.clone()).unwrap_or_default();
    config.retain(|key, _| manifest.config.contains_key(key));
    config.extend(wanted.config.clone());
    Ok(config)
}
