//! Searches a byte string for one pattern.

#[cfg(target_arch = "x86_64")]
use super::{bit_streams::BitStreams, inner_literal::has_selective_literal};
use super::{
    inner_literal::inner_literal,
    interruptible_regex::{InterruptibleCache, InterruptibleRegex},
    required_bytes::RequiredBytes,
};
use crate::{
    EngineError, Result,
    scan::{
        literal::LiteralFinder,
        stop_poller::{StopPoller, WORK_PER_CHECK},
    },
};
use ax_query::{Matcher, Pattern, PatternSyntax};
use memchr::memmem;
use regex_automata::{
    Input,
    meta::{Cache, Regex},
    nfa::thompson::WhichCaptures,
};
use regex_syntax::hir::{Class, Hir, HirKind};
use std::sync::OnceLock;

/// Size limit for one compiled regex, in bytes. This backs up the limit on its estimated states.
const NFA_BYTES: usize = 8 << 20;
/// Lazy DFA cache budget per thread, in bytes, split equally between the regexes of a query.
const LAZY_BYTES: usize = 64 << 20;
/// Upper and lower bounds on the cache size for one regex.
const MAX_LAZY_BYTES: usize = 8 << 20;
const MIN_LAZY_BYTES: usize = 64 << 10;
/// Approximate size of a block in bytes.
const BLOCK_BYTES: u64 = 8 << 10;
/// Maximum number of blocks to search at once.
const MAX_BLOCKS: u64 = 64;

/// A compiled pattern. Literals are found with SIMD. Everything else uses a byte-oriented regex,
/// because the text may not be valid UTF-8.
#[derive(Debug)]
pub(super) enum Finder {
    /// An arbitrary byte string, matched exactly.
    Bytes(Box<memmem::Finder<'static>>),
    /// A short ASCII literal, which is the common case.
    Ascii(Box<LiteralFinder>),
    Regex(Box<RegexFinder>),
}

/// A regular expression.
#[derive(Debug)]
pub(super) struct RegexFinder {
    regex: Regex,
    hir: Hir,
    /// Maximum number of simultaneous NFA threads, which bounds the work per byte.
    weight: u64,
    lazy_bytes: usize,
    required: Option<RequiredBytes>,
    inner_literal: Option<LiteralFinder>,
    #[cfg(target_arch = "x86_64")]
    bit_streams: Option<BitStreams>,
    /// Used for texts that are too long to search without checking the deadline.
    interruptible: OnceLock<Option<InterruptibleRegex>>,
}

/// Per-thread search state for one pattern, created on first use.
#[derive(Default)]
pub(crate) struct FinderCache {
    regex: Option<Cache>,
    interruptible: Option<Box<InterruptibleCache>>,
}

impl Finder {
    /// Returns the name of the search method for the explain output.
    pub(super) fn method(&self) -> &'static str {
        match self {
            Self::Ascii(literal) if literal.ignores_case() => "literal in either case",
            Self::Ascii(_) | Self::Bytes(_) => "literal",
            Self::Regex(_) => "regular expression",
        }
    }

    /// Returns the literal that every match equals, apart from its case.
    pub(super) fn as_literal(&self) -> Option<&[u8]> {
        match self {
            Self::Ascii(literal) => Some(literal.needle()),
            Self::Bytes(finder) => Some(finder.needle()),
            Self::Regex(_) => None,
        }
    }

    /// Compiles one of the `num` patterns of a query.
    pub(super) fn new(pattern: &Pattern, num: usize) -> Result<Self> {
        // A regex can turn case sensitivity on or off for parts of itself.
        let as_typed = pattern.case_sensitive() || pattern.syntax() == PatternSyntax::Literal;
        let literal = pattern.literal().filter(|literal| !literal.is_empty() && as_typed);
        if let HirKind::Literal(literal) = pattern.hir().kind() {
            return Ok(Self::literal(&literal.0)); // no case variants to match
        }
        if let Some(literal) = literal.filter(|_| pattern.case_sensitive()) {
            return Ok(Self::literal(literal));
        }
        if let Some(folded) = literal.and_then(LiteralFinder::in_either_case) {
            return Ok(Self::Ascii(Box::new(folded)));
        }
        Ok(Self::Regex(Box::new(RegexFinder::new(pattern.hir(), num)?)))
    }

    fn literal(literal: &[u8]) -> Self {
        match LiteralFinder::as_written(literal) {
            Some(finder) => Self::Ascii(Box::new(finder)),
            None => Self::Bytes(Box::new(memmem::Finder::new(literal).into_owned())),
        }
    }

    /// Compiles the pattern of a name filter, such as `file:`.
    pub(super) fn from_matcher(matcher: &Matcher, num: usize) -> Result<Self> {
        let regex = matcher.compile().map_err(|error| EngineError::refused(&error))?.clone();
        Ok(Self::Regex(Box::new(RegexFinder::of(regex, matcher.hir(), num))))
    }

    /// Returns how many blocks can be searched at once while still checking the deadline in time.
    pub(super) fn blocks_at_once(&self) -> u32 {
        let weight = match self {
            Self::Bytes(_) | Self::Ascii(_) => 1,
            Self::Regex(expression) => expression.weight,
        };
        (WORK_PER_CHECK / BLOCK_BYTES / weight).clamp(1, MAX_BLOCKS) as u32
    }

    /// Returns a prefilter for the lines that a regex can match, if it is faster than the regex.
    pub(super) fn inner_literal(&self) -> Option<&LiteralFinder> {
        match self {
            Self::Bytes(_) | Self::Ascii(_) => None,
            Self::Regex(expression) => expression.inner_literal.as_ref(),
        }
    }

    /// Returns the bit stream matcher, which finds matching lines without running the DFA.
    #[cfg(target_arch = "x86_64")]
    pub(super) fn bit_streams(&self) -> Option<&BitStreams> {
        match self {
            Self::Bytes(_) | Self::Ascii(_) => None,
            Self::Regex(expression) => expression.bit_streams.as_ref(),
        }
    }

    /// Checks whether every match must contain a non-ASCII byte.
    pub(super) fn needs_non_ascii(&self) -> bool {
        match self {
            Self::Ascii(_) => false,
            Self::Bytes(finder) => !finder.needle().is_ascii(),
            Self::Regex(it) => it.required.as_ref().is_some_and(RequiredBytes::is_outside_ascii),
        }
    }

    /// Returns false if a quick check rules out a match within `text`.
    pub(super) fn may_be_in(&self, text: &[u8]) -> bool {
        match self {
            Self::Bytes(_) | Self::Ascii(_) => true,
            Self::Regex(expression) => {
                expression.required.as_ref().is_none_or(|required| required.is_in(text))
            }
        }
    }

    /// Finds the first line that matches a single-line pattern, and returns the end of some match
    /// on it. Does not look for the start of the match or for its longest extent.
    pub(super) fn find_on_line(
        &self,
        caches: &mut FinderCache,
        text: &[u8],
        start: usize,
        end: usize,
        poller: &StopPoller<'_>,
    ) -> Option<usize> {
        match self {
            Self::Bytes(_) | Self::Ascii(_) => {
                self.find(caches, text, start, end, poller).map(|(_, to)| to)
            }
            Self::Regex(expression) => expression.find_on_line(caches, text, start, end, poller),
        }
    }

    /// Finds the first non-empty match in `name`. A pattern like `x*` matches the empty string
    /// everywhere, and should not select every path.
    pub(super) fn find_some(
        &self,
        caches: &mut FinderCache,
        name: &[u8],
        poller: &StopPoller<'_>,
    ) -> Option<(usize, usize)> {
        let mut at = 0;
        while at <= name.len() {
            let (start, end) = self.find(caches, name, at, name.len(), poller)?;
            if start < end {
                return Some((start, end));
            }
            at = end + 1;
        }
        None
    }

    /// Finds the first match within `[start, end)` of `text`. Anchors and word boundaries take the
    /// surrounding text into account. Also returns `None` if `poller` stops the search.
    pub(super) fn find(
        &self,
        caches: &mut FinderCache,
        text: &[u8],
        start: usize,
        end: usize,
        poller: &StopPoller<'_>,
    ) -> Option<(usize, usize)> {
        match self {
            Self::Bytes(finder) => {
                let at = start + finder.find(&text[start..end])?;
                Some((at, at + finder.needle().len()))
            }
            Self::Ascii(literal) => {
                let (from, to) = literal.find(&text[start..end], poller)?;
                Some((start + from, start + to))
            }
            Self::Regex(expression) => expression.find(caches, text, start, end, poller),
        }
    }
}

impl RegexFinder {
    fn new(hir: &Hir, num: usize) -> Result<Self> {
        let config = Regex::config()
            .utf8_empty(false)
            .which_captures(WhichCaptures::Implicit)
            .nfa_size_limit(Some(NFA_BYTES))
            .hybrid_cache_capacity(lazy_dfa_bytes(num));
        let regex = Regex::builder().configure(config).build_from_hir(hir);
        Ok(Self::of(regex.map_err(|error| EngineError::refused(&error))?, hir, num))
    }

    fn of(regex: Regex, hir: &Hir, num: usize) -> Self {
        let weight = num_threads(hir).max(1);
        let (hir, lazy_bytes) = (hir.clone(), lazy_dfa_bytes(num));
        let required = RequiredBytes::of(&hir);
        let inner_literal = inner_literal(&hir).and_then(|it| LiteralFinder::in_either_case(&it));
        Self {
            #[cfg(target_arch = "x86_64")]
            bit_streams: Some(&hir)
                .filter(|it| !has_selective_literal(it))
                .and_then(BitStreams::of),
            regex,
            hir,
            weight,
            lazy_bytes,
            required,
            inner_literal,
            interruptible: OnceLock::new(),
        }
    }

    fn find(
        &self,
        caches: &mut FinderCache,
        text: &[u8],
        start: usize,
        end: usize,
        poller: &StopPoller<'_>,
    ) -> Option<(usize, usize)> {
        let work = self.weight.saturating_mul((end - start) as u64);
        let interruptible = || InterruptibleRegex::new(&self.hir, self.weight, self.lazy_bytes);
        if work > WORK_PER_CHECK
            && let Some(interruptible) = self.interruptible.get_or_init(interruptible)
        {
            let caches =
                caches.interruptible.get_or_insert_with(|| Box::new(interruptible.create_cache()));
            return interruptible.find(caches, text, start..end, poller);
        }
        let cache = self.regex_cache(caches, work, poller)?;
        let found = self.regex.search_with(cache, &Input::new(text).span(start..end))?;
        Some((found.start(), found.end()))
    }

    /// Charges `work` to `poller` and returns the regex cache, or `None` if the search has to stop.
    fn regex_cache<'m>(
        &self,
        caches: &'m mut FinderCache,
        work: u64,
        poller: &StopPoller<'_>,
    ) -> Option<&'m mut Cache> {
        poller
            .may_continue(work)
            .then(|| caches.regex.get_or_insert_with(|| self.regex.create_cache()))
    }

    fn find_on_line(
        &self,
        caches: &mut FinderCache,
        text: &[u8],
        start: usize,
        end: usize,
        poller: &StopPoller<'_>,
    ) -> Option<usize> {
        let work = self.weight.saturating_mul((end - start) as u64);
        if work > WORK_PER_CHECK {
            return self.find(caches, text, start, end, poller).map(|(_, to)| to);
        }
        let cache = self.regex_cache(caches, work, poller)?;
        let input = Input::new(text).span(start..end).earliest(true);
        Some(self.regex.search_half_with(cache, &input)?.offset())
    }
}

fn lazy_dfa_bytes(num: usize) -> usize {
    (LAZY_BYTES / num.max(1)).clamp(MIN_LAZY_BYTES, MAX_LAZY_BYTES)
}

/// Returns the maximum number of simultaneous NFA threads for a regex. A character class is counted
/// as the byte length of one character.
fn num_threads(hir: &Hir) -> u64 {
    match hir.kind() {
        HirKind::Empty | HirKind::Look(_) => 1,
        HirKind::Literal(literal) => literal.0.len() as u64,
        HirKind::Class(Class::Unicode(class)) if !class.is_ascii() => 4,
        HirKind::Class(_) => 1,
        HirKind::Capture(capture) => num_threads(&capture.sub),
        HirKind::Repetition(repetition) => {
            let copies = repetition.max.unwrap_or(repetition.min).max(1);
            num_threads(&repetition.sub).saturating_add(1).saturating_mul(copies.into())
        }
        HirKind::Concat(subs) | HirKind::Alternation(subs) => {
            subs.iter().map(num_threads).fold(0, u64::saturating_add)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_query::{Atom, Expr, Limits};
    use proptest::{collection::vec, prelude::*};

    fn expression(regex: &str) -> RegexFinder {
        let query = ax_query::parse(&format!("content:/{regex}/"), &Limits::default()).unwrap();
        let Expr::Atom(Atom::Text { pattern, .. }) = query.expr else { panic!("{regex}") };
        RegexFinder::new(pattern.hir(), 1).unwrap()
    }

    /// Returns the first match found by the interruptible search.
    fn interruptibly(expression: &RegexFinder, text: &[u8], from: usize) -> Option<(usize, usize)> {
        let interruptible =
            InterruptibleRegex::new(&expression.hir, expression.weight, 1 << 10).unwrap();
        let mut caches = interruptible.create_cache();
        interruptible.find(&mut caches, text, from..text.len(), &StopPoller::new(&|| false))
    }

    fn at_once(expression: &RegexFinder, text: &[u8], from: usize) -> Option<(usize, usize)> {
        let found = expression.regex.search(&Input::new(text).range(from..))?;
        Some((found.start(), found.end()))
    }

    const PARTS: &[&str] = &[
        "a",
        "b",
        "é",
        "k",
        ".",
        "[^b]",
        r"\b",
        r"\B",
        "^",
        "$",
        r"\w",
        r"\s",
        "(?s:.)",
        r"\n",
        "a*",
        "b+?",
        "(?:ab|a)",
        "(?:|b)",
        "a{2,3}",
        r"\b{start}",
        r"(?-u:\b)",
        "foo",
        "é?",
        r"\w+",
        "(?-u:[^a])",
    ];

    const PIECES: &[&[u8]] = &[b"a", b"b", b"k", "é".as_bytes(), b"\xff", b"\n", b" ", b"foo"];

    proptest! {
        #![proptest_config(ProptestConfig { cases: 3_000, failure_persistence: None, ..Default::default() })]

        #[test]
        fn an_interruptible_search_finds_the_same(
            parts in vec(prop::sample::select(PARTS), 1..6),
            text in vec(prop::sample::select(PIECES), 0..24),
            from: prop::sample::Index,
        ) {
            let (expression, text) = (expression(&parts.concat()), text.concat());
            let from = from.index(text.len() + 1);
            prop_assert_eq!(interruptibly(&expression, &text, from), at_once(&expression, &text, from), "{:?} {:?}", parts, text);
        }
    }

    #[test]
    fn heavy_searches_poll_often_and_stop() {
        let mut line: Vec<u8> = Vec::new();
        let mut random = 7u32;
        while line.len() < 1 << 20 {
            random = random.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            line.push(b"ab cdef_="[(random >> 24) as usize % 9]);
            if line.len().is_multiple_of(64) {
                line.extend("é".as_bytes()); // exercises Unicode word boundaries
            }
        }
        for regex in ["[ab].{300}Z", r"\b[ab].{200}\bZ"] {
            let expression = expression(regex);
            let looks = std::cell::Cell::new(0);
            let stop = || {
                looks.set(looks.get() + 1);
                looks.get() == 5
            };
            let (mut caches, poller) = (FinderCache::default(), StopPoller::new(&stop));
            assert_eq!(
                expression.find(&mut caches, &line, 0, line.len(), &poller),
                None,
                "{regex}"
            );
            assert_eq!(looks.get(), 5, "{regex}");
        }
    }

    #[test]
    fn weights_are_the_most_threads_at_once() {
        let weight = |regex: &str| expression(regex).weight;
        assert_eq!(weight("foo.*bar"), 3 + 5 + 3);
        assert_eq!(weight("(?-u)[a-z]{100}"), 200);
        assert!(weight(r"\bfn\s+\w+_config\b") < 40);
        assert!(weight("(a?){1000}a{1000}") > 2_000);
    }
}
