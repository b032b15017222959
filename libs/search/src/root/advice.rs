//! Says what else could be asked, and why nothing was found.
//!
//! Other readings of the query are counted, after an empty answer also variants with one condition changed, and those
//! that find something are offered. If none does, the conditions are named that match nothing by themselves. That takes a
//! bounded time.

use super::{ResolvedSearch, Root, merge::SummaryBuilder};
use crate::query_parsing;
use ax_proto::search::{Advice, SearchOptions, SearchRequest, Summary};
use ax_query::{Query, Suggestion, conditions, relaxed};
use futures::{StreamExt, future::join_all};
use std::time::{Duration, Instant};

/// Variants that are offered.
const OFFERED: usize = 3;

impl Root {
    /// Time for all variants together. It grows with `query.timeout_ms`, which operators raise where searches are slow.
    fn time_for_variants(&self) -> Duration {
        self.time_for_notes() * 7
    }

    /// Time for a note that accompanies results, which must not wait long for it: 1 % of `query.timeout_ms`.
    fn time_for_notes(&self) -> Duration {
        (self.limits().default_timeout / 100)
            .clamp(Duration::from_millis(100), Duration::from_millis(600))
    }

    /// The summary with advice for the person who asked.
    pub(super) async fn advised(&self, summary: Summary, resolved: &ResolvedSearch) -> Summary {
        let is_empty = summary.num_files == 0 && summary.groups.is_empty() && !summary.partial;
        let (notes, mut variants): (Vec<_>, Vec<_>) =
            resolved.others.iter().cloned().partition(|reading| reading.query.is_empty());
        let mut advice: Vec<Advice> = notes.iter().map(offer).collect();
        advice.extend(self.generations().frozen_as_of_ms(self.sharding().generation).map(
            |at_ms| Advice {
                text: format!(
                    "The index is frozen as of {}: later pushes are not in it.",
                    ax_snapshots::time::show(at_ms)
                ),
                query: String::new(),
            },
        ));
        if is_empty {
            advice.extend(resolved.plugins.about_labels());
            variants.extend(relaxed(&resolved.typed, &resolved.query));
        }
        let deadline = resolved.deadline.min(Instant::now() + self.time_for_variants());
        let found = tokio::time::timeout_at(deadline.into(), async {
            if is_empty || !resolved.options.count_only {
                let time = if is_empty { self.time_for_variants() } else { self.time_for_notes() };
                let about = self.about_branches(&resolved.query, is_empty);
                advice.extend(tokio::time::timeout(time, about).await.unwrap_or_default());
            }
            let found = (!summary.more).then_some(summary.num_files);
            self.count_variants(variants, found, deadline, &mut advice).await
        });
        let is_tried = found.await.unwrap_or(false); // what was found by then is offered
        if is_empty && advice.len() == notes.len() {
            advice.extend(self.nothing_helps(&resolved.query, resolved.deadline, is_tried).await);
        }
        if is_empty {
            let imports = self.about_imports(&resolved.query, &summary.version);
            advice.splice(
                ..0,
                tokio::time::timeout(self.time_for_notes(), imports).await.ok().flatten(),
            );
        }
        Summary { advice, ..summary }
    }

    /// What to ask when no definition matches `query`, which has a `sym:`.
    pub(super) async fn advise_names(&self, query: &str) -> Vec<Advice> {
        let deadline = Instant::now() + self.time_for_variants();
        let mut advice = Vec::new();
        let Ok(parsed) = query_parsing::parse(query, deadline).await else { return advice };
        let variants = relaxed(query, &parsed);
        let found = self.count_variants(variants, None, deadline, &mut advice);
        let is_tried = tokio::time::timeout_at(deadline.into(), found).await.unwrap_or(false);
        match advice.is_empty() {
            true => {
                self.nothing_helps(&parsed, deadline + self.time_for_variants(), is_tried).await
            }
            false => advice,
        }
    }

    /// Names the conditions that match nothing by themselves, if the query has several. `is_tried` tells whether there was
    /// time for all variants.
    async fn nothing_helps(&self, query: &Query, deadline: Instant, is_tried: bool) -> Vec<Advice> {
        if self.num_readable() == Some(0) {
            let text = "You may read no repository yet. An admin can grant some; /account and `ax whoami` say what counts.";
            return vec![Advice { text: text.to_owned(), query: String::new() }];
        }
        let deadline = deadline.min(Instant::now() + self.time_for_variants());
        let counted = conditions(query).into_iter().map(async |alone| {
            let count =
                tokio::time::timeout_at(deadline.into(), self.count(&alone.query, deadline));
            let is_nothing = count.await.ok().flatten().is_some_and(|found| found.is_nothing());
            is_nothing.then_some(Suggestion { query: String::new(), ..alone })
        });
        let alone: Vec<Suggestion> = join_all(counted).await.into_iter().flatten().collect();
        if !alone.is_empty() {
            return alone.iter().map(offer).collect();
        }
        let text = match is_tried {
            true => "No variant of it finds anything either. Is it spelt so? A part of it may do.",
            false => "There was no time to try variants of it. Ask again, or for a part of it.",
        };
        vec![Advice { text: text.to_owned(), query: String::new() }]
    }

    /// Adds the variants that find something. `found` is how many files the query itself finds. Returns whether there was
    /// time for each that is not offered.
    async fn count_variants(
        &self,
        variants: Vec<Suggestion>,
        found: Option<u64>,
        deadline: Instant,
        advice: &mut Vec<Advice>,
    ) -> bool {
        let most = advice.len() + OFFERED;
        let mut is_tried = true;
        for variant in variants {
            if advice.len() == most {
                break;
            }
            if advice.iter().any(|known| known.query == variant.query) {
                continue;
            }
            let counted = self.count(&variant.query, deadline).await;
            let is_new = |counted: &Counted| {
                counted.files > 0 && !(variant.is_part && found == Some(counted.files))
            };
            is_tried &= counted.is_some_and(|counted| counted.files > 0 || counted.is_exact);
            if let Some(Counted { files, is_exact }) = counted.filter(is_new) {
                let files = if files == 1 { "1 file".to_owned() } else { format!("{files} files") };
                let least = if is_exact { "" } else { "at least " };
                let why = format!("{}, {least}{files}", variant.why);
                advice.push(offer(&Suggestion { why, ..variant }));
            }
        }
        is_tried
    }

    /// How many files a query finds; `None` if it cannot be asked in time.
    async fn count(&self, query: &str, deadline: Instant) -> Option<Counted> {
        let parsed = query_parsing::interpret(query, deadline).await.ok()?;
        let left = deadline.saturating_duration_since(Instant::now()).as_millis();
        let options = SearchOptions {
            count_only: true,
            timeout_ms: u32::try_from(left).ok()?.max(1),
            ..SearchOptions::default()
        };
        let request = SearchRequest {
            query: query.to_owned(),
            options: Some(options),
            ..SearchRequest::default()
        };
        let limits = &self.inner.limits;
        let search =
            ResolvedSearch::of(request, parsed.query.clone(), limits, Instant::now()).ok()?;
        let mut builder = SummaryBuilder::new(limits.sharding.generation, &search.request_id);
        let mut answers = std::pin::pin!(self.ask_shards(&search));
        while let Some((shard, result)) = answers.next().await {
            builder.add(shard, result);
        }
        let summary = builder.finish(0).ok()?;
        Some(Counted { files: summary.num_files, is_exact: !summary.partial })
    }
}

/// Files that a query finds.
#[derive(Debug, Clone, Copy)]
struct Counted {
    files: u64,
    /// There was time for all of them.
    is_exact: bool,
}

impl Counted {
    fn is_nothing(self) -> bool {
        self.files == 0 && self.is_exact
    }
}

/// The reading as the API gives it.
fn offer(reading: &Suggestion) -> Advice {
    let end = if reading.query.is_empty() { "." } else { ":" };
    Advice { text: format!("{}{end}", reading.why), query: reading.query.clone() }
}
