//! The page that finds files by a few letters of their paths.

use crate::{
    Visit, advice,
    html::{Html, address, plural},
    layout::{self, Head, Tab},
};
use ax_engine::Letters;
use ax_model::Fault;
use ax_proto::search::PathQuestion;
use ax_query_node_http::repo_of;
use ax_query_node_search::root::unknown_repository;
use axum::response::Response;

/// Files shown.
const SHOWN: u32 = 50;

/// The best paths for `q`, in `repo` on `branch` or on all default branches.
pub(super) async fn show(visit: Visit) -> Result<Response, Fault> {
    let (query, repo, branch) =
        (visit.query(), visit.params.text("repo"), visit.params.text("branch"));
    let mut html = Html::default();
    layout::tabs(&mut html, query, Tab::Files);
    if !repo.is_empty() {
        html.fill(
            "<p class=\"chips\"><a class=\"chip\" href=\"{}\">\
             <span class=\"unseen\">Remove </span>repo:{}</a></p>",
            &[&address("/files", &[("q", query)]), &repo],
        );
    }
    // Filters come with a query from another tab, and a line with a pasted place.
    let (filters, words): (Vec<&str>, Vec<&str>) =
        query.split_whitespace().partition(|it| is_filter(it));
    let letters = words.iter().filter_map(|it| it.split(':').next()).collect::<Vec<_>>().join(" ");
    if !filters.is_empty() {
        html.fill(
            "<p class=\"sum\">Filters do not count here: <code>{}</code></p>",
            &[&filters.join(" ")],
        );
    }
    if letters.trim().is_empty() {
        html.raw(
            "<p class=\"sum\">Type a few letters of a path, in their order: \
             <code>srmn</code> finds <code>src/main.rs</code>.</p>",
        );
    } else {
        let question = PathQuestion {
            repo: repo.into(),
            branch: branch.into(),
            letters,
            limit: SHOWN,
            ..Default::default()
        };
        list(&mut html, &visit, question).await?;
    }
    let (kept, focus) = (&[("repo", repo), ("branch", branch)], query.is_empty());
    Ok(layout::page(
        Head {
            title: "Find a file",
            query,
            focus,
            tab: Tab::Files,
            kept,
            ..Head::of(&visit.state)
        },
        &html,
    ))
}

async fn list(html: &mut Html, visit: &Visit, question: PathQuestion) -> Result<(), Fault> {
    let answer = visit.state.root.paths(question.clone()).await?;
    if answer.found.is_empty() && !question.repo.is_empty() {
        let name = repo_of(&question.repo)?;
        visit.state.root.repository(&name).await?.ok_or_else(|| unknown_repository(&name))?;
    }
    advice::partial(html, &answer.summary);
    let (count, mut letters) = (answer.found.len() as u64, Letters::new(&question.letters));
    html.raw("<p class=\"sum\" id=\"summary\">");
    match answer.summary.more {
        true => html.fill("The best <b>{}</b> files; more letters find others", &[&count]),
        false => html.fill(
            "<b>{}</b> {} these letters in this order",
            &[&count, &plural(count, "path has", "paths have")],
        ),
    };
    html.raw("</p><ul class=\"groups paths\">");
    for found in &answer.found {
        let link = address(
            "/file",
            &[("repo", &found.repo), ("path", &found.path), ("branch", &question.branch)],
        );
        html.fill("<li><a data-result href=\"{}\">", &[&link])
            .marked_name(&found.path, &letters.ranges(&found.path));
        html.fill("</a><span>{}</span></li>", &[&found.repo]);
    }
    html.raw("</ul>");
    Ok(())
}

fn is_filter(word: &str) -> bool {
    let is_name = |name: &str| name.trim_start_matches('-').bytes().all(|c| c.is_ascii_lowercase());
    word.split_once(':').is_some_and(|(name, _)| is_name(name))
}
