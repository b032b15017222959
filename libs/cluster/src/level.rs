//! What the releases in a cluster can do together.
//!
//! Each member says its level, and the cluster's is the least of them. So what the release before would misread is
//! switched on by the end of a rollout, and until somebody uses it the way back stays open.

use crate::{Cluster, Generations, Member, Role, jobs::job::Task};
use ax_model::{Code, Fault, Generation, Tokenizer};

/// The level of this release. `ax.cluster.v1.Member` says what each means.
pub const LEVEL: u32 = 5;
/// The level that jobs and drains need.
const JOBS: u32 = 1;
/// The level that connections to code hosts need.
pub(crate) const CONNECTIONS: u32 = 2;
/// The level that a generation needs for a tokenizer of its own, or to begin with the segments of another.
const SCHEMAS: u32 = 3;
/// The level from which a process confirms that it has drained.
pub(crate) const CONFIRMED_DRAINS: u32 = 3;
/// The level that plugins need: an older ingest would pass filters by.
pub const PLUGINS: u32 = 4;
/// The level that purges need: older processes would keep their copies, and index the content again.
const PURGES: u32 = 5;

impl Cluster {
    /// Fails while a member is too old for plugins.
    pub async fn require_plugins(&self) -> Result<(), Fault> {
        self.list::<Member>().await?.iter().try_for_each(|it| require(&it.value, PLUGINS))
    }

    /// Fails while a member is too old for a task. Returns the members.
    pub async fn require_level(&self, task: Option<&Task>) -> Result<Vec<Member>, Fault> {
        let members: Vec<_> = self.list::<Member>().await?.into_iter().map(|it| it.value).collect();
        let needs_all = !task.is_some_and(is_on_the_way_back);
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
    /// The least level of an indexer that works on a generation. Below it, one would write it otherwise in silence.
    pub fn level_of(&self, generation: Generation) -> u32 {
        match generation {
            _ if self.schema(generation).tokenizer != Tokenizer::Code.name() => SCHEMAS,
            Generation::FIRST => 0,
            _ => JOBS,
        }
    }
}

/// What is done before a downgrade writes nothing new, and must still work when that has begun.
fn is_on_the_way_back(task: &Task) -> bool {
    match task {
        Task::SwitchGeneration(switch) => switch.generation == Generation::FIRST.0,
        Task::ScheduleSnapshots(schedule) => schedule.every_seconds == 0,
        Task::CopySnapshot(_) | Task::VerifySnapshot(_) | Task::DeleteSnapshot(_) => true,
        _ => false,
    }
}

pub(crate) fn require_level_of(member: &Member) -> Result<(), Fault> {
    require(member, JOBS)
}

pub(crate) fn require(member: &Member, level: u32) -> Result<(), Fault> {
    if member.level >= level {
        return Ok(());
    }
    let message = format!("{} is of an older release, which cannot do this", member.id);
    Err(Fault::new(Code::OlderRelease, message).hint("finish the rollout first"))
}
