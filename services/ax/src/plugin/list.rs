//! `ax plugin list` and `ax plugin search`.

use super::PATH;
use crate::client::{
    http::{Api, ApiError},
    json::{number, rows, text, texts},
    out::{line, visible},
    table::{
        self,
        Align::{Left, Right},
        size,
    },
};
use clap::Args;
use serde_json::Value;

#[derive(Debug, Args)]
pub(super) struct SearchArgs {
    /// Only what has these words in its name, world or description.
    words: Vec<String>,
    /// A table for spreadsheets, with all counts.
    #[arg(long)]
    csv: bool,
}

pub(super) async fn fetch(api: &Api, words: &str) -> Result<Value, ApiError> {
    api.get(PATH, &[("words", words.to_owned())]).await
}

pub(super) async fn installed(server: &str, json: bool) -> Result<(), ApiError> {
    let mut all = fetch(&Api::new(server)?, "").await?;
    if let Some(plugins) = all["plugins"].as_array_mut() {
        plugins.retain(|it| it["state"] != "available");
    }
    if json {
        line(all);
        return Ok(());
    }
    let row = |it: &Value| {
        let calls = number(it, "calls");
        let each =
            format!("{:.2} ms", it["seconds"].as_f64().unwrap_or(0.0) * 1e3 / calls.max(1) as f64);
        let counts =
            [calls, number(it, "failures"), number(it, "searches")].map(|it| it.to_string());
        let state = [text(it, "state"), texts(&it["installation"], "grants")];
        identity(it)
            .into_iter()
            .chain(state)
            .chain(counts)
            .chain([each, size(number(it, "memory_bytes"))])
            .collect()
    };
    let texts = ["name", "version", "world", "state", "grants"].map(|it| (it, Left));
    let header =
        [texts, ["calls", "failures", "searches", "per call", "memory"].map(|it| (it, Right))]
            .concat();
    match rows(&all, "plugins").map(row).collect::<Vec<_>>() {
        none if none.is_empty() => line(
            "No plugin is installed. `ax plugin search` lists what can be, and `ax plugin new` begins one.",
        ),
        plugins => table::lines(&header, &plugins).iter().for_each(line),
    }
    for plugin in rows(&all, "plugins").filter(|it| it["reason"] != "") {
        line(visible(&format!(
            "{}: {}",
            text(&plugin["manifest"], "name"),
            text(plugin, "reason")
        )));
    }
    Ok(())
}

pub(super) async fn search(args: &SearchArgs, server: &str, json: bool) -> Result<(), ApiError> {
    let (api, words) = (Api::new(server)?, args.words.join(" "));
    if args.csv {
        let table =
            api.stream(PATH, &[("words", words), ("csv", "true".to_owned())]).await?.bytes().await;
        let table = table.map_err(|error| api.connection_error(&error))?;
        String::from_utf8_lossy(&table).lines().map(visible).for_each(line);
        return Ok(());
    }
    let all = fetch(&api, &words).await?;
    let row = |it: &Value| {
        let manifest = &it["manifest"];
        let release = rows(it, "releases")
            .find(|it| it["manifest"]["version"] == manifest["version"])
            .unwrap_or(&Value::Null);
        let review =
            if release["yanked"] == true { "yanked".to_owned() } else { text(release, "review") };
        let rest = [
            review,
            text(it, "state"),
            texts(manifest, "capabilities"),
            text(manifest, "description"),
        ];
        identity(it).into_iter().chain(rest).collect()
    };
    let header = ["name", "version", "world", "review", "state", "asks for", "description"]
        .map(|it| (it, Left));
    match rows(&all, "plugins").map(row).collect::<Vec<_>>() {
        _ if json => line(&all),
        none if none.is_empty() => line("No plugin has these words."),
        plugins => table::lines(&header, &plugins).iter().for_each(line),
    }
    Ok(())
}

fn identity(plugin: &Value) -> [String; 3] {
    ["name", "version", "world"].map(|key| text(&plugin["manifest"], key))
}
