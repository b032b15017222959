//! The account of what a response covers. `partial`, `missing`, exit statuses, export names, MCP's
//! `complete=` and all notices about incomplete results derive from the same list of gaps.

use ax_model::Code;
pub use ax_proto::search::GapKind;
use ax_proto::{search as pb, search::Missing};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};

/// Maximum number of repositories that one search lists for the same cause.
pub const MAX_LISTED_REPOSITORIES: usize = 20;
/// Maximum number of repositories that a notice names.
const MAX_NAMED: usize = 3;
/// Maximum number of notices in a short list.
const MAX_NOTICES: usize = 5;

/// Whether a response examined everything that the request selects.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct Coverage {
    /// Whether there are no gaps. Only then does an empty result mean that nothing matches.
    pub complete: bool,
    /// The parts that were not examined. If there are very many, only the first are listed.
    pub gaps: Vec<Gap>,
}

/// Something that a response should have examined, but did not.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct Gap {
    /// The type of the cause.
    #[serde(deserialize_with = "known_or_unspecified")]
    pub kind: GapKind,
    /// Whether the same request may be complete later, without anyone's action.
    pub retryable: bool,
    /// Stable error code of the cause.
    pub code: String,
    /// Human-readable description.
    pub message: String,
    /// The affected repository. Absent if the gap affects a shard.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub repo: String,
    /// The affected revision, if the gap is limited to one.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub revision: String,
    /// The affected file, if the gap is limited to one.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub path: String,
    /// The affected shard, which can have files of any repository.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<u32>,
}

impl Coverage {
    /// Describes a response that has these gaps.
    pub fn new(gaps: &[Missing]) -> Self {
        Self { complete: gaps.is_empty(), gaps: gaps.iter().map(Gap::from).collect() }
    }

    /// Falls back to `missing` if the server is of an older release, which reports no coverage.
    pub fn or_missing(&self, missing: &[MissingBody]) -> Self {
        if *self != Self::default() {
            return self.clone();
        }
        let gap = |MissingBody { shard, code, reason }| Missing {
            shard,
            code,
            reason,
            ..Missing::default()
        };
        Self::new(&missing.iter().cloned().map(gap).collect::<Vec<_>>())
    }

    /// Leaves out the gaps of an ingest outage, for a page that has the notice about stale sources.
    pub fn without_ingest_outage(mut self) -> Self {
        self.gaps.retain(|gap| !stops_all_updates(&gap.code));
        self
    }

    /// Describes the gaps to a searcher, once for each cause.
    pub fn all_notices(&self) -> Vec<String> {
        let (imports, others): (Vec<_>, Vec<_>) = self.gaps.iter().partition(|gap| gap.is_import());
        let mut notices = Vec::from_iter(import_notice(&imports));
        for notice in others.into_iter().map(Gap::notice) {
            if !notices.contains(&notice) {
                notices.push(notice);
            }
        }
        notices
    }

    /// Returns the first few notices, and a count of the others.
    pub fn notices(&self) -> Vec<String> {
        let mut notices = self.all_notices();
        if notices.len() > MAX_NOTICES + 1 {
            let others = notices.split_off(MAX_NOTICES);
            notices.push(format!("there are {} more gaps", others.len()));
        }
        notices
    }
}

impl Gap {
    fn is_import(&self) -> bool {
        self.kind == GapKind::Indexing && self.code == Code::NotImported.as_str()
    }

    /// The message of a shard is meant for operators, so a searcher gets only its effect and code.
    fn notice(&self) -> String {
        let effect = match (self.kind, Code::parse(&self.code)) {
            _ if self.shard.is_none() => return self.message.clone(),
            (_, Some(Code::SymbolsLag)) => "the symbols of some files are still being indexed",
            (_, Some(Code::AnalysisLag)) => "some files have not been analysed yet",
            (
                _,
                Some(
                    Code::NoHistory
                    | Code::HistoryUnavailable
                    | Code::IngestDown
                    | Code::OlderRelease,
                ),
            ) => &self.message,
            (GapKind::Timeout, _) => "the deadline expired before all files were searched",
            (GapKind::OutOfDate, _) => "recent changes are missing from part of the index",
            (GapKind::Unavailable | GapKind::Unreadable, _) => "part of the index is unavailable",
            _ => &self.message,
        };
        format!("{effect} ({})", self.code)
    }
}

impl From<&Missing> for Gap {
    fn from(gap: &Missing) -> Self {
        use GapKind::{Indexing, OutOfDate, Timeout, Unavailable};
        let kind = gap_kind(gap);
        let Missing { shard, code, reason, repo, revision, path, .. } = gap.clone();
        let retryable = matches!(kind, Unavailable | Timeout | Indexing | OutOfDate);
        let shard = repo.is_empty().then_some(shard);
        Self { kind, retryable, code, message: reason, repo, revision, path, shard }
    }
}

/// Checks whether the `code` of a stale source means that no repository is being updated.
pub fn stops_all_updates(code: &str) -> bool {
    [Code::IngestDown, Code::StandbyBehind].iter().any(|known| known.as_str() == code)
}

/// Returns the kind that a gap states, or else the kind that its error code implies.
pub fn gap_kind(gap: &Missing) -> GapKind {
    let (GapKind::Unspecified, Some(code)) = (gap.kind(), Code::parse(&gap.code)) else {
        return gap.kind();
    };
    match code {
        Code::QueryDeadline | Code::WaitTimedOut => GapKind::Timeout,
        Code::NotImported | Code::SymbolsLag | Code::AnalysisLag => GapKind::Indexing,
        Code::ShardRebuilding
        | Code::ShardStalled
        | Code::StoreRolledBack
        | Code::IngestDown
        | Code::StandbyBehind
        | Code::LogRecreated
        | Code::LogTruncated
        | Code::ResultChanged => GapKind::OutOfDate,
        Code::LimitReached | Code::QueryTooLarge | Code::TooLarge => GapKind::Limit,
        Code::NotParsed => GapKind::Unparsed,
        Code::OlderRelease => GapKind::Unavailable,
        code if code.is_temporary() => GapKind::Unavailable,
        _ => GapKind::Unreadable,
    }
}

fn import_notice(gaps: &[&Gap]) -> Option<String> {
    let names: Vec<_> = gaps.iter().take(MAX_NAMED).map(|gap| gap.repo.as_str()).collect();
    let names = names.join(", ") + if gaps.len() > MAX_NAMED { ", …" } else { "" };
    let least = if gaps.len() >= MAX_LISTED_REPOSITORIES { "at least " } else { "" };
    match gaps {
        [] => None,
        [only] => Some(only.message.clone()),
        all => Some(format!("{least}{} repositories are still being indexed: {names}", all.len())),
    }
}

/// A newer server may report a kind that this client does not know.
fn known_or_unspecified<'de, D: Deserializer<'de>>(input: D) -> Result<GapKind, D::Error> {
    Ok(GapKind::deserialize(serde_json::Value::deserialize(input)?).unwrap_or_default())
}

/// Creates a gap that affects a whole shard.
pub fn shard_gap(shard: u32, code: Code, reason: impl Into<String>) -> Missing {
    Missing { shard, code: code.to_string(), reason: reason.into(), ..Missing::default() }
}

/// A shard whose results are missing, incomplete or stale.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct MissingBody {
    /// Shard number.
    pub shard: u32,
    /// Stable error code of the cause.
    pub code: String,
    /// Human-readable description of the cause.
    pub reason: String,
}

impl From<pb::Missing> for MissingBody {
    fn from(missing: pb::Missing) -> Self {
        Self { shard: missing.shard, code: missing.code, reason: missing.reason }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gap(shard: u32, code: Code, repo: &str) -> Missing {
        let reason = format!("shard {shard} lacks 512 bytes");
        Missing { shard, code: code.to_string(), reason, repo: repo.into(), ..Missing::default() }
    }

    #[test]
    fn notices_count_repositories_and_name_no_shard() {
        let gaps = [
            gap(0, Code::ShardUnavailable, ""),
            gap(1, Code::ShardUnavailable, ""),
            gap(0, Code::NotImported, "shop"),
            gap(1, Code::NotImported, "till"),
        ];
        assert_eq!(
            Coverage::new(&gaps).notices(),
            [
                "2 repositories are still being indexed: shop, till",
                "part of the index is unavailable (AX-S001)"
            ]
        );
    }

    #[test]
    fn outage_is_retryable_and_limit_is_not() {
        let is_retryable = |code| Gap::from(&gap(0, code, "shop")).retryable;
        assert!(is_retryable(Code::HistoryUnavailable));
        assert!(!is_retryable(Code::LimitReached));
    }

    #[test]
    fn responses_of_older_and_newer_servers_keep_their_gaps() {
        let older = Coverage::default().or_missing(&[gap(3, Code::QueryDeadline, "").into()]);
        assert_eq!((older.complete, older.gaps[0].kind), (false, GapKind::Timeout));
        assert!(Coverage::default().or_missing(&[]).complete);
        let newer: Gap = serde_json::from_str(r#"{"kind": "novel", "message": "m"}"#).unwrap();
        assert_eq!((newer.kind, newer.notice().as_str()), (GapKind::Unspecified, "m"));
    }
}
