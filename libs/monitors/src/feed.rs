//! Renders a monitor's events as an Atom feed (RFC 4287).

use crate::{Notice, notice::single_line};
use ax_cluster::monitors::Monitor;
use ax_common::time;
use ax_model::escape_html;

/// Returns the feed for `notices`, which are ordered newest first.
pub fn atom_feed(monitor: &Monitor, notices: &[Notice]) -> String {
    let updated_ms = notices.first().map_or(monitor.created_at_ms, |notice| notice.event.at_ms);
    let lines = [
        r#"<?xml version="1.0" encoding="utf-8"?>"#.to_owned(),
        r#"<feed xmlns="http://www.w3.org/2005/Atom">"#.to_owned(),
        element("id", &format!("urn:automatosx:monitor:{}", monitor.id)),
        element("title", &single_line(&monitor.name)),
        element("subtitle", &single_line(&monitor.query)),
        element("updated", &time::format(updated_ms)),
        "<author><name>AutomatosX</name></author>".to_owned(),
    ];
    let all: Vec<_> = lines.into_iter().chain(notices.iter().flat_map(entry)).collect();
    all.join("\n") + "\n</feed>\n"
}

fn entry(notice: &Notice) -> [String; 7] {
    [
        "<entry>".to_owned(),
        element("id", &format!("urn:automatosx:event:{}", notice.event.id)),
        element("title", &notice.title()),
        element("updated", &time::format(notice.event.at_ms)),
        format!(r#"<link href="{}"/>"#, escape_html(&notice.url)),
        element("content", &notice.details()),
        "</entry>".to_owned(),
    ]
}

/// Returns an element without a `type`, whose content readers must show as text.
fn element(name: &str, text: &str) -> String {
    format!("<{name}>{}</{name}>", escape_html(text))
}
