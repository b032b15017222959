//! Searches for a page of results, or for the matches of one file.

use crate::{
    Visit,
    code::Colours,
    facets::Facets,
    html::{Html, address},
    layout::{self, Head},
    results::{self, Results},
    start,
};
use ax_model::{Code, Fault};
use ax_proto::search::{FileMatch, Missing, SearchOptions, Summary};
use ax_query::{Atom, Count, Location, Matcher, OutputOptions, Query, Select};
use ax_query_node_http::request_of;
use ax_query_node_search::{excerpt, root::is_same_file};
use ax_telemetry::blocking;
use axum::response::{IntoResponse as _, Redirect, Response};

/// Files of the first page, and of each addition to it.
pub(super) const PAGE: usize = 25;
/// Most files of a page. Browsers stall on thousands, and nobody reads them.
pub(super) const MAX_FILES: usize = 300;
/// Most lines of context.
const MAX_CONTEXT: u32 = 10;
/// Most matched lines that a result is expanded to.
const MAX_EXPANDED: u32 = 300;

/// Results of `q`, or the start page without it.
pub(super) async fn show(visit: Visit) -> Result<Response, Fault> {
    let Visit { state, params, id } = &visit;
    if visit.query().is_empty() {
        return Ok(start::page(state, params.text("after")).await);
    }
    let mut request = request_of(params, id.clone())?;
    visit.query().clone_into(&mut request.query);
    let parsed = match visit.parsed().await {
        Ok(parsed) => parsed,
        Err(fault) => return Err(state.root.search(request).await.err().unwrap_or(fault)), // for the query log
    };
    let shape = &parsed.query.shape;
    if let Some(count) = shape.count {
        let word = parsed.text.get(count.place.start..count.place.end).unwrap_or_default();
        let shape = OutputOptions { count: None, ..shape.clone() };
        request.query =
            Query { shape, ..Query::clone(&parsed.query) }.written_like(&parsed.text, word);
    }
    let (limit, most) = bounds(&visit, shape)?;
    let options = request.options.get_or_insert_default();
    let context = if params.text("context").is_empty() { 1 } else { options.context_lines };
    let context = shape.context.map_or(context, |it| it.value).min(MAX_CONTEXT);
    (options.context_lines, options.max_lines_per_file) = (context, excerpt::CHOICE);
    let (files, summary) = state.root.first_files(request, limit).await?;
    if let Some(place) = parsed.place.as_ref().filter(|_| params.text("typing").is_empty())
        && let Some(file) = file_of(place, &files)
    {
        return Ok(Redirect::to(&address_of(file, place)).into_response());
    }
    let facets = match params.text("facets") {
        "all" => Facets::of_all(&state.root, &parsed.query).await?,
        _ => Facets::of_files(&files, &summary),
    };
    let shown = (params.number("from", 0)? as usize).min(limit)..limit;
    let results = Results {
        parsed,
        typed: visit.query().to_owned(),
        files,
        summary,
        facets,
        shown,
        most,
        context,
    };
    let body = blocking(move || results.body()).await?;
    Ok(layout::page(
        Head { title: visit.query(), query: visit.query(), ..Head::of(&visit.state) },
        &body,
    ))
}

/// How many files or groups are shown, and how many can be.
fn bounds(visit: &Visit, shape: &OutputOptions) -> Result<(usize, usize), Fault> {
    let (page, most) = match shape.select {
        Select::Repo | Select::Language | Select::Label => {
            (MAX_FILES, visit.state.root.limits().max_limit as usize)
        }
        Select::Match | Select::File => (PAGE, MAX_FILES),
    };
    let limit = match (visit.params.number("limit", 1)?, shape.count.map(|count| count.value)) {
        (0, None) => page,
        (0, Some(Count::All)) => most,
        (0, Some(Count::Most(number))) | (number, _) => number as usize,
    };
    Ok((limit.min(most), most))
}

/// One result with all of its matches.
pub(super) async fn lines(visit: Visit) -> Result<Response, Fault> {
    let options =
        SearchOptions { context_lines: 1, max_lines_per_file: MAX_EXPANDED, ..Default::default() };
    let file = matches_in(&visit, visit.params.text("blob"), options).await?;
    let file =
        file.ok_or_else(|| Fault::new(Code::UnknownFile, "the file has changed; search again"))?;
    let write = move || {
        let (mut html, lines): (_, Vec<_>) = (Html::default(), file.lines.iter().collect());
        results::matches(
            &mut html,
            visit.query(),
            &file,
            &excerpt::runs(&lines),
            &Colours::for_results(),
        );
        layout::part(html)
    };
    Ok(blocking(write).await?)
}

/// The matches of `q` in a version of the file at `repo` and `path`. `None` if it has none, or `q` is not valid.
pub(super) async fn matches_in(
    visit: &Visit,
    blob: &str,
    options: SearchOptions,
) -> Result<Option<FileMatch>, Fault> {
    let whole = |name| Matcher::whole(visit.params.text(name));
    let (Ok(parsed), Some(repo), Some(path)) = (visit.parsed().await, whole("repo"), whole("path"))
    else {
        return Ok(None);
    };
    let query = Query { shape: OutputOptions::default(), ..Query::clone(&parsed.query) };
    let query = query.and([Atom::Repo(repo), Atom::File(path)]);
    let found =
        visit.state.root.search_auxiliary(query, SearchOptions { all: true, ..options }).await?;
    let file = found.files.into_iter().find(|file| file.blob == blob);
    match found.summary.as_ref().and_then(unsearched) {
        Some(fault) if file.is_none() => Err(fault),
        _ => Ok(file),
    }
}

/// Why a file that is absent from an answer may match all the same. A shard that only lacks recent changes is no reason.
fn unsearched(summary: &Summary) -> Option<Fault> {
    summary.missing.iter().find_map(|Missing { shard, code, reason }| {
        let has_answered = summary.shards.iter().any(|it| it.shard == *shard);
        let code = match code == Code::QueryDeadline.as_str() {
            true => Code::QueryDeadline,
            false if has_answered => return None,
            false => Code::ShardUnavailable,
        };
        Some(Fault::new(code, format!("shard {shard} was not searched to its end: {reason}")))
    })
}

/// The file that a pasted place names, if one fits better than all others. Of the versions of a file, the first fits
/// best.
fn file_of<'a>(place: &Location, files: &'a [FileMatch]) -> Option<&'a FileMatch> {
    let fit = |file: &FileMatch| place.fit(&file.repo, &file.path, &file.branches);
    let best = files.first()?;
    let is_rival = |file: &FileMatch| {
        let is_version = place.commit().is_some() && is_same_file(file, best);
        !is_version && fit(file) == fit(best)
    };
    let is_only = !files[1..].iter().any(is_rival);
    (is_only && !place.has_other_owner(&best.repo)).then_some(best)
}

fn address_of(file: &FileMatch, place: &Location) -> String {
    let branch = place.branch(&file.branches).or(file.branches.first().map(String::as_str));
    let branch = branch.unwrap_or_default();
    let line = place.line.map_or_else(String::new, |line| format!("#L{line}"));
    address("/file", &[("repo", &file.repo), ("path", &file.path), ("branch", branch)]) + &line
}
