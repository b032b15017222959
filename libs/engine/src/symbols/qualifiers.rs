//! Checks the qualifiers of a name such as `a::b::c` against a definition's containers.
//!
//! The index stores only the name of a definition's direct container. Qualifiers are matched from
//! right to left, first against that container and its own containers in the same file. Many
//! languages name their outermost scopes elsewhere, so any remaining qualifiers must name the file's
//! namespace, or the file, its directories and its repository.

use super::DefinitionLocation;
use crate::{Result, Segment};
use ax_query::QualifiedName;
use ax_syntax::{Kind, has_file_namespaces};
use rustc_hash::FxHashMap;
use std::collections::hash_map::Entry;

/// Checks definitions against one qualified name, on one thread.
pub(crate) struct QualifierChecker {
    name: QualifiedName,
    /// The definitions of each container that was looked up, by segment address and name. Names such
    /// as `tests` have too many definitions to read them for every member.
    known: FxHashMap<(usize, String), Vec<DefinitionLocation>>,
}

impl QualifierChecker {
    pub(crate) fn new(name: QualifiedName) -> Self {
        Self { name, known: FxHashMap::default() }
    }

    /// Checks a definition whose name matches [`QualifiedName::candidates`].
    pub(crate) fn matches(
        &mut self,
        segment: &Segment,
        name: &[u8],
        place: &DefinitionLocation,
    ) -> Result<bool> {
        if self.name.is_in_name(name) {
            return Ok(true);
        }
        let (mut num_left, mut member) = (self.name.qualifiers().len(), *place);
        while let Some(number) = member.container {
            let container = String::from_utf8_lossy(&segment.symbols.name(number)?).into_owned();
            let container = container.split('<').next().unwrap_or_default().trim_end();
            for part in QualifiedName::parts(container).collect::<Vec<_>>().into_iter().rev() {
                num_left -= 1;
                let is_same = self.name.is_same(&self.name.qualifiers()[num_left], part);
                if !is_same || num_left == 0 {
                    return Ok(is_same);
                }
            }
            // A constructor has its type's name, and the same container as the other members.
            let is_outer = |it: &&DefinitionLocation| it.container != Some(number);
            let all = self.definitions(segment, container, place.doc)?;
            let (before, after) =
                all.split_at(all.partition_point(|symbol| symbol.start < member.start));
            let Some(outer) = before.iter().rev().chain(after).find(is_outer) else { break };
            member = *outer;
        }
        self.is_in_file_scope(segment, place, num_left)
    }

    /// Checks whether the first `num` qualifiers name namespaces of the file or parts of its path.
    fn is_in_file_scope(
        &mut self,
        segment: &Segment,
        place: &DefinitionLocation,
        num: usize,
    ) -> Result<bool> {
        for separator in QualifiedName::SEPARATORS.into_iter().filter(|_| num > 1) {
            let whole = self.name.qualifiers()[..num].join(separator);
            if self.is_in_namespace(segment, place, &whole)? {
                return Ok(true);
            }
        }
        let docs = &segment.docs;
        let repo = docs.strings.repos.get(docs.repo(place.doc) as usize).map_or("", String::as_str);
        let path = String::from_utf8_lossy(segment.keys.path(docs.key(place.doc)));
        let (folders, file) = path.rsplit_once('/').unwrap_or(("", &*path));
        let mut parts = repo.split('/').chain(folders.split('/')).chain(file.split('.').next());
        for at in 0..num {
            let qualifier = self.name.qualifiers()[at].clone();
            // Rust writes the crate in the directory `my-crate` as `my_crate`.
            let is_found = self.is_in_namespace(segment, place, &qualifier)?
                || parts.any(|part| self.name.is_same(&qualifier, &part.replace('-', "_")));
            if !is_found {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Checks whether the file declares a namespace called `name` that applies at `place`.
    fn is_in_namespace(
        &mut self,
        segment: &Segment,
        place: &DefinitionLocation,
        name: &str,
    ) -> Result<bool> {
        let strings = &segment.docs.strings;
        let is_module = |it: &&DefinitionLocation| {
            let kind = strings.symbol_kinds.get(it.kind as usize);
            it.start < place.start && kind.is_some_and(|kind| kind == Kind::Module.as_str())
        };
        let Some(module) = self.definitions(segment, name, place.doc)?.iter().rfind(is_module)
        else {
            return Ok(false);
        };
        if has_file_namespaces(strings.language(segment.docs.language(place.doc))) {
            return Ok(true);
        }
        let end = segment.marks.of(place.doc)?.and_then(|marks| marks.definition_end(module.start));
        Ok(end.is_some_and(|end| end > place.start))
    }

    /// Returns the definitions of exactly `name` in a document, in the order of the text.
    fn definitions(
        &mut self,
        segment: &Segment,
        name: &str,
        doc: u32,
    ) -> Result<&[DefinitionLocation]> {
        let all = match self.known.entry((std::ptr::from_ref(segment).addr(), name.to_owned())) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(unknown) => {
                let found = segment.symbols.find(name.as_bytes())?;
                unknown.insert(found.map(|(_, places)| places).unwrap_or_default())
            }
        };
        let start = all.partition_point(|symbol| symbol.doc < doc);
        Ok(&all[start..all.partition_point(|symbol| symbol.doc <= doc).max(start)])
    }
}
