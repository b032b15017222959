//! The `ax people` command, which lists users and signs them out.

use crate::{ServerArgs, print};
use ax_api::{
    access::{AccountBody, CallerBody, PeopleBody, PersonBody},
    endpoints::{GET_PERSON, LIST_PEOPLE, SIGN_OUT_PERSON},
};
use ax_client::{ApiError, Client};
use ax_terminal::{
    out::{line, visible},
    table::{self, Align::Left},
};
use clap::{Args, Subcommand};
use std::process::ExitCode;

/// Arguments of `ax people`.
#[derive(Debug, Args)]
pub struct PeopleArgs {
    #[command(subcommand)]
    action: Option<Action>,
    /// Print JSON instead of text.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the users who have signed in (default).
    List,
    /// Show a user's role, grants, linked accounts and number of readable repositories.
    Show(Named),
    /// Revoke a user's sessions, keys and linked accounts. To stop them from signing in again,
    /// disable them at the identity provider first.
    SignOut(Named),
}

#[derive(Debug, Args)]
struct Named {
    /// Name, subject or ID of the user.
    person: String,
}

/// Runs `ax people`.
pub async fn run(args: PeopleArgs) -> Result<ExitCode, ApiError> {
    let api = Client::new(&args.server.server)?;
    match args.action.unwrap_or(Action::List) {
        Action::List => print(&api.call(LIST_PEOPLE, []).send().await?, args.json, print_list),
        Action::Show(Named { person }) => {
            print(&api.call(GET_PERSON, [&person]).send().await?, args.json, print_caller)
        }
        Action::SignOut(Named { person }) => {
            print(&api.call(SIGN_OUT_PERSON, [&person]).send().await?, args.json, |person| {
                line(format_args!("Signed out {} and revoked their keys.", visible(&person.name)));
            })
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn print_list(answer: &PeopleBody) {
    let row = |it: &PersonBody| {
        vec![it.name.clone(), table::day(it.seen_at_ms), it.id.clone(), it.groups.join(", ")]
    };
    let people: Vec<_> = answer.people.iter().map(row).collect();
    if people.is_empty() {
        return line("No users have signed in yet.");
    }
    table::lines(&[("name", Left), ("signed in", Left), ("id", Left), ("groups", Left)], &people)
        .iter()
        .for_each(line);
}

/// Prints a user's identity and permissions.
pub(super) fn print_caller(caller: &CallerBody) {
    let reads = match caller.num_repositories {
        None => "all repositories".to_owned(),
        Some(num) => ax_common::plural(num, "repository"),
    };
    let account = |it: &AccountBody| match it.login.as_str() {
        "" => format!("{}: not linked; link it on the account page", it.host),
        login => format!("{}: {login} {}", it.host, it.failure),
    };
    let facts = [
        ("name", caller.name.clone()),
        ("auth", caller.credential.clone()),
        ("scope", caller.scope.name().replace("search", "search (reader role)")),
        ("reads", reads),
        (
            "groups",
            caller.person.as_ref().map(|person| person.groups.join(", ")).unwrap_or_default(),
        ),
        ("grants", caller.grants.join(", ")),
    ];
    for (name, value) in
        facts.into_iter().chain(caller.accounts.iter().map(|it| ("account", account(it))))
    {
        if !value.is_empty() {
            line(format_args!("{name:8} {}", visible(value.trim_end())));
        }
    }
}
