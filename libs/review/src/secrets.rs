//! Finds the credentials that a change adds.

use super::changed_file::ChangedFile;
use ax_api::review::AddedSecret;
use ax_syntax::secrets::kind_in;
use std::collections::BTreeMap;

pub(super) use ax_syntax::secrets::{is_in, masked};

/// Lists the secrets in the added lines, including the lines that a filter hides from the review.
pub(super) fn added(file: &ChangedFile) -> impl Iterator<Item = AddedSecret> {
    let visible = file
        .lines()
        .filter(|line| !line.is_removed)
        .filter_map(|line| Some((line.new, kind_in(line.text)?)));
    let hidden = file
        .diff
        .redacted
        .iter()
        .filter(|lines| !lines.secret_kind.is_empty())
        .map(|lines| (lines.line, lines.secret_kind.as_str()));
    let by_line: BTreeMap<_, _> = visible.chain(hidden).collect();
    by_line.into_iter().map(|(line, kind)| AddedSecret {
        kind: kind.to_owned(),
        path: file.path().to_owned(),
        line: line.into(),
    })
}
