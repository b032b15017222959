//! Finds the credentials that a change adds.

use super::changed_file::ChangedFile;
use ax_api::review::AddedSecret;
use ax_syntax::secrets::kind_in;

pub(super) use ax_syntax::secrets::{is_in, masked};

pub(super) fn added(file: &ChangedFile) -> impl Iterator<Item = AddedSecret> {
    file.lines().filter(|line| !line.is_removed).filter_map(|line| {
        Some(AddedSecret {
            kind: kind_in(line.text)?.to_owned(),
            path: file.path().to_owned(),
            line: line.new.into(),
        })
    })
}
