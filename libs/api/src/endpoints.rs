//! The endpoints of the API, except those for plugins, which are in `ax_plugins::api`.

use crate::{
    access::{
        CallerBody, CreatedKey, GrantBody, GrantsBody, KeyBody, KeysBody, NewGrant, NewKey,
        PeopleBody, PersonBody,
    },
    cluster::{DrainBody, DrainedBody, DrainingBody, GenerationsBody, RebuildsBody},
    connections::{ConnectionBody, ConnectionsBody, NewConnection},
    navigate::{DefinitionsBody, ReferencesBody, SymbolsBody},
    repos::{FileTextBody, KnownRepository, ListBody, RegisterBody, SkippedBody},
    search::AnswerBody,
    snapshots::{SnapshotDetails, SnapshotList},
    status::{ReplayedBody, StatusBody},
};
use ax_proto::{
    connections::{ConnectionRequest, ConnectionTask},
    jobs::{Job, job::Task},
};

crate::endpoints! {
    /// Who the caller is, and what it may do
    GET_CALLER: "getCaller", Get "/api/v1/me", () => CallerBody;
    /// End the session of this request
    SIGN_OUT: "signOut", Delete "/api/v1/me", () => CallerBody;
    /// The caller's keys; for an admin, all
    LIST_KEYS: "listKeys", Get "/api/v1/keys", () => KeysBody;
    /// Make a key
    CREATE_KEY: "createKey", Post "/api/v1/keys", NewKey => CreatedKey;
    /// Revoke a key
    REVOKE_KEY: "revokeKey", Delete "/api/v1/keys/{key}", () => KeyBody;
    /// Who has which role, and reads what
    LIST_GRANTS: "listGrants", Get "/api/v1/grants", () => GrantsBody;
    /// Add or replace a grant
    ADD_GRANT: "addGrant", Post "/api/v1/grants", NewGrant => GrantBody;
    /// Remove a grant
    REMOVE_GRANT: "removeGrant", Delete "/api/v1/grants/{grant}", () => GrantBody;
    /// Who has signed in
    LIST_PEOPLE: "listPeople", Get "/api/v1/people", () => PeopleBody;
    /// What a person may do
    GET_PERSON: "getPerson", Get "/api/v1/people/{person}", () => CallerBody;
    /// End a person's sessions, keys and linked accounts
    SIGN_OUT_PERSON: "signOutPerson", Delete "/api/v1/people/{person}", () => PersonBody;
    /// Search all repositories
    SEARCH: "search", Get "/api/v1/search", () => AnswerBody;
    /// Search, with an event for each `file`, then `summary` or `error`
    SEARCH_STREAM: "searchStream", Get "/api/v1/search/stream", () => String;
    /// Definitions whose names match
    FIND_SYMBOLS: "findSymbols", Get "/api/v1/symbols", () => SymbolsBody;
    /// Definitions of the name at a place
    FIND_DEFINITIONS: "findDefinitions", Get "/api/v1/definitions", () => DefinitionsBody;
    /// Uses of `symbol`, or of the name at a place
    FIND_REFERENCES: "findReferences", Get "/api/v1/references", () => ReferencesBody;
    /// The text of a file
    GET_FILE: "getFile", Get "/api/v1/file", () => FileTextBody;
    /// Repositories, by name
    LIST_REPOSITORIES: "listRepositories", Get "/api/v1/repos", () => ListBody;
    /// Register a repository
    ADD_REPOSITORY: "addRepository", Post "/api/v1/repos", RegisterBody => KnownRepository;
    /// One repository
    GET_REPOSITORY: "getRepository", Get "/api/v1/repos/{id}", () => KnownRepository;
    /// Remove a repository
    REMOVE_REPOSITORY: "removeRepository", Delete "/api/v1/repos/{id}", () => KnownRepository;
    /// Files whose text is left out, by path
    LIST_SKIPPED: "listSkipped", Get "/api/v1/repos/{id}/skipped", () => SkippedBody;
    /// Connections to code hosts
    LIST_CONNECTIONS: "listConnections", Get "/api/v1/connections", () => ConnectionsBody;
    /// Add or replace a connection
    ADD_CONNECTION: "addConnection", Post "/api/v1/connections", NewConnection => ConnectionBody;
    /// One connection
    GET_CONNECTION: "getConnection", Get "/api/v1/connections/{connection}", () => ConnectionBody;
    /// Remove a connection with its repositories
    REMOVE_CONNECTION: "removeConnection", Delete "/api/v1/connections/{connection}",
        () => ConnectionBody;
    /// Ask for a plan, a listing or webhooks
    SUBMIT_CONNECTION_TASK: "submitConnectionTask", Post "/api/v1/connections/{connection}/tasks",
        ConnectionRequest => ConnectionTask;
    /// A task, with its result once it has ended
    GET_CONNECTION_TASK: "getConnectionTask", Get "/api/v1/connections/{connection}/tasks/{task}",
        () => ConnectionTask;
    /// The cluster as this node sees it
    GET_STATUS: "getStatus", Get "/api/v1/status", () => StatusBody;
    /// Append a change again that was set aside
    REPLAY_CHANGE: "replayChange", Post "/api/v1/quarantine/{shard}/{offset}/replay",
        () => ReplayedBody;
    /// Build all shards anew
    REBUILD_SHARDS: "rebuildShards", Post "/api/v1/shards/rebuild", () => RebuildsBody;
    /// Build one shard anew
    REBUILD_SHARD: "rebuildShard", Post "/api/v1/shards/{shard}/rebuild", () => RebuildsBody;
    /// Snapshots, and their schedule
    LIST_SNAPSHOTS: "listSnapshots", Get "/api/v1/snapshots", () => SnapshotList;
    /// One snapshot
    GET_SNAPSHOT: "getSnapshot", Get "/api/v1/snapshots/{snapshot}", () => SnapshotDetails;
    /// The generations of the index
    LIST_GENERATIONS: "listGenerations", Get "/api/v1/generations", () => GenerationsBody;
    /// Start a job for snapshots, generations or a purge
    SUBMIT_JOB: "submitJob", Post "/api/v1/jobs", Task => Job;
    /// How far a job is
    GET_JOB: "getJob", Get "/api/v1/jobs/{job}", () => Job;
    /// Have a process hand its work over and end
    DRAIN_MEMBER: "drainMember", Post "/api/v1/members/{member}/drain", DrainBody => DrainingBody;
    /// Whether a process has handed its work over
    GET_DRAIN: "getDrain", Get "/api/v1/members/{member}/drain", () => DrainedBody;
}
