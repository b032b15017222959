//! Describes how a structural pattern was parsed, and which languages were searched.

use crate::suggestions::Suggestions;
use ax_proto::search::{Advice, FileMatch};
use ax_query::{Mode, Query};
use ax_syntax::StructuralPattern;
use std::sync::Arc;

/// A query without `lang:` has many readings. The note describes the language of the best
/// result, or else the first of these.
const COMMON: [&str; 10] =
    ["Python", "JavaScript", "TypeScript", "Go", "Java", "Rust", "C", "C++", "C#", "Ruby"];
const MAX_TREE_CHARS: usize = 300;

impl Suggestions<'_> {
    pub(crate) async fn about_structure(
        &self,
        query: &Arc<Query>,
        files: &[FileMatch],
    ) -> Option<Advice> {
        let query = query.subject(Mode::Structural).map(|_| query.clone())?;
        let found = files.first().map(|file| file.language.clone()).unwrap_or_default();
        let text = ax_telemetry::blocking(move || {
            describe(&ax_engine::structural_pattern(&query)?, &found)
        });
        Some(Advice { text: text.await.ok()??, query: String::new() })
    }
}

fn describe(pattern: &StructuralPattern, preferred: &str) -> Option<String> {
    let mut all: Vec<_> = pattern.readings().collect();
    all.sort_by_key(|reading| {
        (
            reading.language.name != preferred,
            COMMON.iter().position(|name| *name == reading.language.name).unwrap_or(COMMON.len()),
            reading.language.group,
        )
    });
    let (first, tree) = all.iter().find_map(|reading| Some((reading.language, reading.tree?)))?;
    let more = if tree.chars().count() > MAX_TREE_CHARS { "…" } else { "" };
    let mut text = format!("Parsed in {} as {tree:.MAX_TREE_CHARS$}{more}.", first.name);
    let has_rust =
        all.iter().any(|reading| reading.language.name == "Rust" && reading.tree.is_some());
    all.retain(|reading| !reading.language.counts_as(first) && reading.language.group.is_none());
    let invalid: Vec<_> = all
        .iter()
        .filter(|reading| reading.tree.is_none())
        .map(|reading| reading.language.name)
        .collect();
    if all.len() > invalid.len() {
        let others = ax_common::plural(all.len() - invalid.len(), "other language");
        text += &format!(" Also searched {others} with a grammar; add lang: to choose one.");
    }
    if !invalid.is_empty() {
        text += &format!(
            " Not searched, because the pattern is invalid there: {}.",
            invalid.join(", ")
        );
    }
    if has_rust {
        text += " The arguments of Rust macros are not searched as code.";
    }
    Some(text)
}
