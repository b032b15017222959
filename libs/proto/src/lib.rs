//! Types generated from `proto/`. This crate contains no logic or conversions. Each protobuf
//! package is a module, and the fields are documented in the `.proto` files.

/// `ax.access.v1`: users, keys, sessions, grants and repository sets.
pub mod access {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.access.v1");
}

/// `ax.changes.v1`: the change stream.
pub mod changes {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.changes.v1");
}

/// `ax.connections.v1`: connections to code hosts.
pub mod connections {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.connections.v1");
}

/// `ax.jobs.v1`: jobs that operators submit to the leader.
pub mod jobs {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.jobs.v1");
}

/// `ax.manifest.v1`: manifests, segment footers, quarantined changes.
pub mod manifest {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.manifest.v1");
}

/// `ax.plugins.v1`: the status of plugins in each process.
pub mod plugins {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.plugins.v1");
}

/// `ax.scip.v1`: the stored form of SCIP uploads.
pub mod scip {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.scip.v1");
}

/// `ax.search.v1`: root and leaf search.
pub mod search {
    #![allow(missing_docs, clippy::large_enum_variant)] // generated; documented in the .proto files
    tonic::include_proto!("ax.search.v1");
}

/// `ax.cluster.v1`: the records that each role writes to the coordination store.
pub mod cluster {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.cluster.v1");
}

/// Saved searches, monitors and their events.
pub mod monitors {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.monitors.v1");
}

/// Deserialises a string that users may also write as a number, as in `history = 1000`.
pub fn text_or_number<'de, D: serde::Deserializer<'de>>(input: D) -> Result<String, D::Error> {
    #[derive(serde::Deserialize)]
    #[serde(untagged, expecting = "expected a string or a whole number")]
    enum Value {
        Text(String),
        Number(u64),
    }
    Ok(match serde::Deserialize::deserialize(input)? {
        Value::Text(text) => text,
        Value::Number(number) => number.to_string(),
    })
}
