//! Suggests alternative queries, and explains empty results.
//!
//! The root counts the matches for each alternative interpretation of the query. If there were no
//! results, it also tries variants with one condition changed. It suggests the variants that have
//! matches. If none do, it reports the conditions that match nothing on their own. All of this runs
//! within a time limit.

mod branches;
mod structure;

use crate::{
    query_parsing,
    root::{ResolvedSearch, Root, index_state::IndexState},
};
use ax_proto::search::{Advice, SearchOptions, SearchRequest, Summary};
use ax_query::{Atom, Query, Suggestion, conditions, relaxed};
use futures::future::join_all;
use std::time::{Duration, Instant};

/// Maximum number of variants to suggest.
const OFFERED: usize = 3;

/// Explains the results of a search, and suggests other queries.
pub(crate) struct Suggestions<'a> {
    root: &'a Root,
}

impl<'r> Suggestions<'r> {
    /// Uses the permissions of `root`, and records gaps in it.
    pub fn new(root: &'r Root) -> Self {
        Self { root }
    }

    /// Returns the total time budget for variants. It scales with `query.timeout_ms`, which
    /// operators raise if searches are slow.
    fn time_for_variants(&self) -> Duration {
        self.time_for_notes() * 7
    }

    /// Returns the time budget for a notice, which must not delay the results much: 1% of
    /// `query.timeout_ms`, clamped to 100-600 ms.
    fn time_for_notes(&self) -> Duration {
        (self.root.limits().default_timeout / 100)
            .clamp(Duration::from_millis(100), Duration::from_millis(600))
    }

    /// Adds notices, suggestions and the gaps of unindexed branches to the summary.
    pub(crate) async fn advised(&self, summary: Summary, resolved: &ResolvedSearch) -> Summary {
        let unindexed = self.root.unindexed_branches(resolved).await;
        let mut summary = self.with_advice(summary, resolved, unindexed.has_none).await;
        // A shard that failed in the search has its gap already.
        let is_whole = summary.missing.is_empty();
        let gaps = unindexed.gaps.into_iter();
        summary.missing.extend(gaps.filter(|gap| is_whole || !gap.repo.is_empty()));
        summary
    }

    async fn with_advice(
        &self,
        summary: Summary,
        resolved: &ResolvedSearch,
        has_no_unindexed: bool,
    ) -> Summary {
        let is_empty = summary.num_files == 0
            && summary.groups.is_empty()
            && !crate::root::is_degraded(&summary);
        let (notes, mut variants): (Vec<_>, Vec<_>) =
            resolved.others.iter().cloned().partition(|reading| reading.query.is_empty());
        let mut advice: Vec<Advice> = notes.iter().map(offer).collect();
        advice.extend(
            self.root.generations().frozen_as_of_ms(self.root.sharding().generation).map(|at_ms| {
                Advice {
                    text: format!(
                        "The index is frozen as of {}, so it does not include later pushes.",
                        ax_common::time::format(at_ms)
                    ),
                    query: String::new(),
                }
            }),
        );
        let is_history = resolved.query.shape.history.is_some();
        if is_history {
            advice.extend(IndexState::new(self.root).about_history(&resolved.query));
            advice.extend(commit_id_hint(&resolved.query).filter(|_| is_empty));
        }
        if resolved.query.shape.mode.is_some() {
            if is_empty {
                advice.extend(
                    IndexState::new(self.root).about_pushes(&resolved.query, &summary.version),
                );
            }
            return Summary { advice, ..summary };
        }
        if is_empty {
            advice.extend(resolved.plugins.about_labels());
            variants.extend(relaxed(&resolved.typed, resolved.written_query()));
        }
        let deadline = resolved.deadline.min(Instant::now() + self.time_for_variants());
        let found = tokio::time::timeout_at(deadline.into(), async {
            if is_empty || !resolved.options.count_only {
                let time = if is_empty { self.time_for_variants() } else { self.time_for_notes() };
                let about = self.about_branches(resolved, is_empty, has_no_unindexed);
                advice.extend(tokio::time::timeout(time, about).await.unwrap_or_default());
            }
            let found = (!summary.more).then_some(summary.num_files);
            self.count_variants(variants, found, deadline, &mut advice).await
        });
        let is_tried = found.await.unwrap_or(false); // on timeout, keep the suggestions so far
        if is_empty && advice.len() == notes.len() && !summary.partial {
            let query = resolved.written_query();
            advice.extend(self.nothing_helps(query, resolved.deadline, is_tried).await);
        }
        if let Some(query) = ax_query::as_question(&resolved.typed, is_empty)
            .filter(|_| !resolved.options.count_only && !is_history)
        {
            let deadline = resolved.deadline.min(Instant::now() + self.time_for_variants());
            if !is_empty
                || self.count(&query, deadline).await.is_none_or(|count| !count.is_nothing())
            {
                advice.push(Advice {
                    text: "As a question, in which every word is optional:".to_owned(),
                    query,
                });
            }
        }
        if is_empty {
            advice.splice(
                ..0,
                IndexState::new(self.root).about_pushes(&resolved.query, &summary.version),
            );
        }
        Summary { advice, ..summary }
    }

    /// Returns suggestions for a `sym:` query that matches no definition.
    pub(crate) async fn advise_names(&self, query: &str) -> Vec<Advice> {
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

    /// Explains an empty result. If the query has several conditions, reports those that match
    /// nothing on their own. `is_tried` is true if there was time to try all variants.
    async fn nothing_helps(&self, query: &Query, deadline: Instant, is_tried: bool) -> Vec<Advice> {
        if self.root.num_readable() == Some(0) {
            let text = "You do not have access to any repositories yet. Ask an admin for access; \
                        /account and `ax whoami` show your permissions.";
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
            true => {
                "Similar queries have no matches either. Check the spelling, or search for part \
                 of the query."
            }
            false => {
                "There was not enough time to try similar queries. Try again, or search for part \
                 of the query."
            }
        };
        vec![Advice { text: text.to_owned(), query: String::new() }]
    }

    /// Adds the variants that have matches to `advice`. `found` is the number of files that match
    /// the original query. Returns false if a variant could not be ruled out in time.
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
                let noun =
                    if ax_query::mentions_history(&variant.query) { "commit" } else { "file" };
                let files = format!("{files} {noun}{}", if files == 1 { "" } else { "s" });
                let least = if is_exact { "" } else { "at least " };
                let why = format!("{}, {least}{files}", variant.why);
                advice.push(offer(&Suggestion { why, ..variant }));
            }
        }
        is_tried
    }

    /// Counts the files that match `query`. Returns `None` if the search fails or times out.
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
        let summary = self.root.count_parsed(request, parsed.query.clone()).await.ok()?;
        Some(Counted { files: summary.num_files, is_exact: !summary.partial })
    }
}

/// The number of files that match a query.
#[derive(Debug, Clone, Copy)]
struct Counted {
    files: u64,
    /// Whether the count is complete.
    is_exact: bool,
}

impl Counted {
    fn is_nothing(self) -> bool {
        self.files == 0 && self.is_exact
    }
}

/// Converts a suggestion to its API representation.
fn offer(reading: &Suggestion) -> Advice {
    let end = if reading.query.is_empty() { "." } else { ":" };
    Advice { text: format!("{}{end}", reading.why), query: reading.query.clone() }
}

/// Suggests a query for a commit whose ID was typed as text.
pub(crate) fn commit_id_hint(query: &Query) -> Option<Advice> {
    query.atoms().into_iter().find_map(|(atom, _)| match atom {
        Atom::Text { pattern, .. } if crate::branch_filters::is_commit_id(pattern.source()) => {
            Some(Advice {
                text: "Commit IDs are not searched as text. To show that commit:".to_owned(),
                query: format!("type:commit rev:{} count:1", pattern.source()),
            })
        }
        _ => None,
    })
}
