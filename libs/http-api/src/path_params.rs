//! Reads the parameters in a request's path.

use crate::PathParams;
use ax_model::{Code, CodedError, ShardId};

/// Parses the `shard` path parameter.
pub(super) fn path_shard(path: &PathParams) -> Result<ShardId, CodedError> {
    let shard = path_number(path, "shard")?;
    u32::try_from(shard).map(ShardId).map_err(|_| not_a_number("shard"))
}

/// Parses a numeric path parameter.
pub(super) fn path_number(path: &PathParams, name: &str) -> Result<u64, CodedError> {
    path_param(path, name).parse().map_err(|_| not_a_number(name))
}

/// Returns a path parameter, or an empty string if it is missing or not valid UTF-8.
pub fn path_param<'a>(path: &'a PathParams, name: &str) -> &'a str {
    path.iter().flatten().find(|(key, _)| *key == name).map_or("", |(_, value)| value)
}

fn not_a_number(field: &str) -> CodedError {
    CodedError::new(Code::BadRequest, format!("`{field}` is not a number")).in_field(field)
}
