//! `/api/v1/openapi.json`: the API in OpenAPI 3.1, made from its operations and the types of their bodies.

use crate::{
    HttpState, navigate,
    operations::{self, JSON, Operation},
    repos,
};
use ax_api::error::FaultBody;
use ax_query_node_search::root::RequestLimits;
use axum::{Json, extract::State};
use schemars::{SchemaGenerator, generate::SchemaSettings};
use serde_json::{Value, json};

/// Name, type and meaning of each parameter.
const PARAMETERS: &[(&str, &str, &str)] = &[
    ("after", "string", "The last name or path of the page before"),
    ("all", "boolean", "Return every file"),
    ("blob", "string", "The version of the file, by git's id of its blob"),
    ("branch", "string", "The version of the file; by default that of the default branch"),
    ("cache", "boolean", "Use the result cache; on by default"),
    ("col", "integer", "Column in characters, from 1"),
    ("connection", "string", "The name of the connection"),
    ("context", "integer", "Lines before and after each matched line"),
    ("count", "boolean", "Only count"),
    ("csv", "boolean", "A table for spreadsheets instead of JSON"),
    ("explain", "boolean", "Say how the answer came about"),
    ("grant", "string", "The name of the grant"),
    ("id", "string", "The name of the repository"),
    ("job", "string", "The id of the job"),
    ("key", "string", "The id of the key"),
    ("kind", "string", "Kinds of definitions, with commas between them"),
    ("lang", "string", "Only files of this language"),
    ("limit", "integer", "Most results"),
    ("line", "integer", "Line, from 1"),
    ("lines", "integer", "Most matches of one file"),
    ("max_lines", "integer", "Most matched lines of the whole answer"),
    ("member", "string", "The id of a member, or the name of its node"),
    (
        "offset",
        "integer",
        "Results to pass over, which count towards the maximum of `limit`; in a path, the position of the change",
    ),
    ("path", "string", "The path of the file"),
    ("person", "string", "The id, subject or name of the person"),
    ("plugin", "string", "The name of the plugin"),
    ("q", "string", "The query; see docs/query.md"),
    ("raw", "boolean", "The text alone, in UTF-8 with line feeds"),
    ("repo", "string", "The whole name of a repository"),
    ("shard", "integer", "The number of the shard, from 0"),
    ("snapshot", "string", "The name of the snapshot"),
    ("symbol", "string", "The name itself, instead of a place"),
    ("task", "string", "The id of the task"),
    ("timeout", "string", "Deadline, as in `500ms` or `5s`"),
    ("words", "string", "Only what has these words in its name, world or description"),
    ("wait_for", "string", "A version token: answer only from what is at least as new"),
];

pub(super) async fn describe(State(state): State<HttpState>) -> Json<Value> {
    let limits = state.root.limits();
    let settings = SchemaSettings::draft2020_12().for_serialize();
    let mut schemas =
        settings.with(|it| it.definitions_path = "/components/schemas".into()).into_generator();
    let mut paths = json!({});
    for operation in operations::all() {
        paths[operation.path][operation.method] = described(&operation, limits, &mut schemas);
    }
    Json(json!({
        "openapi": "3.1.0",
        "info": {"title": "AutomatosX", "version": env!("CARGO_PKG_VERSION")},
        "paths": paths,
        "components": {
            "schemas": schemas.take_definitions(true),
            "securitySchemes": {"adminToken": {"type": "http", "scheme": "bearer"}},
        },
    }))
}

fn described(operation: &Operation, limits: RequestLimits, schemas: &mut SchemaGenerator) -> Value {
    let in_path =
        operation.path.split('/').filter_map(|it| it.strip_prefix('{')?.strip_suffix('}'));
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
    // Each must say that it is JSON, which generated clients do only with a body.
    if operation.method == "post" {
        let inlined = SchemaSettings::default().with(|it| it.inline_subschemas = true);
        let schema = operation.request.map(|body| body(&mut inlined.into_generator()).to_value());
        let schema = schema.unwrap_or_else(|| json!({"type": "object"}));
        told["requestBody"] = json!({"required": true, "content": {JSON: {"schema": schema}}});
    }
    told
}

/// The least and the greatest value of a number after the `?`.
fn bounds(operation: &Operation, name: &str, limits: RequestLimits) -> Option<(u32, u32)> {
    Some(match (name, operation.id) {
        ("limit", "listRepositories" | "listSkipped") => (1, repos::MAX_PAGE),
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
    let (_, kind, meaning) = PARAMETERS.iter().find(|it| it.0 == name).copied().unwrap_or_default();
    json!({"name": name, "in": place, "required": required, "description": meaning, "schema": {"type": kind}})
}
