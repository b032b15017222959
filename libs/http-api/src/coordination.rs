//! Gives handlers access to the cluster, or an error on a node that runs without coordination.

use crate::{HttpState, admin::Admin};
use ax_model::{Code, CodedError};
use std::sync::Arc;

pub(super) fn require_admin(state: &HttpState) -> Result<&Arc<dyn Admin>, CodedError> {
    state.admin.as_ref().ok_or_else(without_coordination)
}

pub(super) fn require_cluster(state: &HttpState) -> Result<&ax_cluster::Cluster, CodedError> {
    state.cluster.as_ref().map(|view| &view.cluster).ok_or_else(without_coordination)
}

fn without_coordination() -> CodedError {
    CodedError::new(
        Code::CoordinationUnavailable,
        "this node is running without a coordination store",
    )
}
