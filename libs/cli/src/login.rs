//! The `ax login`, `ax logout` and `ax whoami` commands.
//!
//! `ax login` generates the key locally and sends only its hash to the browser, where the user
//! confirms it. This works over SSH, and never puts a secret in a URL.

use crate::{ServerArgs, people::print_caller, print};
use ax_access::Key;
use ax_api::{
    access::CallerBody,
    endpoints::{GET_CALLER, SIGN_OUT},
};
use ax_client::{ApiError, Client, Reply, logins};
use ax_model::Code;
use ax_terminal::out::line;
use clap::Args;
use std::{process::ExitCode, time::Duration};

const CONFIRMED_WITHIN: Duration = Duration::from_secs(600);
const POLL: Duration = Duration::from_secs(1);

/// Arguments of `ax whoami`.
#[derive(Debug, Args)]
pub struct WhoamiArgs {
    /// Print JSON instead of text.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

/// Runs `ax login`.
pub async fn login(ServerArgs { server }: ServerArgs) -> Result<ExitCode, ApiError> {
    let key = Key::new(rand::random(), rand::random());
    let api = Client::with_key(&server, &key.reveal())?;
    if confirmed(&api).await?.is_some() {
        return Err(ApiError::Aborted(
            "sign-in is not enabled on this server; to make changes, set AX_TOKEN".to_owned(),
        ));
    }
    let page = ax_model::without_secrets(server.trim_end_matches('/'));
    line(format_args!(
        "Open this URL in a browser, and check that the page shows {}:\n\n  \
         {page}/account/login?key={}\n",
        key.id(),
        key.hash()
    ));
    eprintln!("Waiting up to ten minutes for confirmation.");
    let waited = async {
        loop {
            tokio::time::sleep(POLL).await;
            // Ignore errors, because the node may be restarting.
            if let Ok(Some(me)) = confirmed(&api).await {
                return me;
            }
        }
    };
    let late = |_| {
        ApiError::Aborted("the sign-in was not confirmed in time; run `ax login` again".to_owned())
    };
    let me = tokio::time::timeout(CONFIRMED_WITHIN, waited).await.map_err(late)?;
    let file = logins::save(&server, Some(&key.reveal())).map_err(unsaved)?;
    print_caller(&me);
    line(format_args!("\nSaved the key to {}.", file.display()));
    if ax_client::logins::token().is_some() {
        eprintln!("AX_TOKEN is set, and takes precedence over the saved key.");
    }
    Ok(ExitCode::SUCCESS)
}

/// Runs `ax logout`. Deletes the saved key only after the server has revoked it.
pub async fn logout(ServerArgs { server }: ServerArgs) -> Result<ExitCode, ApiError> {
    let Some(key) = logins::saved_key(&server) else {
        line("You are not signed in to this server.");
        return Ok(ExitCode::SUCCESS);
    };
    match Client::with_key(&server, &key)?.call(SIGN_OUT, []).send().await {
        Err(error) if !error.is(Code::TokenNeeded) && !error.is(Code::AccessConflict) => {
            return Err(error);
        }
        _ => logins::save(&server, None).map_err(unsaved)?,
    };
    line("Signed out.");
    Ok(ExitCode::SUCCESS)
}

/// Runs `ax whoami`.
pub async fn whoami(args: WhoamiArgs) -> Result<ExitCode, ApiError> {
    let me = Client::new(&args.server.server)?.call(GET_CALLER, []).send().await?;
    print(&me, args.json, print_caller);
    Ok(ExitCode::SUCCESS)
}

async fn confirmed(api: &Client) -> Result<Option<Reply<CallerBody>>, ApiError> {
    match api.call(GET_CALLER, []).send().await {
        Err(error) if error.is(Code::TokenNeeded) => Ok(None),
        answer => answer.map(Some),
    }
}

fn unsaved(error: std::io::Error) -> ApiError {
    ApiError::Aborted(format!("cannot write the logins file: {error}"))
}
