//! The fixed set of error codes that a process can report to its callers.

use std::fmt;

macro_rules! codes {
    ($($(#[$doc:meta])* $name:ident = $text:literal, $http:literal, $meaning:literal;)*) => {
        /// A stable error code. `docs/errors.md` lists each with a remedy, and a test keeps the two
        /// in sync.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        pub enum Code { $(#[doc = $meaning] $name,)* }

        impl Code {
            /// All error codes.
            pub const ALL: &[Self] = &[$(Self::$name,)*];

            /// Returns the code as a string, such as `AX-Q001`.
            pub fn as_str(self) -> &'static str {
                match self { $(Self::$name => $text,)* }
            }

            /// Returns the corresponding HTTP status code.
            pub fn http_status(self) -> u16 {
                match self { $(Self::$name => $http,)* }
            }

            /// Returns a one-sentence description of the error.
            pub fn meaning(self) -> &'static str {
                match self { $(Self::$name => $meaning,)* }
            }
        }
    };
}

// tidy: table. One row per code: name, text, HTTP status, meaning.
codes! {
    QuerySyntax = "AX-Q001", 400, "The query cannot be parsed.";
    QueryRegex = "AX-Q002", 400, "A regular expression in the query is not valid.";
    QueryTooLarge = "AX-Q003", 413, "The query, or a regular expression in it, exceeds a size limit.";
    QueryUnknownFilter = "AX-Q004", 400, "The query uses an unknown filter.";
    QueryBadValue = "AX-Q005", 400, "A filter or parameter has an invalid value.";
    QueryDeadline = "AX-Q006", 504, "The search timed out before it was complete.";
    NotUtf8 = "AX-Q007", 400, "The request is not valid UTF-8.";
    QueryUnavailable = "AX-Q008", 400, "The query uses a filter from another search engine that is not supported here.";
    NotParsed = "AX-Q009", 422, "A structural search could not parse some files.";
    RewriteRefused = "AX-Q010", 409, "A rewrite would be incomplete, or its patch would not apply.";
    NoModel = "AX-Q011", 409, "No chat model is configured, or the repository is excluded from it.";
    ModelFailed = "AX-Q012", 502, "The model's endpoint is unreachable, overloaded, too slow or returned an error.";
    ResultChanged = "AX-Q013", 409, "A file changed after it was sent in a stream of results.";
    LimitReached = "AX-Q014", 422, "A limit on the cost of a request left some code unexamined.";
    BadRequest = "AX-A001", 400, "The request is malformed.";
    UnknownRepository = "AX-A002", 404, "No such repository.";
    UnknownFile = "AX-A003", 404, "No such file in that repository and branch.";
    NotFound = "AX-A004", 404, "No such page.";
    MethodNotAllowed = "AX-A005", 405, "The HTTP method is not allowed for this URL.";
    TooLarge = "AX-A006", 413, "The request is too large.";
    WaitTimedOut = "AX-A007", 504, "Timed out waiting for the version given in wait_for.";
    Overloaded = "AX-A008", 503, "The node is overloaded; try another node, or retry later.";
    SignatureInvalid = "AX-A009", 401, "The webhook signature does not match the configured secret.";
    NotReady = "AX-A010", 503, "The node is not ready to serve requests yet.";
    ForeignOrigin = "AX-A011", 403, "Cross-origin requests that modify data are not allowed.";
    NotJson = "AX-A012", 415, "Requests that modify data must have the content type application/json.";
    NoName = "AX-A013", 404, "There is no identifier at that position in the file.";
    TokenNeeded = "AX-A014", 401, "The request has no valid session, API key or admin token.";
    NoHistory = "AX-A015", 404, "That part of the repository's history is not available.";
    LastOfRole = "AX-A016", 409, "No other process is available to take over this process's work.";
    OutOfScope = "AX-A017", 403, "The caller's role or the API key's scope does not allow this operation.";
    SignInRefused = "AX-A018", 403, "The sign-in was rejected, or was not started in this browser.";
    ProviderFailed = "AX-A019", 502, "The identity provider is unreachable or returned an invalid response.";
    RateLimited = "AX-A020", 429, "The caller has exceeded its rate limit.";
    PermissionsStale = "AX-A021", 503, "The node cannot check access because its copy of the permissions is out of date.";
    UnknownHost = "AX-A022", 421, "The request is addressed to a host name that this server does not serve.";
    AccessConflict = "AX-A023", 409, "This change to API keys or grants is not allowed.";
    SetExists = "AX-A024", 409, "A repository set, monitor or saved search with that name already exists.";
    ScipInvalid = "AX-A025", 400, "The upload is not a valid SCIP index for that commit.";
    HistoryUnavailable = "AX-A026", 503, "The repository's history cannot be read at the moment.";
    UnknownSnapshot = "AX-B001", 404, "No such snapshot, or no data is retained for that point in time.";
    SnapshotExists = "AX-B002", 409, "A snapshot with that name already exists.";
    RestoreRefused = "AX-B003", 409, "The snapshot cannot be restored to that destination.";
    PurgeIncomplete = "AX-B004", 503, "The purge stopped before all copies were erased.";
    StandbyRefused = "AX-B005", 409, "A standby region does not allow this operation, or cannot follow that primary.";
    StandbyBehind = "AX-B006", 503, "The standby region lacks the primary's recent changes.";
    GenerationRefused = "AX-G001", 409, "The generation does not exist, or does not allow this operation.";
    GenerationNotReady = "AX-G002", 409, "The generation cannot be served yet.";
    OlderRelease = "AX-G003", 409, "A process is still running an older release that does not support this operation.";
    ShardUnavailable = "AX-S001", 503, "No replica of a shard responded.";
    SegmentCorrupt = "AX-S002", 500, "A segment does not match its checksum.";
    ManifestCorrupt = "AX-S003", 500, "A manifest is unreadable or inconsistent with the manifest chain.";
    StoreUnavailable = "AX-S004", 503, "The object store cannot be reached.";
    StoreUnsafe = "AX-S005", 500, "The object store does not honour conditional writes.";
    Fenced = "AX-S006", 409, "Another writer has taken over the shard.";
    StoreFull = "AX-S007", 507, "There is not enough storage space to write.";
    ShardRebuilding = "AX-S008", 503, "The shard is being rebuilt, so its results are out of date.";
    SymbolsLag = "AX-S009", 503, "Symbols have not been extracted from some files yet.";
    ShardStalled = "AX-S010", 503, "A shard has pending changes but is not applying them.";
    UnknownSet = "AX-S011", 409, "A leaf node does not have the repository set that the request refers to.";
    StoreRolledBack = "AX-S012", 503, "The object store has lost the latest versions of a shard.";
    LogRecreated = "AX-C001", 500, "The change stream was deleted and recreated.";
    LogTruncated = "AX-C002", 500, "The change stream no longer contains the position that the shard needs.";
    LogUnavailable = "AX-C003", 503, "The change stream cannot be reached.";
    ChangeMalformed = "AX-C004", 400, "A change cannot be decoded and has been quarantined.";
    ChangeMisrouted = "AX-C005", 400, "A change was sent to the wrong shard and has been quarantined.";
    ChangeTooLarge = "AX-C006", 413, "A change exceeds the change stream's message size limit.";
    ChangeUnindexable = "AX-C007", 500, "A change cannot be indexed and has been quarantined.";
    LogUnreadable = "AX-C008", 500, "The shard's next record in the change stream cannot be read.";
    CoordinationUnavailable = "AX-K001", 503, "The coordination store cannot be reached.";
    LeaseLost = "AX-K002", 409, "A lease expired before it was renewed.";
    CoordinationBroken = "AX-K003", 500, "The coordination store is corrupt or has denied access.";
    RevisionCompacted = "AX-K004", 409, "A watch requested a revision that the coordination store has already compacted.";
    CoordinationFull = "AX-K005", 507, "The coordination store is full and is rejecting writes.";
    QuorumChangeRefused = "AX-K006", 409, "This change to the quorum's membership is not allowed.";
    RepositoryVanished = "AX-R001", 404, "The repository no longer exists at its source.";
    RepositoryCorrupt = "AX-R002", 422, "The repository has objects that cannot be read.";
    RepositoryUnreachable = "AX-R003", 502, "The repository's remote cannot be reached.";
    RepositoryNotGit = "AX-R004", 400, "The path is neither a repository nor a directory of files.";
    RepositoryExists = "AX-R005", 409, "A repository with that name is already registered with a different source.";
    RepositoryRefused = "AX-R006", 502, "The repository's remote denied access.";
    RepositoryUnconfirmed = "AX-R007", 409, "The code host has not confirmed the repository's identity and visibility.";
    RepositoryEmptied = "AX-R008", 409, "The source has lost nearly all its files, or is no longer a git repository.";
    IngestDown = "AX-R009", 503, "No ingest process is running, so recent pushes are missing.";
    RepositoryUnregistered = "AX-R010", 409, "The repository is in the index but is not registered, so it is never updated.";
    NotImported = "AX-R011", 503, "The first import of the repository has not finished.";
    UnknownConnection = "AX-H001", 404, "No such connection.";
    ConnectionDeclared = "AX-H002", 409, "The connection is declared in the configuration.";
    HostRefused = "AX-H003", 502, "The code host rejected the token, or the token cannot be read.";
    HostLimited = "AX-H004", 503, "The code host's rate limit has been reached.";
    HostFailed = "AX-H005", 502, "The code host is unreachable or returned an invalid response.";
    UnknownOwner = "AX-H006", 502, "The organisation, group or user was not found on the code host.";
    ConnectionExists = "AX-H007", 409, "A connection with that name already exists with different settings.";
    PluginInvalid = "AX-W001", 400, "The plugin's file, manifest or signature is not valid.";
    UnknownPlugin = "AX-W002", 404, "No such plugin or plugin version.";
    PluginRefused = "AX-W003", 409, "The plugin policy or registry does not allow this operation.";
    PluginFailed = "AX-W004", 502, "The plugin trapped or exceeded one of its limits.";
    CommandRefused = "AX-W005", 422, "The plugin's command returned an error.";
    PluginUnavailable = "AX-W006", 503, "The plugin is not loaded, is throttled, or is disabled.";
    AnalysisLag = "AX-W007", 503, "The installed analysers have not processed all files yet.";
    ConfigUnknownKey = "AX-F001", 400, "The configuration contains an unknown key.";
    ConfigBadValue = "AX-F002", 400, "A configuration value is out of range or has the wrong type.";
    ConfigUnreadable = "AX-F003", 400, "The configuration file cannot be read.";
    PortTaken = "AX-F004", 500, "The listen address is already in use.";
    DataLocked = "AX-F005", 500, "The data directory is in use by another process.";
    DataFolderUnusable = "AX-F006", 500, "The data directory cannot be created or is not writable.";
    ProfilerUnavailable = "AX-F007", 503, "Profiling is not available for this process.";
    JudgedSetMalformed = "AX-P001", 400, "A set of judged queries cannot be read.";
    ResultsIncomparable = "AX-P002", 400, "The saved results are unreadable or cannot be compared with this run.";
    Internal = "AX-X001", 500, "Internal error; search the log for the request ID to see the details.";
}

impl Code {
    /// Looks up a code such as `AX-Q001`.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|code| code.as_str() == text)
    }

    /// Checks whether the error is an outage or a timeout, and so says nothing about the data.
    pub fn is_temporary(self) -> bool {
        matches!(self.http_status(), 503 | 504)
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// An error in the form reported to callers: a code, a message, a location and a hint.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{code}: {message}")]
pub struct CodedError {
    /// The stable code.
    pub code: Code,
    /// A one-sentence description of the problem.
    pub message: String,
    /// The affected field, parameter or file; empty if there is none.
    pub field: String,
    /// The `[start, end)` byte span in the field's text, if the error has a location.
    pub span: Option<(usize, usize)>,
    /// The suggested remedy; empty if the message is sufficient.
    pub hint: String,
}

impl CodedError {
    /// Creates an error with no location or hint.
    pub fn new(code: Code, message: impl Into<String>) -> Self {
        Self {
            code,
            message: message.into(),
            field: String::new(),
            span: None,
            hint: String::new(),
        }
    }

    /// Sets the affected field.
    pub fn in_field(mut self, field: impl Into<String>) -> Self {
        self.field = field.into();
        self
    }

    /// Sets the byte span within the field.
    pub fn at(mut self, start: usize, end: usize) -> Self {
        self.span = Some((start, end));
        self
    }

    /// Sets the suggested remedy.
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hint = hint.into();
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn codes_are_distinct() {
        let texts: BTreeSet<_> = Code::ALL.iter().map(|code| code.as_str()).collect();
        assert_eq!(texts.len(), Code::ALL.len());
    }
}
