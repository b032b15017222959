//! Finds types in the languages that have no rules of their own.

use crate::{
    eval::{Meaning, Query},
    model::Kind,
    session::{Session, named},
};

impl Session<'_> {
    /// Looks up a type or a module that the repository defines in only one file. Its members then
    /// resolve by their container.
    pub(super) fn other_global(&self, query: Query<'_>) -> Meaning {
        let from = query.from;
        let mut found = self.candidates(query.name, Some(&from.id.repo), &from.id, from);
        found.retain(|found| !matches!(&*found.kind, "function" | "method" | "field" | "variable"));
        let is_unique = found.iter().all(|other| other.file == found[0].file);
        let file = self
            .files_with(found)
            .next()
            .filter(|_| is_unique && query.name.starts_with(char::is_uppercase));
        let types = file.iter().flat_map(|file| named(file, query.name));
        Meaning::symbols(types.filter(|found| found.kind.is_type() || found.kind == Kind::Module))
    }
}
