//! The schedule of snapshots, a record in the object store. A frozen restore leaves it behind, because a cluster that is
//! restored for a trial must not write to the backups of the real one.

use ax_cluster::jobs::Schedule;
use ax_model::{Code, Fault};
use ax_store::{RecordId, Store};
use prost::Message;

const KIND: &str = "schedule";

/// The schedule; `None` when there is none.
pub async fn read(store: &Store) -> Result<Option<Schedule>, Fault> {
    let value =
        store.newest_record(KIND, RecordId::of(KIND)).await?.and_then(|record| record.value);
    value.map(Schedule::decode).transpose().map_err(|error| {
        Fault::new(Code::ManifestCorrupt, format!("the schedule of snapshots: {error}"))
    })
}

pub(crate) async fn write(store: &Store, schedule: &Schedule) -> Result<(), Fault> {
    let (id, value) =
        (RecordId::of(KIND), (schedule.every_seconds > 0).then(|| schedule.encode_to_vec()));
    loop {
        let number = store.newest_record_number(KIND, id).await?.unwrap_or(0) + 1;
        if store.create_record_version(KIND, id, number, value.as_deref()).await? {
            return Ok(());
        }
    }
}
