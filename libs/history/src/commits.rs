//! Describes commits as git does: in their declared encoding, and with `.mailmap` applied.

use crate::Graph;
use ax_git::charset::Charset;
use ax_proto::search::Commit;
use gix::{ObjectId, actor::SignatureRef, bstr::ByteSlice, date::time::format, mailmap};

/// Maximum length of a subject, a name or an email address, in characters.
const MAX_LINE_CHARS: usize = 200;

/// Converts commits to their messages in the protocol.
pub struct Describer<'a> {
    graph: &'a Graph<'a>,
    mailmap: mailmap::Snapshot,
}

impl<'a> Describer<'a> {
    /// Loads the `.mailmap` of the default branch.
    pub fn new(graph: &'a Graph<'a>) -> Self {
        let text = graph.settings(".mailmap").map(|(_, text)| text).unwrap_or_default();
        Self { graph, mailmap: mailmap::Snapshot::from_bytes(text.as_bytes()) }
    }

    /// Describes a commit, except for its [`subject`]. Unreadable fields are left empty, because old
    /// tools wrote names and times that cannot be parsed.
    pub fn describe(&self, id: ObjectId) -> Commit {
        let mut described = Commit { id: id.to_string(), ..Default::default() };
        let Ok(commit) = self.graph.repo.find_commit(id) else { return described };
        let charset = declared_charset(&commit.data);
        let message = decode(commit.message_raw_sloppy(), charset).replace("\r\n", "\n");
        described.message = message.trim().to_owned();
        if !self.graph.shallow.contains(&id) {
            described.parents = commit.parent_ids().map(|parent| parent.to_string()).collect();
        }
        if let Ok(author) = commit.author() {
            (described.author, described.email) = self.identity(author, charset);
            if let Ok(time) = author.time() {
                described.date = time.format_or_unix(format::SHORT);
                described.authored_at_ms = time.seconds.saturating_mul(1000);
            }
        }
        described
    }

    /// Returns the committer's name and email address, or `None` if they cannot be read.
    pub fn committer(&self, id: ObjectId) -> Option<(String, String)> {
        let commit = self.graph.repo.find_commit(id).ok()?;
        Some(self.identity(commit.committer().ok()?, declared_charset(&commit.data)))
    }

    fn identity(&self, raw: SignatureRef<'_>, charset: Option<Charset>) -> (String, String) {
        let (name, email) = (decode(raw.name, charset), decode(raw.email, charset));
        let decoded = SignatureRef { name: name.trim().into(), email: email.trim().into(), ..raw };
        let mapped = self.mailmap.resolve_cow(decoded);
        (shorten(&mapped.name.to_str_lossy()), shorten(&mapped.email.to_str_lossy()))
    }
}

fn declared_charset(commit: &[u8]) -> Option<Charset> {
    let mut headers = commit.lines().take_while(|line| !line.is_empty());
    headers.find_map(|line| Charset::find(line.strip_prefix(b"encoding ")?))
}

/// Decodes text from a commit. Undeclared text that is not UTF-8 is read as Latin-1, which is also
/// what `git commit` assumes.
fn decode(raw: &[u8], charset: Option<Charset>) -> String {
    let declared = charset.and_then(|charset| charset.decode(raw));
    let text = declared.or_else(|| String::from_utf8(raw.to_vec()).ok());
    text.unwrap_or_else(|| raw.iter().copied().map(char::from).collect())
}

/// Joins the lines of the first paragraph, like git's `%s`.
pub fn subject(message: &str) -> String {
    let lines = message.trim_start().lines().map(str::trim_end);
    shorten(&lines.take_while(|line| !line.is_empty()).collect::<Vec<_>>().join(" "))
}

fn shorten(text: &str) -> String {
    text.chars().take(MAX_LINE_CHARS).collect()
}
