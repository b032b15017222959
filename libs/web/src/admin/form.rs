//! A page with one form. `GET` shows the form, and `POST` to the same path submits it. If the API
//! rejects the values, the form is shown again with the error and the values.

use super::{Section, widgets::heading};
use crate::{
    PageFuture,
    html::{Name, Text, address},
    layout::Head,
    problem, sign_in,
};
use ax_access::Scope;
use ax_api::params::Params;
use ax_auth::{Audited, Credential};
use ax_http_api::{CallerContext, HttpState, check_form, read_request_body, status_for_code};
use ax_model::CodedError;
use axum::{
    Extension, Router,
    body::Body,
    extract::{Request, State},
    response::{IntoResponse, Redirect, Response},
    routing::get,
};
use http::{HeaderMap, HeaderValue, header::REFERRER_POLICY, request::Parts};
use maud::{Markup, html};
use std::sync::Arc;

/// The description of a form.
#[derive(Clone, Copy)]
pub(super) struct Form {
    pub(super) section: Section,
    pub(super) path: &'static str,
    /// The title of the page, and the text of its button.
    pub(super) title: &'static str,
    /// The scope needed to see the form. The API operation checks its own scope as well.
    pub(super) scope: Scope,
    /// Returns the initial values for the `name` in the URL. The URL's other parameters are
    /// ignored, so that a link cannot prepare a harmful change for an admin to confirm.
    pub(super) initial: fn(&CallerContext, &str) -> Result<Params, CodedError>,
    pub(super) fields: fn(&Fields<'_>) -> Markup,
}

impl Form {
    /// Returns the form's routes. `act` gets the values of a permitted, same-site submission.
    pub(super) fn routes<F>(self, act: fn(CallerContext, Params) -> F) -> Router<HttpState>
    where
        F: Future<Output = Result<Response, CodedError>> + Send + 'static,
    {
        self.boxed_routes(Arc::new(move |call, values| Box::pin(act(call, values))))
    }

    fn boxed_routes(
        self,
        act: Arc<dyn Fn(CallerContext, Params) -> PageFuture + Send + Sync>,
    ) -> Router<HttpState> {
        let show = move |State(state): State<HttpState>, request: Parts| async move {
            match CallerContext::of(&state, &request.extensions) {
                Ok(call) => self
                    .open(&call, request.uri.query())
                    .unwrap_or_else(|fault| problem::page(Head::of(&call), &fault)),
                Err(fault) => sign_in::refused(&state, &request, &fault),
            }
        };
        let submit = move |State(state): State<HttpState>, request: Request| async move {
            let (head, body) = request.into_parts();
            let call = match CallerContext::of(&state, &head.extensions) {
                Ok(call) => call,
                Err(fault) => return sign_in::refused(&state, &head, &fault),
            };
            let values = match self.read_values(&call, &head.headers, body).await {
                Ok(values) => values,
                Err(fault) => return problem::page(Head::of(&call), &fault),
            };
            let outcome = act(call.clone(), values.clone()).await;
            outcome.unwrap_or_else(|fault| self.render(&call, &values, Some(&fault)))
        };
        Router::new().route(self.path, get(show).post(submit))
    }

    /// Renders a link to the form for the item `name`, or nothing if the caller may not use it.
    pub(super) fn link(self, call: &CallerContext, text: &str, name: &str) -> Markup {
        let label = (!name.is_empty()).then(|| Name(format!("{text} {name}")));
        let url = address(self.path, &[("name", name)]);
        html! {
            @if call.caller.require(self.scope).is_ok() {
                a class="button" href=(url) aria-label=[label] { (text) }
            }
        }
    }

    fn open(self, call: &CallerContext, query: Option<&str>) -> Result<Response, CodedError> {
        call.caller.require(self.scope)?;
        let values = (self.initial)(call, Params::lenient(query)?.text("name"))?;
        Ok(self.render(call, &values, None))
    }

    async fn read_values(
        self,
        call: &CallerContext,
        headers: &HeaderMap,
        body: Body,
    ) -> Result<Params, CodedError> {
        call.caller.require(self.scope)?;
        let body = read_request_body(Request::new(body)).await?;
        let values = Params::lenient(Some(&String::from_utf8_lossy(&body)))?;
        check_form(call, headers, values.text("csrf"))?;
        Ok(values)
    }

    fn render(self, call: &CallerContext, values: &Params, fault: Option<&CodedError>) -> Response {
        let invalid = fault.map_or("", |fault| fault.field.as_str());
        let fields = (self.fields)(&Fields { values, invalid });
        let body = html! {
            (heading(self.title, &Markup::default()))
            @if let Some(fault) = fault {
                div id="rejection" class="box bad" role="alert" {
                    p { b { (fault.code.as_str()) } " " (Name(&fault.message)) }
                    @if !fault.hint.is_empty() { p { (Name(&fault.hint)) } }
                    (problem::manual_link(fault.code))
                }
            }
            form class="box fields" method="post" action=(self.path) {
                input type="hidden" name="csrf" value=(Name(call.gate.form_token(&call.caller)));
                (fields)
                div class="submit" {
                    button { (self.title) }
                    a href=(self.section.link().0) { "Cancel" }
                }
            }
        };
        let mut response = self.section.page(call, self.title, &body);
        if let Some(fault) = fault {
            *response.status_mut() = status_for_code(fault.code);
            response.extensions_mut().insert(fault.code);
        }
        // Without a session, `check_form` relies on `Origin`. Under our default policy of
        // `no-referrer`, browsers would send `null`.
        if matches!(call.caller.credential, Credential::None(_)) {
            response.headers_mut().insert(REFERRER_POLICY, HeaderValue::from_static("same-origin"));
        }
        response
    }
}

/// Renders the controls of a form with their current values.
pub(super) struct Fields<'a> {
    pub(super) values: &'a Params,
    /// The name of the field that the API has rejected, or empty.
    invalid: &'a str,
}

impl Fields<'_> {
    /// Renders a text field.
    pub(super) fn text(&self, name: &str, label: &str, help: &str) -> Markup {
        self.input(name, label, help, false)
    }

    /// Renders a text field that must be filled in.
    pub(super) fn required(&self, name: &str, label: &str, help: &str) -> Markup {
        self.input(name, label, help, true)
    }

    /// Renders a field for a secret, which is never sent back to the browser.
    pub(super) fn secret(&self, name: &str, label: &str, help: &str) -> Markup {
        let control = html! {
            input id={ "field-" (name) } name=(name) type="password" autocomplete="new-password"
                aria-describedby={ "help-" (name) };
            @if !self.values.text(name).is_empty() { b { "This field was cleared. Fill it in again." } }
        };
        labelled(name, label, help, &control)
    }

    /// Renders a field with one value per line. Read it with [`lines`].
    pub(super) fn list(&self, name: &str, label: &str, help: &str) -> Markup {
        let is_invalid = self.invalid == name;
        let control = html! {
            textarea id={ "field-" (name) } name=(name) rows="2" autocapitalize="off"
                spellcheck="false" aria-describedby={ "help-" (name) }
                aria-invalid=[is_invalid.then_some("true")] autofocus[is_invalid] {
                (Text(self.values.text(name)))
            }
        };
        labelled(name, label, help, &control)
    }

    /// Renders the fields that select a repository's files and commits.
    pub(super) fn path_globs(&self) -> Markup {
        let include = "One glob per line in .gitignore syntax, such as /src. By default, all files \
                       are indexed.";
        let history = "A number, or all. This enables type:commit and type:diff, and makes \
                       secrets that were removed searchable.";
        let exclude = "One glob per line in .gitignore syntax, such as *.min.js.";
        html! {
            (self.list("include_paths", "Files to include (optional)", include))
            (self.list("exclude_paths", "Files to exclude (optional)", exclude))
            (self.text("history", "Commits to index (optional)", history))
        }
    }

    /// Renders a choice between `options`. The first option is the default.
    pub(super) fn select(&self, name: &str, label: &str, help: &str, options: &[&str]) -> Markup {
        let chosen = self.values.text(name);
        let control = html! {
            select id={ "field-" (name) } name=(name) aria-describedby={ "help-" (name) } {
                @for text in options { option selected[*text == chosen] { (text) } }
            }
        };
        labelled(name, label, help, &control)
    }

    /// Renders a checkbox. Read it with `Params::switch`.
    pub(super) fn checkbox(&self, name: &str, label: &str) -> Markup {
        let is_checked = self.values.text(name) == "true";
        html! {
            label class="check" {
                input type="checkbox" name=(name) value="true" checked[is_checked];
                (label)
            }
        }
    }

    /// Renders a value that the user cannot change.
    pub(super) fn hidden(&self, name: &str) -> Markup {
        html! { input type="hidden" name=(name) value=(Text(self.values.text(name))); }
    }

    /// Renders the name of the item that the form acts on, and submits it.
    pub(super) fn subject(&self) -> Markup {
        html! { b { (Name(self.values.text("name"))) } (self.hidden("name")) }
    }

    fn input(&self, name: &str, label: &str, help: &str, is_required: bool) -> Markup {
        let is_invalid = self.invalid == name;
        let control = html! {
            input id={ "field-" (name) } name=(name) value=(Text(self.values.text(name)))
                autocomplete="off" autocapitalize="off" spellcheck="false"
                aria-describedby={ "help-" (name) } required[is_required]
                aria-invalid=[is_invalid.then_some("true")] autofocus[is_invalid];
        };
        labelled(name, label, help, &control)
    }
}

fn labelled(name: &str, label: &str, help: &str, control: &Markup) -> Markup {
    html! {
        div class="field" {
            label for={ "field-" (name) } { (label) }
            (control)
            small id={ "help-" (name) } { (help) }
        }
    }
}

/// Returns the initial values of a form that creates an item.
pub(super) fn blank(_: &CallerContext, _: &str) -> Result<Params, CodedError> {
    Ok(Params::default())
}

/// Returns the initial values of a form that acts on the item `name`.
pub(super) fn named(_: &CallerContext, name: &str) -> Result<Params, CodedError> {
    let values = values_from(&[("name", name)])?;
    values.required("name")?;
    Ok(values)
}

/// Builds the values of a form from pairs of name and value.
pub(super) fn values_from(pairs: &[(&str, &str)]) -> Result<Params, CodedError> {
    Params::lenient(Some(address("", pairs).trim_start_matches('?')))
}

/// Returns the non-empty lines of a field. Commas and spaces can be part of a glob or group name.
pub(super) fn lines(values: &Params, name: &str) -> Vec<String> {
    let all = values.text(name).lines().map(str::trim);
    all.filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

/// Redirects after a change, and passes the operation's details to the audit log.
pub(super) fn redirect(audited: Audited, path: &str, params: &[(&str, &str)]) -> Response {
    (Extension(audited), Redirect::to(&address(path, params))).into_response()
}
