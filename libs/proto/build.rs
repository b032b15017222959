//! Generates the wire types with the local `protoc`; nothing is fetched.

use std::path::Path;

const FILES: &[&str] = &[
    "ax/changes/v1/changes.proto",
    "ax/cluster/v1/snapshot.proto",
    "ax/connections/v1/connections.proto",
    "ax/jobs/v1/jobs.proto",
    "ax/manifest/v1/manifest.proto",
    "ax/search/v1/answer.proto",
    "ax/search/v1/explain.proto",
    "ax/search/v1/history.proto",
    "ax/search/v1/navigate.proto",
    "ax/search/v1/search.proto",
    "ax/cluster/v1/cluster.proto",
];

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
        .btree_map(".ax.connections")
        .message_attribute(
            ".ax.connections",
            "#[derive(serde::Serialize, serde::Deserialize, schemars::JsonSchema)] \
             #[serde(default, deny_unknown_fields)]",
        )
        .compile_protos(&files, &[root.to_path_buf()])?;
    Ok(())
}
