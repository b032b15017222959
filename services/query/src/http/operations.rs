//! The operations of the API. Both the router and the OpenAPI description are made from this list.

use super::{
    AnswerBody, HttpState, KnownRepository, commands, connections, file, generations, grants, jobs,
    keys, members,
    navigate::{self, bodies},
    people, plugins, repos, search, shards, snapshots, status,
};
use crate::{
    access::{CreatedKey, KeyBody, NewKey},
    status::StatusBody,
};
use ax_access::Scope;
use ax_cluster::jobs::{Job, job::Task};
use ax_snapshots::report::{SnapshotDetails, SnapshotList};
use axum::routing::{MethodRouter, delete, get, post};
use schemars::{JsonSchema, Schema, SchemaGenerator};

/// Makes the schema of a body.
type Body = fn(&mut SchemaGenerator) -> Schema;

/// A method of a path.
pub(super) struct Operation {
    pub(super) method: &'static str,
    pub(super) path: &'static str,
    pub(super) handler: MethodRouter<HttpState>,
    pub(super) id: &'static str,
    pub(super) summary: &'static str,
    /// Those after the `?`.
    pub(super) parameters: &'static [&'static str],
    pub(super) required: &'static [&'static str],
    pub(super) request: Option<Body>,
    pub(super) status: &'static str,
    /// The media types of an answer. All but JSON are text.
    pub(super) media: &'static [&'static str],
    pub(super) response: Body,
    /// What its caller needs. Without sign-in, only changes need it.
    pub(super) scope: Scope,
}

pub(super) const JSON: &str = "application/json";

pub(super) fn all() -> Vec<Operation> {
    of_index().into_iter().chain(of_access()).chain(of_plugins()).collect()
}

fn of_plugins() -> Vec<Operation> {
    use plugins::list::{self, CatalogueBody};
    vec![
        answers::<CatalogueBody>("get /api/v1/plugins", get(list::list))
            .named("listPlugins", "The registry, with what is installed and how it fares")
            .needs(Scope::Operator)
            .takes(list::PARAMETERS, &[])
            .media(&[JSON, "text/csv"]),
        answers::<ax_plugins::Release>("post /api/v1/plugins", post(plugins::publish))
            .named("publishPlugin", "Add a signed release to the registry")
            .needs(Scope::Operator)
            .reads::<plugins::NewRelease>(),
        answers::<plugins::ChangedBody>("post /api/v1/plugins/{plugin}", post(plugins::change))
            .named("changePlugin", "Install, upgrade, disable, enable, remove, yank or review")
            .reads::<ax_plugins::Change>(),
        answers::<plugins::TrialBody>(
            "post /api/v1/plugins/{plugin}/trial",
            post(plugins::begin_trial),
        )
        .named("tryPlugin", "Run a plugin in a standalone server, without the registry")
        .reads::<plugins::NewTrial>(),
        answers::<plugins::TrialBody>("get /api/v1/plugins/{plugin}/trial", get(plugins::trial))
            .named("getTrial", "The last calls of a plugin that is tried"),
        answers::<plugins::TrialBody>(
            "delete /api/v1/plugins/{plugin}/trial",
            delete(plugins::end_trial),
        )
        .named("endTrial", "End the trial of a plugin"),
        answers::<commands::OutputBody>("post /api/v1/x/{plugin}", post(commands::run))
            .named("runCommand", "Run a plugin's command")
            .needs(Scope::Search)
            .reads::<commands::CommandRequest>(),
    ]
}

fn of_access() -> Vec<Operation> {
    vec![
        answers::<people::CallerBody>("get /api/v1/me", get(people::me))
            .named("getCaller", "Who the caller is, and what it may do")
            .needs(Scope::Search),
        answers::<people::CallerBody>("delete /api/v1/me", delete(people::sign_out))
            .named("signOut", "End the session of this request")
            .needs(Scope::Search),
        answers::<keys::KeysBody>("get /api/v1/keys", get(keys::list))
            .named("listKeys", "The caller's keys; for an admin, all")
            .needs(Scope::Search),
        answers::<CreatedKey>("post /api/v1/keys", post(keys::create))
            .named("createKey", "Make a key")
            .needs(Scope::Search)
            .reads::<NewKey>(),
        answers::<KeyBody>("delete /api/v1/keys/{key}", delete(keys::revoke))
            .named("revokeKey", "Revoke a key")
            .needs(Scope::Search),
        answers::<grants::GrantsBody>("get /api/v1/grants", get(grants::list))
            .named("listGrants", "Who has which role, and reads what"),
        answers::<grants::GrantBody>("post /api/v1/grants", post(grants::add))
            .named("addGrant", "Add or replace a grant")
            .reads::<grants::NewGrant>(),
        answers::<grants::GrantBody>("delete /api/v1/grants/{grant}", delete(grants::remove))
            .named("removeGrant", "Remove a grant"),
        answers::<people::PeopleBody>("get /api/v1/people", get(people::list))
            .named("listPeople", "Who has signed in"),
        answers::<people::CallerBody>("get /api/v1/people/{person}", get(people::show))
            .named("getPerson", "What a person may do"),
        answers::<people::PersonBody>("delete /api/v1/people/{person}", delete(people::remove))
            .named("signOutPerson", "End a person's sessions, keys and linked accounts"),
    ]
}

fn of_index() -> Vec<Operation> {
    vec![
        answers::<AnswerBody>("get /api/v1/search", get(search::search))
            .named("search", "Search all repositories")
            .needs(Scope::Search)
            .takes(search::PARAMETERS, &["q"]),
        answers::<String>("get /api/v1/search/stream", get(search::search_stream))
            .named(
                "searchStream",
                "Search, with an event for each `file`, then `summary` or `error`",
            )
            .needs(Scope::Search)
            .takes(search::PARAMETERS, &["q"])
            .media(&["text/event-stream"]),
        answers::<bodies::SymbolsBody>("get /api/v1/symbols", get(navigate::symbols))
            .named("findSymbols", "Definitions whose names match")
            .needs(Scope::Search)
            .takes(navigate::OF_SYMBOLS, &["q"]),
        answers::<bodies::DefinitionsBody>("get /api/v1/definitions", get(navigate::definitions))
            .named("findDefinitions", "Definitions of the name at a place")
            .needs(Scope::Search)
            .takes(navigate::OF_DEFINITIONS, &["repo", "path", "line", "col"]),
        answers::<bodies::ReferencesBody>("get /api/v1/references", get(navigate::references))
            .named("findReferences", "Uses of `symbol`, or of the name at a place")
            .needs(Scope::Search)
            .takes(navigate::OF_REFERENCES, &[]),
        answers::<file::FileTextBody>("get /api/v1/file", get(file::file))
            .named("getFile", "The text of a file")
            .needs(Scope::Search)
            .takes(file::PARAMETERS, &["repo", "path"])
            .media(&[JSON, "text/plain"]),
        answers::<repos::ListBody>("get /api/v1/repos", get(repos::list))
            .named("listRepositories", "Repositories, by name")
            .needs(Scope::Search)
            .takes(repos::PARAMETERS, &[]),
        answers::<KnownRepository>("post /api/v1/repos", post(repos::register))
            .named("addRepository", "Register a repository")
            .needs(Scope::Ingest)
            .reads::<repos::RegisterBody>()
            .accepted(),
        answers::<KnownRepository>("get /api/v1/repos/{id}", get(repos::show))
            .named("getRepository", "One repository")
            .needs(Scope::Search),
        answers::<KnownRepository>("delete /api/v1/repos/{id}", delete(repos::remove))
            .named("removeRepository", "Remove a repository")
            .needs(Scope::Ingest)
            .accepted(),
        answers::<repos::SkippedBody>("get /api/v1/repos/{id}/skipped", get(repos::skipped))
            .named("listSkipped", "Files whose text is left out, by path")
            .needs(Scope::Search)
            .takes(repos::PARAMETERS, &[]),
        answers::<connections::ConnectionsBody>("get /api/v1/connections", get(connections::list))
            .named("listConnections", "Connections to code hosts")
            .needs(Scope::Operator),
        answers::<connections::ConnectionBody>("post /api/v1/connections", post(connections::add))
            .named("addConnection", "Add or replace a connection")
            .reads::<connections::NewConnection>()
            .accepted(),
        answers::<connections::ConnectionBody>(
            "get /api/v1/connections/{connection}",
            get(connections::show),
        )
        .named("getConnection", "One connection")
        .needs(Scope::Operator),
        answers::<connections::ConnectionBody>(
            "delete /api/v1/connections/{connection}",
            delete(connections::remove),
        )
        .named("removeConnection", "Remove a connection with its repositories")
        .accepted(),
        answers::<connections::ConnectionTask>(
            "post /api/v1/connections/{connection}/tasks",
            post(connections::submit),
        )
        .named("submitConnectionTask", "Ask for a plan, a listing or webhooks")
        .reads::<connections::ConnectionRequest>()
        .accepted(),
        answers::<connections::ConnectionTask>(
            "get /api/v1/connections/{connection}/tasks/{task}",
            get(connections::task),
        )
        .named("getConnectionTask", "A task, with its result once it has ended")
        .needs(Scope::Operator),
        answers::<StatusBody>("get /api/v1/status", get(status::status))
            .named("getStatus", "The cluster as this node sees it")
            .needs(Scope::Operator),
        answers::<status::ReplayedBody>(
            "post /api/v1/quarantine/{shard}/{offset}/replay",
            post(status::replay),
        )
        .named("replayChange", "Append a change again that was set aside")
        .needs(Scope::Operator),
        answers::<shards::RebuildsBody>("post /api/v1/shards/rebuild", post(shards::rebuild_all))
            .named("rebuildShards", "Build all shards anew")
            .needs(Scope::Operator)
            .accepted(),
        answers::<shards::RebuildsBody>(
            "post /api/v1/shards/{shard}/rebuild",
            post(shards::rebuild_one),
        )
        .named("rebuildShard", "Build one shard anew")
        .needs(Scope::Operator)
        .accepted(),
        answers::<SnapshotList>("get /api/v1/snapshots", get(snapshots::list))
            .named("listSnapshots", "Snapshots, and their schedule")
            .needs(Scope::Operator),
        answers::<SnapshotDetails>("get /api/v1/snapshots/{snapshot}", get(snapshots::show))
            .named("getSnapshot", "One snapshot")
            .needs(Scope::Operator),
        answers::<generations::GenerationsBody>("get /api/v1/generations", get(generations::list))
            .named("listGenerations", "The generations of the index")
            .needs(Scope::Operator),
        answers::<Job>("post /api/v1/jobs", post(jobs::submit))
            .named("submitJob", "Start a job for snapshots, generations or a purge")
            .needs(Scope::Operator)
            .reads::<Task>()
            .accepted(),
        answers::<Job>("get /api/v1/jobs/{job}", get(jobs::show))
            .named("getJob", "How far a job is")
            .needs(Scope::Operator),
        answers::<members::DrainingBody>(
            "post /api/v1/members/{member}/drain",
            post(members::drain),
        )
        .named("drainMember", "Have a process hand its work over and end")
        .needs(Scope::Operator)
        .reads::<members::DrainBody>()
        .accepted(),
        answers::<members::DrainedBody>(
            "get /api/v1/members/{member}/drain",
            get(members::drained),
        )
        .named("getDrain", "Whether a process has handed its work over")
        .needs(Scope::Operator),
    ]
}

fn answers<T: JsonSchema>(route: &'static str, handler: MethodRouter<HttpState>) -> Operation {
    let (method, path) = route.split_once(' ').unwrap_or_default();
    Operation {
        method,
        path,
        handler,
        id: "",
        summary: "",
        parameters: &[],
        required: &[],
        request: None,
        status: "200",
        media: &[JSON],
        response: SchemaGenerator::subschema_for::<T>,
        scope: Scope::Admin,
    }
}

impl Operation {
    fn named(self, id: &'static str, summary: &'static str) -> Self {
        Self { id, summary, ..self }
    }

    fn takes(self, parameters: &'static [&'static str], required: &'static [&'static str]) -> Self {
        Self { parameters, required, ..self }
    }

    fn reads<T: JsonSchema>(self) -> Self {
        Self { request: Some(T::json_schema), ..self }
    }

    fn media(self, media: &'static [&'static str]) -> Self {
        Self { media, ..self }
    }

    fn needs(self, scope: Scope) -> Self {
        Self { scope, ..self }
    }

    fn accepted(self) -> Self {
        Self { status: "202", ..self }
    }
}
