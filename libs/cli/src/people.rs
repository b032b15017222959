//! `ax people`.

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
    /// JSON instead of text.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: ServerArgs,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List who has signed in; the default.
    List,
    /// Show somebody's role, grants, accounts, and how many repositories they read.
    Show(Named),
    /// End their sessions, keys and linked accounts. To keep them out, disable them at the provider first.
    SignOut(Named),
}

#[derive(Debug, Args)]
struct Named {
    /// Name, subject or id.
    person: String,
}

/// Runs the command.
pub async fn run(args: PeopleArgs) -> Result<ExitCode, ApiError> {
    let api = Client::new(&args.server.server)?;
    match args.action.unwrap_or(Action::List) {
        Action::List => print(&api.call(LIST_PEOPLE, []).send().await?, args.json, print_list),
        Action::Show(Named { person }) => {
            print(&api.call(GET_PERSON, [&person]).send().await?, args.json, print_caller)
        }
        Action::SignOut(Named { person }) => {
            print(&api.call(SIGN_OUT_PERSON, [&person]).send().await?, args.json, |person| {
                line(format_args!(
                    "{} is signed out, and their keys are revoked.",
                    visible(&person.name)
                ));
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
        return line("Nobody has signed in yet.");
    }
    table::lines(&[("name", Left), ("signed in", Left), ("id", Left), ("groups", Left)], &people)
        .iter()
        .for_each(line);
}

/// Prints who somebody is, and what they may do.
pub(super) fn print_caller(caller: &CallerBody) {
    let reads = match caller.num_repositories {
        None => "all repositories".to_owned(),
        Some(num) => ax_common::plural(num, "repository"),
    };
    let account = |it: &AccountBody| match it.login.as_str() {
        "" => format!("{}: not linked; the account page does that", it.host),
        login => format!("{}: {login} {}", it.host, it.failure),
    };
    let facts = [
        ("name", caller.name.clone()),
        ("by", caller.credential.clone()),
        ("scope", caller.scope.name().replace("search", "search, as a reader")),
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
