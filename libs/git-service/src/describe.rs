//! Adds authors and messages to the commits in a response.

use super::Reader;
use ax_history::Describer;
use ax_model::CodedError;
use ax_proto::search::{Commit, HistoryResponse};
use std::{collections::BTreeMap, mem::take};

/// Maximum length of a message, in characters.
const MAX_MESSAGE_CHARS: usize = 65_536;

impl Reader<'_> {
    /// Completes commits that have only an ID and a position. Messages are filtered whole, because a
    /// filter cannot recognise a secret that has been truncated.
    pub(super) fn describe(&self, response: &mut HistoryResponse) -> Result<(), CodedError> {
        let of_diff = response.diff.as_mut().and_then(|diff| diff.commit.as_mut());
        let (describer, mut all) = (Describer::new(&self.graph), BTreeMap::new());
        for commit in response.commits.iter().chain(of_diff.as_deref()) {
            if let Some(id) = self.object_id(&commit.id) {
                all.entry(commit.id.clone()).or_insert_with(|| describer.describe(id));
            }
        }
        let messages =
            self.texts.filter_messages(all.values_mut().map(|commit| take(&mut commit.message)))?;
        for (commit, message) in all.values_mut().zip(&messages) {
            commit.subject = ax_history::subject(message);
        }
        if let Some(commit) = of_diff
            && let Some((found, message)) =
                all.values().zip(&messages).find(|pair| pair.0.id == commit.id)
        {
            let message = message.chars().take(MAX_MESSAGE_CHARS).collect();
            *commit = Commit { message, ..found.clone() };
        }
        for commit in &mut response.commits {
            let Commit { author, email, date, authored_at_ms, subject, parents, .. } =
                all.get(&commit.id).cloned().unwrap_or_default();
            *commit =
                Commit { author, email, date, authored_at_ms, subject, parents, ..take(commit) };
        }
        Ok(())
    }
}
