//! A network namespace for each node, and the faults of their links.
//!
//! ```text
//! node N, 10.77.N.2 ── veth ── hub, 10.77.0.1: nftables, tc ─┬─ the node's own proxies ── etcd, Kafka, S3
//!                                                            └─ other nodes
//! ```
//!
//! The hub is the namespace of this process. It has no route to anywhere else. Packets are dropped there: a rule in the
//! sender's own namespace would return an error to its TCP.

use super::output;
use anyhow::{Context as _, ensure};
use serde_json::Value;
use std::fmt::Display;

pub const HUB: &str = "10.77.0.1";
/// Each node's HTTP port. Its packets are never dropped, so that a partitioned node still receives
/// requests.
pub const HTTP_PORT: u16 = 7080;

/// A service that nodes connect to. The discriminant is its port.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Service {
    Etcd = 2379,
    Kafka = 9092,
    S3 = 9000,
    /// Other query nodes.
    Peers = 7081,
}

/// The link of a node. Its namespace and its device in the hub have the node's name.
pub struct Link {
    name: &'static str,
    pub address: String,
}

/// Which packets of a link are dropped.
pub struct Loss {
    /// The affected service, or `None` for all services.
    pub service: Option<Service>,
    pub outgoing_percent: u32,
    pub incoming_percent: u32,
}

impl Service {
    pub const ALL: [Self; 4] = [Self::Etcd, Self::Kafka, Self::S3, Self::Peers];

    pub fn address(self) -> String {
        format!("{HUB}:{}", self as u16)
    }
}

/// Makes this namespace the hub. It refuses one that is in use.
pub async fn create_hub() -> anyhow::Result<()> {
    let devices = output("ip", &["link", "show", "up"]).await?;
    ensure!(devices.is_empty(), "this needs a new network namespace: run `make faults`");
    ip("link set lo up").await?;
    ip(&format!("address add {HUB}/32 dev lo")).await?;
    for switch in ["ip_forward", "conf/all/route_localnet"] {
        std::fs::write(format!("/proc/sys/net/ipv4/{switch}"), "1")?;
    }
    nft("table ip hub {
        chain nodes { type nat hook prerouting priority -100; }
        chain own { type nat hook output priority -100; }
    }")
    .await
}

/// Sends this process's own connections to a service on to `target`.
pub async fn route_own(service: Service, target: &str) -> anyhow::Result<()> {
    nft(&format!("add rule ip hub own tcp dport {} dnat to {target}", service as u16)).await
}

impl Link {
    pub async fn create(name: &'static str, number: u8) -> anyhow::Result<Self> {
        let (gateway, address) = (format!("10.77.{number}.1"), format!("10.77.{number}.2"));
        for command in [
            format!("netns add {name}"),
            format!("link add name {name} up type veth peer name eth0 netns {name}"),
            format!("address add {gateway}/24 dev {name}"),
            format!("-n {name} address add {address}/24 dev eth0"),
            format!("-n {name} link set lo up"),
            format!("-n {name} link set eth0 up"),
            format!("-n {name} route add 10.77.0.0/16 via {gateway}"),
        ] {
            ip(&command).await?;
        }
        Ok(Self { name, address })
    }

    /// Sends the node's connections to a service on to `target`. Kafka tells all clients the same address, so the
    /// configuration could not give each node a proxy of its own.
    pub async fn route(&self, service: Service, target: impl Display) -> anyhow::Result<()> {
        let (address, port) = (&self.address, service as u16);
        nft(&format!("add rule ip hub nodes ip saddr {address} tcp dport {port} dnat to {target}"))
            .await
    }

    /// Drops packets until `end`, and returns how many.
    pub async fn lose(&self, loss: Loss, end: impl Future<Output = ()>) -> anyhow::Result<u64> {
        let Self { name, address } = self;
        let services = Service::ALL
            .into_iter()
            .filter(|service| loss.service.is_none_or(|only| only == *service));
        let ports =
            services.map(|service| (service as u16).to_string()).collect::<Vec<_>>().join(",");
        let rules = |side: &str, percent: u32| {
            let drop = format!("numgen random mod 100 offset 1 <= {percent} counter drop");
            let rule = |port| format!("ip {side} {address} tcp {port} {{ {ports} }} {drop};");
            if percent == 0 { String::new() } else { ["sport", "dport"].map(rule).concat() }
        };
        let (outgoing, incoming) =
            (rules("saddr", loss.outgoing_percent), rules("daddr", loss.incoming_percent));
        // The rules apply before address translation on the way in, and after it on the way back.
        nft(&format!(
            "table ip {name} {{
                chain outgoing {{ type filter hook prerouting priority -300; {outgoing} }}
                chain incoming {{ type filter hook postrouting priority 300; {incoming} }}
            }}"
        ))
        .await?;
        end.await;
        let listed = output("nft", &["list", "table", "ip", name]).await?;
        nft(&format!("delete table ip {name}")).await?;
        let counters = listed.split("counter packets ").skip(1);
        Ok(counters.filter_map(|rest| rest.split(' ').next()?.parse::<u64>().ok()).sum())
    }

    /// Limits the node's incoming bandwidth until `end`, and returns how often a packet was
    /// delayed.
    pub async fn throttle(&self, end: impl Future<Output = ()>) -> anyhow::Result<u64> {
        let name = self.name;
        words("tc", &format!("qdisc add dev {name} root tbf rate 64kbit burst 2k latency 1s"))
            .await?;
        end.await;
        let shown = words("tc", &format!("-s -json qdisc show dev {name}")).await?;
        words("tc", &format!("qdisc delete dev {name} root")).await?;
        serde_json::from_str::<Value>(&shown)?[0]["overlimits"].as_u64().context(shown)
    }
}

async fn nft(script: &str) -> anyhow::Result<()> {
    output("nft", &[script]).await.map(drop)
}

async fn ip(line: &str) -> anyhow::Result<()> {
    words("ip", line).await.map(drop)
}

async fn words(program: &str, line: &str) -> anyhow::Result<String> {
    output(program, &line.split(' ').collect::<Vec<_>>()).await
}
