//! Feature levels, which determine the features that a mixed-version cluster can use.
//!
//! Each member advertises its level, and the cluster's level is the lowest of them. A feature that
//! the previous release would misread is therefore enabled only when the rollout finishes. You can
//! still roll back until the feature is first used.

use crate::{Cluster, Generations, Member, Role, jobs::job::Task};
use ax_model::{Code, CodedError, Generation, Tokenizer};

/// The feature level of this release. See `ax.cluster.v1.Member` for the meaning of each level.
pub const LEVEL: u32 = 7;
/// Level required for jobs and drains.
const JOBS: u32 = 1;
/// Level required for code host connections.
pub(crate) const CONNECTIONS: u32 = 2;
/// Level required for a generation to use its own tokenizer or start from another's segments.
const SCHEMAS: u32 = 3;
/// Lowest level at which a process confirms that it has drained.
pub(crate) const CONFIRMED_DRAINS: u32 = 3;
/// Level required for plugins. An older ingest process would bypass filters.
pub const PLUGINS: u32 = 4;
/// Level required for purges. Older processes would retain their copies and reindex the content.
const PURGES: u32 = 5;
/// Level required for the history index and for monitors.
const HISTORY: u32 = 6;
/// Level required for account lists in the object store. An older query node would drop the reference to the list.
pub const STORED_LISTS: u32 = 7;

impl Cluster {
    /// Fails if any member is too old to support the history index and monitors.
    pub async fn require_history(&self) -> Result<(), CodedError> {
        self.list::<Member>().await?.iter().try_for_each(|it| require(&it.value, HISTORY))
    }

    /// Fails if any member is too old to support plugins.
    pub async fn require_plugins(&self) -> Result<(), CodedError> {
        self.list::<Member>().await?.iter().try_for_each(|it| require(&it.value, PLUGINS))
    }

    /// Returns the members. Fails if a member is too old to support the task.
    pub async fn require_level(&self, task: Option<&Task>) -> Result<Vec<Member>, CodedError> {
        let members: Vec<_> = self.list::<Member>().await?.into_iter().map(|it| it.value).collect();
        let needs_all = !task.is_some_and(is_downgrade_task);
        let is_old = |name: &str| name.is_empty() || name.parse() == Ok(Tokenizer::Code);
        let level = match task {
            Some(Task::StartGeneration(it)) if it.from_segments || !is_old(&it.tokenizer) => {
                SCHEMAS
            }
            Some(Task::Purge(_)) => PURGES,
            _ => JOBS,
        };
        members
            .iter()
            .filter(|it| needs_all || it.role() == Role::Coordinator)
            .try_for_each(|member| require(member, level))?;
        Ok(members)
    }
}

impl Generations {
    /// Returns the minimum level that an indexer needs for a generation. An older indexer would
    /// silently write it in a different format.
    pub fn required_level(&self, generation: Generation) -> u32 {
        match generation {
            _ if self.schema(generation).tokenizer != Tokenizer::Code.name() => SCHEMAS,
            Generation::FIRST => 0,
            _ => JOBS,
        }
    }
}

/// Checks whether a task is one that prepares for a downgrade. Such tasks write nothing in a new
/// format, and must still work once the downgrade has started.
fn is_downgrade_task(task: &Task) -> bool {
    match task {
        Task::SwitchGeneration(switch) => switch.generation == Generation::FIRST.0,
        Task::ScheduleSnapshots(schedule) => schedule.every_seconds == 0,
        Task::CopySnapshot(_) | Task::VerifySnapshot(_) | Task::DeleteSnapshot(_) => true,
        _ => false,
    }
}

pub(crate) fn require_job_support(member: &Member) -> Result<(), CodedError> {
    require(member, JOBS)
}

pub(crate) fn require(member: &Member, level: u32) -> Result<(), CodedError> {
    if member.level >= level {
        return Ok(());
    }
    let message =
        format!("{} runs an older release that does not support this operation", member.id);
    Err(CodedError::new(Code::OlderRelease, message).hint("finish the rollout first"))
}
