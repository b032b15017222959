//! The dependencies and certificates that the host process supplies.

use ax_auth::AdminToken;
use ax_cluster::Cluster;
use ax_http_api::{RenderMetrics, admin::Admin};
use ax_search::root::History;
use ax_store::Store;
use ax_tls::{PeerCertificates, ServerCertificates};
use axum::Router;
use std::sync::Arc;

/// The dependencies that the host process supplies to a query node.
pub struct Deps {
    /// The object store that holds segments and manifests.
    pub store: Store,
    /// The coordination store. If `None`, there is no membership, and there are no publish
    /// notifications or ingest progress.
    pub cluster: Option<Cluster>,
    /// Applies changes to the cluster. If `None`, changes are rejected.
    pub admin: Option<Arc<dyn Admin>>,
    /// Source of file history. If `None`, the web UI shows only indexed content.
    pub history: Option<Arc<dyn History>>,
    /// Renders the response of `/metrics`.
    pub render_metrics: RenderMetrics,
    /// Additional routes, such as those for operators.
    pub operations: Router,
    /// The token required for changes, if one is configured.
    pub admin_token: AdminToken,
    /// This node's TLS certificates.
    pub certificates: Certificates,
}

/// TLS certificates for the listeners. A listener without certificates uses plaintext.
#[derive(Debug, Clone, Default)]
pub struct Certificates {
    /// Certificates that the HTTP listener presents to clients.
    pub http: Option<ServerCertificates>,
    /// Certificates for the gRPC listener and for calls to other nodes.
    pub peers: Option<PeerCertificates>,
}
