//! Registers this node in the coordination store. Queries do not depend on it.

use crate::{config::QueryConfig, deps::Certificates, generations::OpenGenerations};
use ax_cluster::{Cluster, Member, Membership, Role};
use ax_model::now_ms;
use std::{net::SocketAddr, time::Duration};
use tokio_util::sync::CancellationToken;

/// Delay between attempts to join while the coordination store is unavailable.
const REJOIN_AFTER: Duration = Duration::from_millis(500);
/// Interval between checks of which generations are loaded.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// Builds this node's membership record.
pub(crate) fn membership_record(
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
    // If HTTP listens on all interfaces, advertise it under the same host as gRPC.
    let http = http.map(|bound| match url_host(&config.advertise_grpc) {
        Some(host) if bound.ip().is_unspecified() => format!("{host}:{}", bound.port()),
        _ => bound.to_string(),
    });
    let grpc = grpc.map(|bound| bound.to_string());
    Member {
        id: config.node_id.clone(),
        role: Role::Query.into(),
        grpc: address(&config.advertise_grpc, grpc, certificates.peers.is_some()),
        http: address(&config.advertise_http, http, certificates.http.is_some()),
        version: ax_common::version::current().to_owned(),
        started_at_ms: now_ms(),
        weight: config.weight,
        draining: false,
        level: ax_cluster::LEVEL,
        generations: Vec::new(),
        failure: String::new(),
        disk: config.disk.clone(),
        zone: config.zone.clone(),
    }
}

/// Returns the host of a URL, including the brackets of an IPv6 address.
fn url_host(url: &str) -> Option<String> {
    let url: http::Uri = url.parse().ok()?;
    url.host().map(str::to_owned)
}

/// Maintains this node's membership until dropped, and rejoins whenever the lease is lost. Once
/// `leaving` is cancelled, the member is marked as draining.
pub(crate) async fn stay_member(
    cluster: Cluster,
    member: Member,
    ttl: Duration,
    servings: OpenGenerations,
    leaving: CancellationToken,
) {
    loop {
        match Membership::join(&cluster, as_of_now(&member, &servings, &leaving), ttl).await {
            Ok(membership) => stay(membership, &servings, &leaving).await,
            Err(error) => tracing::debug!(%error, "cannot join the cluster; retrying"),
        }
        tokio::time::sleep(REJOIN_AFTER).await;
    }
}

async fn stay(mut membership: Membership, servings: &OpenGenerations, leaving: &CancellationToken) {
    let mut told = membership.member().clone();
    loop {
        let now = as_of_now(&told, servings, leaving);
        let drains = now.draining;
        if now != told {
            match membership.update(now.clone()).await {
                Ok(()) => told = now,
                Err(error) => {
                    tracing::debug!(%error, "cannot update this node's membership record; retrying")
                }
            }
        }
        tokio::select! {
            () = membership.lost() => break,
            () = leaving.cancelled(), if !drains => {}
            () = tokio::time::sleep(LOOK_EVERY) => {}
        }
    }
    tracing::warn!("lost cluster membership; still serving queries while rejoining");
}

fn as_of_now(member: &Member, servings: &OpenGenerations, leaving: &CancellationToken) -> Member {
    Member {
        draining: leaving.is_cancelled(),
        generations: servings.loaded(),
        failure: servings.load_failure(),
        ..member.clone()
    }
}
