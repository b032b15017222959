//! Generates the wire types with the local `protoc`; nothing is fetched.

use std::path::Path;

const FILES: &[&str] = &[
    "ax/access/v1/access.proto",
    "ax/changes/v1/changes.proto",
    "ax/changes/v1/commits.proto",
    "ax/cluster/v1/history.proto",
    "ax/cluster/v1/mirrors.proto",
    "ax/cluster/v1/purge.proto",
    "ax/cluster/v1/replication.proto",
    "ax/cluster/v1/snapshot.proto",
    "ax/cluster/v1/sources.proto",
    "ax/cluster/v1/standby.proto",
    "ax/connections/v1/connections.proto",
    "ax/jobs/v1/jobs.proto",
    "ax/manifest/v1/manifest.proto",
    "ax/monitors/v1/monitors.proto",
    "ax/plugins/v1/plugins.proto",
    "ax/scip/v1/stored.proto",
    "ax/search/v1/answer.proto",
    "ax/search/v1/explain.proto",
    "ax/search/v1/history.proto",
    "ax/search/v1/lines.proto",
    "ax/search/v1/navigate.proto",
    "ax/search/v1/readable.proto",
    "ax/search/v1/search.proto",
    "ax/cluster/v1/cluster.proto",
];

const AS_JSON: &str = "#[derive(serde::Serialize, serde::Deserialize, schemars::JsonSchema)] \
    #[serde(default, deny_unknown_fields)]";

/// For messages in API responses, which a newer server may extend.
const AS_RESPONSE: &str = "#[derive(serde::Serialize, serde::Deserialize, schemars::JsonSchema)] \
    #[serde(default)] #[schemars(!default)]";

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let root = Path::new("../../proto");
    let files: Vec<_> = FILES.iter().map(|file| root.join(file)).collect();
    println!("cargo::rerun-if-changed={}", root.display());
    tonic_prost_build::configure()
        .bytes(".ax")
        .type_attribute(
            ".ax.jobs",
            "#[derive(serde::Serialize, serde::Deserialize, schemars::JsonSchema)]",
        )
        .message_attribute(".ax.jobs", "#[serde(default, deny_unknown_fields)]")
        .enum_attribute(".ax.jobs", r#"#[serde(rename_all = "snake_case")]"#)
        // A server of the release before refuses fields that it does not know.
        .field_attribute("StartGeneration.tokenizer", unless("String::is_empty"))
        .field_attribute("StartGeneration.from_segments", unless("std::ops::Not::not"))
        .field_attribute("Outcome.purge", unless("Option::is_none"))
        .field_attribute("ConnectionSettings.include_paths", unless("Vec::is_empty"))
        .field_attribute("ConnectionSettings.exclude_paths", unless("Vec::is_empty"))
        .field_attribute("ConnectionSettings.history", unless("String::is_empty"))
        .field_attribute(
            "ConnectionSettings.history",
            r#"#[serde(deserialize_with = "crate::text_or_number")]"#,
        )
        .enum_attribute(".ax.search.v1.GapKind", r#"#[derive(serde::Serialize, serde::Deserialize, schemars::JsonSchema)] #[serde(rename_all = "snake_case")]"#).boxed(".ax.search.v1.FileMatch.history")
        .btree_map(".ax.connections")
        .message_attribute(".ax.connections", AS_JSON)
        .message_attribute(".ax.access.v1.Grant", AS_JSON)
        .message_attribute(".ax.search.v1.FileDiff", AS_RESPONSE)
        // These fields are for reviews and models, and are not part of the HTTP API.
        .field_attribute("FileDiff.omission", "#[serde(skip)]")
        .field_attribute("FileDiff.is_excluded", "#[serde(skip)]")
        .field_attribute("FileDiff.redacted", "#[serde(skip)]")
        .message_attribute(".ax.search.v1.DiffHunk", AS_RESPONSE)
        .compile_protos(&files, &[root.to_path_buf()])?;
    Ok(())
}

/// The attribute that leaves a field out of JSON when a function says so.
fn unless(is_unset: &str) -> String {
    format!(r#"#[serde(skip_serializing_if = "{is_unset}")]"#)
}
