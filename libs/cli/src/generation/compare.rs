//! Compares two generations by running the same queries on both and checking the match counts.
//!
//! Result order is not compared, because scores depend on per-shard statistics. Pushes continue
//! during the comparison, so a difference is reported only if it persists across several attempts.

use super::listing::Listing;
use crate::jobs;
use ax_api::{
    endpoints::SEARCH,
    search::{GroupBody, SummaryBody},
};
use ax_client::{ApiError, Client};
use ax_model::Code;
use ax_terminal::out::visible;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

/// Built-in queries, counted per repository. They cover files, branches, content and symbols.
const OF_REPOSITORIES: [&str; 4] =
    ["repo:*", "repo:* branch:HEAD", "content:/import|include|the/", "sym:get"];
const ATTEMPTS: usize = 8;

/// Numbers of matching files and lines by repository or language. Ungrouped totals use the empty
/// key.
type Counts = BTreeMap<String, (u64, u64)>;

/// Returns the built-in queries, plus the distinct queries in `log`.
pub(super) fn queries(log: Option<&Path>) -> Result<BTreeSet<String>, ApiError> {
    let mut queries: BTreeSet<_> =
        OF_REPOSITORIES.iter().map(|it| format!("{it} select:repo")).collect();
    if let Some(log) = log {
        let recorded = crate::query_log::read(
            &log.display().to_string(),
            &ax_terminal::files::read_text(log)?,
        )?;
        queries.extend(recorded.into_iter().map(|it| it.query));
    }
    Ok(queries)
}

/// Returns one line for each count that differs between `generation` and the served generation.
pub(super) async fn differences(
    api: &Client,
    all: &Listing,
    generation: u32,
    queries: &BTreeSet<String>,
) -> Result<Vec<String>, ApiError> {
    let (bar, mut lines) = (jobs::bar("{pos} of {len} queries compared"), Vec::new());
    for (done, query) in (0..).zip(queries) {
        jobs::advance(&bar, (done, queries.len() as u64));
        lines.extend(
            compare_query(api, all, generation, query)
                .await?
                .into_values()
                .map(|it| format!("{query}: {it}")),
        );
    }
    Ok(lines)
}

async fn compare_query(
    api: &Client,
    all: &Listing,
    generation: u32,
    query: &str,
) -> Result<BTreeMap<String, String>, ApiError> {
    let (both, in_step) = ([all.0.served, generation], all.are_in_step(generation));
    let (mut version, mut lasting) = (String::new(), BTreeMap::new());
    for attempt in 0..ATTEMPTS {
        let (first, reached) = count(api, both[0], query, &version).await?;
        let (second, reached) =
            count(api, both[1], query, if in_step { &reached } else { "" }).await?;
        version = reached;
        let mut found = differing(both, [&first, &second]);
        found.retain(|name, _| attempt == 0 || lasting.contains_key(name));
        lasting = found;
        if lasting.is_empty() || !in_step {
            break;
        }
        tokio::time::sleep(jobs::POLL * attempt as u32).await;
    }
    Ok(lasting)
}

/// Counts matches at `version` or later. Also returns the version token that was searched.
async fn count(
    api: &Client,
    generation: u32,
    query: &str,
    version: &str,
) -> Result<(Counts, String), ApiError> {
    let search = api
        .call(SEARCH, [])
        .header(ax_api::GENERATION_HEADER, generation)
        .query("q", query)
        .query("count", true)
        .query("all", true);
    let summary = match search.query("timeout", "120s").query("wait_for", version).send().await {
        // A query log can contain invalid queries.
        Err(ApiError::Refused(why))
            if why.code.starts_with("AX-Q") && why.code != Code::QueryDeadline.as_str() =>
        {
            SummaryBody::default()
        }
        answer => answer?.body.summary,
    };

    // A repository that is not imported is missing from both generations alike.
    if let Some(gap) =
        summary.missing.iter().find(|gap| gap.code != ax_model::Code::NotImported.as_str())
    {
        let why = &gap.reason;
        return Err(ApiError::Aborted(format!(
            "cannot compare while generation {generation} returns partial results: {}\ntry \
             again, or switch with --force",
            visible(why)
        )));
    }
    let entry = |it: &GroupBody| (it.name.clone(), (it.num_files, it.num_lines));
    let groups: Counts = summary.groups.iter().map(entry).collect();
    let counts = if groups.is_empty() {
        [(String::new(), (summary.num_files, summary.num_lines))].into()
    } else {
        groups
    };
    Ok((counts, summary.version))
}

fn differing(generations: [u32; 2], counts: [&Counts; 2]) -> BTreeMap<String, String> {
    let describe = |name: &String| {
        let [a, b] = counts.map(|counts| counts.get(name).copied().unwrap_or_default());
        let ([first, second], place) = (generations, if name.is_empty() { "total" } else { name });
        (a != b).then(|| {
            (
                name.clone(),
                format!(
                    "{place}: generation {first} has {} and {}, but generation {second} has {} \
                     and {}",
                    ax_common::plural(a.0, "file"),
                    ax_common::plural(a.1, "line"),
                    b.0,
                    b.1
                ),
            )
        })
    };
    counts[0].keys().chain(counts[1].keys()).filter_map(describe).collect()
}
