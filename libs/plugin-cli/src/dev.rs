//! `ax plugin dev`: rebuilds a plugin on every save and loads it into a running server.

use crate::{
    project::{ProjectArgs, note_if_long},
    publish::{encoded, patient},
    setting,
};
use ax_client::{ApiError, Client};
use ax_model::Code;
use ax_plugins::api::{END_TRIAL, LIST_PLUGINS, NewTrial, TRY_PLUGIN};
use ax_terminal::out::line;
use clap::Args;
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};
use tokio::signal::unix::{SignalKind, signal};

/// Interval between checks for changed source files.
const LOOK_EVERY: Duration = Duration::from_millis(50);

#[derive(Debug, Args)]
pub(super) struct DevArgs {
    /// Override a plugin setting. Can be repeated.
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = setting)]
    settings: Vec<(String, String)>,
    #[command(flatten)]
    project: ProjectArgs,
}

/// Runs until interrupted, then unloads the plugin from the server.
pub(super) async fn run(args: DevArgs, server: &str) -> Result<(), ApiError> {
    let (api, mut tried) = (patient(server)?, None);
    api.call(LIST_PLUGINS, []).send().await?;
    let listen = |kind| signal(kind).map_err(|error| ApiError::Unusable(error.to_string()));
    let (mut interrupt, mut terminate) =
        (listen(SignalKind::interrupt())?, listen(SignalKind::terminate())?);
    let mut hangup = listen(SignalKind::hangup())?;
    line(format!(
        "Watching {}. Press Ctrl-C to stop and unload the plugin from the server.",
        args.project.folder.display()
    ));
    tokio::select! {
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
        _ = hangup.recv() => {}
        () = watch(&args, &api, &mut tried) => {}
    }
    if let Some(name) = tried {
        end_trial(&api, &name).await?;
    }
    Ok(())
}

/// Ends the trial, unless a server restart or `ax plugin remove` has already ended it.
async fn end_trial(api: &Client, name: &str) -> Result<(), ApiError> {
    match api.call(END_TRIAL, [name]).send().await {
        Err(error) if !error.is(Code::UnknownPlugin) => Err(error),
        _ => Ok(()),
    }
}

/// Rebuilds whenever the sources change. Any number of saves during a build trigger one more build.
async fn watch(args: &DevArgs, api: &Client, tried: &mut Option<String>) {
    let (mut built, mut live) = (String::new(), None);
    loop {
        let sources = args.project.sources();
        if sources == built {
            live = None; // Resend on the next save even if the package is unchanged: the server may have restarted.
        } else {
            built = sources;
            match swap(args, api, live.take(), tried).await {
                Ok(package) => live = Some(package),
                Err(error) => {
                    eprintln!("ax: {error}\nThe server is unchanged. Save again to retry.");
                }
            }
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

/// Builds the plugin, swaps it in and returns its encoded package. `tried` holds the name of the
/// trial, which changes if the plugin is renamed.
///
/// A build may already include a save that happened while it ran. The next build is then identical
/// to the `live` package, and is not swapped in, because that would only discard the calls that the
/// server has recorded.
async fn swap(
    args: &DevArgs,
    api: &Client,
    live: Option<String>,
    tried: &mut Option<String>,
) -> Result<String, ApiError> {
    let began = Instant::now();
    let package = args.project.package().await?;
    let text = encoded(&package);
    if live.as_ref() == Some(&text) {
        return Ok(text);
    }
    let (building, name) = (began.elapsed(), package.manifest.name.clone());
    note_if_long(&package);
    let config: BTreeMap<_, _> = args.settings.iter().cloned().collect();
    tried.get_or_insert_with(|| name.clone()); // a signal may arrive before the response
    api.call(TRY_PLUGIN, [&name]).send_body(&NewTrial { package: text.clone(), config }).await?;
    line(format!(
        "{} is live: built in {building:.1?}, swapped in {} ms",
        package.manifest.id(),
        (began.elapsed() - building).as_millis()
    ));
    if let Some(before) = tried.replace(name.clone()).filter(|before| *before != name) {
        end_trial(api, &before).await?;
    }
    Ok(text)
}
