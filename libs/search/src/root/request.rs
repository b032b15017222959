//! Validates a search request against the limits, and fills in defaults.

use super::{
    limits::{ClusterLimits, RequestLimits},
    merge::Bounds,
    owners::SharedLookup,
    search_plugins::SearchPlugins,
};
use crate::{peers::Batcher, root::sets::Unexpanded};
use ax_model::{Code, CodedError, Generation, ShardId, VersionToken};
use ax_proto::search::{LeafRequest, SearchOptions, SearchRequest};
use ax_query::{
    Atom, Count, Location, OutputOptions, Query, QuerySpan, RevisionFilter, Select, Sort,
    Suggestion,
};
use bytes::Bytes;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// Maximum length of a correlation id.
const MAX_REQUEST_ID_BYTES: usize = 128;

/// Number of candidate file versions to compare with a pasted URL. They are returned without lines.
const PLACE_CANDIDATES: u32 = 1000;

/// A validated search request with all defaults applied.
#[derive(Debug, Clone)]
pub(crate) struct ResolvedSearch {
    pub(crate) query: Arc<Query>,
    /// The text that `query` was parsed from.
    pub(crate) text: Arc<str>,
    /// The original of `query` and `text`, if their `set:` filters have been replaced.
    pub(crate) unexpanded: Option<Arc<Unexpanded>>,
    /// The user's original input.
    pub(crate) typed: String,
    /// Alternative interpretations of the input.
    pub(crate) others: Vec<Suggestion>,
    /// The file location that the input refers to, if any.
    pub(crate) place: Option<Location>,
    /// The options, with all fields set. `timeout_ms` covers the whole request.
    pub(crate) options: SearchOptions,
    /// The sort order of the files.
    pub(crate) sort: Sort,
    /// Whether the query searches for symbol definitions.
    pub(crate) asks_names: bool,
    /// Whether an embedding model reorders the best files.
    pub(crate) is_reranked: bool,
    /// The plugins that were active when the search started.
    pub(crate) plugins: SearchPlugins,
    /// The CODEOWNERS rules, or `None` if the query has no `owner:` filter.
    pub(crate) owners: Option<SharedLookup>,
    /// The branch filter, if it may name a commit, a tag or a date.
    pub(crate) revision: Option<Arc<RevisionFilter>>,
    /// Whether that filter must be looked up even if indexed branches match it.
    pub(crate) may_read_git: bool,
    /// Whether `scope` needs a leaf that knows `is_inverted`.
    pub(crate) has_inverted_scope: bool,
    /// An encoded `FileScope`, if only the files that a revision shares with the index are searched.
    pub(crate) scope: Option<Bytes>,
    /// Positions to wait for.
    pub(crate) wait_for: VersionToken,
    pub(crate) request_id: String,
    /// The current date in days since the Unix epoch. All shards use the same value, so their
    /// scores are comparable.
    pub(crate) today: u32,
    /// Combines the calls to each node. It is `None` if all files are returned, because a batch is
    /// read at once, and those replies should be read only as fast as the client takes them.
    pub(crate) batcher: Option<Batcher>,
    pub(crate) started: Instant,
    pub(crate) deadline: Instant,
}

impl ResolvedSearch {
    /// Performs all validation that does not need a shard. `query` is the parsed query of
    /// `request`.
    pub(crate) fn of(
        request: SearchRequest,
        query: Arc<Query>,
        limits: &ClusterLimits,
        now: Instant,
    ) -> Result<Self, CodedError> {
        let wanted = shaped(request.options.unwrap_or_default(), &query.shape, &limits.requests)?;
        let mut options = resolve_options(wanted, &limits.requests)?;
        // A date such as `2 hours ago` selects other commits each time.
        options.no_cache |= query
            .atoms()
            .iter()
            .any(|(atom, _)| matches!(atom, Atom::Commit(ax_query::CommitFilter::Time(_))));
        let deadline = now + Duration::from_millis(options.timeout_ms.into());
        Ok(Self {
            options,
            sort: if query.shape.history.is_some() { Sort::Recency } else { query.shape.sort },
            is_reranked: false,
            asks_names: query.shape.mode == Some(ax_query::Mode::Question)
                || query.atoms().iter().any(|(atom, _)| matches!(atom, Atom::Sym { .. })),
            plugins: SearchPlugins::default(),
            owners: if query.owners().is_empty() { None } else { Some(SharedLookup::default()) },
            revision: query.revision()?.map(Arc::new),
            scope: None,
            may_read_git: false,
            has_inverted_scope: false,
            query,
            text: request.query.into(),
            unexpanded: None,
            typed: String::new(),
            others: Vec::new(),
            place: None,
            wait_for: resolve_token(&request.wait_for, limits)?,
            request_id: request_id(request.request_id),
            today: today(),
            batcher: (!options.all || options.count_only).then(Batcher::default),
            started: now,
            deadline,
        })
    }

    /// Builds the leaf request for `shard`, without the query. Its timeout is slightly shorter than
    /// the remaining time, to allow for network latency.
    pub(crate) fn for_shard(&self, shard: ShardId, limit: u32) -> LeafRequest {
        let left = self.deadline.saturating_duration_since(Instant::now());
        let travel = (left / 10).min(Duration::from_millis(50));
        let timeout_ms = u32::try_from((left - travel).as_millis()).unwrap_or(u32::MAX).max(1);
        let signals = self.options.signals || self.plugins.num_ranked() > 0;
        LeafRequest {
            query: String::new(),
            options: Some(SearchOptions { timeout_ms, limit, signals, ..self.options }),
            shard: shard.0,
            min_position: self.wait_for.positions.get(&shard).map_or(0, |offset| offset.0),
            request_id: self.request_id.clone(),
            today: self.today,
            readable: None, // set by `Checked` on each call
            owners: None,   // set by `ask_shard`
            scope: self.scope.clone(),
        }
    }

    /// Checks whether one shard's files may be streamed before the other shards have responded.
    pub(crate) fn is_unordered(&self) -> bool {
        let is_bounded =
            self.options.max_lines > 0 || self.place.is_some() || self.query.shape.mode.is_some();
        self.options.all && self.sort == Sort::Relevance && !is_bounded && !self.may_read_git
    }

    /// Checks whether the response lists groups instead of files.
    pub(crate) fn has_groups(&self) -> bool {
        !matches!(self.query.shape.select, Select::Match | Select::File)
    }

    /// Returns the limits on the size of the response.
    pub(crate) fn bounds(&self, max_bytes: usize) -> Bounds {
        let lines = match self.options.max_lines {
            0 => usize::MAX,
            lines => lines as usize,
        };
        let files = if self.options.all { usize::MAX } else { self.num_candidates() as usize };
        Bounds { files, lines, bytes: max_bytes }
    }

    /// Returns the maximum number of files to request from a shard. Pasted locations and rankers
    /// need extra candidates, because the root picks the best ones.
    pub(crate) fn num_candidates(&self) -> u32 {
        let of_place = if self.place.is_some() { PLACE_CANDIDATES } else { 0 };
        let reranked = if self.is_reranked { NUM_RERANKED } else { 0 };
        self.options.limit.max(of_place).max(reranked).max(self.plugins.num_ranked())
    }

    /// Returns the maximum number of files or groups in the response.
    pub(crate) fn limit(&self) -> usize {
        if self.options.all { usize::MAX } else { self.options.limit as usize }
    }
}

/// Returns the current date by this node's clock, in days since the Unix epoch.
fn today() -> u32 {
    u32::try_from(ax_model::now_ms() / (24 * 60 * 60 * 1000)).unwrap_or_default()
}

/// Returns the deadline for parsing the query. The query's own `timeout:` may turn out to be
/// shorter.
pub(crate) fn parse_deadline(
    request: &SearchRequest,
    limits: &RequestLimits,
    now: Instant,
) -> Instant {
    let wanted = request.options.as_ref().map_or(0, |options| options.timeout_ms);
    let timeout = match wanted {
        0 => limits.default_timeout,
        ms => Duration::from_millis(ms.into()).min(limits.max_timeout),
    };
    now + timeout
}

/// Overrides the options with those in the query. The query takes precedence because a user typed
/// it, whereas options often come from a tool or the web UI.
fn shaped(
    mut options: SearchOptions,
    shape: &OutputOptions,
    limits: &RequestLimits,
) -> Result<SearchOptions, CodedError> {
    match shape.count.map(|count| (count.value, count.place)) {
        None => {}
        Some((Count::All, _)) => options.all = true,
        Some((Count::Most(number), place)) => {
            check("count:", number, limits.max_limit, place, "use count:all to return every file")?;
            (options.limit, options.all) = (number, false);
        }
    }
    if let Some(lines) = shape.context {
        check(
            "context:",
            lines.value,
            limits.max_context,
            lines.place,
            "request fewer context lines",
        )?;
        options.context_lines = lines.value;
    }
    if let Some(time) = shape.timeout {
        let (ms, most) = (to_ms(time.value), to_ms(limits.max_timeout));
        check("timeout: (in milliseconds)", ms, most, time.place, "use a shorter timeout")?;
        options.timeout_ms = ms;
    }
    Ok(options)
}

fn check(
    name: &str,
    wanted: u32,
    most: u32,
    place: QuerySpan,
    hint: &str,
) -> Result<(), CodedError> {
    if wanted <= most {
        return Ok(());
    }
    let fault =
        CodedError::new(Code::QueryBadValue, format!("{name} is {wanted}; the maximum is {most}"));
    Err(fault.in_field("q").at(place.start, place.end).hint(hint))
}

pub fn resolve_options(
    wanted: SearchOptions,
    limits: &RequestLimits,
) -> Result<SearchOptions, CodedError> {
    let default_ms = to_ms(limits.default_timeout);
    Ok(SearchOptions {
        limit: within("limit", wanted.limit, limits.default_limit, limits.max_limit)?,
        context_lines: within("context", wanted.context_lines, 0, limits.max_context)?,
        timeout_ms: within("timeout", wanted.timeout_ms, default_ms, to_ms(limits.max_timeout))?,
        max_lines_per_file: within(
            "lines",
            wanted.max_lines_per_file,
            limits.default_lines_per_file,
            limits.max_lines_per_file,
        )?,
        // A count without a limit is exact. It returns no files, so it does not need a bound.
        all: wanted.all || (wanted.count_only && wanted.limit == 0),
        count_only: wanted.count_only,
        max_lines: wanted.max_lines,
        no_cache: wanted.no_cache || wanted.explain,
        explain: wanted.explain,
        signals: wanted.signals,
        packed_lines: wanted.packed_lines,
        prose: wanted.prose,
        skip_copies: wanted.skip_copies,
    })
}

/// Returns `wanted`, or `default` if `wanted` is zero. Fails with an error for `field` if `wanted`
/// exceeds `most`.
pub fn within(field: &str, wanted: u32, default: u32, most: u32) -> Result<u32, CodedError> {
    if wanted > most {
        let message = format!("`{field}` is {wanted}; the maximum is {most}");
        let fault = CodedError::new(Code::QueryBadValue, message).in_field(field);
        let hint = if field == "limit" { "use `all=true` to return every match" } else { "" };
        return Err(fault.hint(hint));
    }
    Ok(or_default(wanted, default))
}

fn or_default(wanted: u32, default: u32) -> u32 {
    if wanted == 0 { default } else { wanted }
}

/// Converts a duration to the milliseconds of a request option.
pub fn to_ms(time: Duration) -> u32 {
    u32::try_from(time.as_millis()).unwrap_or(u32::MAX)
}

pub(crate) fn resolve_token(
    text: &str,
    cluster: &ClusterLimits,
) -> Result<VersionToken, CodedError> {
    if text.is_empty() {
        return Ok(VersionToken::new(cluster.sharding.generation));
    }
    let refused =
        |message: String| CodedError::new(Code::QueryBadValue, message).in_field("wait_for");
    let token: VersionToken =
        text.parse().map_err(|error: ax_model::InvalidToken| refused(error.to_string()))?;
    let all = cluster.generations.now();
    // Ingest issues tokens for the first generation, whose shards correspond to the stream
    // partitions.
    let of_stream = (token.generation == Generation::FIRST).then_some(cluster.sharding.partitions);
    let Some(shards) = of_stream.or(all.entry(token.generation).map(|entry| entry.shards)) else {
        let message = format!(
            "the version token is for generation {}, but this cluster serves generation {}",
            token.generation, cluster.sharding.generation
        );
        return Err(refused(message));
    };
    if let Some(shard) = token.positions.keys().find(|shard| shard.0 >= shards) {
        let message =
            format!("the version token refers to shard {shard}, but the shard count is {shards}");
        return Err(refused(message));
    }
    Ok(cluster.sharding.translate(token))
}

/// Returns the caller's request id if it is safe for logs and headers, or generates a new one.
pub fn request_id(given: String) -> String {
    let fit = !given.is_empty()
        && given.len() <= MAX_REQUEST_ID_BYTES
        && given.bytes().all(|byte| byte.is_ascii_graphic());
    if fit { given } else { uuid::Uuid::now_v7().simple().to_string() }
}

pub(crate) const NUM_RERANKED: u32 = 20;

#[cfg(test)]
mod tests {
    use super::*;
    use ax_cluster::{GenerationWatch, Generations};
    use ax_model::Sharding;

    fn limits() -> ClusterLimits {
        ClusterLimits {
            sharding: Sharding::first(4),
            generations: GenerationWatch::fixed(Generations::first(4)),
            requests: RequestLimits::default(),
        }
    }

    fn resolve(change: impl FnOnce(&mut SearchRequest)) -> Result<ResolvedSearch, CodedError> {
        let mut request = SearchRequest { query: "needle".into(), ..Default::default() };
        change(&mut request);
        let query = ax_query::parse(&request.query, &ax_query::Limits::default())?;
        ResolvedSearch::of(request, Arc::new(query), &limits(), Instant::now())
    }

    fn refused(code: Code, field: &str, change: impl FnOnce(&mut SearchRequest)) {
        let fault = resolve(change).unwrap_err();
        assert_eq!((fault.code, fault.field.as_str()), (code, field), "{fault}");
    }

    #[test]
    fn calls_are_batched_unless_all_files_are_returned() {
        for (all, count_only, is_batched) in
            [(false, false, true), (false, true, true), (true, true, true), (true, false, false)]
        {
            let options = SearchOptions { all, count_only, ..Default::default() };
            let resolved = resolve(|request| request.options = Some(options)).unwrap();
            assert_eq!(resolved.batcher.is_some(), is_batched, "{options:?}");
        }
    }

    #[test]
    fn zeros_become_defaults() {
        let resolved = resolve(|_| {}).unwrap();
        assert_eq!(resolved.options.limit, 50);
        assert_eq!(resolved.options.timeout_ms, 10_000);
        assert!(!resolved.request_id.is_empty());
        let leaf = resolved.for_shard(ShardId(3), resolved.num_candidates());
        assert_eq!((leaf.shard, leaf.min_position), (3, 0));
        assert!(
            leaf.today > 20_000
                && leaf.today == resolved.for_shard(ShardId(0), resolved.num_candidates()).today
        );
        assert!(leaf.options.unwrap().timeout_ms < 10_000);
    }

    #[test]
    fn a_count_has_no_limit_unless_one_is_given() {
        let counting = SearchOptions { count_only: true, ..Default::default() };
        assert!(resolve(|r| r.options = Some(counting)).unwrap().options.all);
        let limited =
            resolve(|r| r.options = Some(SearchOptions { limit: 7, ..counting })).unwrap();
        assert!(!limited.options.all && limited.options.limit == 7);
    }

    #[test]
    fn query_overrides_request_options() {
        let options = SearchOptions {
            limit: 9,
            all: true,
            context_lines: 8,
            timeout_ms: 7,
            ..Default::default()
        };
        let ask = |query: &str| {
            let resolved = resolve(|r| (r.query, r.options) = (query.into(), Some(options)));
            resolved.map(|resolved| (resolved.limit(), resolved.options, resolved.sort))
        };
        let (limit, of_query, sort) = ask("x count:3 context:0 timeout:2s sort:path").unwrap();
        let rest = (of_query.context_lines, of_query.timeout_ms, sort);
        assert_eq!((limit, rest), (3, (0, 2_000, Sort::Path)));
        let (limit, of_query, _) = ask("x count:all").unwrap();
        assert_eq!((limit, of_query.context_lines, of_query.timeout_ms), (usize::MAX, 8, 7));
        for (query, place) in [
            ("x count:10001", "count:10001"),
            ("context:101 x", "context:101"),
            ("x timeout:301s", "timeout:301s"),
        ] {
            let fault = ask(query).unwrap_err();
            let (start, end) = fault.span.unwrap();
            assert_eq!((&query[start..end], fault.code), (place, Code::QueryBadValue));
        }
        assert_eq!(ask("x sort:size count:all").unwrap().1.limit, 9);
        let resolved = |query: &str| resolve(|r| r.query = query.into()).unwrap();
        assert!(resolved("x count:all").is_unordered());
        assert!(!resolved("x count:all sort:size").is_unordered());
    }

    #[test]
    fn out_of_range_option_is_rejected_by_name() {
        let with = |options: SearchOptions| move |r: &mut SearchRequest| r.options = Some(options);
        let none = SearchOptions::default();
        refused(Code::QueryBadValue, "limit", with(SearchOptions { limit: 10_001, ..none }));
        refused(Code::QueryBadValue, "context", with(SearchOptions { context_lines: 101, ..none }));
        refused(
            Code::QueryBadValue,
            "timeout",
            with(SearchOptions { timeout_ms: u32::MAX, ..none }),
        );
        for token in ["x", "g2.0:1", "g1.4:1"] {
            refused(Code::QueryBadValue, "wait_for", |r| r.wait_for = token.into());
        }
        refused(Code::QueryTooLarge, "q", |r| r.query = "x".repeat(10 << 20));
        refused(Code::QuerySyntax, "q", |r| r.query.clear());
    }

    #[test]
    fn version_token_applies_only_to_its_shard() {
        let resolved = resolve(|r| r.wait_for = "g1.2:7".into()).unwrap();
        assert_eq!(resolved.for_shard(ShardId(2), resolved.num_candidates()).min_position, 7);
        assert_eq!(resolved.for_shard(ShardId(1), resolved.num_candidates()).min_position, 0);
    }

    #[test]
    fn an_id_unfit_for_a_log_line_is_replaced() {
        assert_eq!(request_id("abc-1".into()), "abc-1");
        for bad in ["", "a b", "a\nb", "é", &"x".repeat(129)] {
            assert_ne!(request_id(bad.to_owned()), bad);
        }
    }
}
