//! `ax plugin list` and `ax plugin search`.

use ax_client::{ApiError, Client, Reply};
use ax_common::format_bytes;
use ax_plugins::{
    Capability, Manifest,
    api::{CatalogueBody, LIST_PLUGINS, PluginBody},
};
use ax_terminal::{
    out::{line, visible},
    table::{
        self,
        Align::{Left, Right},
    },
};
use clap::Args;

use std::collections::BTreeSet;

#[derive(Debug, Args)]
pub(super) struct SearchArgs {
    /// Only list plugins whose name, world or description contains these words.
    words: Vec<String>,
    /// Print CSV, including all counters.
    #[arg(long)]
    csv: bool,
}

pub(super) async fn fetch(api: &Client, words: &str) -> Result<Reply<CatalogueBody>, ApiError> {
    api.call(LIST_PLUGINS, []).query("words", words).send().await
}

pub(super) async fn installed(server: &str, json: bool) -> Result<(), ApiError> {
    let mut all = fetch(&Client::new(server)?, "").await?;
    let listed = all.plugins.iter().zip(all.json_items("plugins"));
    let installed = listed.filter(|(plugin, _)| plugin.state != "available");
    all.json["plugins"] = installed.map(|(_, json)| json.clone()).collect();
    all.body.plugins.retain(|plugin| plugin.state != "available");
    if json {
        line(all.json);
        return Ok(());
    }
    let row = |it: &PluginBody| {
        let calls = it.calls;
        let each = format!("{:.2} ms", it.seconds * 1e3 / calls.max(1) as f64);
        let counts = [calls, it.failures, it.searches].map(|it| it.to_string());
        let state = [
            it.state.clone(),
            it.installation.as_ref().map(|installed| names(&installed.grants)).unwrap_or_default(),
        ];
        identity(it)
            .into_iter()
            .chain(state)
            .chain(counts)
            .chain([each, format_bytes(it.memory_bytes)])
            .collect()
    };
    let texts = ["name", "version", "world", "state", "grants"].map(|it| (it, Left));
    let header =
        [texts, ["calls", "failures", "searches", "per call", "memory"].map(|it| (it, Right))]
            .concat();
    match all.plugins.iter().map(row).collect::<Vec<_>>() {
        none if none.is_empty() => line(
            "No plugins are installed. Run `ax plugin search` to list the available plugins, or \
             `ax plugin new` to create one.",
        ),
        plugins => table::lines(&header, &plugins).iter().for_each(line),
    }
    for plugin in all.plugins.iter().filter(|it| !it.reason.is_empty()) {
        line(visible(&format!("{}: {}", plugin.manifest.name, plugin.reason)));
    }
    Ok(())
}

pub(super) async fn search(args: &SearchArgs, server: &str, json: bool) -> Result<(), ApiError> {
    let (api, words) = (Client::new(server)?, args.words.join(" "));
    if args.csv {
        let table = api
            .call(LIST_PLUGINS, [])
            .query("words", words)
            .query("csv", true)
            .stream()
            .await?
            .bytes()
            .await;
        let table = table.map_err(|error| api.connection_error(&error))?;
        String::from_utf8_lossy(&table).lines().map(visible).for_each(line);
        return Ok(());
    }
    let all = fetch(&api, &words).await?;
    let row = |it: &PluginBody| {
        let manifest = &it.manifest;

        let rest = [
            it.review().to_owned(),
            it.state.clone(),
            names(&manifest.capabilities),
            manifest.description.clone(),
        ];
        identity(it).into_iter().chain(rest).collect()
    };
    let header = ["name", "version", "world", "review", "state", "capabilities", "description"]
        .map(|it| (it, Left));
    match all.plugins.iter().map(row).collect::<Vec<_>>() {
        _ if json => line(&all.json),
        none if none.is_empty() => line("No matching plugins found."),
        plugins => table::lines(&header, &plugins).iter().for_each(line),
    }
    Ok(())
}

fn identity(plugin: &PluginBody) -> [String; 3] {
    let Manifest { name, version, world, .. } = &plugin.manifest;
    [name.clone(), version.clone(), world.name().to_owned()]
}

fn names(capabilities: &BTreeSet<Capability>) -> String {
    capabilities.iter().map(|capability| capability.name()).collect::<Vec<_>>().join(", ")
}
