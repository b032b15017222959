//! `/plugins`: the catalogue, with each plugin's purpose, capabilities, cost and installation.

use crate::{
    Visit,
    html::{Name, address},
};
use ax_access::Scope;
use ax_http_api::catalogue_body;
use ax_model::CodedError;
use ax_plugins::api::PluginBody;
use ax_plugins::{Capability, Manifest, Release};
use axum::response::Response;
use maud::{Markup, html};

pub(super) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let (call, words) = (&visit.state, visit.params.text("words"));
    if call.gate.is_required() {
        call.caller.require(Scope::Operator)?;
    }
    let catalogue = catalogue_body(call, words).await?;
    let note = match catalogue.waiting.as_deref() {
        None => "The coordination store is unavailable, so states and counts are missing.",
        Some([]) => "Calls and costs are measured from when each process loaded the plugin.",
        Some(waiting) => &format!("Still loading the latest change: {}.", waiting.join(", ")),
    };
    let export = |csv| address("/api/v1/plugins", &[("words", words), ("csv", csv)]);
    let body = html! {
        section class="box plugins" {
            h1 { "Plugins" }
            form action="/plugins" {
                input name="words" type="search" aria-label="Search plugins"
                    placeholder="Name, kind or purpose" value=(Name(words));
                " " button { "Search" }
                " " a href=(export("true")) { "CSV" } " " a href=(export("")) { "JSON" }
            }
            p class="note" { (Name(note)) }
            @if catalogue.plugins.is_empty() { p { "No plugins match your search." } }
        }
        @for entry in &catalogue.plugins { (plugin(entry)) }
    };
    Ok(visit.page("Plugins", "", &body))
}

fn plugin(plugin: &PluginBody) -> Markup {
    let Manifest { name, version, world, description, .. } = &plugin.manifest;
    let is_unhealthy = ["warned", "throttled", "off", "broken"].contains(&plugin.state.as_str());
    let columns = ["Version", "Review", "Interface", "Published", "Author's key", "Digest"];
    html! {
        section class={ "box plugins" @if is_unhealthy { " warn" } } id={ "plugin-" (Name(name)) } {
            h2 {
                (Name(name)) " " (Name(version))
                " " span class="tag" { (Name(world.name())) }
                " " span class="tag" { (Name(&plugin.state)) }
                " " span class="tag" { (Name(plugin.review())) }
            }
            p { (Name(description)) }
            dl {
                (setup(plugin))
                (usage(plugin))
                (row(if is_unhealthy { "Reason" } else { "Last failure" }, &plugin.reason))
            }
            details {
                summary { "Versions" }
                table class="list" {
                    tr { @for column in columns { th { (column) } } }
                    @for entry in plugin.releases.iter().rev() { (release(entry)) }
                }
            }
        }
    }
}

fn setup(PluginBody { manifest, installation, processes, .. }: &PluginBody) -> Markup {
    let words = |all| {
        Some(Capability::list(all).replace(',', ", "))
            .filter(|list| !list.is_empty())
            .unwrap_or("none".to_owned())
    };
    html! {
        (row("Requested capabilities", &words(&manifest.capabilities)))
        (row("Network hosts", &manifest.hosts.join(", ")))
        (row("Files", &manifest.files.join(", ")))
        @if let Some(installation) = installation {
            @let time = ax_common::time::format(installation.installed_at_ms);
            (row("Granted capabilities", &words(&installation.grants)))
            (row("Installed", &format!("{time} by {}", installation.installed_by)))
        }
        (row("Runs in", &processes.join(", ")))
    }
}

fn usage(plugin: &PluginBody) -> Markup {
    let PluginBody { installs, calls, failures, searches, .. } = plugin;
    let counts =
        format!("installs: {installs}, calls: {calls}, failures: {failures}, searches: {searches}");
    let cost = plugin.fuel.checked_div(*calls).map(|fuel| {
        let ms = plugin.seconds * 1e3 / *calls as f64;
        let memory = ax_common::format_bytes(plugin.memory_bytes);
        format!("{ms:.2} ms, {fuel} fuel, at most {memory}")
    });
    html! { (row("Usage", &counts)) (row("Cost per call", &cost.unwrap_or_default())) }
}

/// Renders one entry of a description list, or nothing if `text` is empty.
fn row(title: &'static str, text: &str) -> Markup {
    html! { @if !text.is_empty() { dt { (title) } dd { (Name(text)) } } }
}

fn release(release: &Release) -> Markup {
    let Release { manifest, signature, digest, published_at_ms, published_by, .. } = release;
    let author = &signature.author;
    let published = match author.as_str() {
        "" => "bundled with ax".to_owned(),
        _ => format!("{} by {published_by}", ax_common::time::format(*published_at_ms)),
    };
    html! {
        tr {
            td { (Name(&manifest.version)) @if release.yanked { " (yanked)" } }
            td { (Name(release.review.name())) }
            td { (Name(&manifest.interface)) }
            td { (Name(published)) }
            td title=(Name(author)) { (Name(format!("{author:.20}"))) }
            td title=(Name(digest)) { (Name(format!("{digest:.12}"))) }
        }
    }
}
