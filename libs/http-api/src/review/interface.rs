//! Finds the definitions that a change removes, moves or gives a new signature.

use super::{changed_file::ChangedFile, definitions::Declared, secrets::masked};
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
        let shown = new.unwrap_or(old);
        found.push((
            old,
            InterfaceChange {
                name: old.full_name(),
                change: change.to_owned(),
                path: shown.path.clone(),
                line: (*shown.lines.start()).into(),
                old_signature: masked(&old.signature),
                new_signature: new.map(|it| masked(&it.signature)).unwrap_or_default(),
                callers: Vec::new(),
            },
        ));
    }
    found.sort_by_key(|(_, it)| (it.change != "removed", it.change == "moved"));
    found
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
