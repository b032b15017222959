//! Checks I18 against the true order of the pushes, and not against the mirrors' own stamps.

use super::{TAG, ingest_machines};
use crate::{backends::Etcd, invariants::record, repository::Repository, trace, world::World};
use ax_cluster::{IngestCheckpoint, MirrorCopy, Record};
use ax_git::source::Refs;
use ax_invariants::{Violation, violation};
use gix::ObjectId;
use std::collections::BTreeMap;

#[derive(Default)]
pub struct Observed {
    pub is_enabled: bool,
    repositories: BTreeMap<String, Pushes>,
}

/// One repository. Its pushes are numbered from zero.
#[derive(Default)]
struct Pushes {
    /// The commit of each push, and the digest of the refs after it.
    all: Vec<(String, String)>,
    /// The push that each published version describes.
    versions: BTreeMap<u64, usize>,
    /// The push in each machine's latest answer.
    answers: BTreeMap<usize, Option<usize>>,
    /// The disk of the process that last published as the owner.
    owner: String,
}

impl Pushes {
    fn number(&self, commit: &str) -> Option<usize> {
        self.all.iter().position(|(pushed, _)| pushed == commit)
    }
}

impl Observed {
    pub fn note_push(&mut self, name: &str, commit: ObjectId) {
        let (heads, tags) = (vec![("main".into(), commit)], vec![(TAG.into(), commit)]);
        let refs = Refs { default_branch: "main".into(), heads, tags, ..Refs::default() };
        let pushes = self.repositories.entry(name.to_owned()).or_default();
        pushes.all.push((commit.to_string(), refs.digest()));
    }

    /// Checks that versions are in the order of the pushes, and that the index is not ahead of them.
    pub fn check_record(&mut self, etcd: &Etcd, key: &str) {
        if let Some(copy) = record::<MirrorCopy>(etcd, key)
            && let Some(pushes) = self.repositories.get_mut(&copy.name)
        {
            let MirrorCopy { name, version, disk, .. } = copy;
            let Some(push) = pushes.all.iter().position(|(_, refs)| *refs == copy.refs) else {
                fail(violation!(I18, "version {version} of {name} has refs that were never pushed"))
            };
            // After a loss of the records, only the clocks order the versions.
            if let Some((lower, newer)) = pushes.versions.range(..=version).next_back()
                && *newer > push
                && etcd.num_losses == 0
            {
                fail(violation!(I18, "version {version} of {name} has older refs than {lower}"));
            }
            pushes.versions.entry(version).or_insert(push);
            if copy.is_owner && std::mem::replace(&mut pushes.owner, disk.clone()) != disk {
                trace::count("mirrors that became the owner's");
            }
        }
        if key.starts_with(IngestCheckpoint::PREFIX)
            && let Some(IngestCheckpoint { name, branches, .. }) = record(etcd, key)
            && let Some((pushes, branch)) = self.repositories.get(&name).zip(branches.first())
            && pushes.number(&branch.commit).as_ref() > pushes.versions.values().max()
        {
            fail(violation!(I18, "{name} is indexed at {}, which is in no version", branch.commit));
        }
    }

    /// Checks the answer to a query node that knew `version`.
    pub fn check_answer(
        &mut self,
        name: &str,
        version: u64,
        machine: usize,
        commit: Option<String>,
    ) {
        let Some(pushes) = self.repositories.get_mut(name) else { return };
        let push = commit.as_ref().and_then(|commit| pushes.number(commit));
        let known = pushes.versions.get(&version).copied().unwrap_or_default();
        if commit.is_some() && push < Some(known) {
            fail(violation!(
                I18,
                "disk{machine} answers with push {push:?} of {name} after {known}"
            ));
        }
        trace::count(if commit.is_some() { "history answers" } else { "history requests refused" });
        pushes.answers.insert(machine, push);
    }
}

/// Fails until two mirrors of each repository answer with its last push, and there is no other mirror.
pub fn check_settled(world: &World, repositories: &[Repository]) -> Result<(), Violation> {
    if !world.mirrors.is_enabled {
        return Ok(());
    }
    for Repository { name, .. } in repositories {
        let Pushes { all, answers, .. } = &world.mirrors.repositories[name];
        if answers.values().filter(|push| **push == Some(all.len() - 1)).count() < 2 {
            return Err(violation!(I14, "{name} lacks two current mirrors: {answers:?}"));
        }
    }
    let folders =
        ingest_machines(world).into_iter().map(|it| world.machines[it].disk().join("mirrors"));
    let num_mirrors: usize = folders.map(|it| it.read_dir().map_or(0, Iterator::count)).sum();
    if num_mirrors != 2 * repositories.len() {
        return Err(violation!(
            I14,
            "{} repositories have {num_mirrors} mirrors",
            repositories.len()
        ));
    }
    Ok(())
}

fn fail(violation: Violation) -> ! {
    trace::end(Some(violation.to_string()))
}
