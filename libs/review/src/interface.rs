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
    let exports = files.iter().flat_map(|it| &it.new_exports);
    let exported: HashSet<_> =
        exports.filter(|it| !it.signature.starts_with("pub mod ")).map(import_path).collect();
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
        if change == "changed" || !exported.contains(&import_path(old)) {
            found.push((old, describe(change, old, new)));
        }
    }
    let exports = files
        .iter()
        .filter(|it| !has_new_wildcard(it))
        .flat_map(removed_exports)
        .filter(|it| it.name != WILDCARD);
    found.extend(exports.map(|old| (old, describe("removed", old, None))));
    found
        .sort_by_key(|(old, it)| (old.is_internal(), it.change != "removed", it.change == "moved"));
    found
}

/// Checks whether a change of wildcard exports hides which names a file still exports.
pub(super) fn has_unknown_exports(file: &ChangedFile) -> bool {
    let has_new = has_new_wildcard(file);
    !super::changed_file::is_test(file.path())
        && removed_exports(file).any(|it| has_new || it.name == WILDCARD)
}

fn has_new_wildcard(file: &ChangedFile) -> bool {
    let old: HashSet<_> = file.old_exports.iter().map(Declared::comparable).collect();
    file.new_exports.iter().any(|it| it.name == WILDCARD && !old.contains(&it.comparable()))
}

/// Identifies a name as its importers see it. A wildcard is identified by its statement.
fn import_path(it: &Declared) -> (&str, String) {
    (module(it), if it.name == WILDCARD { it.comparable() } else { it.full_name() })
}

fn removed_exports(file: &ChangedFile) -> impl Iterator<Item = &Declared> {
    // A definition can replace a re-export. In JavaScript, it needs its own `export` to do so.
    let defined = file.new.iter().filter(|it| {
        it.container.is_none()
            && (it.language == "Python"
                || ["pub ", "export "].iter().any(|start| it.signature.starts_with(start)))
    });
    let names: HashSet<_> = file.new_exports.iter().chain(defined).map(import_path).collect();
    file.old_exports.iter().filter(move |it| is_public(it) && !names.contains(&import_path(it)))
}

/// Checks whether a change adds anything to the report, once its callers are known.
pub(super) fn is_worth_listing(
    old: &Declared,
    change: &InterfaceChange,
    listed: &[InterfaceChange],
) -> bool {
    // A re-export is usually removed together with its definition.
    let covers = |it: &InterfaceChange| {
        (&it.name, &it.change) == (&change.name, &change.change)
            && change
                .callers
                .iter()
                .all(|a| it.callers.iter().any(|b| (&a.repo, &a.path) == (&b.repo, &b.path)))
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
        new_signature: new.map(|it| masked(&it.signature)).unwrap_or_default(),
        ..Default::default()
    }
}

/// Returns the unit within which a definition can move without affecting its callers.
fn module(it: &Declared) -> &str {
    match it.language {
        "Go" | "Java" | "Kotlin" | "Scala" => {
            it.path.rsplit_once('/').map_or("", |(folder, _)| folder)
        }
        "C" | "C++" | "C#" | "Swift" => "",
        "Python" | "Rust" | "JavaScript" | "TypeScript" | "TSX" if !it.path.ends_with(".pyi") => {
            let stem = it.path.rsplit_once('.').map_or(&*it.path, |(stem, _)| stem);
            ["/__init__", "/mod", "/index"]
                .iter()
                .find_map(|end| stem.strip_suffix(end))
                .unwrap_or(stem)
        }
        _ => &it.path,
    }
}
