//! Converts a matching file to its API type.

use ax_api::{
    explain::SignalBody,
    search::{FileBody, LineBody},
};
use ax_proto::search as pb;
use std::collections::BTreeMap;

/// Converts a file to the type that the API returns.
pub fn file_body(mut file: pb::FileMatch) -> FileBody {
    crate::leaf::convert::unpack(&mut file);
    let (mut tags, mut fields) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
    for (name, value) in file.labels.iter().filter_map(|label| label.split_once(':')) {
        match name.strip_prefix("field.") {
            Some(name) => fields.entry(name.to_owned()).or_default().push(value.to_owned()),
            None => tags.push(value.to_owned()),
        }
    }
    FileBody {
        tags,
        fields,
        repo: file.repo,
        branch: file.branches.first().cloned().unwrap_or_default(),
        branches: file.branches,
        commit: file.commit,
        history: file.history.map(|found| (*found).into()),
        path: file.path,
        language: file.language,
        blob: file.blob,
        score: file.score,
        lines: file.lines.into_iter().map(LineBody::from).collect(),
        num_matched_lines: file.num_matched_lines,
        definition_line: Some(file.definition_line).filter(|line| *line > 0),
        num_bytes: file.num_bytes,
        committed_at_ms: file.committed_at_ms,
        path_ranges: pairs(file.path_ranges),
        signals: file.signals.into_iter().map(SignalBody::from).collect(),
        other_versions: Vec::new(),
        copies: Vec::new(),
    }
}

fn pairs(spans: Vec<pb::Span>) -> Vec<(u32, u32)> {
    spans.into_iter().map(|span| (span.start, span.end)).collect()
}
