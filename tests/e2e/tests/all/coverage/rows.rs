//! One row for each way to read, with its right answer in the repositories of `world.rs`.

/// How a row makes its request.
#[derive(Debug, Clone, Copy)]
pub enum Request {
    /// The ID of an API operation, and its query string or JSON body.
    Api(&'static str, &'static str),
    /// The name of an MCP tool, and its arguments.
    Tool(&'static str, &'static str),
    /// The address of a page of the web UI.
    Page(&'static str),
}

use Request::{Api, Page, Tool};

const USES: &str = "markCharge markExcluded markFiltered markPurged markShop markTill";
const AT_V1: &str = "markCharge markExcluded markFiltered markOld";
const CHANGES: &str =
    "markCharge markExcluded markFiltered markOld markPurged markFirst markSecond markThird";
const COMMITS: &str = "markFirst markSecond markThird";
const FINDINGS: &str = "markShop markTill markLeak GitHub";

/// Each request, and the words that its right answer has. The answer has no other `mark` words.
#[rustfmt::skip]
pub const ROWS: &[(Request, &str)] = &[
    (Api("search", "q=/charge[(]/"), USES),
    (Api("search", "q=/charge[(]/ rev:v1"), AT_V1),
    (Api("search", "q=/charge[(]/ rev:refs/tags/v*"), "markCharge markExcluded markFiltered markOld markPurged"),
    (Api("search", "q=/charge[(]/ repo:pay rev:main~2"), AT_V1),
    (Api("search", "q=type:diff /charge[(]/ repo:pay branch:main"), CHANGES),
    (Api("search", "q=type:commit rev:v1..main"), "markSecond markThird"),
    (Api("search", "q=type:structural charge($A)"), "markExcluded markFiltered markPurged markShop markTill"),
    (Api("searchStream", "q=/charge[(]/&all=true"), USES),
    (Api("searchStream", "q=/charge[(]/ rev:v1&all=true"), AT_V1),
    (Api("findSymbols", "q=Gateway"), "markGateway markCard markCash"),
    (Api("findDefinitions", "repo=shop&path=use.py&line=2&col=1"), "markCharge"),
    (Api("findReferences", "repo=pay&path=pay/api.py&line=4&col=5"), USES),
    (Api("findImplementations", "repo=pay&path=pay/api.py&line=1&col=7"), "markCard markCash"),
    (Api("getHover", "repo=shop&path=use.py&line=2&col=1"), "markCharge"),
    (Api("getOutline", "repo=pay&path=pay/api.py"), "markGateway markCharge"),
    (Api("getFile", "repo=pay&path=settings.py"), "markPurged"),
    (Api("getFile", "repo=pay&path=keys.py&rev=v1"), "markFiltered"),
    (Api("listCommits", "repo=pay"), COMMITS),
    (Api("getDiff", "repo=pay"), "markThird markPurged"),
    (Api("getDiff", "repo=pay&rev=main~1"), "markSecond markOld"),
    (Api("getBlame", "repo=pay&path=pay/api.py"), "markFirst"),
    (Api("getBlame", "repo=pay&path=settings.py"), "markThird"),
    (Api("getTrend", "q=/charge[(]/ file:settings|use&since=yesterday"), r#"pay shop till "num_lines":3"#),
    (Api("rewrite", "pattern=charge(1)&replacement=bill(1)"), "markExcluded markPurged markShop markTill"),
    (Api("review", "repo=pay&base=main&rev=topic"), FINDINGS),
    (Api("previewMonitor", "q=/charge[(]/ branch:main"), "markCharge markExcluded markFiltered markOld markPurged markFirst markSecond markThird markShop markTill"),
    (Api("listRepositories", ""), "pay shop till"),
    (Api("listSkipped", ""), "markBinary"),
    (Api("ask", r#"{"repo": "pay", "path": "settings.py"}"#), "markCharge markExcluded markFiltered markOld markPurged"),
    (Api("runCommand", r#"{"arguments": ["charge"]}"#), "pay shop till"),
    (Tool("search_code", r#"{"query": "charge("}"#), USES),
    (Tool("search_code", r#"{"query": "/charge[(]/ rev:v1", "mode": "query"}"#), AT_V1),
    (Tool("read_file", r#"{"repo": "pay", "path": "settings.py", "rev": "v3"}"#), "markPurged"),
    (Tool("find_symbol", r#"{"name": "charge", "references": true}"#), USES),
    (Tool("resolve_symbol", r#"{"repo": "shop", "path": "use.py", "line": 2, "name": "charge", "find": "references"}"#), USES),
    (Tool("outline_file", r#"{"repo": "pay", "path": "pay/api.py"}"#), "markGateway markCharge"),
    (Tool("list_files", r#"{"repo": "pay"}"#), "markBinary settings.py keys.py"),
    (Tool("list_repos", "{}"), "pay shop till"),
    (Tool("list_commits", r#"{"repo": "pay"}"#), COMMITS),
    (Tool("read_diff", r#"{"repo": "pay"}"#), "markThird markPurged"),
    (Tool("blame_file", r#"{"repo": "pay", "path": "pay/api.py"}"#), "markFirst"),
    (Tool("search_history", r#"{"query": "/charge[(]/ repo:pay branch:main"}"#), CHANGES),
    (Tool("review_change", r#"{"repo": "pay", "base": "main", "rev": "topic"}"#), FINDINGS),
    (Page("/?q=/charge[(]/"), USES),
    (Page("/export?q=/charge[(]/"), USES),
    (Page("/export?q=type:diff /charge[(]/ repo:pay branch:main"), CHANGES),
    (Page("/symbols?q=Gateway"), "markGateway markCard markCash"),
    (Page("/files?q=binary"), "markBinary"),
    (Page("/tree?repo=pay&path=pay"), "api.py __init__.py"),
    (Page("/log?repo=pay"), COMMITS),
    (Page("/commit?repo=pay&rev=main~1"), "markSecond markOld"),
];

/// Operations that read records and no code, so they have no coverage. Under every condition, they must
/// name no forbidden repository.
pub const RECORD_READS: &str = "getCaller listKeys listGrants listPeople getPerson getRepository \
    listScipUploads listSets getSet listMonitors getMonitor listSavedSearches listConnections \
    getConnection getConnectionTask getStatus getStorage listSnapshots getSnapshot listGenerations \
    getJob getDrain listPlugins getTrial";

/// Operations that change something.
pub const WRITES: &str = "signOut createKey revokeKey addGrant removeGrant signOutPerson \
    addRepository removeRepository uploadScip removeScipUpload addSet removeSet addMonitor \
    removeMonitor addSavedSearch removeSavedSearch addConnection removeConnection \
    submitConnectionTask replayChange rebuildShards rebuildShard submitJob drainMember publishPlugin \
    changePlugin tryPlugin endTrial";
