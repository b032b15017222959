//! Defines each drill's preconditions, target and recovery check, using only the cluster status.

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
                takes: "a query node other than the one that this command connects to",
                needs: "another query node",
                expects: "the remaining query nodes serve its shards; every search is complete",
            },
            Self::Indexer => Description {
                name: "indexer",
                role: "indexer",
                takes: "the indexer with the most shards",
                needs: "another indexer",
                expects: "the remaining indexers publish its shards in a new epoch; every search \
                          is complete",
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
                takes: "the current leader among the coordinators",
                needs: "another coordinator; without etcd, a majority of --voters must remain",
                expects: "another coordinator becomes the leader; every search is complete",
            },
        }
    }

    /// Returns the IDs of the members that have this drill's role.
    pub fn members(self, status: &StatusBody) -> Vec<String> {
        let members = status.members.iter().filter(|it| it.role == self.description().role);
        members.map(|member| member.id.clone()).collect()
    }

    /// Checks that `member` has left the cluster.
    pub fn check_gone(self, status: &StatusBody, member: &str) -> Result<(), String> {
        match self.members(status).iter().any(|id| id == member) {
            true => Err(format!("{member} is still a member")),
            false => Ok(()),
        }
    }

    /// Checks that `member` has left the cluster and that other members have taken over its work.
    pub fn check_taken_over(self, status: &StatusBody, member: &str) -> Result<(), String> {
        self.check_gone(status, member)?;
        if self == Self::Leader && ["", member].contains(&leader(status)) {
            return Err("no other coordinator has become the leader".to_owned());
        }
        check_well(status)
    }

    /// Checks that the role has `num_members` members again and that the cluster is healthy.
    pub fn check_back(self, status: &StatusBody, num_members: usize) -> Result<(), String> {
        match self.members(status).len() {
            found if found < num_members => {
                Err(format!("only {found} of {num_members} processes are running"))
            }
            _ => check_well(status),
        }
    }
}

/// Returns the ID of the member to take down, or the reason why the drill is unsafe.
pub fn choose(status: &StatusBody, args: &RunArgs) -> Result<String, String> {
    check_well(status).map_err(|why| format!("the cluster is unhealthy: {why}"))?;
    let Description { role, takes, needs, .. } = args.name.description();
    let mut members = args.name.members(status);
    if members.len() < 2 {
        return Err(format!("this drill requires {needs}"));
    }
    if args.name == Drill::Leader {
        check_majority(status, members.len() - 1, args.voters)?;
    }
    if let Some(name) = &args.member {
        members.retain(|id| id == name || node_name(id) == name);
        if members.len() != 1 {
            return Err(format!(
                "{} members with the {role} role are named `{name}`; expected exactly one",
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
        .ok_or_else(|| format!("no eligible member: this drill targets {takes}"))
}

/// Extracts the `cluster.node` name from a member ID.
pub fn node_name(id: &str) -> &str {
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
    problems
        .extend(moving.map(|shard| format!("shard {} has not been taken over yet", shard.shard)));
    problems.into_iter().next().map_or(Ok(()), Err)
}

/// Checks that a majority of voters would remain. The built-in quorum needs `--voters`, because the
/// status omits voters that are down. Only etcd reports usage, which is how it is detected.
fn check_majority(
    status: &StatusBody,
    num_left: usize,
    voters: Option<usize>,
) -> Result<(), String> {
    match voters {
        None if status.coordination.usage.is_none() => {
            Err("--voters is required when the cluster does not use etcd".to_owned())
        }
        Some(voters) if num_left >= voters => {
            Err(format!("more coordinators are running than the {voters} given in --voters"))
        }
        Some(voters) if num_left <= voters / 2 => {
            Err(format!("only {num_left} of {voters} voters would remain, which is not a majority"))
        }
        _ => Ok(()),
    }
}
