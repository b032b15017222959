//! Runs the search for a results page, or for the matches in one file.

use crate::{
    Visit,
    code::Colours,
    facets::Facets,
    html::file_address,
    layout,
    result_links::PAGE,
    result_sources::ResultSources,
    results::{self, Results},
    start,
};
use ax_http_api::parse_search_request;
use ax_model::{Code, CodedError};
use ax_proto::search::{FileMatch, Missing, SearchOptions, Summary};
use ax_query::{Atom, Count, Location, Matcher, OutputOptions, Query, Select};
use ax_search::{excerpt, grouping::group_files, root::is_same_file, search::Searcher};
use ax_telemetry::blocking;
use axum::response::{IntoResponse as _, Redirect, Response};

/// Maximum number of files on a page. Browsers stall on thousands, and nobody reads that many.
pub(super) const MAX_FILES: usize = 300;
/// Maximum number of context lines.
const MAX_CONTEXT: u32 = 10;
/// Maximum number of matching lines in an expanded result.
const MAX_EXPANDED: u32 = 300;

/// Shows the results for `q`, or the start page if `q` is empty.
pub(super) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let Visit { state, params, id } = &visit;
    if visit.query().is_empty() {
        return Ok(start::page(state, params.text("after")).await);
    }
    let mut request = parse_search_request(params, id.clone())?;
    visit.query().clone_into(&mut request.query);
    let parsed = match visit.parsed().await {
        Ok(parsed) => parsed,
        // Submit the invalid query anyway, so that it appears in the query log.
        Err(fault) => {
            return Err(Searcher::new(&state.root).search(request).await.err().unwrap_or(fault));
        }
    };
    let shape = &parsed.query.shape;
    if let Some(count) = shape.count {
        let word = parsed.text.get(count.place.start..count.place.end).unwrap_or_default();
        let shape = OutputOptions { count: None, ..shape.clone() };
        request.query =
            Query { shape, ..Query::clone(&parsed.query) }.written_like(&parsed.text, word);
    }
    let (limit, most) = bounds(&visit, shape)?;
    if shape.history.is_some() {
        return crate::history::search::show(&visit, &parsed, request, (limit, most)).await;
    }
    let options = request.options.get_or_insert_default();
    let context = if params.text("context").is_empty() { 1 } else { options.context_lines };
    let context = shape.context.map_or(context, |option| option.value).min(MAX_CONTEXT);
    (options.context_lines, options.max_lines_per_file) = (context, excerpt::CANDIDATE_LINES);
    options.prose = true;
    let (files, summary) = Searcher::new(&state.root).first_files_to_group(request, limit).await?;
    if let Some(place) = parsed.place.as_ref().filter(|_| params.text("typing").is_empty())
        && let Some(file) = best_matching_file(place, &files)
    {
        return Ok(Redirect::to(&location_url(file, place)).into_response());
    }
    let facets = match params.text("facets") {
        "all" => Facets::count_all(&state.root, &parsed.query).await?,
        _ => Facets::from_files(&files, &summary),
    };
    let shown = (params.number("from", 0)? as usize).min(limit)..limit;
    let typed = visit.query().to_owned();
    let best = group_files(&files).into_iter().map(|group| group.file);
    let sources =
        ResultSources::read(&visit, best.take(shown.end).skip(shown.start).collect()).await;
    let has_history = state.root.has_history();
    let results = Results {
        parsed,
        typed,
        files,
        summary,
        facets,
        shown,
        most,
        context,
        sources,
        has_history,
        can_ask: visit.can_ask(),
    };
    let body = blocking(move || results.body()).await?;
    Ok(visit.page(visit.query(), visit.query(), &body))
}

/// Returns the number of files or groups to show, and the maximum allowed.
fn bounds(visit: &Visit, shape: &OutputOptions) -> Result<(usize, usize), CodedError> {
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

/// Renders all matches in one file, for a script that expands a result.
pub(super) async fn lines(visit: Visit) -> Result<Response, CodedError> {
    let options = SearchOptions {
        context_lines: 1,
        max_lines_per_file: MAX_EXPANDED,
        prose: true,
        ..Default::default()
    };
    let file = matches_in(&visit, visit.params.text("blob"), options).await?;
    let file = file
        .ok_or_else(|| CodedError::new(Code::UnknownFile, "the file has changed; search again"))?;
    let sources = ResultSources::read(&visit, vec![&file]).await;
    let write = move || {
        let colours = Colours::for_results();
        let lines: Vec<_> = file.lines.iter().collect();
        let runs = excerpt::runs(&lines);
        layout::part(results::matches(visit.query(), (&file, sources.get(&file)), &runs, &colours))
    };
    Ok(blocking(write).await?)
}

/// Finds the matches of `q` in version `blob` of the file at `repo` and `path`. Returns `None` if
/// there are no matches or `q` is invalid.
pub(super) async fn matches_in(
    visit: &Visit,
    blob: &str,
    options: SearchOptions,
) -> Result<Option<FileMatch>, CodedError> {
    let whole = |name| Matcher::whole(visit.params.text(name));
    let (Ok(parsed), Some(repo), Some(path)) = (visit.parsed().await, whole("repo"), whole("path"))
    else {
        return Ok(None);
    };
    let shape = OutputOptions { mode: parsed.query.shape.mode, ..OutputOptions::default() };
    let query = Query { shape, ..Query::clone(&parsed.query) };
    let query = query.and([Atom::Repo(repo), Atom::File(path)]);
    let found = Searcher::new(&visit.state.root)
        .search_auxiliary(query, SearchOptions { all: true, ..options })
        .await?;
    let file = found.files.into_iter().find(|file| file.blob == blob);
    match found.summary.as_ref().and_then(unsearched) {
        Some(fault) if file.is_none() => Err(fault),
        _ => Ok(file),
    }
}

/// Returns an error if an incomplete search may have missed the file. A shard that only lacks
/// recent changes is not an error.
fn unsearched(summary: &Summary) -> Option<CodedError> {
    summary.missing.iter().find_map(|Missing { shard, code, reason, .. }| {
        let has_answered = summary.shards.iter().any(|answer| answer.shard == *shard);
        let code = match code == Code::QueryDeadline.as_str() {
            true => Code::QueryDeadline,
            false if has_answered => return None,
            false => Code::ShardUnavailable,
        };
        Some(CodedError::new(code, format!("the file was not fully searched: {reason}")))
    })
}

/// Returns the file that a pasted location refers to, if one file matches better than all others.
/// Among versions of the same file, the first is the best match.
fn best_matching_file<'a>(place: &Location, files: &'a [FileMatch]) -> Option<&'a FileMatch> {
    let fit = |file: &FileMatch| place.fit(&file.repo, &file.path, &file.branches);
    let best = files.first()?;
    let is_rival = |file: &FileMatch| {
        let is_version = place.commit().is_some() && is_same_file(file, best);
        !is_version && fit(file) == fit(best)
    };
    let is_only = !files[1..].iter().any(is_rival);
    (is_only && !place.has_other_owner(&best.repo)).then_some(best)
}

fn location_url(file: &FileMatch, place: &Location) -> String {
    let branch = place.branch(&file.branches).or(file.branches.first().map(String::as_str));
    let branch = branch.unwrap_or_default();
    let line = place.line.map_or_else(String::new, |line| format!("#L{line}"));
    file_address("/file", [&file.repo, &file.path, branch], &[]) + &line
}
