//! Formats a review as plain text or as Markdown.

use super::{ChangedCode, InterfaceChange, ReviewBody, Reviewer};
use crate::navigate::Certainty;
use ax_common::plural;

/// With eight sections, a report fits in a GitHub comment, which has at most 65,536 characters.
const MAX_SECTION_BYTES: usize = 7_500;
const MAX_CALLERS: usize = 5;

/// Formats text that comes from a repository, a user or a model.
type Quote = fn(&str) -> String;

impl ReviewBody {
    /// Formats the report for a terminal or an agent.
    pub fn to_text(&self) -> String {
        self.format("", one_line, self.summary.clone())
    }

    /// Formats the report as a pull request comment. All untrusted text is in code spans, so it
    /// cannot add links, images, mentions or quick actions.
    pub fn to_markdown(&self) -> String {
        let lines = self.summary.lines().filter(|line| !line.trim().is_empty()).map(code_span);
        self.format("### ", code_span, lines.collect::<Vec<_>>().join("\n\n"))
    }

    fn format(&self, heading: &str, quote: Quote, summary: String) -> String {
        let (used, unused): (Vec<_>, Vec<_>) =
            self.interface_changes.iter().partition(|it| !it.callers.is_empty());
        let (untested, tested): (Vec<_>, Vec<_>) =
            self.changed_code.iter().partition(|it| it.tests.is_empty());
        let secrets = self
            .secrets
            .iter()
            .map(|it| format!("{} in {}", it.kind, at(&it.path, it.line, quote)));
        let mut text = format!(
            "{heading}Review of {}, {:.12}..{:.12}\n\n{} changed. Found {} used by other repositories, and {}.\n",
            quote(&self.repo),
            self.base,
            self.head,
            plural(self.num_files, "file"),
            plural(used.len(), "changed definition"),
            plural(self.secrets.len(), "secret"),
        );
        if !summary.is_empty() {
            text += &format!("\n{heading}Summary, written by a model\n\n{summary}\n");
        } else if !self.summary_error.is_empty() {
            text += &format!("\nThere is no summary: {}.\n", quote(&self.summary_error));
        }
        let sections: [(&str, Vec<String>); 8] = [
            ("This report is incomplete", self.gaps.iter().map(|it| quote(it)).collect()),
            ("Secrets", secrets.collect()),
            ("Used by other repositories", used.iter().map(|it| interface(it, quote)).collect()),
            (
                "No use found in other repositories",
                unused.iter().map(|it| interface(it, quote)).collect(),
            ),
            (
                "Changed code with no test found",
                untested.iter().map(|it| code(it, quote)).collect(),
            ),
            ("Tests that refer to changed code", tested.iter().map(|it| code(it, quote)).collect()),
            ("Monitors that would fire", self.monitors.iter().map(|it| quote(it)).collect()),
            ("Suggested reviewers", self.reviewers.iter().map(|it| reviewer(it, quote)).collect()),
        ];
        for (title, items) in sections.iter().filter(|(_, items)| !items.is_empty()) {
            text += &format!("\n{heading}{title}\n\n{}", list(items));
        }
        text
    }
}

fn list(items: &[String]) -> String {
    let mut text = String::new();
    for (number, item) in items.iter().enumerate() {
        if text.len() + item.len() > MAX_SECTION_BYTES {
            return format!("{text}- {} more, which the JSON format lists\n", items.len() - number);
        }
        text += &format!("- {item}\n");
    }
    text
}

fn interface(it: &InterfaceChange, quote: Quote) -> String {
    let mut lines =
        vec![format!("{} {} ({})", quote(&it.name), it.verb(), at(&it.path, it.line, quote))];
    if !it.old_path.is_empty() && it.old_path != it.path {
        lines.push(format!("from: {}", quote(&it.old_path)));
    }
    if it.change == "changed" && !it.callers.is_empty() {
        lines.push(format!("before: {}", quote(&it.old_signature)));
        lines.push(format!("after: {}", quote(&it.new_signature)));
    }
    for caller in it.callers.iter().take(MAX_CALLERS) {
        let doubt = if caller.certainty == Certainty::Name { " (name match)" } else { "" };
        lines.push(format!("{}{doubt}: {}", quote(&caller.place()), quote(&caller.text)));
    }
    lines.extend(
        (it.callers.len() > MAX_CALLERS)
            .then(|| format!("at least {} more", it.callers.len() - MAX_CALLERS)),
    );
    if !it.name_matches.is_empty() {
        let places: Vec<_> =
            it.name_matches.iter().take(MAX_CALLERS).map(|line| quote(&line.place())).collect();
        let more = if it.name_matches.len() > MAX_CALLERS { " and more" } else { "" };
        lines.push(format!("name matches that may be unrelated: {}{more}", places.join(", ")));
    }
    lines.join("\n  - ")
}

fn code(it: &ChangedCode, quote: Quote) -> String {
    let tests: String = it
        .tests
        .iter()
        .take(3)
        .map(|test| format!("\n  - {}", at(&test.path, test.line, quote)))
        .collect();
    format!("{} ({}){tests}", quote(&it.name), at(&it.path, it.line, quote))
}

fn reviewer(it: &Reviewer, quote: Quote) -> String {
    match it.num_owned_files {
        0 => format!(
            "{} wrote {} in or near the change",
            quote(&it.name),
            plural(it.num_lines, "line")
        ),
        num => format!("{} owns {}", quote(&it.name), plural(num, "changed file")),
    }
}

fn at(path: &str, line: u64, quote: Quote) -> String {
    quote(&format!("{path}:{line}"))
}

fn one_line(text: &str) -> String {
    // Bidirectional controls can make a name look like another one.
    let changes_layout = |c| matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    text.replace(|c: char| c.is_control() || changes_layout(c), " ")
}

fn code_span(text: &str) -> String {
    // Three backticks at the start of a line would open a code block.
    format!("`{}`", one_line(text).replace('`', "'"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bidirectional_controls_are_removed() {
        assert_eq!(code_span("photo\u{202e}gpj.exe"), "`photo gpj.exe`");
    }

    #[test]
    fn untrusted_text_stays_inside_code_spans() {
        let hostile = "`@all\r/merge\n```\n![x](y) <b>";
        let review = ReviewBody {
            repo: hostile.into(),
            summary: hostile.into(),
            monitors: vec![hostile.into(); 5_000],
            ..Default::default()
        };
        let markdown = review.to_markdown();
        let outside: String =
            markdown.lines().flat_map(|line| line.split('`').step_by(2)).collect();
        assert!(!outside.contains(['@', '/', '!', '<']), "{outside}");
        assert!(markdown.len() < 10_000 && markdown.contains("more, which the JSON format lists"));
    }
}
