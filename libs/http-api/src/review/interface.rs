//! Finds the definitions that a change removes, moves or gives a new signature.

use super::{
    changed_file::ChangedFile,
    definitions::Declared,
    exports::{WILDCARD, is_public},
    secrets::masked,
};
use ax_api::review::InterfaceChange;
use std::collections::{HashMap, HashSet};

/// Returns each change without its callers, together with the old definition.
pub(super) fn changes(files: &[ChangedFile]) -> Vec<(&Declared, InterfaceChange)> {
    let (old, new) = (files.iter().flat_map(|it| &it.old), files.iter().flat_map(|it| &it.new));
    let identity = |it: &Declared| (module(it).to_owned(), it.full_name(), it.comparable());
    let (before, after): (HashSet<_>, HashSet<_>) =
        (old.clone().map(identity).collect(), new.clone().map(identity).collect());
    let mut added: HashMap<_, Vec<_>> = HashMap::new();
    for it in new.filter(|it| !before.contains(&identity(it))) {
        added.entry(it.full_name()).or_default().push(it);
    }
    let exported: HashSet<_> =
        files.iter().flat_map(|it| &it.new_exports).map(|it| (&it.path, &it.name)).collect();
    let (mut found, mut gone) = (Vec::new(), HashSet::new());
    for old in old.filter(|it| !it.is_private() && !after.contains(&identity(it))) {
        let namesakes = added.get(&old.full_name()).into_iter().flatten().copied();
        let new = namesakes
            .min_by_key(|it| (module(it) != module(old), it.comparable() != old.comparable()));
        let change = match new {
            None => "removed",
            Some(new) if new.comparable() == old.comparable() => "moved",
            Some(_) => "changed",
        };
        // The members of a class that was removed or moved are covered by the class.
        gone.insert((&old.path, &old.name, change));
        if change != "changed"
            && old
                .container
                .as_ref()
                .is_some_and(|it| *it != old.name && gone.contains(&(&old.path, it, change)))
        {
            continue;
        }
        // A definition that its old file still exports has not moved for its callers.
        if change == "changed"
            || old.container.is_some()
            || !exported.contains(&(&old.path, &old.name))
        {
            found.push((old, describe(change, old, new)));
        }
    }
    let mut listed: HashSet<_> =
        found.iter().filter(|it| it.1.change == "removed").map(|it| it.1.name.clone()).collect();
    let exports =
        files.iter().flat_map(removed_exports).filter(|it| listed.insert(it.name.clone()));
    found.extend(exports.map(|old| (old, describe("removed", old, None))));
    found
        .sort_by_key(|(old, it)| (old.is_internal(), it.change != "removed", it.change == "moved"));
    found
}

fn removed_exports(file: &ChangedFile) -> impl Iterator<Item = &Declared> {
    let num_wildcards = |all: &[Declared]| all.iter().filter(|it| it.name == WILDCARD).count();
    let has_new_wildcard = num_wildcards(&file.new_exports) > num_wildcards(&file.old_exports);
    // A definition can replace a re-export. In JavaScript, it needs its own `export` to do so.
    let defined = file.new.iter().filter(|it| {
        it.container.is_none()
            && (it.language == "Python"
                || ["pub ", "export "].iter().any(|start| it.signature.starts_with(start)))
    });
    let names: HashSet<_> = file.new_exports.iter().chain(defined).map(|it| &it.name).collect();
    file.old_exports
        .iter()
        .filter(move |it| !has_new_wildcard && is_public(it) && !names.contains(&it.name))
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
        new_signature: new.map(|it| masked(&it.signature)).unwrap_or_default(),
        callers: Vec::new(),
    }
}

/// Returns the unit within which a definition can move without affecting its callers.
fn module(it: &Declared) -> &str {
    match it.language {
        "Go" | "Java" | "Kotlin" | "Scala" => {
            it.path.rsplit_once('/').map_or("", |(folder, _)| folder)
        }
        "C" | "C++" | "C#" | "Swift" => "",
        _ => &it.path,
    }
}
