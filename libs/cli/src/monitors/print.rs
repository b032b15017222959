//! Prints monitors and their events.

use crate::output::{commit, written};
use ax_api::monitors::{LoggedEventBody, MonitorBody, MonitorDetails, MonitorPreview};
use ax_client::ApiError;
use ax_terminal::{
    out::{line, visible},
    style::Styles,
    table::{self, Align::Left},
};

pub(super) fn list(monitors: &[MonitorBody]) {
    if monitors.is_empty() {
        return line("You have no monitors. See `ax monitors add --help` to add one.");
    }
    let row = |it: &MonitorBody| {
        vec![it.name.clone(), it.state().to_owned(), it.owner.clone(), it.query.clone()]
    };
    let header = ["name", "state", "owner", "query"].map(|title| (title, Left));
    table::lines(&header, &monitors.iter().map(row).collect::<Vec<_>>()).iter().for_each(line);
    for monitor in monitors.iter().filter(|monitor| !monitor.problem.is_empty()) {
        eprintln!("ax: {}: {}", visible(&monitor.name), visible(&monitor.problem));
    }
}

pub(super) fn settings(monitor: &MonitorBody, server: &str) {
    let server = if monitor.feed.starts_with('/') { server.trim_end_matches('/') } else { "" };
    let facts = [
        ("monitor", monitor.name.clone()),
        ("query", monitor.query.clone()),
        ("state", monitor.state().to_owned()),
        ("owner", if monitor.own { String::new() } else { monitor.owner.clone() }),
        ("problem", monitor.problem.clone()),
        ("webhook", monitor.webhooks.join(" ")),
        (
            "secret",
            if monitor.webhooks.is_empty() { String::new() } else { monitor.secret.clone() },
        ),
        ("slack", monitor.slack.join(" ")),
        ("email", monitor.emails.join(" ")),
        ("feed", format!("{server}{}", monitor.feed)),
    ];
    for (name, value) in facts.iter().filter(|(_, value)| !value.is_empty()) {
        line(format!("{name:<8} {}", visible(value)));
    }
    warnings(&monitor.warnings);
}

pub(super) fn details(MonitorDetails { monitor, events }: &MonitorDetails, server: &str) {
    settings(monitor, server);
    if events.is_empty() {
        return line("\nThere are no events yet.");
    }
    line("");
    for logged @ LoggedEventBody { event, state, .. } in events {
        let (time, commit) = (ax_common::time::format(event.at_ms / 1000 * 1000), &event.commit);
        line(visible(&format!(
            "{time}  {state:<9}  {}@{commit:.12}  {}",
            event.repo,
            event.summary()
        )));
        logged.failures().for_each(|failure| line(format!("    {}", visible(&failure))));
    }
}

pub(super) fn preview(preview: &MonitorPreview) -> Result<(), ApiError> {
    let (mut out, styles) = (std::io::stdout(), Styles::for_stdout());
    written(
        preview
            .commits
            .iter()
            .try_for_each(|found| commit::print(&mut out, found, styles, true, true)),
    )?;
    line(preview.summary());
    crate::suggestions::print_gaps(&preview.coverage, &preview.missing);
    warnings(&preview.warnings);
    Ok(())
}

pub(super) fn warnings(texts: &[String]) {
    texts.iter().for_each(|text| eprintln!("ax: warning: {}", visible(text)));
}
