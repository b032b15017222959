//! `/api/v1/openapi.json`: the OpenAPI 3.1 description, generated from the list of operations and
//! their body types.

use crate::{
    HttpState, navigate,
    operations::{self, JSON, Operation},
    repos,
};
use ax_api::error::FaultBody;
use ax_search::root::RequestLimits;
use axum::{Json, extract::State};
use schemars::{SchemaGenerator, generate::SchemaSettings};
use serde_json::{Value, json};

/// Name, type and description of each parameter.
const PARAMETERS: &[(&str, &str, &str)] = &[
    ("after", "string", "Last name or path on the previous page"),
    ("all", "boolean", "Return all matching files"),
    ("base", "string", "Revision to compare with; defaults to the first parent of `rev`"),
    ("blob", "string", "Git blob ID that selects the version of the file"),
    ("branch", "string", "Branch to read the file from; defaults to the default branch"),
    ("brief", "boolean", "Omit imported repositories from the list if more than 20 are registered"),
    ("cache", "boolean", "Use the result cache; enabled by default"),
    ("certainty", "string", "Minimum certainty of the results: `precise`, `resolved` or `name`"),
    ("col", "integer", "Column in characters, starting at 1"),
    ("commit", "string", "Full ID of the commit that was indexed"),
    ("connection", "string", "Connection name"),
    ("context", "integer", "Number of context lines before and after each matching line"),
    ("count", "boolean", "Return only the number of matches"),
    ("csv", "boolean", "Return CSV instead of JSON"),
    ("cursor", "string", "The `next` value of the previous page"),
    ("explain", "boolean", "Include details of how the query was executed"),
    ("filter", "string", "Query filters that select the files, such as `lang:go`"),
    ("grant", "string", "Grant name"),
    ("group", "boolean", "List other versions and identical copies under the best file"),
    ("id", "string", "Repository name"),
    ("in_repo", "string", "Only include references in this repository"),
    ("job", "string", "Job ID"),
    ("key", "string", "API key ID"),
    ("kind", "string", "Comma-separated list of symbol kinds"),
    ("lang", "string", "Only include files in this language"),
    ("limit", "integer", "Maximum number of results"),
    ("line", "integer", "Line number, starting at 1"),
    (
        "interval",
        "string",
        "Distance between dates: `day`, `week`, `month` or `year`; by default, it depends on the period",
    ),
    ("lines", "integer", "Maximum number of matches per file"),
    ("max_lines", "integer", "Maximum number of matching lines in the whole response"),
    ("member", "string", "Member ID or node name"),
    ("merge_base", "boolean", "Compare with the common ancestor of `base` and `rev`"),
    (
        "offset",
        "integer",
        "Number of results to skip, which count towards the maximum value of `limit`. As a path \
         parameter, the stream position of the change",
    ),
    ("path", "string", "File path"),
    ("pattern", "string", "Structural pattern, or a regex if `regex` is set"),
    ("person", "string", "ID, subject or name of the user"),
    ("plugin", "string", "Plugin name"),
    ("q", "string", "Search query; see docs/reference/query.md"),
    ("raw", "boolean", "Return only the file contents, as UTF-8 with LF line endings"),
    ("regex", "boolean", "Treat the pattern as a regular expression"),
    ("replacement", "string", "New code, with the metavariables or groups of the pattern"),
    ("repo", "string", "Full repository name"),
    ("report", "string", "`json` (default), `text`, `markdown` or `sarif`"),
    ("repositories", "boolean", "Include the list of repositories; enabled by default"),
    ("rev", "string", "Indexed branch, tag or commit ID, with an optional `~N` or `^N`; or a date"),
    ("root", "string", "The folder that the indexer ran in; defaults to the top of the repository"),
    ("set", "string", "Repository set name"),
    ("monitor", "string", "Monitor ID"),
    ("search", "string", "Saved search ID"),
    ("shard", "integer", "Shard number, starting at 0"),
    (
        "since",
        "string",
        "First date, such as `2026-03-01` or `6 months ago`; defaults to a year before `until`",
    ),
    ("snapshot", "string", "Snapshot name"),
    ("summary", "boolean", "Add a summary if a chat model is configured"),
    ("symbol", "string", "Symbol name to look up, as an alternative to a position"),
    ("task", "string", "Task ID"),
    ("timeout", "string", "Request timeout, such as `500ms` or `5s`"),
    (
        "words",
        "string",
        "Only include plugins whose name, world or description contains all of these words",
    ),
    ("until", "string", "Last date; defaults to today"),
    ("upload", "string", "SCIP upload ID"),
    ("wait_for", "string", "Version token; the results will be at least as recent as this version"),
];

pub(super) async fn describe(State(state): State<HttpState>) -> Json<Value> {
    let limits = state.root.limits();
    let settings = SchemaSettings::draft2020_12().for_serialize();
    let mut schemas = settings
        .with(|settings| settings.definitions_path = "/components/schemas".into())
        .into_generator();
    let mut paths = json!({});
    for operation in operations::all() {
        paths[operation.path][operation.method] = described(&operation, limits, &mut schemas);
    }
    let mut description = json!({
        "openapi": "3.1.0",
        "info": {"title": "AutomatosX", "version": env!("CARGO_PKG_VERSION")},
        "paths": paths,
        "components": {
            "schemas": schemas.take_definitions(true),
            "securitySchemes": {"adminToken": {"type": "http", "scheme": "bearer"}},
        },
    });
    if !state.gate.base_path().is_empty() {
        description["servers"] = json!([{"url": state.gate.base_path()}]);
    }
    Json(description)
}

fn described(operation: &Operation, limits: RequestLimits, schemas: &mut SchemaGenerator) -> Value {
    let in_path = operation
        .path
        .split('/')
        .filter_map(|segment| segment.strip_prefix('{')?.strip_suffix('}'));
    let in_query = operation.parameters.iter().map(|name| {
        let mut told = parameter(name, "query", operation.required.contains(name));
        if let Some((least, most)) = bounds(operation, name, limits) {
            told["schema"]["minimum"] = least.into();
            told["schema"]["maximum"] = most.into();
        }
        told
    });
    let parameters: Vec<Value> =
        in_path.map(|name| parameter(name, "path", true)).chain(in_query).collect();
    let mut content = json!({});
    for media in operation.media {
        let schema = if *media == JSON {
            (operation.response)(schemas)
        } else {
            schemas.subschema_for::<String>()
        };
        content[media] = json!({"schema": schema});
    }
    let fault = json!({JSON: {"schema": schemas.subschema_for::<FaultBody>()}});
    let mut told = json!({
        "operationId": operation.id,
        "summary": operation.summary,
        "parameters": parameters,
        "responses": {
            operation.status: {"description": operation.summary, "content": content},
            "default": {"description": "An error; see docs/errors.md", "content": fault},
        },
    });
    told["security"] = json!([{"adminToken": []}, {}]);
    told["x-scope"] = operation.scope.name().into();
    if operation.request_media != JSON {
        let schema = json!({"schema": {"type": "string", "format": "binary"}});
        told["requestBody"] =
            json!({"required": true, "content": {operation.request_media: schema}});
    } else if operation.method == "post" {
        // A POST needs a JSON content type, which generated clients send only if there is a body.
        let inlined = SchemaSettings::default().with(|settings| settings.inline_subschemas = true);
        let schema = operation.request.map(|body| body(&mut inlined.into_generator()).to_value());
        let schema = schema.unwrap_or_else(|| json!({"type": "object"}));
        told["requestBody"] = json!({"required": true, "content": {JSON: {"schema": schema}}});
    }
    told
}

/// Returns the minimum and maximum of a numeric query parameter.
fn bounds(operation: &Operation, name: &str, limits: RequestLimits) -> Option<(u32, u32)> {
    Some(match (name, operation.id) {
        ("limit", "listRepositories" | "listSkipped") => (1, repos::MAX_PAGE),
        ("limit", "listCommits") => (1, ax_api::history::MAX_COMMITS),
        ("limit", _) => (1, limits.max_limit),
        ("offset", _) => (0, limits.max_limit.saturating_sub(1)),
        ("context", _) => (0, limits.max_context),
        ("lines", "findReferences") => (1, navigate::MAX_LINES),
        ("lines", _) => (1, limits.max_lines_per_file),
        ("max_lines" | "line" | "col", _) => (1, u32::MAX),
        _ => return None,
    })
}

fn parameter(name: &str, place: &str, required: bool) -> Value {
    let (_, kind, meaning) =
        PARAMETERS.iter().find(|parameter| parameter.0 == name).copied().unwrap_or_default();
    json!({"name": name, "in": place, "required": required, "description": meaning, "schema": {"type": kind}})
}
