//! Registers this node with coordination, and follows the other query nodes. No query needs any of it.

use crate::{config::QueryConfig, generations::Servings, node::Certificates};
use ax_cluster::{Cluster, Member, Membership, Role, Table};
use ax_model::{Generation, now_ms};
use ax_query_node_search::peers::{GrpcLeaves, Peer, Peers};
use std::{net::SocketAddr, sync::Arc, time::Duration};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// Pause before joining again while coordination is unavailable.
const REJOIN_AFTER: Duration = Duration::from_millis(500);
/// Time between two looks at which generations are loaded.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// How long the first opening of shards waits for the members, on which their placement depends.
const FIRST_MEMBERS: Duration = Duration::from_secs(2);

/// This node as the other members see it.
pub(crate) fn member_of(
    config: &QueryConfig,
    certificates: &Certificates,
    http: Option<SocketAddr>,
    grpc: Option<SocketAddr>,
) -> Member {
    let address = |advertised: &str, bound: Option<String>, is_secure: bool| match bound {
        Some(bound) if advertised.is_empty() && is_secure => format!("https://{bound}"),
        Some(bound) if advertised.is_empty() => format!("http://{bound}"),
        _ => advertised.to_owned(),
    };
    // Who listens on every interface is reached by the name or address that it told for gRPC.
    let http = http.map(|bound| match host_of(&config.advertise_grpc) {
        Some(host) if bound.ip().is_unspecified() => format!("{host}:{}", bound.port()),
        _ => bound.to_string(),
    });
    let grpc = grpc.map(|bound| bound.to_string());
    Member {
        id: config.node_id.clone(),
        role: Role::Query.into(),
        grpc: address(&config.advertise_grpc, grpc, certificates.peers.is_some()),
        http: address(&config.advertise_http, http, certificates.http.is_some()),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        started_at_ms: now_ms(),
        weight: config.weight,
        draining: false,
        level: ax_cluster::LEVEL,
        generations: Vec::new(),
        failure: String::new(),
    }
}

/// The host of a URL, with the brackets of an IPv6 address.
fn host_of(url: &str) -> Option<String> {
    let url: http::Uri = url.parse().ok()?;
    url.host().map(str::to_owned)
}

/// Keeps this node a member until dropped, and joins again whenever the lease is lost. Once `leaving` is
/// cancelled, the member is marked as draining.
pub(crate) async fn stay_member(
    cluster: Cluster,
    member: Member,
    ttl: Duration,
    servings: Servings,
    leaving: CancellationToken,
) {
    loop {
        match Membership::join(&cluster, as_of_now(&member, &servings, &leaving), ttl).await {
            Ok(membership) => stay(membership, &servings, &leaving).await,
            Err(error) => tracing::debug!(%error, "cannot join; trying again"),
        }
        tokio::time::sleep(REJOIN_AFTER).await;
    }
}

async fn stay(mut membership: Membership, servings: &Servings, leaving: &CancellationToken) {
    let mut told = membership.member().clone();
    loop {
        let now = as_of_now(&told, servings, leaving);
        let drains = now.draining;
        if now != told {
            match membership.update(now.clone()).await {
                Ok(()) => told = now,
                Err(error) => tracing::debug!(%error, "cannot say how this node is; trying again"),
            }
        }
        tokio::select! {
            () = membership.lost() => break,
            () = leaving.cancelled(), if !drains => {}
            () = tokio::time::sleep(LOOK_EVERY) => {}
        }
    }
    tracing::warn!("membership is lost; queries go on, and it joins again");
}

fn as_of_now(member: &Member, servings: &Servings, leaving: &CancellationToken) -> Member {
    Member {
        draining: leaving.is_cancelled(),
        generations: servings.loaded(),
        failure: servings.load_failure(),
        ..member.clone()
    }
}

/// Updates the peers when members change. While coordination is unavailable, the last known ones stay.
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
                    0 if generation == Generation::FIRST => warm.push(peer_of(member)),
                    0 => {} // it would answer from the first
                    _ if member.generations.contains(&generation.0) => warm.push(peer_of(member)),
                    _ => warming.push(peer_of(member)),
                }
            }
            let all = [&warm[..], &warming].concat();
            grpc_leaves.retain(&all);
            metrics::gauge!("ax_query_members").set(all.len() as f64);
            if !all.iter().any(|peer| peers.is_me(peer)) {
                warming.push(peers.me().clone()); // or it would be ready, with nothing loaded
            }
            peers.set_members_with_warming(warm, warming);
        }
        members.changed().await;
    }
}

/// Waits until the members are known, but not for long.
pub(crate) async fn wait_until_known(members: Option<watch::Receiver<()>>) {
    if let Some(mut members) = members
        && tokio::time::timeout(FIRST_MEMBERS, members.changed()).await.is_err()
    {
        tracing::warn!("coordination does not answer; serving every shard from here for now");
    }
}

fn is_leaf(member: &Member) -> bool {
    member.role() == Role::Query && !member.grpc.is_empty()
}

fn peer_of(member: &Member) -> Peer {
    Peer {
        id: member.id.clone(),
        grpc: member.grpc.clone(),
        weight: member.weight,
        draining: member.draining,
    }
}
