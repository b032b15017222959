//! Controls which repositories a caller can see, and whether stream positions are revealed.
//!
//! A position counts the changes to all repositories in a shard, so it reveals how active the
//! hidden ones are. Restricted readers therefore get zeros instead, and encrypted version tokens. A
//! token is bound to the reader and their permissions. Binding it to the names in the readable set
//! would invalidate the token whenever a repository was added, and break any wait for a push.

use super::{EmbeddingAudit, Root};
use crate::encryption::Encryptor;
use ax_access::Readable;
use ax_model::{Code, CodedError, Generation, Offset, ShardId, VersionToken};
use ax_proto::search::{Advice, ShardAnswer, Summary};
use std::sync::Arc;

/// The prefix of an encrypted version token.
const SEALED: &str = "s.";

/// The parts of the index that are visible to one caller. Cheap to clone.
#[derive(Clone)]
pub struct Visibility {
    pub(crate) readable: Readable,
    /// The key and the caller-specific purpose string for encrypting version tokens.
    seal: Option<(Encryptor, Arc<str>)>,
    is_concealed: bool,
    /// Whether the results are sent to a model.
    pub(crate) is_for_models: bool,
    pub(crate) audit: Option<Arc<dyn EmbeddingAudit>>,
}

impl Visibility {
    /// Returns full visibility, for internal use and for all callers when sign-in is disabled.
    pub fn everything() -> Self {
        Self {
            readable: Readable::everything(),
            seal: None,
            is_concealed: false,
            is_for_models: false,
            audit: None,
        }
    }

    /// Returns the visibility of a caller who may not read any repository.
    pub fn nothing() -> Self {
        Self {
            readable: Readable::nothing(),
            seal: None,
            is_concealed: false,
            is_for_models: false,
            audit: None,
        }
    }

    /// Creates the visibility of the caller `holder`. If `is_concealed` is true, version tokens are
    /// encrypted.
    pub fn new(readable: Readable, sealer: Encryptor, holder: &str, is_concealed: bool) -> Self {
        Self {
            readable,
            seal: Some((sealer, format!("version of {holder}").into())),
            is_concealed,
            is_for_models: false,
            audit: None,
        }
    }

    /// Sets the log that records this caller's embedding requests.
    pub fn audited_by(self, audit: Arc<dyn EmbeddingAudit>) -> Self {
        Self { audit: Some(audit), ..self }
    }
}

impl Root {
    /// Returns a handle for one request of a caller. It has no gaps yet.
    pub fn with_visibility(&self, visibility: Visibility) -> Self {
        Self { inner: self.inner.clone(), visibility, gaps: Arc::default() }
    }

    /// Returns a root without the repositories and files that must not be sent to a model.
    pub async fn for_models(&self) -> Result<Self, CodedError> {
        let mut root =
            self.with_visibility(Visibility { is_for_models: true, ..self.visibility.clone() });
        if self.models().settings.exclude.is_empty() {
            return Ok(root);
        }
        let all = match self.visibility.readable.names() {
            Some(names) => names.iter().map(|name| name.to_string()).collect(),
            None => root.repository_names().await?.0,
        };
        let allowed = all.iter().map(String::as_str).filter(|name| self.models().allows(name));
        root.visibility.readable = self.visibility.readable.narrowed(allowed);

        Ok(root)
    }

    /// Checks whether the caller may read the repository, or even learn that it exists.
    pub fn may_read(&self, name: &str) -> bool {
        self.visibility.readable.has(name)
    }

    /// Returns the number of repositories that the caller may read, or `None` if access is
    /// unrestricted.
    pub fn num_readable(&self) -> Option<usize> {
        self.visibility.readable.count()
    }

    /// Returns the prefix for the caller's cursors: a short digest of the readable set, or an empty
    /// string if access is unrestricted.
    pub fn cursor_prefix(&self) -> String {
        let short = |digest| format!("{}.", &blake3::Hash::from_bytes(digest).to_hex()[..8]);
        self.visibility.readable.digest().map(short).unwrap_or_default()
    }

    /// Returns a version token for the caller, encrypted if necessary. The encrypted length does
    /// not depend on the positions.
    pub fn encode_token(&self, plain: &str) -> String {
        let Some((sealer, purpose)) =
            self.visibility.seal.as_ref().filter(|_| self.visibility.is_concealed)
        else {
            return plain.to_owned();
        };
        let Ok(token) = plain.parse::<VersionToken>() else { return String::new() };
        let mut bytes = token.generation.0.to_le_bytes().to_vec();
        for (shard, position) in &token.positions {
            bytes.extend(shard.0.to_le_bytes().into_iter().chain(position.0.to_le_bytes()));
        }
        format!("{SEALED}{}", sealer.seal(purpose, &bytes))
    }

    /// Decrypts the caller's `wait_for` token. Restricted readers may not send plain tokens, which
    /// would let them probe for positions.
    pub(crate) fn plain_token(&self, shown: &str) -> Result<String, CodedError> {
        if shown.is_empty() || !self.visibility.is_concealed && !shown.starts_with(SEALED) {
            return Ok(shown.to_owned());
        }
        self.opened(shown).map(|token| token.to_string()).ok_or_else(|| {
            CodedError::new(
                Code::QueryBadValue,
                "this version token was issued to a different caller or under different \
                 permissions",
            )
            .in_field("wait_for")
            .hint(
                "use a token from a new request with your own credentials, for example to \
                 /api/v1/repos",
            )
        })
    }

    pub(crate) fn opened(&self, shown: &str) -> Option<VersionToken> {
        let (sealer, purpose) = self.visibility.seal.as_ref()?;
        let bytes = sealer.open(purpose, shown.strip_prefix(SEALED)?)?;
        let (generation, rest) = bytes.split_first_chunk()?;
        let mut token = VersionToken::new(Generation(u32::from_le_bytes(*generation)));
        for entry in rest.as_chunks::<12>().0 {
            let (shard, position) = (entry.first_chunk()?, entry.last_chunk()?);
            token.raise(ShardId(u32::from_le_bytes(*shard)), Offset(u64::from_le_bytes(*position)));
        }
        Some(token)
    }

    /// Prepares a summary for the caller: records its gaps, conceals positions if necessary, and adds
    /// the staleness notice.
    pub(crate) fn shown(&self, mut summary: Summary) -> Summary {
        summary = self.detached().with_all_gaps(summary);
        self.record(summary.missing.iter().cloned());
        summary.version = self.encode_token(&summary.version);
        let text = crate::root::index_state::describe_stale(&summary.stale);
        summary.advice.extend(text.map(|text| Advice { text, query: String::new() }));
        summary.shards.iter_mut().for_each(|answer| self.conceal(answer));
        summary
    }

    /// Hides positions from a restricted reader. Also clears `cached`, which would reveal other
    /// users' queries.
    pub(crate) fn conceal(&self, answer: &mut ShardAnswer) {
        if self.visibility.is_concealed {
            (answer.manifest_version, answer.epoch, answer.position, answer.cached) =
                (0, 0, 0, false);
        }
    }
}
