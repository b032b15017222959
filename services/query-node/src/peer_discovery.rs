//! Watches the other query nodes in the coordination store. Queries do not depend on it.

use ax_cluster::{Member, Role, Table};
use ax_model::Generation;
use ax_search::peers::{GrpcLeaves, Peer, Peers};
use std::{sync::Arc, time::Duration};
use tokio::sync::watch;

/// How long startup waits for the member list before opening shards. Placement depends on it.
const FIRST_MEMBERS: Duration = Duration::from_secs(2);

/// Updates the peers whenever the members change. While the coordination store is unavailable, the
/// last known peers remain in use.
pub(crate) async fn follow(
    mut members: Table<Member>,
    generation: Generation,
    peers: Arc<Peers>,
    grpc_leaves: Arc<GrpcLeaves>,
) {
    loop {
        if members.is_loaded() {
            let rows = members.rows();
            let (mut warm, mut warming) = (Vec::new(), Vec::new());
            for member in rows.values().filter(|member| is_leaf(member)) {
                match member.level {
                    0 if generation == Generation::FIRST => warm.push(member_to_peer(member)),
                    0 => {} // a level 0 node would search the first generation
                    _ if member.generations.contains(&generation.0) => {
                        warm.push(member_to_peer(member))
                    }
                    _ => warming.push(member_to_peer(member)),
                }
            }
            let all = [&warm[..], &warming].concat();
            grpc_leaves.retain(&all);
            metrics::gauge!("ax_query_members").set(all.len() as f64);
            if !all.iter().any(|peer| peers.is_me(peer)) {
                warming.push(peers.me().clone()); // otherwise it would be ready with no shards
            }
            peers.set_members_with_warming(warm, warming);
        }
        members.changed().await;
    }
}

/// Waits for the member list, for at most `FIRST_MEMBERS`.
pub(crate) async fn wait_until_known(members: Option<watch::Receiver<()>>) {
    if let Some(mut members) = members
        && tokio::time::timeout(FIRST_MEMBERS, members.changed()).await.is_err()
    {
        tracing::warn!(
            "the coordination store is not responding; serving all shards locally for now"
        );
    }
}

fn is_leaf(member: &Member) -> bool {
    member.role() == Role::Query && !member.grpc.is_empty()
}

fn member_to_peer(member: &Member) -> Peer {
    Peer {
        id: member.id.clone(),
        grpc: member.grpc.clone(),
        weight: member.weight,
        draining: member.draining,
        disk: member.disk.clone(),
        zone: member.zone.clone(),
    }
}
