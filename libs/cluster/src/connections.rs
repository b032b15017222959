//! Records for code host connections. Query nodes write operators' requests. Ingest carries them
//! out and backs the records up to the object store.

use crate::{Cluster, Member, Role, level, replication::next_number};
use ax_api::connections::CONNECTION_TASK_MS;
use ax_coordination::Expect;
use ax_model::{Code, CodedError, now_ms};
use ax_proto::connections::{Connection, ConnectionRequest, ConnectionTask};

/// Maximum number of tasks in the coordination store.
const MAX_TASKS: usize = 32;

impl Cluster {
    /// Returns the members. Fails if any is so old that it would drop the connection field from a
    /// registration.
    pub async fn require_connections(&self) -> Result<Vec<Member>, CodedError> {
        let members: Vec<_> =
            self.list::<Member>().await?.into_iter().map(|row| row.value).collect();
        members.iter().try_for_each(|member| level::require(member, level::CONNECTIONS))?;
        Ok(members)
    }

    /// Returns the named connection. Fails if it does not exist or was removed.
    pub async fn connection(&self, name: &str) -> Result<Connection, CodedError> {
        let found = self
            .get::<Connection>(name)
            .await?
            .map(|row| row.value)
            .filter(|connection| !connection.removed);
        found.ok_or_else(|| {
            CodedError::new(Code::UnknownConnection, format!("connection `{name}` does not exist"))
                .hint("run `ax connections` to list connections")
        })
    }

    /// Writes a connection, unless one exists and `may_replace` refuses to replace it.
    pub async fn put_connection(
        &self,
        wanted: Connection,
        may_replace: impl Fn(&Connection) -> Result<bool, CodedError>,
    ) -> Result<(), CodedError> {
        let replace = |there: Option<Connection>| match there {
            Some(there) if !may_replace(&there)? => Ok(None),
            _ => Ok(Some(Connection { number: next_number(there.as_ref()), ..wanted.clone() })),
        };
        self.update(&wanted.name, replace).await.map(drop)
    }

    /// Submits a task to the ingest process that handles a connection.
    pub async fn submit_connection_task(
        &self,
        connection: String,
        request: ConnectionRequest,
    ) -> Result<ConnectionTask, CodedError> {
        if !self.require_connections().await?.iter().any(|member| member.role() == Role::Ingest) {
            return Err(CodedError::new(Code::NotReady, "no ingest process is running")
                .hint("start an ingest process"));
        }
        self.make_room_for_task().await?;
        let (id, asked_at_ms) = (format!("{:032x}", rand::random::<u128>()), now_ms());
        let task = ConnectionTask {
            id,
            connection,
            asked_at_ms,
            request: Some(request),
            ..Default::default()
        };
        self.put(&task, Expect::Absent, None).await?;
        Ok(task)
    }

    /// Deletes expired tasks. If there are still too many, also deletes the oldest finished ones.
    async fn make_room_for_task(&self) -> Result<(), CodedError> {
        let mut tasks = self.list::<ConnectionTask>().await?;
        tasks.sort_by_key(|row| row.revision.0);
        let mut left = tasks.len();
        for task in tasks.iter().map(|row| &row.value) {
            let is_old = now_ms() - task.asked_at_ms.max(task.ended_at_ms) > CONNECTION_TASK_MS;
            if is_old || (left >= MAX_TASKS && task.ended_at_ms > 0) {
                self.delete::<ConnectionTask>(&task.id, Expect::Any).await?;
                left -= 1;
            }
        }
        match left < MAX_TASKS {
            true => Ok(()),
            false => Err(CodedError::new(
                Code::Overloaded,
                format!("{MAX_TASKS} tasks are already pending"),
            )),
        }
    }
}
