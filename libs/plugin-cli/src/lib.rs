//! `ax plugin`: an author's tools, which work on a folder, and an operator's, which ask a server.

pub mod command;
mod debug;
mod dev;
mod fixture;
mod install;
mod list;
mod new;
mod profile;
mod project;
mod publish;
mod test;
use ax_cli::ServerArgs;
use ax_client::ApiError;
use ax_model::{Code, Fault};
use ax_plugins::Change;
use ax_terminal::out;
use clap::{Args, Subcommand};
use project::ProjectArgs;
use std::{fmt::Display, path::Path, process::ExitCode};

/// Arguments of `ax plugin`.
#[derive(Debug, Args)]
pub struct PluginArgs {
    #[command(subcommand)]
    action: Option<Action>,
    /// JSON instead of text.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List what is installed, and how it fares; the default.
    List,
    /// Begin a plugin from a template: `ax plugin new owners --template team-owners --lang rust`.
    New(new::NewArgs),
    /// Build it into target/plugin.wasm.
    Build(ProjectArgs),
    /// Run its fixtures. Exit status: 0 as expected, 1 not, 2 error.
    Test(test::TestArgs),
    /// Build it at each save, and swap it into a running `ax serve`.
    Dev(dev::DevArgs),
    /// Show a call step by step: input, log, calls to the host, output.
    Debug(debug::DebugArgs),
    /// Show where its fuel goes, and draw a flame graph.
    Profile(profile::ProfileArgs),
    /// Print your public key as an author. The key is made if there is none.
    Key(publish::KeyArgs),
    /// Sign it, and add it to the registry of a server or to one of OCI.
    Publish(publish::PublishArgs),
    /// List what the registry has.
    Search(list::SearchArgs),
    /// Install a plugin, or change its settings and grants: `ax plugin install secrets`.
    Install(install::InstallArgs),
    /// Replace it by the newest version, or by another.
    Upgrade(install::InstallArgs),
    /// Stop calling it, and keep its settings.
    Disable(install::NameArgs),
    /// Call it again; also after its budget has switched it off, and for the files that it failed on.
    Enable(install::NameArgs),
    /// Stop calling it, and forget its settings.
    Remove(install::NameArgs),
    /// Keep a version from being installed. Where it is, it goes on running.
    Yank(install::YankArgs),
    /// Say whether a version may run.
    Review(install::ReviewArgs),
    /// The child process of a server, which compiles standard input.
    #[command(hide = true)]
    Compile { seconds: u64, max_bytes: u64 },
}

/// Runs the command.
pub fn run(args: PluginArgs) -> ExitCode {
    let Some(Action::Compile { seconds, max_bytes }) = args.action else {
        return ax_cli::run_or_fail(act(args));
    };
    ax_plugins::compile_as_child(seconds, max_bytes).map_or_else(
        |why| {
            eprintln!("{why}");
            ExitCode::FAILURE
        },
        |()| ExitCode::SUCCESS,
    )
}

async fn act(args: PluginArgs) -> Result<ExitCode, ApiError> {
    let (server, json) = (args.server.server.as_str(), args.json);
    match args.action.unwrap_or(Action::List) {
        Action::List | Action::Compile { .. } => list::installed(server, json).await?,
        Action::New(args) => new::run(&args)?,
        Action::Build(args) => project::build(&args, json).await?,
        Action::Test(args) => return Ok(test::run(&args, json).await?),
        Action::Dev(args) => dev::run(args, server).await?,
        Action::Debug(args) => return debug::run(&args, server, json).await,
        Action::Profile(args) => profile::run(&args, json).await?,
        Action::Key(args) => out::line(args.open()?.author()),
        Action::Publish(args) => publish::run(&args, server, json).await?,
        Action::Search(args) => list::search(&args, server, json).await?,
        Action::Install(args) => install::install(args, Change::Install, server, json).await?,
        Action::Upgrade(args) => install::install(args, Change::Upgrade, server, json).await?,
        Action::Disable(args) => args.change(Change::Disable {}, server, json).await?,
        Action::Enable(args) => args.change(Change::Enable {}, server, json).await?,
        Action::Remove(args) => args.change(Change::Remove {}, server, json).await?,
        Action::Yank(args) => install::yank(args, server, json).await?,
        Action::Review(args) => install::review(args, server, json).await?,
    }
    Ok(ExitCode::SUCCESS)
}

/// The fault of a file of the author's.
fn of_file<E: Display>(path: &Path) -> impl Fn(E) -> Fault {
    move |error| Fault::new(Code::PluginInvalid, format!("{}: {error}", path.display()))
}

/// A text file, as editors save it.
fn read_text(path: &Path) -> Result<String, Fault> {
    ax_model::decode_saved_text(std::fs::read(path).map_err(of_file(path))?).map_err(of_file(path))
}

/// Writes a file, and makes its folder.
fn write(path: &Path, bytes: impl AsRef<[u8]>) -> Result<(), Fault> {
    let folder = path.parent().map_or(Ok(()), std::fs::create_dir_all);
    folder.and_then(|()| std::fs::write(path, bytes)).map_err(of_file(path))
}

/// The argument of `--set`.
fn setting(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or("expected KEY=VALUE")?;
    Ok((key.trim().to_owned(), value.to_owned()))
}
