//! Selects the parts of a review that a chat model may see.

use super::{Report, changed_file::ChangedFile, secrets};
use ax_api::{patch, review::ReviewBody};
use ax_search::root::Root;

const MAX_PROMPT_CHARS: usize = 60_000;

impl Report {
    /// Returns the text to summarise, or `None` if no file has changed.
    pub fn prompt(&self, root: &Root) -> Option<String> {
        let Self { body, files } = self;
        // Gaps and monitors can name excluded repositories, and reviewers are personal data.
        let mut shared = ReviewBody {
            gaps: Vec::new(),
            monitors: Vec::new(),
            reviewers: Vec::new(),
            ..body.clone()
        };
        let is_excluded = |path: &String| {
            files.iter().any(|file| {
                file.diff.is_excluded && [&file.diff.old_path, &file.diff.new_path].contains(&path)
            })
        };
        shared.interface_changes.retain_mut(|change| {
            change.name_matches.clear();
            change.callers.retain(|caller| root.models().allows(&caller.repo));
            !change.callers.is_empty()
                && !is_excluded(&change.path)
                && !is_excluded(&change.old_path)
        });
        shared.changed_code.retain(|code| !is_excluded(&code.path));
        let mut lines = vec![shared.to_text()];
        for ChangedFile { diff, .. } in files.iter().filter(|file| !file.diff.is_excluded) {
            lines.extend(patch::file_header(diff));
            let safe = diff
                .hunks
                .iter()
                .filter(|hunk| !hunk.lines.iter().any(|line| secrets::is_in(line)));
            lines.extend(safe.flat_map(|hunk| hunk.lines.clone()));
        }
        (!files.is_empty()).then(|| format!("{:.MAX_PROMPT_CHARS$}", lines.join("\n")))
    }
}
