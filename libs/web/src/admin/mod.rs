//! `/admin`: the administration pages. `docs/guides/administration.md` is the user guide.
//!
//! Pages call the API's operations with `read_api` and `write_api`, which check the caller's role.
//! A page that reads the node's state directly must call [`Section::check`] first. Every change is
//! a [`form::Form`], which checks for cross-site requests.

mod connections;
mod form;
mod grants;
mod monitors;
mod people;
mod repositories;
mod repository;
pub(crate) mod saved;
mod sets;
mod snapshots;
mod status;
mod widgets;

use crate::layout::{self, Head};
use ax_access::Scope;
use ax_auth::Credential;
use ax_http_api::{CallerContext, HttpState};
use ax_model::CodedError;
use axum::{
    Router,
    response::{IntoResponse, Response},
};
use http::header::CACHE_CONTROL;
use maud::{Markup, html};

pub(super) fn routes() -> Router<HttpState> {
    status::routes()
        .merge(repositories::routes())
        .merge(repository::routes())
        .merge(sets::routes())
        .merge(connections::routes())
        .merge(snapshots::routes())
        .merge(grants::routes())
        .merge(people::routes())
        .merge(monitors::routes())
        .merge(saved::routes())
}

/// A group of pages, with one link in the navigation bar.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Section {
    Status,
    Repositories,
    Sets,
    Connections,
    Snapshots,
    Grants,
    People,
    Monitors,
    Saved,
}

impl Section {
    const ALL: [Self; 7] = [
        Self::Status,
        Self::Repositories,
        Self::Sets,
        Self::Connections,
        Self::Snapshots,
        Self::Grants,
        Self::People,
    ];
    /// The sections in which every user manages their own records.
    const PERSONAL: [Self; 2] = [Self::Monitors, Self::Saved];

    /// Returns the path of the section's first page, and its label.
    fn link(self) -> (&'static str, &'static str) {
        match self {
            Self::Status => ("/admin", "Status"),
            Self::Repositories => ("/admin/repositories", "Repositories"),
            Self::Sets => ("/admin/sets", "Sets"),
            Self::Connections => ("/admin/connections", "Connections"),
            Self::Snapshots => ("/admin/snapshots", "Snapshots"),
            Self::Grants => ("/admin/grants", "Grants"),
            Self::People => ("/admin/people", "People"),
            Self::Monitors => ("/monitors", "Monitors"),
            Self::Saved => ("/saved", "Saved searches"),
        }
    }

    /// Checks that the caller may view the section. Without sign-in, the API lets anyone read
    /// everything except grants and users.
    fn check(self, call: &CallerContext) -> Result<(), CodedError> {
        match self {
            Self::Monitors | Self::Saved => call.caller.require(Scope::Search),
            Self::Grants | Self::People => call.caller.require(Scope::Admin),
            _ if call.gate.is_required() => call.caller.require(Scope::Operator),
            _ => Ok(()),
        }
    }

    /// Renders a page of this section, below the navigation bar.
    fn page(self, call: &CallerContext, title: &str, body: &Markup) -> Response {
        let content = html! {
            div class="admin" {
                (self.navigation(call))
                (body)
                @if matches!(call.caller.credential, Credential::None(Some(_))) {
                    p class="note" {
                        "These pages are read-only, because changes require the admin token. Use "
                        code { "ax" } ", or "
                        a href="/docs/guides/sign-in.md" { "set up sign-in" } "."
                    }
                }
            }
        };
        let page = layout::page(Head { title, ..Head::of(call) }, &content);
        ([(CACHE_CONTROL, "no-store")], page).into_response()
    }

    fn navigation(self, call: &CallerContext) -> Markup {
        let is_personal = Self::PERSONAL.contains(&self);
        let (sections, title) = if is_personal {
            (&Self::PERSONAL[..], "Your searches")
        } else {
            (&Self::ALL[..], "Administration")
        };
        let permitted = sections.iter().copied().filter(|section| section.check(call).is_ok());
        html! {
            nav class="tabs" aria-label=(title) {
                @for section in permitted {
                    @let (path, label) = section.link();
                    @let current = (section == self).then_some("page");
                    a href=(path) aria-current=[current] { (label) }
                }
                @if !is_personal { a href="/plugins" { "Plugins" } }
            }
        }
    }
}
