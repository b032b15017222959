//! Lists every symbol definition in a snapshot, for tools that sample them.

use crate::{Result, Snapshot, segment::docs::flag};

/// A definition in a live document.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DefinedName<'a> {
    /// The symbol name; empty if it is not valid UTF-8.
    pub name: &'a str,
    /// The symbol kind, such as `function`.
    pub kind: &'a str,
    /// The index of its document in [`Snapshot::documents`].
    pub document: usize,
    /// Whether the document is a test file.
    pub is_test: bool,
}

impl Snapshot {
    /// Calls `found` for every definition, in no particular order. Scans the whole symbol table.
    pub fn each_definition(&self, mut found: impl FnMut(DefinedName<'_>)) -> Result<()> {
        let mut first = 0;
        for part in &self.parts {
            let docs = &part.segment.docs;
            let mut places = vec![None; docs.num() as usize];
            let live = (first..).zip(part.live.iter());
            live.for_each(|(place, doc)| places[doc as usize] = Some(place));
            first += part.live.count() as usize;
            let symbols = &part.segment.symbols;
            for unit in 0..symbols.num_units() {
                let run = symbols.run(unit)?;
                let mut unit = run.names();
                while let Some(named) = unit.next_name()? {
                    let name = std::str::from_utf8(named.name).unwrap_or_default();
                    named.each_place(|place| {
                        let Some(document) = places[place.doc as usize] else { return };
                        let kind = docs.strings.symbol_kinds.get(place.kind as usize);
                        let is_test = docs.prior_facts(place.doc).0 & flag::TEST != 0;
                        let kind = kind.map_or("", String::as_str);
                        found(DefinedName { name, kind, document, is_test });
                    })?;
                }
            }
        }
        Ok(())
    }
}
