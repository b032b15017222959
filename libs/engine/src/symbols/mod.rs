//! A segment's symbol table: the distinct names in sorted order, each with the locations of its
//! definitions.
//!
//! Names are stored in runs of 32, which are the units of the `symbol` trigram index. Each run is
//! front-coded: a name is stored as the length of the prefix it shares with the previous name,
//! followed by the remaining bytes. For example, `spin_lock_irq` after `spin_lock` is stored as 9
//! and `_irq`. Large code bases have millions of long names that differ only at the end.
//!
//! ```text
//! symbols/units  := (text_start:u32 places_start:u32)* sentinel     one per run of 32 names
//! symbols/text   := name*
//! name           := shared:leb len:leb rest:[len] places_len:leb    shared is 0 at a run's start
//! symbols/places := place*                                          sorted by name, doc, start
//! place          := doc:leb start:leb container:leb kind:leb        doc is a delta from the name's
//!                                                                   previous location
//! ```
//!
//! `start` is a byte offset in the document's text. `container` is 0 for none, or 1 + the sorted
//! index of a name. Names never contain a line feed.

mod qualifiers;
mod reader;
mod run;
mod sieve;
mod writer;

pub(crate) use qualifiers::QualifierChecker;
pub(crate) use reader::{StoredName, Symbols};
pub(crate) use run::NameRun;
pub(crate) use writer::SymbolsBuilder;

/// The field name of the symbol trigram index.
const FIELD: &str = "symbol";
/// Longer names are dropped, because they only result from parse errors.
const MAX_NAME_BYTES: usize = 512;
/// Names up to this length are assembled in registers, by blending the previous name with the
/// stored bytes around the suffix. A variable-length copy would need a function call, and copying
/// from the output would stall until the previous name had been written.
const SHORT: usize = 64;
const UNIT_BYTES: usize = 8;

/// A definition to be stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NewSymbol {
    /// The name as it appears in the text.
    pub(crate) name: Vec<u8>,
    /// The byte offset of the name in the document's text.
    pub(crate) start: u32,
    /// The index of the symbol kind in the string table.
    pub(crate) kind: u32,
    /// The name of the enclosing definition.
    pub(crate) container: Option<Vec<u8>>,
}

/// A definition paired with the name of its kind.
pub(crate) type SymbolWithKind = (NewSymbol, String);

/// The location of a symbol definition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct DefinitionLocation {
    /// The document number.
    pub(crate) doc: u32,
    /// The byte offset of the name in the document's text.
    pub(crate) start: u32,
    /// The sorted index of the enclosing definition's name.
    pub(crate) container: Option<u32>,
    /// The index of the symbol kind in the string table.
    pub(crate) kind: u32,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::layout::{
        format::FORMAT,
        on_demand::LazyBytes,
        sections::{SectionWriter, Sections},
    };
    use ax_proto::manifest::SegmentFooter;
    use proptest::{collection::vec, prelude::*};

    pub(super) fn written(symbols: &[(u32, NewSymbol)]) -> Symbols {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("s");
        let mut out = SectionWriter::new(std::fs::File::create(&path).unwrap(), &path);
        let mut builder = SymbolsBuilder::default();
        symbols.iter().for_each(|(doc, symbol)| builder.add(*doc, symbol.clone()));
        builder.write(&mut out, folder.path()).unwrap();
        let footer = SegmentFooter { format: FORMAT, num_docs: 9, ..Default::default() };
        out.finish(footer).unwrap();
        Symbols::open(&Sections::open(crate::util::mmap::map_file(&path).unwrap()).unwrap())
            .unwrap()
    }

    fn symbol() -> impl Strategy<Value = (u32, NewSymbol)> {
        let name = "[a-b]{1,9}|é{1,3}a?|a{58,68}[a-b]{0,6}";
        (0u32..9, name, 0u32..1_000, 0u32..3, proptest::option::of(name)).prop_map(
            |(doc, name, start, kind, container)| {
                let container = container.map(String::into_bytes);
                (doc, NewSymbol { name: name.into_bytes(), start, kind, container })
            },
        )
    }

    proptest! {
        #[test]
        fn definitions_survive(mut symbols in vec(symbol(), 0..200)) {
            let read = written(&symbols);
            let mut found = Vec::new();
            for (name, place) in read.by_doc().unwrap() {
                let name_of = |name| read.name(name).unwrap();
                let container = place.container.map(name_of);
                let DefinitionLocation { doc, start, kind, .. } = place;
                found.push((doc, NewSymbol { name: name_of(name), start, kind, container }));
            }
            let order = |(doc, s): &(u32, NewSymbol)| {
                (*doc, s.start, s.name.clone(), s.kind, s.container.clone())
            };
            for (_, symbol) in &symbols {
                let (number, places) = read.find(&symbol.name).unwrap().unwrap();
                prop_assert_eq!(&read.name(number).unwrap(), &symbol.name);
                let same = symbols.iter().filter(|(_, other)| other.name == symbol.name).count();
                prop_assert_eq!(places.len(), same);
            }
            let mut run = NameRun::default();
            for unit in 0..read.num_units() {
                run.read(&read, unit).unwrap();
                let stored = read.run(unit).unwrap();
                let (mut names, mut index) = (stored.names(), 0);
                while let Some(name) = names.next_name().unwrap() {
                    let same = run.named(index);
                    prop_assert_eq!((same.number, same.name), (name.number, name.name));
                    let mut places = (Vec::new(), Vec::new());
                    name.each_place(|place| places.0.push(place)).unwrap();
                    same.each_place(|place| places.1.push(place)).unwrap();
                    prop_assert_eq!(places.0, places.1);
                    index += 1;
                }
                prop_assert!(run.with(None).eq(0..index));
            }
            for absent in ["", "a-", "c", "A"] {
                prop_assert!(read.find(absent.as_bytes()).unwrap().is_none());
            }
            symbols.sort_by_key(order);
            found.sort_by_key(order);
            prop_assert_eq!(found, symbols);
        }

        #[test]
        fn damaged_names_are_no_panic(
            symbols in vec(symbol(), 40..120), changes in vec(any::<(prop::sample::Index, u8)>(), 1..4),
        ) {
            let mut read = written(&symbols);
            let mut text = read.text.pin(0..read.text.len()).unwrap().to_vec();
            changes.iter().for_each(|(at, byte)| *at.get_mut(&mut text) = *byte);
            read.text = LazyBytes::new(tantivy::directory::OwnedBytes::new(text), 0, None);
            for run in 0..read.num_units() {
                let _ = read.sieve(&[run], &["ab"], |_, named| named.each_place(|_| {}).map(|()| true));
            }
        }
    }

    #[test]
    fn names_that_cannot_be_stored_are_left_out() {
        let symbol = |name: Vec<u8>| (0, NewSymbol { name, start: 0, kind: 0, container: None });
        let names = [b"a\nb".to_vec(), Vec::new(), b"x".repeat(MAX_NAME_BYTES + 1)];
        assert_eq!(written(&names.map(symbol)).by_doc().unwrap(), []);
    }
}
