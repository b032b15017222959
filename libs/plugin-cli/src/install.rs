//! Commands that change the plugin catalogue. By default, all except `yank` and `review` wait until
//! every process has applied the change.

use crate::{list, publish, setting};
use ax_client::{ApiError, Client, Reply};
use ax_model::{Code, CodedError};
use ax_plugins::{
    Capability, Change, Install, Review, World,
    api::{CHANGE_PLUGIN, END_TRIAL, PluginBody},
};
use ax_terminal::out::{line, visible};
use clap::Args;
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

const LOOK_EVERY: Duration = Duration::from_millis(250);
/// Delay before listing the processes that are still pending. The delay doubles after each message.
const SAY_AFTER: Duration = Duration::from_secs(4);
/// How long to wait in total. This exceeds the default policy's compilation timeout.
const GIVE_UP_AFTER: Duration = Duration::from_secs(660);

#[derive(Debug, Args)]
pub(super) struct NameArgs {
    /// Name of the plugin.
    name: String,
    /// Do not wait for every process to apply the change.
    #[arg(long)]
    no_wait: bool,
}

#[derive(Debug, Args)]
pub(super) struct InstallArgs {
    /// The plugin to install, as NAME, NAME@VERSION or oci://HOST/NAME:VERSION.
    plugin: String,
    /// Comma-separated capabilities to grant (log, config, search, http), or `none`.
    #[arg(long, value_name = "LIST", value_parser = grants)]
    grant: Option<BTreeSet<Capability>>,
    /// Override a plugin setting. Can be repeated.
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = setting)]
    settings: Vec<(String, String)>,
    /// Do not wait for every process to apply the change.
    #[arg(long)]
    no_wait: bool,
}

#[derive(Debug, Args)]
pub(super) struct YankArgs {
    /// The release to yank.
    #[arg(value_name = "NAME@VERSION", value_parser = release)]
    release: (String, String),
    /// Undo the yank, so that the release can be installed again.
    #[arg(long)]
    undo: bool,
}

#[derive(Debug, Args)]
pub(super) struct ReviewArgs {
    /// The release to review.
    #[arg(value_name = "NAME@VERSION", value_parser = release)]
    release: (String, String),
    /// `approved`, `rejected` or `unreviewed`. A rejected release stops running.
    #[arg(value_parser = |text: &str| serde_json::from_value::<Review>(json!(text.to_lowercase())))]
    verdict: Review,
}

pub(super) async fn install(
    args: InstallArgs,
    change: fn(Install) -> Change,
    server: &str,
    json: bool,
) -> Result<(), ApiError> {
    let mut id = args.plugin.trim().to_owned();
    if id.starts_with("oci://") {
        let (package, signature) = publish::remote(&id)?.pull().await?;
        publish::send(&package, &signature, server).await?;
        id = package.manifest.id();
    }
    let (name, version) = release(&id).map_or((id, None), |(name, version)| (name, Some(version)));
    let wanted =
        Install { version, grants: args.grant, config: args.settings.into_iter().collect() };
    NameArgs { name, no_wait: args.no_wait }.change(change(wanted), server, json).await
}

pub(super) async fn yank(args: YankArgs, server: &str, json: bool) -> Result<(), ApiError> {
    let (name, version) = args.release;
    NameArgs { name, no_wait: true }
        .change(Change::Yank { version, yanked: !args.undo }, server, json)
        .await
}

pub(super) async fn review(args: ReviewArgs, server: &str, json: bool) -> Result<(), ApiError> {
    let (name, version) = args.release;
    NameArgs { name, no_wait: true }
        .change(Change::Review { version, review: args.verdict }, server, json)
        .await
}

impl NameArgs {
    pub async fn change(&self, change: Change, server: &str, json: bool) -> Result<(), ApiError> {
        let (api, name) = (Client::new(server)?, self.name.trim().to_lowercase());
        if name.is_empty() {
            let fault = CodedError::new(Code::BadRequest, "the plugin name is empty");
            return Err(fault.hint("run `ax plugin search` to list the available plugins").into());
        }

        // Clean up any trial left behind by an `ax plugin dev` that was killed.
        let was_on_trial =
            change == (Change::Remove {}) && api.call(END_TRIAL, [&name]).send().await.is_ok();
        if was_on_trial {
            eprintln!("Ended the trial of {name}.");
        }
        let changed = match api.call(CHANGE_PLUGIN, [&name]).send_body(&change).await {
            Err(error) if was_on_trial && error.is(Code::UnknownPlugin) => return Ok(()),
            other => other?,
        };
        if self.no_wait {
            if json {
                line(changed.json)
            } else {
                line("Done.")
            }
            return Ok(());
        }
        let plugin = wait(&api, &name, changed.catalogue).await?;
        if json {
            line(plugin.as_ref().map_or(&Value::Null, |plugin| &plugin.json))
        } else {
            line(visible(&outcome(&name, plugin.as_deref())))
        }
        match plugin {
            Some(plugin) if plugin.state == "broken" => Err(ApiError::Aborted(format!(
                "{name} cannot be loaded: {}",
                visible(&plugin.reason)
            ))),
            _ => Ok(()),
        }
    }
}

/// Waits until every process has loaded catalogue version `catalogue`, then returns the plugin.
async fn wait(
    api: &Client,
    name: &str,
    catalogue: u64,
) -> Result<Option<Reply<PluginBody>>, ApiError> {
    let (began, mut say_after) = (Instant::now(), SAY_AFTER);
    loop {
        let all = list::fetch(api, name).await?;
        if all.waiting.is_none() {
            eprintln!(
                "Cannot check which processes have applied the change: the coordination store is \
                 unavailable."
            );
        }
        let waiting = all.waiting.as_deref().unwrap_or_default();
        if waiting.is_empty() && all.catalogue >= catalogue {
            let mut plugins = all.plugins.iter().zip(all.json_items("plugins"));
            let found = plugins.find(|(plugin, _)| plugin.manifest.name == name);
            return Ok(found.map(|(body, json)| Reply { body: body.clone(), json: json.clone() }));
        }
        let waiting = waiting.join(", ");
        if began.elapsed() > GIVE_UP_AFTER {
            return Err(ApiError::Aborted(format!(
                "the change was saved, but has not been loaded by {waiting}; check their logs"
            )));
        }
        if began.elapsed() > say_after {
            say_after *= 2;
            eprintln!(
                "Waiting for {waiting} to load the change. Ctrl-C stops waiting, but does not \
                 undo the change."
            );
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

fn outcome(name: &str, plugin: Option<&PluginBody>) -> String {
    let Some(PluginBody { manifest, state, .. }) = plugin.filter(|it| it.state != "available")
    else {
        return format!("{name} has been removed.");
    };
    let version = &manifest.version;
    let next = match (manifest.world, state.as_str()) {
        (World::Analyser, "running") => {
            " Files are being analysed in the background; run `ax search 'tag:* select:tag'` to \
             list the tags found."
                .to_owned()
        }
        (World::Filter, "running") => {
            " All repositories will be re-ingested through this filter.".to_owned()
        }
        (World::Command, "running") => format!(" Run it with `ax x {name}`."),
        _ => String::new(),
    };
    format!("{name}@{version} is {state}.{next}")
}

fn release(text: &str) -> Result<(String, String), String> {
    let (name, version) = text.trim().split_once('@').ok_or("expected NAME@VERSION")?;
    Ok((name.to_owned(), version.trim_start_matches('v').to_owned()))
}

fn grants(text: &str) -> Result<BTreeSet<Capability>, String> {
    let names =
        text.split([',', ' ']).filter(|it| !it.is_empty() && !it.eq_ignore_ascii_case("none"));
    let find =
        |name: &str| Capability::ALL.into_iter().find(|it| it.name().eq_ignore_ascii_case(name));
    names
        .map(|name| {
            find(name).ok_or_else(|| {
                format!(
                    "unknown capability; expected any of {}",
                    Capability::list(&Capability::ALL)
                )
            })
        })
        .collect()
}
