//! `/plugins`: the catalogue. What each plugin does, asks for and costs, and who has installed it.

use crate::{
    Visit,
    html::Html,
    layout::{self, Head},
};
use ax_access::Scope;
use ax_model::Fault;
use ax_plugins::api::PluginBody;
use ax_plugins::{Capability, Manifest, Release};
use ax_query_node_http::catalogue_body;
use axum::response::Response;

pub(super) async fn show(visit: Visit) -> Result<Response, Fault> {
    let (call, words) = (&visit.state, visit.params.text("words"));
    if call.gate.is_required() {
        call.caller.require(Scope::Operator)?;
    }
    let (catalogue, mut html) = (catalogue_body(call, words).await?, Html::default());
    html.fill(
        "<section class=\"box plugins\"><h1>Plugins</h1><form action=\"/plugins\"><input name=\"words\" type=\"search\" \
         aria-label=\"Words of a plugin\" placeholder=\"Name, kind or purpose\" value=\"{}\"> <button>Find</button> ",
        &[&words],
    );
    html.raw("<a href=\"")
        .link("/api/v1/plugins", &[("words", words), ("csv", "true")])
        .raw("\">CSV</a> <a href=\"");
    html.link("/api/v1/plugins", &[("words", words)]).raw("\">JSON</a></form>");
    match &catalogue.waiting {
        None => html.raw("<p class=\"note\">Coordination does not answer, so that states and counts are missing.</p>"),
        Some(some) if !some.is_empty() => html.fill("<p class=\"note\">Still loading the last change: {}.</p>", &[&some.join(", ")]),
        Some(_) => html.raw("<p class=\"note\">Calls and costs count from when each process loaded the plugin.</p>"),
    };
    html.raw(if catalogue.plugins.is_empty() {
        "<p>No plugin has these words.</p></section>"
    } else {
        "</section>"
    });
    catalogue.plugins.iter().for_each(|it| plugin(&mut html, it));
    Ok(layout::page(Head { title: "Plugins", ..Head::of(call) }, &html))
}

fn plugin(html: &mut Html, plugin: &PluginBody) {
    let Manifest { name, version, world, description, capabilities, hosts, .. } = &plugin.manifest;
    let is_unwell = ["warned", "throttled", "off", "broken"].contains(&plugin.state.as_str());
    html.fill(
        "<section class=\"box plugins{}\" id=\"{}\"><h2>{} {} <span class=\"tag\">{}</span> <span class=\"tag\">{}</span> \
         <span class=\"tag\">{}</span></h2><p>{}</p><dl>",
        &[&if is_unwell { " warn" } else { "" }, &format!("plugin-{name}"), name, version, &world.name(), &plugin.state, &plugin.review(), description],
    );
    let mut row = |title: &str, text: String| {
        if !text.is_empty() {
            html.fill("<dt>{}</dt><dd>{}</dd>", &[&title, &text]);
        }
    };
    let words = |all| {
        Some(Capability::list(all).replace(',', ", "))
            .filter(|it| !it.is_empty())
            .unwrap_or("nothing".to_owned())
    };
    row("Asks for", words(capabilities));
    row("Reaches", hosts.join(", "));
    row("Files", plugin.manifest.files.join(", "));
    if let Some(it) = &plugin.installation {
        row("Granted", words(&it.grants));
        row(
            "Installed",
            format!("{} by {}", ax_common::time::format(it.installed_at_ms), it.installed_by),
        );
    }
    row("Runs in", plugin.processes.join(", "));
    let PluginBody { installs, calls, failures, searches, .. } = plugin;
    row(
        "Counts",
        format!("installs {installs}, calls {calls}, failures {failures}, searches {searches}"),
    );
    if let Some(fuel) = plugin.fuel.checked_div(*calls) {
        let (ms, megabytes) =
            (plugin.seconds * 1e3 / *calls as f64, plugin.memory_bytes as f64 / 1e6);
        row("A call costs", format!("{ms:.2} ms, {fuel} fuel, at most {megabytes:.1} MB"));
    }
    row(if is_unwell { "Why" } else { "Last failure" }, plugin.reason.clone());
    html.raw("</dl><details><summary>Versions</summary><table class=\"list\"><tr><th>Version</th><th>Review</th>\
              <th>Interface</th><th>Published</th><th>Author's key</th><th>Digest</th></tr>");
    plugin.releases.iter().rev().for_each(|it| release(html, it));
    html.raw("</table></details></section>");
}

fn release(html: &mut Html, release: &Release) {
    let Release { manifest, signature, digest, published_at_ms, published_by, .. } = release;
    let published = match signature.author.as_str() {
        "" => "comes with ax".to_owned(),
        _ => format!("{} by {published_by}", ax_common::time::format(*published_at_ms)),
    };
    let (yanked, author) = (if release.yanked { " (yanked)" } else { "" }, &signature.author);
    html.fill(
        "<tr><td>{}{}</td><td>{}</td><td>{}</td><td>{}</td><td title=\"{}\">{}</td><td title=\"{}\">{}</td></tr>",
        &[&manifest.version, &yanked, &release.review.name(), &manifest.interface, &published, author, &format!("{author:.20}"), digest, &format!("{digest:.12}")],
    );
}
