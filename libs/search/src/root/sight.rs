//! What a caller sees of the index: which repositories, and whether positions.
//!
//! A position counts the changes of all repositories of a shard, and so tells how busy the hidden ones are. A reader gets
//! zeros instead, and version tokens that are encrypted for them. These are bound to the reader and to the rights that
//! make their set. Rejected: the names in the set, by which each new repository would end every wait for a push.

use super::Root;
use crate::seal::Sealer;
use ax_access::Readable;
use ax_model::{Code, Fault, Generation, Offset, ShardId, VersionToken};
use ax_proto::search::{Advice, ShardAnswer, Summary};
use std::sync::Arc;

/// What an encrypted token begins with.
const SEALED: &str = "s.";

/// What a root lets one caller see. Cheap to clone.
#[derive(Clone)]
pub struct Sight {
    pub(super) readable: Readable,
    /// With what, and for whom, tokens are encrypted.
    seal: Option<(Sealer, Arc<str>)>,
    is_concealed: bool,
}

impl Sight {
    /// For the process itself, and for everybody where there is no sign-in.
    pub fn everything() -> Self {
        Self { readable: Readable::everything(), seal: None, is_concealed: false }
    }

    /// For a caller who may read no repository.
    pub fn nothing() -> Self {
        Self { readable: Readable::nothing(), seal: None, is_concealed: false }
    }

    /// For the caller `holder`, who may read `readable`. With `is_concealed`, its version tokens are encrypted.
    pub fn new(readable: Readable, sealer: Sealer, holder: &str, is_concealed: bool) -> Self {
        Self { readable, seal: Some((sealer, format!("version of {holder}").into())), is_concealed }
    }
}

impl Root {
    /// The same root for a caller.
    pub fn with_sight(&self, sight: Sight) -> Self {
        Self { inner: self.inner.clone(), sight }
    }

    /// Whether the caller may know that there is a repository of this name.
    pub fn may_read(&self, name: &str) -> bool {
        self.sight.readable.has(name)
    }

    /// The number of repositories that the caller may read; `None` for all.
    pub fn num_readable(&self) -> Option<usize> {
        self.sight.readable.count()
    }

    /// What the caller's cursors begin with: a short name of its set, or nothing if it reads everything.
    pub fn cursor_prefix(&self) -> String {
        let short = |digest| format!("{}.", &blake3::Hash::from_bytes(digest).to_hex()[..8]);
        self.sight.readable.digest().map(short).unwrap_or_default()
    }

    /// A version token as the caller gets it. Its length does not depend on the positions.
    pub fn shown_token(&self, plain: &str) -> String {
        let Some((sealer, purpose)) = self.sight.seal.as_ref().filter(|_| self.sight.is_concealed)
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

    /// The plain text of the token that a caller waits for. With tokens of their own making, readers could find out
    /// positions.
    pub(super) fn plain_token(&self, shown: &str) -> Result<String, Fault> {
        if shown.is_empty() || !self.sight.is_concealed && !shown.starts_with(SEALED) {
            return Ok(shown.to_owned());
        }
        self.opened(shown).map(|it| it.to_string()).ok_or_else(|| {
            Fault::new(
                Code::QueryBadValue,
                "this version token is of another caller, or of other permissions",
            )
            .in_field("wait_for")
            .hint("take one from a new answer of your own, as from /api/v1/repos")
        })
    }

    pub(super) fn opened(&self, shown: &str) -> Option<VersionToken> {
        let (sealer, purpose) = self.sight.seal.as_ref()?;
        let bytes = sealer.open(purpose, shown.strip_prefix(SEALED)?)?;
        let (generation, rest) = bytes.split_first_chunk()?;
        let mut token = VersionToken::new(Generation(u32::from_le_bytes(*generation)));
        for entry in rest.as_chunks::<12>().0 {
            let (shard, position) = (entry.first_chunk()?, entry.last_chunk()?);
            token.raise(ShardId(u32::from_le_bytes(*shard)), Offset(u64::from_le_bytes(*position)));
        }
        Some(token)
    }

    /// The summary as the caller gets it.
    pub(super) fn shown(&self, mut summary: Summary) -> Summary {
        summary.version = self.shown_token(&summary.version);
        let text = super::describe_stale(&summary.stale);
        summary.advice.extend(text.map(|text| Advice { text, query: String::new() }));
        summary.shards.iter_mut().for_each(|answer| self.conceal(answer));
        summary
    }

    /// That an answer was cached would tell what somebody else has asked.
    pub(super) fn conceal(&self, answer: &mut ShardAnswer) {
        if self.sight.is_concealed {
            (answer.manifest_version, answer.epoch, answer.position, answer.cached) =
                (0, 0, 0, false);
        }
    }
}
