//! The page that charts a query's number of matches over time.

use super::chart::{self, COLOURS, Series};
use crate::{
    Visit,
    html::{Name, Text, address, number, quantity},
};
use ax_api::{
    params::Params,
    trend::{SeriesBody, TrendBody},
};
use ax_common::dates::Interval;
use ax_http_api::history::read_trend;
use ax_model::{Code, CodedError};
use ax_query::{Atom, Matcher, Query};
use axum::response::Response;
use maud::{Markup, html};

/// Shows the trend of `q`, or only the form if `q` is empty.
pub(crate) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let params = &visit.params;
    let found = match visit.query() {
        "" => None,
        _ => Some(read_trend(&visit.state, params).await),
    };
    let parsed = visit.parsed().await.ok();
    let body = html! {
        h1 class="title" { "Trend" }
        (form(params))
        @match (&found, &parsed) {
            (Some(Ok(trend)), Some(parsed)) => (results(params, &parsed.query, trend)),
            (Some(Err(error)), _) => div class="box bad" role="alert" {
                p { b { "Cannot count the matches: " } (Name(&error.message)) "." }
                @if !error.hint.is_empty() { p { "Hint: " (Name(&error.hint)) "." } }
            },
            _ => p class="dim" { "Enter a query to see how its number of matches has changed." },
        }
    };
    Ok(visit.page("Trend", visit.query(), &body))
}

fn form(params: &Params) -> Markup {
    let value = |name| Text(params.text(name));
    let chosen = Interval::parse(params.text("interval"));
    html! {
        form class="box" id="trend" action="/trend" {
            label class="wide" { "Query " input name="q" value=(value("q")) required; }
            label { "Since " input name="since" value=(value("since")) placeholder="1 year ago"; }
            label { "Until " input name="until" value=(value("until")) placeholder="today"; }
            label {
                "Interval "
                select name="interval" {
                    option value="" { "automatic" }
                    @for interval in Interval::ALL {
                        option selected[chosen == Some(interval)] { (interval.name()) }
                    }
                }
            }
            button { "Count" }
        }
    }
}

fn results(params: &Params, query: &Query, trend: &TrendBody) -> Markup {
    let (notable, totals) = (trend.notable(), trend.totals());
    let mut lines: Vec<Series<'_>> = Vec::new();
    if notable.len() > 1 {
        lines.push(Series { name: "All repositories", class: "total".into(), values: &totals });
    }
    for (place, (series, values)) in notable.iter().enumerate().take(COLOURS) {
        lines.push(Series { name: &series.repo, class: format!("s{place}"), values });
    }
    let title = format!("Matching {}", trend.unit);
    html! {
        (gaps(params, trend))
        @if trend.num_skipped > 0 {
            p class="dim" {
                "Skipped " (quantity(trend.num_skipped, "repository", "repositories"))
                " without that branch."
            }
        }
        @if trend.repositories.is_empty() {
            p class="box" { "The query selects no git repository. Plain directories have no history." }
        } @else if notable.is_empty() {
            p class="box" { "No matches at any of these dates." }
        } @else {
            section class="box trend" {
                p class="export" { a href=(link("/api/v1/trend", params, ("csv", "true"))) { "Download CSV" } }
                h2 { (title) }
                (chart::render(&trend.dates, &lines, &format!("{title} over time")))
                (table(query, trend, &notable, &totals))
            }
        }
    }
}

/// Renders the legend, with the first and the last count of each repository.
fn table(
    query: &Query,
    trend: &TrendBody,
    notable: &[(&SeriesBody, Vec<Option<u64>>)],
    totals: &[Option<u64>],
) -> Markup {
    html! {
        table class="list" {
            tr {
                th scope="col" { "Repository" }
                @for date in [trend.dates.first(), trend.dates.last()].into_iter().flatten() {
                    th scope="col" { (date) }
                }
                th scope="col" { "Change" }
            }
            @if notable.len() > 1 {
                tr { td { i class="total" {} "All repositories" } (cells(totals, |_| None)) }
            }
            @for (place, (series, values)) in notable.iter().enumerate() {
                tr {
                    td { i class={ "s" (place) } {} (Name(&series.repo)) }
                    (cells(values, |index| search_link(query, series, index)))
                }
            }
        }
    }
}

/// Renders the first count, the last count and their difference.
fn cells(values: &[Option<u64>], link: impl Fn(usize) -> Option<String>) -> Markup {
    let ends = [0, values.len().saturating_sub(1)];
    let [first, last] = ends.map(|index| values.get(index).copied().flatten());
    html! {
        @for (index, value) in ends.into_iter().zip([first, last]) {
            td {
                @match (value, link(index)) {
                    (Some(count @ 1..), Some(link)) => a href=(link) { (number(count)) },
                    (Some(count), _) => (number(count)),
                    (None, _) => "unknown",
                }
            }
        }
        td {
            @if let Some((first, last)) = first.zip(last) {
                @if last > first { "+" } @else if last < first { "−" }
                (number(last.abs_diff(first)))
            }
        }
    }
}

/// Returns the address of the search that lists the matches of one point.
fn search_link(query: &Query, series: &SeriesBody, index: usize) -> Option<String> {
    let commit = &series.points.get(index)?.as_ref()?.commit;
    let query = query.without_branch_filter().unwrap_or_else(|| query.clone());
    let in_repo = query.and([Atom::Repo(Matcher::whole(&series.repo)?)]);
    // Without `~0`, a branch whose name contains the ID would take precedence.
    Some(address("/", &[("q", &format!("{in_repo} rev:{commit}~0"))]))
}

/// Renders a warning if some points are unknown.
fn gaps(params: &Params, trend: &TrendBody) -> Markup {
    let is_late = trend.coverage.gaps.iter().any(|gap| gap.code == Code::QueryDeadline.as_str());
    html! {
        @if trend.partial {
            div class="box warn" role="status" {
                p { b { "The trend is incomplete." } }
                @for notice in trend.coverage.notices() { p { (Name(&notice)) "." } }
                @if is_late {
                    p { a href=(link("/trend", params, ("timeout", "45s"))) { "Continue counting" } }
                }
            }
        }
    }
}

/// Returns the address of this trend at `path`, with one more parameter.
fn link(path: &str, params: &Params, extra: (&str, &str)) -> String {
    let given = ["q", "since", "until", "interval"].map(|name| (name, params.text(name)));
    address(path, &[&given[..], &[extra]].concat())
}
