//! The Ask page. Opening it never calls the model; only its form does.
//!
//! `assets/ask.js` receives the answer as events. Without scripts, the page arrives when it is complete.

use crate::{
    Visit,
    html::{Name, Text, address},
    layout::{self, Head, Tab},
    problem,
};
use ax_api::{
    ask::{AskEvent, AskRequest},
    params::Params,
};
use ax_http_api::{CallerContext, RequestId, ask, read_request_body, refuse_other_sites};
use ax_model::CodedError;
use ax_query::Mode;
use axum::{Extension, extract::Request, response::Response};
use futures::StreamExt;
use maud::{Markup, html};

pub(super) async fn show(visit: Visit) -> Result<Response, CodedError> {
    Ok(page(&visit.state, &parse(&visit.params)?, &[]))
}

pub(super) async fn submit(
    call: CallerContext,
    Extension(id): Extension<RequestId>,
    request: Request,
) -> Response {
    let respond = async {
        refuse_other_sites(request.headers())?;
        if call.gate.is_required() {
            call.caller.require(ax_access::Scope::Search)?;
        }
        let streams =
            request.headers().get("accept").is_some_and(|value| value == "text/event-stream");
        let asked = parse(&Params::lenient(Some(&String::from_utf8_lossy(
            &read_request_body(request).await?,
        )))?)?;
        let answer = call.assistant(id).answer(asked.clone()).await?;
        Ok(if streams {
            ask::event_stream(answer)
        } else {
            page(&call, &asked, &answer.events.collect::<Vec<_>>().await)
        })
    };
    respond.await.unwrap_or_else(|fault: CodedError| problem::page(Head::of(&call), &fault))
}

fn parse(params: &Params) -> Result<AskRequest, CodedError> {
    let [question, repo, path, branch] =
        ["q", "repo", "path", "branch"].map(|name| params.text(name).to_owned());
    let (start_line, end_line) = (params.number("from", 0)?.into(), params.number("to", 0)?.into());
    Ok(AskRequest { question, repo, path, branch, start_line, end_line })
}

fn page(call: &CallerContext, asked: &AskRequest, events: &[AskEvent]) -> Response {
    let (models, question) = (call.root.models(), asked.question.trim());
    let search = address("/", &[("q", &format!("{} {question}", Mode::Question))]);
    let body = html! {
        (layout::tabs(question, Tab::Ask, true))
        div class="ask" {
            @if models.can_chat() {
                (form(asked, &models.settings.chat_model))
                (answer(events))
            } @else {
                p class="box" {
                    "No chat model is " a href="/docs/guides/ask" { "configured" } ". You can still "
                    a href=(search) { "search with a question" } "."
                }
            }
        }
    };
    layout::page(Head { title: "Ask", query: question, ..Head::of(call) }, &body)
}

fn form(asked: &AskRequest, model: &str) -> Markup {
    let AskRequest { question, repo, path, branch, start_line, end_line } = asked;
    let (from, to) = (&start_line.to_string(), &end_line.to_string());
    html! {
        form id="ask" method="post" action="/ask" {
            label for="question" {
                @if path.is_empty() { "Your question" } @else {
                    "Explain " code { (Name(repo)) ":" (Name(path)) }
                    @if *start_line > 0 { ", lines " (from) " to " (to) }
                    ", or ask about it"
                }
            }
            textarea id="question" name="q" rows="3" maxlength="4000" required[path.is_empty()] autofocus {
                (question)
            }
            @for (name, value) in [("repo", repo), ("path", path), ("branch", branch), ("from", from), ("to", to)] {
                input type="hidden" name=(name) value=(value);
            }
            p class="note" {
                button { @if path.is_empty() { "Ask" } @else { "Explain" } }
                " This sends code that you can read to " (Name(model)) ". Answers can be wrong, so follow the citations."
            }
        }
    }
}

fn answer(events: &[AskEvent]) -> Markup {
    html! {
        ol id="steps" aria-label="Steps" {
            @for event in events { @if let AskEvent::Step { text } = event { li { (Text(text)) } } }
        }
        div id="answer" class="box" aria-live="polite" {
            @for event in events {
                @if let AskEvent::Citation(cited) = event {
                    @if cited.link.is_empty() { (cited.text) } @else { a href=(cited.link) { (cited.text) } }
                    @if !cited.problem.is_empty() { " " span class="tag name" { (cited.problem) } }
                } @else { (event.answer_text()) }
            }
        }
        p id="outcome" role="status" {
            @match events.last() {
                Some(AskEvent::Error { text, .. }) => { "The answer failed: " (Text(text)) }
                Some(AskEvent::Done { truncated: true, .. }) => { "The token limit cut the answer short." }
                _ => {}
            }
        }
    }
}
