//! Generates `docs/reference/api-routes.md` from the OpenAPI description, and checks that it is
//! current.

use crate::support::{Corpus, get, text};
use ax_api::scip::UPLOAD_MEDIA_TYPE;
use serde_json::{Value, json};
use std::{collections::BTreeMap, fs, path::Path};

const INTRODUCTION: &str = "\
# HTTP routes and fields

<!-- Generated from the server's OpenAPI description by `make reference`. Do not edit. -->

This page lists every route under `/api/v1` with its parameters, request body and response. A server returns the same
information at `/api/v1/openapi.json`. [HTTP API](api.md) explains how to use the routes, and gives examples.

The scope is the one that [an API key needs](../guides/sign-in.md#roles). Ranges are those of the default configuration.
In a response, a required field is always present. Of the fields marked \"one of\", at most one is set. Any route can
return an [error](api.md#errors), whose type is `FaultBody`.";

const TABLE_RULE: &str = "|---|---|---|---|";

#[tokio::test]
async fn api_reference_is_current() {
    let corpus = Corpus::new();
    let node = corpus.node().await;
    let expected = reference(&get(&node, "/api/v1/openapi.json").await.json());
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/api-routes.md");
    if fs::read_to_string(&path).is_ok_and(|page| page == expected) {
        return;
    }
    let may_update = std::env::var_os("AX_UPDATE_DOCS").is_some_and(|value| value == "1");
    assert!(may_update, "docs/reference/api-routes.md is out of date; run `make reference`");
    fs::write(&path, expected).unwrap();
}

#[test]
fn nested_fields_and_variants_are_listed() {
    let item = json!({"type": "object", "properties": {"id": {"type": ["integer", "null"]}}});
    let variant = json!({
        "description": "Run it.",
        "properties": {"run": {"$ref": "#/components/schemas/Run"}},
        "required": ["run"]
    });
    let schema = json!({
        "properties": {"rows": {"type": "array", "items": item, "description": "Either\n`a|b` or <c>."}},
        "required": ["rows"],
        "anyOf": [{"oneOf": [variant]}, {}]
    });
    assert_eq!(
        field_rows(&schema, "", false),
        [
            r"| `rows` | array of object | yes | Either `a\|b` or \<c>. |",
            "| `rows[].id` | integer or null | no |  |",
            "| `run` | [`Run`](#run) | one of | Run it. |",
        ]
    );
}

fn reference(description: &Value) -> String {
    let mut blocks = vec![INTRODUCTION.to_owned(), "## Routes".to_owned()];
    for (path, methods) in entries(&description["paths"]) {
        for (method, operation) in entries(methods) {
            blocks.push(format!("### `{} {path}`", method.to_uppercase()));
            blocks.extend(describe_operation(operation));
        }
    }
    blocks.push("## Types".to_owned());
    for (name, schema) in entries(&description["components"]["schemas"]) {
        blocks.push(format!("### `{name}`"));
        blocks.push(markdown(&schema["description"]));
        let fields = field_table(schema);
        blocks.push(fields.unwrap_or_else(|| format!("Type: {}.", type_name(schema))));
    }
    blocks.retain(|block| !block.is_empty());
    blocks.join("\n\n") + "\n"
}

fn describe_operation(operation: &Value) -> Vec<String> {
    let (summary, scope) = (markdown(&operation["summary"]), text(&operation["x-scope"]));
    let mut blocks = vec![format!("{summary}. Scope: `{scope}`.")];
    let parameters: Vec<String> = items(&operation["parameters"]).map(parameter_row).collect();
    blocks.extend(table("parameter", &parameters));
    let request = &operation["requestBody"]["content"]["application/json"]["schema"];
    if !request.is_null() {
        let fields = field_table(request);
        blocks.push(fields.map_or_else(
            || "Request body: `{}`.".to_owned(),
            |fields| format!("Request body:\n\n{fields}"),
        ));
    }
    if !operation["requestBody"]["content"][UPLOAD_MEDIA_TYPE].is_null() {
        blocks.push(format!("Request body: `{UPLOAD_MEDIA_TYPE}`."));
    }
    let mut responses = entries(&operation["responses"]);
    responses.remove("default");
    for (status, response) in responses {
        for (media, content) in entries(&response["content"]) {
            let body = type_name(&content["schema"]);
            blocks.push(format!("Response {status}, `{media}`: {body}."));
        }
    }
    blocks
}

fn parameter_row(parameter: &Value) -> String {
    let schema = &parameter["schema"];
    let mut kind = type_name(schema);
    if let (Some(min), Some(max)) = (schema["minimum"].as_u64(), schema["maximum"].as_u64()) {
        kind = format!("{kind}, {min} to {max}");
    }
    let required = if parameter["required"].as_bool() == Some(true) { "yes" } else { "no" };
    row(text(&parameter["name"]), &kind, required, &parameter["description"])
}

fn field_table(schema: &Value) -> Option<String> {
    table("field", &field_rows(schema, "", false))
}

/// Returns a row for each field of `schema`. The fields of inline objects get dotted names.
fn field_rows(schema: &Value, parent: &str, is_variant: bool) -> Vec<String> {
    let mut rows = Vec::new();
    for (key, field) in entries(&schema["properties"]) {
        let name = if parent.is_empty() { key.to_owned() } else { format!("{parent}.{key}") };
        let is_required = items(&schema["required"]).any(|listed| listed.as_str() == Some(key));
        // An enum variant is an object with a single field, and has the description of that field.
        let (required, described) = match (is_variant, is_required) {
            (true, _) => ("one of", schema),
            (false, true) => ("yes", field),
            (false, false) => ("no", field),
        };
        rows.push(row(&name, &type_name(field), required, &described["description"]));
        rows.extend(field_rows(field, &name, false));
    }
    for (keyword, suffix) in [("items", "[]"), ("additionalProperties", ".*")] {
        if schema[keyword].is_object() {
            rows.extend(field_rows(&schema[keyword], &format!("{parent}{suffix}"), false));
        }
    }
    for keyword in ["allOf", "anyOf", "oneOf"] {
        for part in items(&schema[keyword]) {
            rows.extend(field_rows(part, parent, keyword == "oneOf"));
        }
    }
    rows
}

fn type_name(schema: &Value) -> String {
    if let Some(reference) = schema["$ref"].as_str() {
        let name = reference.trim_start_matches("#/components/schemas/");
        return format!("[`{name}`](#{})", name.to_lowercase());
    }
    let values = items(&schema["enum"]).chain(schema.get("const"));
    let mut names: Vec<String> = values.map(|value| format!("`{value}`")).collect();
    if names.is_empty() {
        let kinds = schema["type"].as_str().into_iter().chain(items(&schema["type"]).map(text));
        names.extend(kinds.map(|kind| kind_name(kind, schema)));
    }
    if names.is_empty() {
        names.extend(items(&schema["anyOf"]).chain(items(&schema["oneOf"])).map(type_name));
    }
    names.dedup();
    if names.is_empty() { "any".to_owned() } else { names.join(" or ") }
}

/// Describes one of the JSON types that `schema` allows.
fn kind_name(kind: &str, schema: &Value) -> String {
    let tuple: Vec<String> = items(&schema["prefixItems"]).map(type_name).collect();
    let values = &schema["additionalProperties"];
    match kind {
        "array" if tuple.is_empty() => format!("array of {}", type_name(&schema["items"])),
        "array" => format!("\\[{}]", tuple.join(", ")),
        "object" if values.is_object() => format!("map of {}", type_name(values)),
        _ => kind.to_owned(),
    }
}

fn table(subject: &str, rows: &[String]) -> Option<String> {
    let header = format!("| {subject} | type | required | description |");
    (!rows.is_empty()).then(|| format!("{header}\n{TABLE_RULE}\n{}", rows.join("\n")))
}

fn row(name: &str, kind: &str, required: &str, description: &Value) -> String {
    format!("| `{name}` | {kind} | {required} | {} |", markdown(description).replace('|', "\\|"))
}

/// Converts a description, in which only backticks are markup, to one line of Markdown.
fn markdown(description: &Value) -> String {
    let words: Vec<&str> = description.as_str().unwrap_or_default().split_whitespace().collect();
    let line = words.join(" ");
    let parts = line.split('`').enumerate().map(|(index, part)| {
        let is_code = !index.is_multiple_of(2);
        if is_code { part.to_owned() } else { part.split_inclusive(' ').map(word).collect() }
    });
    parts.collect::<Vec<String>>().join("`")
}

/// Links a word that names a page of the manual, and escapes any other word.
fn word(plain: &str) -> String {
    match plain.strip_prefix("docs/").and_then(|path| path.split_once(".md")) {
        Some((page, rest)) if !rest.starts_with('#') => {
            format!("[docs/{page}.md](../{page}.md){rest}")
        }
        _ => {
            plain.replace('\\', "\\\\").replace('<', "\\<").replace('*', "\\*").replace('[', "\\[")
        }
    }
}

/// Returns the members of an object sorted by name, because their order in a `Value` depends on the
/// features of `serde_json`.
fn entries(object: &Value) -> BTreeMap<&str, &Value> {
    object.as_object().into_iter().flatten().map(|(key, value)| (key.as_str(), value)).collect()
}

/// Returns the items of an array, or nothing for any other value.
fn items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}
