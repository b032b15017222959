//! The drills: when each is safe, whom it takes away, and when the cluster has recovered. All by the status alone.

use super::RunArgs;
use crate::status::troubles;
use ax_api::status::{ShardStatusBody, StatusBody};
use clap::ValueEnum;
use serde::Serialize;

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Drill {
    QueryNode,
    Indexer,
    Ingest,
    Leader,
}

#[derive(Debug, Serialize)]
pub struct Description {
    pub name: &'static str,
    pub role: &'static str,
    pub takes: &'static str,
    pub needs: &'static str,
    pub expects: &'static str,
}

impl Drill {
    pub fn description(self) -> Description {
        match self {
            Self::QueryNode => Description {
                name: "query-node",
                role: "query",
                takes: "a query node other than the one that is asked",
                needs: "another query node",
                expects: "the others serve its shards; every search is complete",
            },
            Self::Indexer => Description {
                name: "indexer",
                role: "indexer",
                takes: "the indexer with the most shards",
                needs: "another indexer",
                expects: "the others publish its shards in a new epoch; every search is complete",
            },
            Self::Ingest => Description {
                name: "ingest",
                role: "ingest",
                takes: "an ingest process",
                needs: "another ingest process",
                expects: "no repository reports a failure; every search is complete",
            },
            Self::Leader => Description {
                name: "leader",
                role: "coordinator",
                takes: "the coordinator that leads",
                needs: "another coordinator; without etcd, a majority of --voters besides it",
                expects: "another coordinator leads; every search is complete",
            },
        }
    }

    /// The ids of the members of its role.
    pub fn members(self, status: &StatusBody) -> Vec<String> {
        let members = status.members.iter().filter(|it| it.role == self.description().role);
        members.map(|member| member.id.clone()).collect()
    }

    /// Fails until `member` is gone.
    pub fn check_gone(self, status: &StatusBody, member: &str) -> Result<(), String> {
        match self.members(status).iter().any(|id| id == member) {
            true => Err(format!("{member} is still a member")),
            false => Ok(()),
        }
    }

    /// Fails until `member` is gone and others do its work.
    pub fn check_taken_over(self, status: &StatusBody, member: &str) -> Result<(), String> {
        self.check_gone(status, member)?;
        if self == Self::Leader && ["", member].contains(&leader(status)) {
            return Err("no other coordinator leads".to_owned());
        }
        check_well(status)
    }

    /// Fails until the role has `num_members` again.
    pub fn check_back(self, status: &StatusBody, num_members: usize) -> Result<(), String> {
        match self.members(status).len() {
            found if found < num_members => Err(format!("{found} of {num_members} processes run")),
            _ => check_well(status),
        }
    }
}

/// The id of the member to take away, or why that is not safe.
pub fn choose(status: &StatusBody, args: &RunArgs) -> Result<String, String> {
    check_well(status).map_err(|why| format!("the cluster is not well: {why}"))?;
    let Description { role, takes, needs, .. } = args.name.description();
    let mut members = args.name.members(status);
    if members.len() < 2 {
        return Err(format!("it needs {needs}"));
    }
    if args.name == Drill::Leader {
        check_majority(status, members.len() - 1, args.voters)?;
    }
    if let Some(name) = &args.member {
        members.retain(|id| id == name || node_of(id) == name);
        if members.len() != 1 {
            return Err(format!(
                "{} members of the role {role} are called `{name}`",
                members.len()
            ));
        }
    }
    members
        .retain(|id| status.node.id != *id && (args.name != Drill::Leader || id == leader(status)));
    let num_shards = |id: &String| status.shards.iter().filter(|it| it.indexer == *id).count();
    members
        .into_iter()
        .max_by_key(num_shards)
        .ok_or_else(|| format!("no member fits: it takes {takes}"))
}

/// The `cluster.node` in the id of a member.
pub fn node_of(id: &str) -> &str {
    id.rsplit_once('-').map_or(id, |(node, _)| node)
}

fn leader(status: &StatusBody) -> &str {
    &status.leader
}

fn check_well(status: &StatusBody) -> Result<(), String> {
    let draining = status.members.iter().filter(|member| member.draining);
    let is_moving = |shard: &&ShardStatusBody| {
        shard.published.as_ref().map_or(0, |published| published.epoch)
            < shard.assigned_epoch.max(1)
    };
    let moving = status.shards.iter().filter(is_moving);
    let mut problems = troubles(status);
    problems.extend(draining.map(|member| format!("{} is draining", member.id)));
    problems.extend(moving.map(|shard| format!("shard {} is not taken over yet", shard.shard)));
    problems.into_iter().next().map_or(Ok(()), Err)
}

/// Only etcd reports its usage. Of a quorum, the status does not tell the voters that are down.
fn check_majority(
    status: &StatusBody,
    num_left: usize,
    voters: Option<usize>,
) -> Result<(), String> {
    match voters {
        None if status.coordination.usage.is_none() => {
            Err("without etcd it needs --voters".to_owned())
        }
        Some(voters) if num_left >= voters => {
            Err(format!("more coordinators run than the {voters} that vote"))
        }
        Some(voters) if num_left <= voters / 2 => {
            Err(format!("{num_left} of {voters} voters would be no majority"))
        }
        _ => Ok(()),
    }
}
