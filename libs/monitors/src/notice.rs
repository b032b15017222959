//! Renders an event for people and for programs. Text from a repository never becomes markup.

use ax_api::{monitors::EventBody, search::FileBody};
use ax_cluster::monitors::{Event, Monitor};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::json;

const MAX_LINE_CHARS: usize = 160;
/// Slack splits a message above 4,000 characters, which would end the code block.
const MAX_SLACK_BYTES: usize = 3_000;

/// An event, with everything that its messages show.
#[derive(Debug, Clone)]
pub struct Notice {
    /// The monitor that fired.
    pub monitor: Monitor,
    /// The event.
    pub event: EventBody,
    /// The matches, if the commit could be read.
    found: Option<FileBody>,
    /// The commit's page. It is only a path if the server does not know its own URL.
    pub(crate) url: String,
}

impl Notice {
    /// Creates a notice. `server` is the URL of the web UI, or empty.
    pub fn new(monitor: &Monitor, event: &Event, found: Option<FileBody>, server: &str) -> Self {
        let repo = utf8_percent_encode(&event.repo, NON_ALPHANUMERIC);
        let url = format!("{server}/commit?repo={repo}&rev={}", event.commit);
        Self { monitor: monitor.clone(), event: event.clone().into(), found, url }
    }

    /// Mail programs would decode text such as `=?utf-8?q?a?=` (RFC 2047), so its marker is split.
    pub(crate) fn email_subject(&self) -> String {
        self.title().replace("=?", "= ?")
    }

    pub(crate) fn title(&self) -> String {
        single_line(&format!(
            "{}: {} in {}",
            self.monitor.name,
            self.event.summary(),
            self.event.repo
        ))
    }

    /// Returns the commit and its matches as plain text.
    pub(crate) fn details(&self) -> String {
        let mut lines =
            vec![format!("Commit {:.12} on {}", self.event.commit, self.event.branches.join(", "))];
        if let Some(found) = &self.found
            && let Some(commit) = &found.history
        {
            lines.extend([format!("{}: {}", commit.author, commit.subject), String::new()]);
            lines.extend(commit.excerpt(MAX_LINE_CHARS));
            lines.extend(found.omitted_changes().map(|more| format!("({more})")));
        }
        lines.iter().map(|line| single_line(line)).collect::<Vec<_>>().join("\n")
    }

    pub(crate) fn email_body(&self) -> String {
        let link = self.link().map(|url| format!("{url}\n")).unwrap_or_default();
        format!(
            "{}\n\n{link}Query: {}\nEvent: {}\n",
            self.details(),
            single_line(&self.monitor.query),
            self.event.id
        )
    }

    pub(crate) fn webhook_body(&self) -> String {
        let Monitor { id, name, query, .. } = &self.monitor;
        let kind =
            if self.event.unchecked.is_empty() { "monitor.matched" } else { "monitor.unchecked" };
        json!({
            "type": kind,
            "monitor": {"id": id, "name": name, "query": query},
            "event": self.event,
            "matches": self.found.as_ref().and_then(|found| found.history.as_ref()),
            "url": self.link(),
        })
        .to_string()
    }

    /// Puts everything into one code block, in which Slack and Mattermost ignore markup and mentions.
    /// The text cannot end the block, because its backticks are separated by zero-width spaces.
    pub(crate) fn slack_body(&self) -> String {
        let text = format!("{}\nEvent {}\n{}", self.title(), self.event.id, self.details());
        let mut text = text
            .replace('&', "&amp;")
            .replace('<', "&lt;")
            .replace('>', "&gt;")
            .replace('`', "`\u{200b}");
        text.truncate(text.floor_char_boundary(MAX_SLACK_BYTES));
        let link = self.link().map(|url| format!("\n<{url}|Open the commit>")).unwrap_or_default();
        json!({"text": format!("```\n{text}\n```{link}"), "unfurl_links": false, "unfurl_media": false}).to_string()
    }

    fn link(&self) -> Option<&str> {
        Some(self.url.as_str()).filter(|url| !url.starts_with('/'))
    }
}

/// Replaces control characters, and the characters that XML forbids.
pub(crate) fn single_line(text: &str) -> String {
    text.replace(|c: char| c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{fffe}' | '\u{ffff}'), " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subject_has_no_encoded_word_from_a_name() {
        let monitor = Monitor { name: "=?utf-8?q?a?=".into(), ..Default::default() };
        let subject = Notice::new(&monitor, &Event::default(), None, "").email_subject();
        assert!(subject.starts_with("= ?utf-8?q?a?=: "), "{subject}");
    }
}
