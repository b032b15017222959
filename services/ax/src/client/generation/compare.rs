//! Shadow queries: two generations are asked the same, and their counts compared.
//!
//! The order of files is not compared, since scores depend on the statistics of each shard. Pushes go on meanwhile, so a
//! count differs only if it does in each of several attempts.

use super::listing::Listing;
use crate::{
    client::{
        http::{Api, ApiError},
        jobs,
        json::{number, rows, text},
        out::visible,
    },
    perf::files,
};
use ax_model::Code;
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

/// Asked of each repository: its files, its branches, its texts and its definitions.
const OF_REPOSITORIES: [&str; 4] =
    ["repo:*", "repo:* branch:HEAD", "content:/import|include|the/", "sym:get"];
const ATTEMPTS: usize = 8;

/// Matching files and lines, by repository or language; in all under the empty name.
type Counts = BTreeMap<String, (u64, u64)>;

/// The queries that are always asked, and the distinct ones of a `log`.
pub(super) fn queries(log: Option<&Path>) -> Result<BTreeSet<String>, ApiError> {
    let mut queries: BTreeSet<_> =
        OF_REPOSITORIES.iter().map(|it| format!("{it} select:repo")).collect();
    if let Some(log) = log {
        let recorded = ax_perf::replay::read(&log.display().to_string(), &files::read(log)?)?;
        queries.extend(recorded.into_iter().map(|it| it.query));
    }
    Ok(queries)
}

/// A line for each count in which a generation differs from the one that is served.
pub(super) async fn differences(
    api: &Api,
    all: &Listing,
    generation: u32,
    queries: &BTreeSet<String>,
) -> Result<Vec<String>, ApiError> {
    let (bar, mut lines) = (jobs::bar("{pos} of {len} queries compared"), Vec::new());
    for (done, query) in (0..).zip(queries) {
        jobs::advance(&bar, (done, queries.len() as u64));
        lines.extend(
            differences_of(api, all, generation, query)
                .await?
                .into_values()
                .map(|it| format!("{query}: {it}")),
        );
    }
    Ok(lines)
}

async fn differences_of(
    api: &Api,
    all: &Listing,
    generation: u32,
    query: &str,
) -> Result<BTreeMap<String, String>, ApiError> {
    let (both, in_step) = ([all.served, generation], all.are_in_step(generation));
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

/// Counts in a state that is at least `version`, and returns the token of that state.
async fn count(
    api: &Api,
    generation: u32,
    query: &str,
    version: &str,
) -> Result<(Counts, String), ApiError> {
    let asked = [
        ("q", query),
        ("count", "true"),
        ("all", "true"),
        ("timeout", "120s"),
        ("wait_for", version),
    ];
    let answer =
        match api.search_in(generation, &asked.map(|(name, value)| (name, value.to_owned()))).await
        {
            // A log also has what people mistyped.
            Err(ApiError::Refused(why))
                if why.code.starts_with("AX-Q") && why.code != Code::QueryDeadline.as_str() =>
            {
                Value::Null
            }
            answer => answer?,
        };
    let summary = &answer["summary"];
    if summary["partial"] == true {
        let why = text(&summary["missing"][0], "reason");
        return Err(ApiError::GivenUp(format!(
            "nothing can be compared while generation {generation} answers in part: {}\ntry again, or switch with --force",
            visible(&why)
        )));
    }
    let entry = |it: &Value| (text(it, "name"), (number(it, "num_files"), number(it, "num_lines")));
    let groups: Counts = rows(summary, "groups").map(entry).collect();
    let counts = if groups.is_empty() { [entry(summary)].into() } else { groups };
    Ok((counts, text(summary, "version")))
}

fn differing(generations: [u32; 2], counts: [&Counts; 2]) -> BTreeMap<String, String> {
    let describe = |name: &String| {
        let [a, b] = counts.map(|counts| counts.get(name).copied().unwrap_or_default());
        let ([first, second], place) = (generations, if name.is_empty() { "all" } else { name });
        (a != b).then(|| (name.clone(), format!("in {place}, generation {first} has {} files and {} lines, generation {second} has {} and {}", a.0, a.1, b.0, b.1)))
    };
    counts[0].keys().chain(counts[1].keys()).filter_map(describe).collect()
}
