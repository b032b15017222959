//! The snapshot schedule, stored as a record in the object store. A frozen restore does not copy
//! it, because a test cluster must not write to the production cluster's backups.

use ax_cluster::jobs::Schedule;
use ax_model::{Code, CodedError};
use ax_store::{RecordId, Store};
use prost::Message;

const KIND: &str = "schedule";

/// Returns the schedule, or `None` if there is none.
pub async fn read(store: &Store) -> Result<Option<Schedule>, CodedError> {
    let value =
        store.newest_record(KIND, RecordId::of(KIND)).await?.and_then(|record| record.value);
    value.map(Schedule::decode).transpose().map_err(|error| {
        CodedError::new(
            Code::ManifestCorrupt,
            format!("cannot decode the snapshot schedule: {error}"),
        )
    })
}

pub(crate) async fn write(store: &Store, schedule: &Schedule) -> Result<(), CodedError> {
    let (id, value) =
        (RecordId::of(KIND), (schedule.every_seconds > 0).then(|| schedule.encode_to_vec()));
    loop {
        let number = store.newest_record_number(KIND, id).await?.unwrap_or(0) + 1;
        if store.create_record_version(KIND, id, number, value.as_deref()).await? {
            return Ok(());
        }
    }
}
