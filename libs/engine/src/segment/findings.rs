//! Analyser findings for a segment's documents. The section holds an `ax.manifest.v1.Findings`, and
//! is omitted if there are none. Identical findings are deduplicated, so a tag that applies to a
//! whole directory is stored and matched only once.

use crate::{
    Analysers, EngineError, Result, Segment,
    layout::{
        format::section,
        sections::{SectionWriter, Sections},
    },
};
use ax_proto::manifest::{self as wire, Finding, FindingSet};
use ax_query::LabelFilter;
use prost::Message;
use rustc_hash::FxHashMap;

/// Collects findings in document order.
#[derive(Debug, Default)]
pub(crate) struct FindingsBuilder {
    all: wire::Findings,
    places: FxHashMap<Vec<u8>, u32>,
}

impl FindingsBuilder {
    /// Appends the findings of the next document.
    pub(crate) fn push(&mut self, mut findings: Vec<Finding>) {
        findings.sort_by(|a, b| a.analyser.cmp(&b.analyser));
        let (set, sets) = (FindingSet { findings }, &mut self.all.sets);
        let place = self.places.entry(set.encode_to_vec()).or_insert_with(|| {
            sets.push(set);
            sets.len() as u32 - 1
        });
        self.all.of_docs.push(*place);
    }

    pub(crate) fn write(self, out: &mut SectionWriter) -> Result<()> {
        if self.all.sets.iter().all(|set| set.findings.is_empty()) {
            return Ok(());
        }
        out.section(section::FINDINGS, &self.all.encode_to_vec())
    }
}

/// The findings of an open segment.
#[derive(Debug, Default)]
pub(crate) struct Findings(wire::Findings);

impl Findings {
    pub(crate) fn open(sections: &Sections, num_docs: u32) -> Result<Self> {
        if !sections.has(section::FINDINGS) {
            return Ok(Self::default());
        }
        let bytes = sections.get(section::FINDINGS)?;
        let corrupt = |what: String| EngineError::corrupt(section::FINDINGS, what);
        let all = wire::Findings::decode(&*bytes).map_err(|error| corrupt(error.to_string()))?;
        let is_known = |place: &u32| (*place as usize) < all.sets.len();
        if all.of_docs.len() != num_docs as usize || !all.of_docs.iter().all(is_known) {
            return Err(corrupt("findings do not match the document table".to_owned()));
        }
        Ok(Self(all))
    }

    pub(crate) fn of(&self, doc: u32) -> &[Finding] {
        self.0.of_docs.get(doc as usize).map_or(&[], |set| &self.0.sets[*set as usize].findings)
    }

    /// Returns a document's distinct labels, sorted.
    pub(crate) fn labels(&self, doc: u32) -> Vec<&str> {
        let labels = self.of(doc).iter().flat_map(|it| &it.labels);
        let mut labels: Vec<&str> = labels.map(String::as_str).collect();
        labels.sort_unstable();
        labels.dedup();
        labels
    }

    /// Returns a predicate that checks whether a document has a label matching `filter`. Each set
    /// of findings is evaluated lazily, at most once.
    pub(crate) fn matching<'a>(&'a self, filter: &'a LabelFilter) -> impl FnMut(u32) -> bool + 'a {
        let mut known = vec![None; self.0.sets.len()];
        move |doc| {
            let set = self.0.of_docs.get(doc as usize);
            set.is_some_and(|set| {
                *known[*set as usize].get_or_insert_with(|| self.has(doc, filter))
            })
        }
    }

    pub(crate) fn has(&self, doc: u32, filter: &LabelFilter) -> bool {
        self.of(doc).iter().flat_map(|it| &it.labels).any(|label| filter.holds(label))
    }

    /// Checks whether an analyser marked the identifier at byte `start` as a reference.
    pub(crate) fn is_reference(&self, doc: u32, start: u32) -> bool {
        self.of(doc).iter().any(|it| it.references.binary_search(&start).is_ok())
    }

    /// Returns the start offsets of the definitions added by analysers, in ascending order.
    pub(crate) fn defined(&self, doc: u32) -> Vec<u32> {
        let definitions = self.of(doc).iter().flat_map(|it| &it.definitions);
        let mut starts: Vec<u32> = definitions.map(|it| it.start).collect();
        starts.sort_unstable();
        starts
    }
}

impl Segment {
    /// Checks whether every document has findings from exactly the analysers that apply to it.
    pub fn is_analysed_by(&self, analysers: &Analysers) -> bool {
        (0..self.docs.num()).all(|doc| {
            let path = String::from_utf8_lossy(self.keys.path(self.docs.key(doc)));
            let findings = self.findings.of(doc);
            analysers.have_seen(&path, findings)
                && analysers.ids_for(&path).count() == findings.len()
        })
    }
}
