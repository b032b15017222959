//! The endpoints of the API, except those for plugins, which are in `ax_plugins::api`.

use crate::{
    access::{
        CallerBody, CreatedKey, GrantBody, GrantsBody, KeyBody, KeysBody, NewGrant, NewKey,
        PeopleBody, PersonBody,
    },
    ask::AskRequest,
    cluster::{DrainBody, DrainedBody, DrainingBody, GenerationsBody, RebuildsBody},
    connections::{ConnectionBody, ConnectionsBody, NewConnection},
    history::{BlameBody, CommitsBody, DiffBody},
    monitors::{
        MonitorBody, MonitorDetails, MonitorPreview, MonitorsBody, NewMonitor, NewSavedSearch,
        SavedSearchBody, SavedSearchesBody,
    },
    navigate::{
        DefinitionsBody, HoverBody, ImplementationsBody, OutlineBody, ReferencesBody, SymbolsBody,
    },
    repos::{FileTextBody, KnownRepository, ListBody, RegisterBody, SkippedBody},
    review::ReviewBody,
    rewrite::RewriteBody,
    scip::{ScipUploadBody, ScipUploadsBody},
    search::AnswerBody,
    sets::{NewSet, SetBody, SetDetails, SetsBody},
    snapshots::{SnapshotDetails, SnapshotList},
    status::{ReplayedBody, StatusBody},
    storage::StorageBody,
    trend::TrendBody,
};
use ax_proto::{
    connections::{ConnectionRequest, ConnectionTask},
    jobs::{Job, job::Task},
};

crate::endpoints! {
    /// Get the caller's identity and permissions
    GET_CALLER: "getCaller", Get "/api/v1/me", () => CallerBody;
    /// End the current session
    SIGN_OUT: "signOut", Delete "/api/v1/me", () => CallerBody;
    /// List the caller's API keys, or all keys if the caller is an admin
    LIST_KEYS: "listKeys", Get "/api/v1/keys", () => KeysBody;
    /// Create an API key
    CREATE_KEY: "createKey", Post "/api/v1/keys", NewKey => CreatedKey;
    /// Revoke an API key
    REVOKE_KEY: "revokeKey", Delete "/api/v1/keys/{key}", () => KeyBody;
    /// List the grants of roles and repository access
    LIST_GRANTS: "listGrants", Get "/api/v1/grants", () => GrantsBody;
    /// Add or replace a grant
    ADD_GRANT: "addGrant", Post "/api/v1/grants", NewGrant => GrantBody;
    /// Remove a grant
    REMOVE_GRANT: "removeGrant", Delete "/api/v1/grants/{grant}", () => GrantBody;
    /// List the users who have signed in
    LIST_PEOPLE: "listPeople", Get "/api/v1/people", () => PeopleBody;
    /// Get a user's identity and permissions
    GET_PERSON: "getPerson", Get "/api/v1/people/{person}", () => CallerBody;
    /// End a user's sessions, revoke their API keys and unlink their accounts
    SIGN_OUT_PERSON: "signOutPerson", Delete "/api/v1/people/{person}", () => PersonBody;
    /// Search all repositories
    SEARCH: "search", Get "/api/v1/search", () => AnswerBody;
    /// Stream search results as one `file` event per file, then `summary` or `error`
    SEARCH_STREAM: "searchStream", Get "/api/v1/search/stream", () => String;
    /// Find symbol definitions by name
    FIND_SYMBOLS: "findSymbols", Get "/api/v1/symbols", () => SymbolsBody;
    /// Find the definitions of the symbol at a position
    FIND_DEFINITIONS: "findDefinitions", Get "/api/v1/definitions", () => DefinitionsBody;
    /// Find references to `symbol`, or to the symbol at a position
    FIND_REFERENCES: "findReferences", Get "/api/v1/references", () => ReferencesBody;
    /// Find the implementations of the type or method at a position
    FIND_IMPLEMENTATIONS: "findImplementations", Get "/api/v1/implementations",
        () => ImplementationsBody;
    /// Get the signature and documentation of the symbol at a position
    GET_HOVER: "getHover", Get "/api/v1/hover", () => HoverBody;
    /// List the definitions in a file
    GET_OUTLINE: "getOutline", Get "/api/v1/outline", () => OutlineBody;
    /// Get the text of a file
    GET_FILE: "getFile", Get "/api/v1/file", () => FileTextBody;
    /// List the commits of a repository, a directory or a file
    LIST_COMMITS: "listCommits", Get "/api/v1/commits", () => CommitsBody;
    /// Get the changes in a commit, or between two revisions
    GET_DIFF: "getDiff", Get "/api/v1/diff", () => DiffBody;
    /// Get the commit that last changed each line of a file
    GET_BLAME: "getBlame", Get "/api/v1/blame", () => BlameBody;
    /// Count the matches of a query at a series of dates
    GET_TREND: "getTrend", Get "/api/v1/trend", () => TrendBody;
    /// Compute the patches that replace a pattern; nothing is pushed
    REWRITE: "rewrite", Get "/api/v1/rewrite", () => RewriteBody;
    /// Report the effects of a change on other repositories, tests and monitors
    REVIEW: "review", Get "/api/v1/review", () => ReviewBody;
    /// Stream a chat model's answer to a question, with checked citations
    ASK: "ask", Post "/api/v1/ask", AskRequest => String;
    /// List repositories, sorted by name
    LIST_REPOSITORIES: "listRepositories", Get "/api/v1/repos", () => ListBody;
    /// Register a repository
    ADD_REPOSITORY: "addRepository", Post "/api/v1/repos", RegisterBody => KnownRepository;
    /// Get a repository
    GET_REPOSITORY: "getRepository", Get "/api/v1/repos/{id}", () => KnownRepository;
    /// Remove a repository
    REMOVE_REPOSITORY: "removeRepository", Delete "/api/v1/repos/{id}", () => KnownRepository;
    /// List the files whose text is not indexed, sorted by path
    LIST_SKIPPED: "listSkipped", Get "/api/v1/repos/{id}/skipped", () => SkippedBody;
    /// List a repository's SCIP uploads, newest first
    LIST_SCIP_UPLOADS: "listScipUploads", Get "/api/v1/scip/uploads", () => ScipUploadsBody;
    /// Upload the list of a commit's files, followed by a SCIP index of that commit
    UPLOAD_SCIP: "uploadScip", Post "/api/v1/scip/uploads", () => ScipUploadBody;
    /// Remove a SCIP upload
    REMOVE_SCIP_UPLOAD: "removeScipUpload", Delete "/api/v1/scip/uploads/{upload}",
        () => ScipUploadBody;
    /// List the repository sets that the caller may use
    LIST_SETS: "listSets", Get "/api/v1/sets", () => SetsBody;
    /// Add or replace a repository set
    ADD_SET: "addSet", Post "/api/v1/sets", NewSet => SetBody;
    /// Get a repository set and its members
    GET_SET: "getSet", Get "/api/v1/sets/{set}", () => SetDetails;
    /// Remove a repository set
    REMOVE_SET: "removeSet", Delete "/api/v1/sets/{set}", () => SetBody;
    /// List your monitors, or all monitors if you are an admin
    LIST_MONITORS: "listMonitors", Get "/api/v1/monitors", () => MonitorsBody;
    /// Add or replace a monitor
    ADD_MONITOR: "addMonitor", Post "/api/v1/monitors", NewMonitor => MonitorBody;
    /// Get a monitor and its latest events
    GET_MONITOR: "getMonitor", Get "/api/v1/monitors/{monitor}", () => MonitorDetails;
    /// Remove a monitor
    REMOVE_MONITOR: "removeMonitor", Delete "/api/v1/monitors/{monitor}", () => MonitorBody;
    /// List the recent commits that a monitor would have matched
    PREVIEW_MONITOR: "previewMonitor", Get "/api/v1/monitor-preview", () => MonitorPreview;
    /// List your saved searches and the shared ones
    LIST_SAVED_SEARCHES: "listSavedSearches", Get "/api/v1/saved-searches", () => SavedSearchesBody;
    /// Add or replace a saved search
    ADD_SAVED_SEARCH: "addSavedSearch", Post "/api/v1/saved-searches",
        NewSavedSearch => SavedSearchBody;
    /// Remove a saved search
    REMOVE_SAVED_SEARCH: "removeSavedSearch", Delete "/api/v1/saved-searches/{search}",
        () => SavedSearchBody;
    /// List code host connections
    LIST_CONNECTIONS: "listConnections", Get "/api/v1/connections", () => ConnectionsBody;
    /// Add or replace a connection
    ADD_CONNECTION: "addConnection", Post "/api/v1/connections", NewConnection => ConnectionBody;
    /// Get a connection
    GET_CONNECTION: "getConnection", Get "/api/v1/connections/{connection}", () => ConnectionBody;
    /// Remove a connection and its repositories
    REMOVE_CONNECTION: "removeConnection", Delete "/api/v1/connections/{connection}",
        () => ConnectionBody;
    /// Submit a task to preview a sync, sync repositories or set up webhooks
    SUBMIT_CONNECTION_TASK: "submitConnectionTask", Post "/api/v1/connections/{connection}/tasks",
        ConnectionRequest => ConnectionTask;
    /// Get a connection task, including its result once it has finished
    GET_CONNECTION_TASK: "getConnectionTask", Get "/api/v1/connections/{connection}/tasks/{task}",
        () => ConnectionTask;
    /// Get the cluster status as seen by this node
    GET_STATUS: "getStatus", Get "/api/v1/status", () => StatusBody;
    /// Get the space used in this node's data directory and in the object store
    GET_STORAGE: "getStorage", Get "/api/v1/storage", () => StorageBody;
    /// Replay a quarantined change
    REPLAY_CHANGE: "replayChange", Post "/api/v1/quarantine/{shard}/{offset}/replay",
        () => ReplayedBody;
    /// Rebuild all shards
    REBUILD_SHARDS: "rebuildShards", Post "/api/v1/shards/rebuild", () => RebuildsBody;
    /// Rebuild one shard
    REBUILD_SHARD: "rebuildShard", Post "/api/v1/shards/{shard}/rebuild", () => RebuildsBody;
    /// List snapshots and their schedule
    LIST_SNAPSHOTS: "listSnapshots", Get "/api/v1/snapshots", () => SnapshotList;
    /// Get a snapshot
    GET_SNAPSHOT: "getSnapshot", Get "/api/v1/snapshots/{snapshot}", () => SnapshotDetails;
    /// List the generations of the index
    LIST_GENERATIONS: "listGenerations", Get "/api/v1/generations", () => GenerationsBody;
    /// Submit a snapshot, generation or purge job
    SUBMIT_JOB: "submitJob", Post "/api/v1/jobs", Task => Job;
    /// Get the progress and outcome of a job
    GET_JOB: "getJob", Get "/api/v1/jobs/{job}", () => Job;
    /// Drain a process, so that it hands over its work and exits
    DRAIN_MEMBER: "drainMember", Post "/api/v1/members/{member}/drain", DrainBody => DrainingBody;
    /// Check whether a process has handed over its work
    GET_DRAIN: "getDrain", Get "/api/v1/members/{member}/drain", () => DrainedBody;
}
