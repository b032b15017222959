//! Framed objects with a compressed payload, for large messages.

use super::{Frame, Kind, MAX_BYTES};
use crate::{Compression, StoreError, objects::Objects, packing::unpack_all};
use ax_telemetry::try_blocking;
use bytes::Bytes;
use object_store::path::Path;
use prost::Message;

/// Maximum message size, compressed or not. Enough for a snapshot of a million repositories.
const MAX_MESSAGE_BYTES: u64 = 32 * MAX_BYTES;

pub(crate) async fn encode(
    kind: Kind,
    message: impl Message + 'static,
) -> Result<Bytes, StoreError> {
    try_blocking(move || {
        let payload = Compression::default().pack(message.encode_to_vec().into())?;
        Ok(Frame(kind).wrap(1, &payload))
    })
    .await
}

/// Reads the message at `path`, or returns `None` if it does not exist.
pub(crate) async fn read<M: Message + Default + 'static>(
    objects: &Objects,
    kind: Kind,
    path: &Path,
) -> Result<Option<M>, StoreError> {
    let Some(object) = objects.read(path, MAX_MESSAGE_BYTES).await? else { return Ok(None) };
    let path = path.clone();
    try_blocking(move || {
        let payload = Frame(kind).unwrap(&object).map_err(|error| corrupt(&path, error))?;
        let payload = unpack_all(path.as_ref(), &payload, MAX_MESSAGE_BYTES)?;
        M::decode(payload).map(Some).map_err(|error| corrupt(&path, error))
    })
    .await
}

pub(crate) fn corrupt(path: &Path, reason: impl ToString) -> StoreError {
    StoreError::ManifestCorrupt { path: path.to_string(), reason: reason.to_string() }
}
