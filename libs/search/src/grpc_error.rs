//! Converts errors to and from gRPC statuses. The status details contain an
//! [`ax_proto::search::Fault`].

use ax_model::{Code, CodedError};
use ax_proto::search as pb;
use prost::Message;
use tonic::{Code as Grpc, Status};

/// Converts a `CodedError` to a gRPC status.
pub fn to_status(fault: &CodedError) -> Status {
    let details = to_message(fault).encode_to_vec().into();
    Status::with_details(grpc_code(fault.code), fault.message.clone(), details)
}

pub(crate) fn to_message(fault: &CodedError) -> pb::Fault {
    pb::Fault {
        code: fault.code.as_str().to_owned(),
        message: fault.message.clone(),
        field: fault.field.clone(),
        span: fault.span.map(|(start, end)| pb::Span { start: to_u32(start), end: to_u32(end) }),
        hint: fault.hint.clone(),
    }
}

/// Extracts the `CodedError` from a status. Returns `None` if the status came from the transport or a
/// third-party server.
pub fn from_status(status: &Status) -> Option<CodedError> {
    from_message(&pb::Fault::decode(status.details()).ok()?)
}

/// Returns `None` if the error code is unknown.
pub(crate) fn from_message(fault: &pb::Fault) -> Option<CodedError> {
    let code = Code::parse(&fault.code)?;
    Some(CodedError {
        code,
        message: fault.message.clone(),
        field: fault.field.clone(),
        span: fault.span.map(|span| (span.start as usize, span.end as usize)),
        hint: fault.hint.clone(),
    })
}

/// Attaches a `CodedError` to errors that the gRPC library returns before our handler runs: oversized or
/// undecodable messages.
pub fn add_missing_fault<B>(mut answer: http::Response<B>) -> http::Response<B> {
    let status = Status::from_header_map(answer.headers());
    let fault = status.filter(|status| status.details().is_empty()).and_then(|status| {
        let code = match status.code() {
            Grpc::OutOfRange => Code::TooLarge,
            Grpc::Internal if status.message().starts_with("failed to decode") => Code::BadRequest,
            _ => return None,
        };
        Some(CodedError::new(code, status.message()))
    });
    if let Some(fault) = fault {
        // This fails if a value is not valid in a header, in which case the status is unchanged.
        let _ = to_status(&fault).add_header(answer.headers_mut());
    }
    answer
}

/// Derives the gRPC code from the HTTP status, so that each error code is mapped only once.
fn grpc_code(code: Code) -> Grpc {
    match code.http_status() {
        400 | 413 | 415 | 422 => Grpc::InvalidArgument,
        401 => Grpc::Unauthenticated,
        403 => Grpc::PermissionDenied,
        404 => Grpc::NotFound,
        405 => Grpc::Unimplemented,
        409 => Grpc::Aborted,
        502 | 503 => Grpc::Unavailable,
        504 => Grpc::DeadlineExceeded,
        429 | 507 => Grpc::ResourceExhausted,
        _ => Grpc::Internal,
    }
}

fn to_u32(position: usize) -> u32 {
    u32::try_from(position).unwrap_or(u32::MAX)
}

/// An error from a call to a leaf.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{fault}")]
pub struct LeafError {
    /// The underlying error.
    pub fault: CodedError,
    /// Whether the node was unreachable or the connection broke. If so, it is temporarily tried
    /// last.
    pub unreachable: bool,
}

impl LeafError {
    /// Checks whether retrying on another replica is pointless, because the request is invalid or
    /// its deadline has expired.
    pub fn is_final(&self) -> bool {
        !self.unreachable && is_final(self.fault.code)
    }

    /// Returns the error for a response that ended before its summary.
    pub(crate) fn ended_early(node: &str) -> Self {
        let message = format!("the response from node {node} ended without a summary");
        Self { fault: CodedError::new(Code::ShardUnavailable, message), unreachable: true }
    }

    /// Converts the status of a failed gRPC call to `node`.
    pub fn from_status(status: &Status, node: &str) -> Self {
        if let Some(fault) = from_status(status) {
            return Self { fault, unreachable: false };
        }
        if status.code() == Grpc::OutOfRange {
            // The node is healthy, and any other node's response would be just as large.
            let message =
                format!("the response from node {node} is too large: {}", status.message());
            let fault =
                CodedError::new(Code::TooLarge, message).hint("request fewer files or lines");
            return Self { fault, unreachable: false };
        }
        let (code, unreachable) = match status.code() {
            Grpc::DeadlineExceeded => (Code::QueryDeadline, false),
            _ => (Code::ShardUnavailable, true),
        };
        let message = format!("node {node}: {}", status.message());
        Self { fault: CodedError::new(code, message), unreachable }
    }
}

impl From<CodedError> for LeafError {
    fn from(fault: CodedError) -> Self {
        Self { fault, unreachable: false }
    }
}

/// Checks whether an error is caused by the request itself, and so fails the whole search instead
/// of one shard.
pub fn is_request_error(code: Code) -> bool {
    matches!(code.http_status(), 400 | 404 | 413) || code == Code::WaitTimedOut
}

fn is_final(code: Code) -> bool {
    is_request_error(code) || code == Code::QueryDeadline
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_fault_survives_the_way() {
        for code in Code::ALL {
            let fault = CodedError::new(*code, "détail").in_field("q").at(2, 5).hint("do that");
            assert_eq!(from_status(&to_status(&fault)), Some(fault));
        }
    }

    #[test]
    fn what_the_library_refuses_has_a_code_too() {
        for (status, code) in [
            (Status::out_of_range("decoded message length too large"), Some(Code::TooLarge)),
            (Status::internal("failed to decode Protobuf message"), Some(Code::BadRequest)),
            (Status::internal("something else"), None),
            (to_status(&CodedError::new(Code::QueryTooLarge, "x")), Some(Code::QueryTooLarge)),
        ] {
            let answer = add_missing_fault(status.into_http::<()>());
            let named = Status::from_header_map(answer.headers()).and_then(|s| from_status(&s));
            assert_eq!(named.map(|fault| fault.code), code);
        }
    }

    #[test]
    fn a_strangers_status_is_no_fault() {
        assert_eq!(from_status(&Status::unavailable("gone")), None);
        let garbage = Status::with_details(Grpc::Internal, "x", vec![0xff, 0xff].into());
        assert_eq!(from_status(&garbage), None);
        let error = LeafError::from_status(&Status::unavailable("gone"), "b");
        assert!(error.unreachable && !error.is_final());
        assert_eq!(error.fault.code, Code::ShardUnavailable);
        let too_large = LeafError::from_status(&Status::out_of_range("message of 200 MB"), "b");
        assert!(too_large.is_final() && !too_large.unreachable, "every replica would say so");
    }
}
