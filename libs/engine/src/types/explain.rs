//! Explains a search: the strategy for each pattern, the number of documents remaining after each
//! step, and the components of a file's score.

/// A description of how a search was executed.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Explanation {
    /// The patterns of the query, in order of first appearance.
    pub patterns: Vec<PlannedPattern>,
    /// The segments searched, oldest first. Omits those not reached before the deadline.
    pub segments: Vec<ExplainedSegment>,
}

/// The search strategy for one pattern.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedPattern {
    /// The pattern, in its canonical form.
    pub pattern: String,
    /// The method used to find matches in the text.
    pub method: &'static str,
    /// The trigrams that a block, run of symbol names or path must contain, such as
    /// `abc (bcd | cde def)`, or `all` if trigrams cannot narrow the search.
    pub grams: String,
    /// Whether a match may span lines, in which case whole documents are verified.
    pub over_lines: bool,
}

/// The steps that selected documents from one segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExplainedSegment {
    /// The segment ID.
    pub id: String,
    /// The number of documents visible to searches.
    pub live_docs: u64,
    /// The conditions, in the order in which they were checked.
    pub steps: Vec<Step>,
}

/// One condition, and the number of documents remaining after it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// The condition, in its canonical form.
    pub condition: String,
    /// The number of units (8 KiB blocks, runs of 32 symbol names, or paths) that contain the
    /// condition's rarest trigram; `None` if no trigrams are used.
    pub estimated_units: Option<u64>,
    /// The number of units that contain all the trigrams, and so must be verified.
    pub units: Option<u64>,
    /// The number of documents remaining after this step.
    pub docs: u64,
}

/// One component of a file's score.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Signal {
    /// The name of the ranking parameter that weights this component.
    pub name: &'static str,
    /// The contribution to the score; negative for a penalty.
    pub value: f32,
}
