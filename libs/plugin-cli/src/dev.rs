//! `ax plugin dev`.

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

/// Time between two looks at the sources.
const LOOK_EVERY: Duration = Duration::from_millis(50);

#[derive(Debug, Args)]
pub(super) struct DevArgs {
    /// A setting; may be repeated.
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = setting)]
    settings: Vec<(String, String)>,
    #[command(flatten)]
    project: ProjectArgs,
}

/// Runs until it is interrupted, and takes the plugin out of the server then.
pub(super) async fn run(args: DevArgs, server: &str) -> Result<(), ApiError> {
    let (api, mut tried) = (patient(server)?, None);
    api.call(LIST_PLUGINS, []).send().await?;
    let listen = |kind| signal(kind).map_err(|error| ApiError::Unusable(error.to_string()));
    let (mut interrupt, mut terminate) =
        (listen(SignalKind::interrupt())?, listen(SignalKind::terminate())?);
    let mut hangup = listen(SignalKind::hangup())?;
    line(format!(
        "Watching {}. Ctrl-C takes the plugin out of the server.",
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

/// A restart of the server, or `ax plugin remove`, may have ended it before.
async fn end_trial(api: &Client, name: &str) -> Result<(), ApiError> {
    match api.call(END_TRIAL, [name]).send().await {
        Err(error) if !error.is(Code::UnknownPlugin) => Err(error),
        _ => Ok(()),
    }
}

/// Saves during a build lead to one more build, however many they are.
async fn watch(args: &DevArgs, api: &Client, tried: &mut Option<String>) {
    let (mut built, mut live) = (String::new(), None);
    loop {
        let sources = args.project.sources();
        if sources == built {
            live = None; // After a later save, even the same package is sent again: the server may have restarted.
        } else {
            built = sources;
            match swap(args, api, live.take(), tried).await {
                Ok(package) => live = Some(package),
                Err(error) => {
                    eprintln!(
                        "ax: {error}\nThe server keeps what it had. The next save tries again."
                    );
                }
            }
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

/// Builds the plugin, swaps it in and returns its encoded package. `tried` is the name of the trial, which changes with
/// the plugin's name.
///
/// A build may already contain a save that happened while it ran. The next build then equals the `live` package, and
/// swapping it in would only drop the calls that the server has recorded.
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
    tried.get_or_insert_with(|| name.clone()); // a signal may come before the answer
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
