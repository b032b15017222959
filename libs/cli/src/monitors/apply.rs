//! `ax monitors apply`: makes the caller's declared monitors equal to those in a file.

use ax_api::{
    endpoints::{ADD_MONITOR, LIST_MONITORS, REMOVE_MONITOR},
    monitors::NewMonitor,
};
use ax_client::{ApiError, Client};
use ax_terminal::out::{line, visible};
use serde::Deserialize;
use std::{collections::BTreeSet, path::Path};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Declarations {
    monitors: Vec<NewMonitor>,
}

/// Saves the declared monitors, and then removes the earlier ones. After a failure, it removes none.
pub(super) async fn run(api: &Client, file: &Path, as_json: bool) -> Result<(), ApiError> {
    let declared = read(file).map_err(|reason| {
        ApiError::Aborted(format!("{}: {reason}", visible(&file.display().to_string())))
    })?;
    let (mut saved, mut removed) = (Vec::new(), Vec::new());
    for monitor in declared {
        let new = NewMonitor { declared: true, replace: true, ..monitor };
        let added = api.call(ADD_MONITOR, []).send_body(&new).await;
        let added = added
            .map_err(|error| ApiError::Aborted(format!("{}: {error}", visible(&new.name))))?
            .body;
        super::print::warnings(&Vec::from_iter(
            added.warnings.iter().map(|text| format!("{}: {text}", added.name)),
        ));
        saved.push(added.name);
    }
    for monitor in api.call(LIST_MONITORS, []).send().await?.body.monitors {
        if monitor.own && monitor.declared && !saved.contains(&monitor.name) {
            api.call(REMOVE_MONITOR, [&monitor.id]).send().await?;
            removed.push(monitor.name);
        }
    }
    if as_json {
        line(serde_json::json!({"saved": saved, "removed": removed}));
    } else {
        line(format!(
            "Saved {}, and removed {}.",
            ax_common::plural(saved.len(), "monitor"),
            removed.len()
        ));
    }
    Ok(())
}

fn read(file: &Path) -> Result<Vec<NewMonitor>, String> {
    let bytes = std::fs::read(file).map_err(|error| error.to_string())?;
    let text = ax_model::decode_saved_text(bytes).map_err(|error| error.to_string())?;
    let Declarations { monitors } = toml::from_str(&text).map_err(|error| error.to_string())?;
    let mut names = BTreeSet::new();
    for monitor in &monitors {
        if !names.insert(monitor.name.trim().to_owned()) {
            return Err(format!("`{}` is declared twice", visible(&monitor.name)));
        }
    }
    Ok(monitors)
}
