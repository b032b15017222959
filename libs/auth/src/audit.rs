//! The audit log: who signed in, who was refused, and who changed what. One JSON object per line.
//!
//! A change has a line before it begins, so that none is missing after a crash, and one with its outcome. A line that
//! cannot be written goes to the ordinary log. Rejected: refusing changes then, by which a full disk would stop a
//! revocation.

use crate::settings::bad;
use ax_model::Fault;
use ax_query_node_search::query_log::{FileRules, LogFile};
use ax_telemetry::blocking;
use parking_lot::Mutex;
use serde::Serialize;
use serde_json::Value;
use std::{io::Write as _, net::IpAddr, sync::Arc};

const RULES: FileRules = FileRules { max_bytes: 64 << 20, keep: 16 };

pub enum AuditLog {
    Off,
    /// Among the other lines of the process.
    Ordinary,
    StandardOutput,
    File(Arc<Mutex<LogFile>>),
}

/// One line.
#[derive(Debug, Clone, Default, Serialize)]
pub struct AuditEntry {
    pub time: String,
    pub who: String,
    /// The id of the person.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub person: String,
    pub credential: String,
    /// Method and route.
    pub action: String,
    /// What stands for the route's parameters, without secrets.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub target: String,
    /// `begun`, `done`, `refused` or `failed`.
    pub outcome: &'static str,
    #[serde(skip_serializing_if = "str::is_empty")]
    pub code: &'static str,
    #[serde(skip_serializing_if = "Value::is_null")]
    pub details: Value,
    pub address: Option<IpAddr>,
    /// As the request claims it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub forwarded_for: String,
    pub request_id: String,
}

/// What a handler adds to the line of its request, as an extension of the response. With it, a `GET` has a line, too.
#[derive(Debug, Clone, Default)]
pub struct Audited {
    /// Name and id of who has just signed in.
    pub person: Option<(String, String)>,
    pub details: Value,
}

impl Audited {
    /// The part of a response that adds `details`.
    pub fn with(details: Value) -> axum::Extension<Self> {
        axum::Extension(Self { person: None, details })
    }
}

impl AuditLog {
    /// Where nobody has to say who they are, there is a log only if `path` asks for one.
    pub(super) fn open(path: &str, has_callers: bool) -> Result<Self, Fault> {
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

    /// Whether there is a log.
    pub fn is_on(&self) -> bool {
        !matches!(self, Self::Off)
    }

    /// Returns when the system has the line.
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
            tracing::error!(%error, entry = line, "the audit log cannot be written");
        }
    }
}
