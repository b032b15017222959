//! The audit log, which records sign-ins, denied requests and changes as one JSON object per line.
//!
//! A change is logged twice: before it starts, so that a crash cannot hide it, and again with its
//! outcome. An entry that cannot be written goes to the regular log, and the change still proceeds.
//! Otherwise, a full disk would block revocations.

use crate::{Caller, config_error::bad};
use ax_model::CodedError;
use ax_search::query_log::{FileRules, LogFile};
use ax_telemetry::blocking;
use parking_lot::Mutex;
use serde::Serialize;
use serde_json::Value;
use std::{io::Write as _, net::IpAddr, sync::Arc};

const RULES: FileRules = FileRules { max_bytes: 64 << 20, keep: 16 };

/// The destination of audit entries.
pub enum AuditLog {
    /// Auditing is disabled.
    Off,
    /// Entries go to the process's regular log.
    Ordinary,
    /// Entries go to standard output.
    StandardOutput,
    /// Entries go to a rotated log file.
    File(Arc<Mutex<LogFile>>),
}

/// One line of the audit log.
#[derive(Debug, Clone, Default, Serialize)]
pub struct AuditEntry {
    /// Time of the entry in RFC 3339 format. Set by `AuditLog::write`.
    pub time: String,
    /// Display name of the caller, or `unknown` if authentication failed.
    pub who: String,
    /// Id of the user. Empty if the caller is not a user.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub person: String,
    /// The credential's type, followed by its name or id if it has one.
    pub credential: String,
    /// HTTP method and route pattern.
    pub action: String,
    /// The request path from the first route parameter onwards, with secrets removed.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub target: String,
    /// Outcome of the request: `begun`, `done`, `refused` or `failed`. An embedding request has only
    /// one entry, with `requested`.
    pub outcome: &'static str,
    /// Stable error code. Empty unless the request was refused or failed.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub code: &'static str,
    /// Additional details from the handler. Null if there are none.
    #[serde(skip_serializing_if = "Value::is_null")]
    pub details: Value,
    /// IP address of the connection's peer, which may be a proxy.
    pub address: Option<IpAddr>,
    /// Addresses from the `X-Forwarded-For` header, which are not verified.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub forwarded_for: String,
    /// Correlation id of the request.
    pub request_id: String,
}

/// A response extension through which a handler adds details to the request's audit entry. If it is
/// present, even a `GET` request is logged.
#[derive(Debug, Clone, Default)]
pub struct Audited {
    /// Name and id of the user who has just signed in.
    pub person: Option<(String, String)>,
    /// The value of the audit entry's `details` field.
    pub details: Value,
}

impl Audited {
    /// Adds `details` to the audit entry.
    pub fn with(details: Value) -> Self {
        Self { person: None, details }
    }
}

impl Caller {
    /// Returns an audit entry that only identifies this caller.
    pub fn audit_entry(&self) -> AuditEntry {
        let (kind, which) = self.credential.describe();
        AuditEntry {
            who: self.name.clone(),
            person: self.person_id().to_owned(),
            credential: format!("{kind} {which}").trim_end().to_owned(),
            ..AuditEntry::default()
        }
    }
}

impl AuditLog {
    /// Opens the log at `path`. An empty path selects the regular log if `has_callers` is true, and
    /// otherwise disables auditing.
    pub(super) fn open(path: &str, has_callers: bool) -> Result<Self, CodedError> {
        Ok(match path {
            "" if has_callers => Self::Ordinary,
            "" => Self::Off,
            "-" => Self::StandardOutput,
            path => {
                let file = LogFile::open(path.into(), RULES)
                    .map_err(|error| bad("access.audit_log", format!("{path}: {error}")))?;
                Self::File(Arc::new(Mutex::new(file)))
            }
        })
    }

    /// Checks whether audit logging is enabled.
    pub fn is_on(&self) -> bool {
        !matches!(self, Self::Off)
    }

    /// Timestamps and writes an entry. Returns once it has been passed to the operating system.
    pub async fn write(&self, entry: AuditEntry) {
        let entry =
            Arc::new(AuditEntry { time: ax_common::time::format(ax_model::now_ms()), ..entry });
        let (line, shared) = (serde_json::to_string(&*entry).unwrap_or_default(), entry.clone());
        let written = match self {
            Self::Off => return,
            Self::Ordinary => return tracing::info!(target: "audit", entry = line, "audit"),
            Self::StandardOutput => {
                let line = line.clone();
                blocking(move || writeln!(std::io::stdout(), "{line}")).await
            }
            Self::File(file) => {
                let file = file.clone();
                blocking(move || {
                    let mut file = file.lock();
                    file.write(&*shared).and_then(|()| file.flush())
                })
                .await
            }
        };
        if let Err(error) = written.unwrap_or_else(|panic| Err(std::io::Error::other(panic))) {
            metrics::counter!("ax_query_audit_missed_total", "reason" => "unwritable").increment(1);
            tracing::error!(%error, entry = line, "cannot write to the audit log");
        }
    }
}
