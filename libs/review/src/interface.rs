//! Finds the definitions that a change removes, moves or gives a new signature.

use super::{
    changed_file::ChangedFile,
    definitions::Declared,
    exports::{WILDCARD, is_public},
    secrets::masked,
};
use ax_api::review::InterfaceChange;
use ax_syntax::{ModuleUnit, module_unit};
use std::collections::{HashMap, HashSet};

/// Returns each change without its callers, together with the old definition.
pub(super) fn changes(files: &[ChangedFile]) -> Vec<(&Declared, InterfaceChange)> {
    let (old, new) =
        (files.iter().flat_map(|file| &file.old), files.iter().flat_map(|file| &file.new));
    let identity = |definition: &Declared| {
        (module(definition).to_owned(), definition.full_name(), definition.comparable())
    };
    let (before, after): (HashSet<_>, HashSet<_>) =
        (old.clone().map(identity).collect(), new.clone().map(identity).collect());
    let mut added: HashMap<_, Vec<_>> = HashMap::new();
    for definition in new.filter(|definition| !before.contains(&identity(definition))) {
        added.entry(definition.full_name()).or_default().push(definition);
    }
    let exports = files.iter().flat_map(|file| &file.new_exports);
    let exported: HashSet<_> = exports
        .filter(|export| !export.signature.starts_with("pub mod "))
        .map(import_path)
        .collect();
    let (mut found, mut gone) = (Vec::new(), HashSet::new());
    for old in
        old.filter(|definition| !definition.is_private() && !after.contains(&identity(definition)))
    {
        let namesakes = added.get(&old.full_name()).into_iter().flatten().copied();
        let new = namesakes
            .min_by_key(|new| (module(new) != module(old), new.comparable() != old.comparable()));
        let change = match new {
            None => "removed",
            Some(new) if new.comparable() == old.comparable() => "moved",
            Some(_) => "changed",
        };
        // The members of a class that was removed or moved are covered by the class.
        gone.insert((&old.path, &old.name, change));
        if change != "changed"
            && old.container.as_ref().is_some_and(|container| {
                *container != old.name && gone.contains(&(&old.path, container, change))
            })
        {
            continue;
        }
        // A definition that its old file still exports has not moved for its callers.
        if change == "changed" || !exported.contains(&import_path(old)) {
            found.push((old, describe(change, old, new)));
        }
    }
    let exports = files
        .iter()
        .filter(|file| !has_new_wildcard(file))
        .flat_map(removed_exports)
        .filter(|export| export.name != WILDCARD);
    found.extend(exports.map(|old| (old, describe("removed", old, None))));
    found.sort_by_key(|(old, entry)| {
        (old.is_internal(), entry.change != "removed", entry.change == "moved")
    });
    found
}

/// Checks whether a change of wildcard exports hides which names a file still exports.
pub(super) fn has_unknown_exports(file: &ChangedFile) -> bool {
    let has_new = has_new_wildcard(file);
    !super::changed_file::is_test(file.path())
        && removed_exports(file).any(|export| has_new || export.name == WILDCARD)
}

/// Checks whether a file that stays in place declares another package or module. All of its names then
/// have new import paths, although no definition has changed.
pub(super) fn renames_package(file: &ChangedFile) -> bool {
    let path = file.path();
    let keyword = match path.rsplit_once('.').map_or("", |(_, extension)| extension) {
        "mod" if path.rsplit('/').next() == Some("go.mod") => "module ",
        _ if file.old.iter().all(Declared::is_private) => return false,
        "go" | "java" | "kt" | "scala" | "groovy" | "proto" => "package ",
        "cs" | "php" => "namespace ",
        _ => return false,
    };
    let names = |is_removed: bool| -> HashSet<_> {
        let lines = file.lines().filter(|line| line.is_removed == is_removed);
        let declared = lines.filter_map(|line| line.text.trim_start().strip_prefix(keyword));
        declared.filter_map(|rest| rest.trim_start().split([' ', ';', '{', '\r']).next()).collect()
    };
    file.diff.old_path == file.diff.new_path
        && names(true).difference(&names(false)).any(|name| *name != "main")
}

fn has_new_wildcard(file: &ChangedFile) -> bool {
    let old: HashSet<_> = file.old_exports.iter().map(Declared::comparable).collect();
    file.new_exports
        .iter()
        .any(|export| export.name == WILDCARD && !old.contains(&export.comparable()))
}

/// Identifies a name as its importers see it. A wildcard is identified by its statement.
fn import_path(definition: &Declared) -> (&str, String) {
    (
        module(definition),
        if definition.name == WILDCARD { definition.comparable() } else { definition.full_name() },
    )
}

fn removed_exports(file: &ChangedFile) -> impl Iterator<Item = &Declared> {
    // A definition can replace a re-export. In JavaScript, it needs its own `export` to do so.
    let defined = file.new.iter().filter(|definition| {
        definition.container.is_none()
            && (definition.language == "Python"
                || ["pub ", "export "].iter().any(|start| definition.signature.starts_with(start)))
    });
    let names: HashSet<_> = file.new_exports.iter().chain(defined).map(import_path).collect();
    file.old_exports
        .iter()
        .filter(move |export| is_public(export) && !names.contains(&import_path(export)))
}

/// Checks whether a change adds anything to the report, once its callers are known.
pub(super) fn is_worth_listing(
    old: &Declared,
    change: &InterfaceChange,
    listed: &[InterfaceChange],
) -> bool {
    // A re-export is usually removed together with its definition.
    let covers = |other: &InterfaceChange| {
        (&other.name, &other.change) == (&change.name, &change.change)
            && change
                .callers
                .iter()
                .all(|a| other.callers.iter().any(|b| (&a.repo, &a.path) == (&b.repo, &b.path)))
    };
    let is_repeated = old.kind == ax_syntax::Kind::Module && listed.iter().any(covers);
    !is_repeated && (!change.callers.is_empty() || !old.is_internal())
}

fn describe(change: &str, old: &Declared, new: Option<&Declared>) -> InterfaceChange {
    let shown = new.unwrap_or(old);
    InterfaceChange {
        name: old.full_name(),
        change: change.to_owned(),
        path: shown.path.clone(),
        line: (*shown.lines.start()).into(),
        old_path: old.path.clone(),
        old_signature: masked(&old.signature),
        new_signature: new.map(|new| masked(&new.signature)).unwrap_or_default(),
        ..Default::default()
    }
}

/// Returns the unit within which a definition can move without affecting its callers.
fn module(definition: &Declared) -> &str {
    match module_unit(definition.language) {
        ModuleUnit::Directory => definition.path.rsplit_once('/').map_or("", |(folder, _)| folder),
        ModuleUnit::Repository => "",
        ModuleUnit::Stem if !definition.path.ends_with(".pyi") => {
            let stem = definition.path.rsplit_once('.').map_or(&*definition.path, |(stem, _)| stem);
            ["/__init__", "/mod", "/index"]
                .iter()
                .find_map(|end| stem.strip_suffix(end))
                .unwrap_or(stem)
        }
        ModuleUnit::File | ModuleUnit::Stem => &definition.path,
    }
}
