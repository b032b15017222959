//! Types generated from `proto/`, and nothing else: no logic, no conversion. Each package is a
//! module; the documentation of every field stands in its `.proto` file.

/// `ax.access.v1`: people, keys, sessions and grants.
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

/// `ax.jobs.v1`: what operators ask of the leader.
pub mod jobs {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.jobs.v1");
}

/// `ax.manifest.v1`: manifests, segment footers, quarantined changes.
pub mod manifest {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.manifest.v1");
}

/// `ax.plugins.v1`: how plugins fare in each process.
pub mod plugins {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.plugins.v1");
}

/// `ax.search.v1`: root and leaf search.
pub mod search {
    #![allow(missing_docs, clippy::large_enum_variant)] // generated; documented in the .proto files
    tonic::include_proto!("ax.search.v1");
}

/// `ax.cluster.v1`: what roles write into the coordination store.
pub mod cluster {
    #![allow(missing_docs)] // generated; documented in the .proto files
    tonic::include_proto!("ax.cluster.v1");
}
