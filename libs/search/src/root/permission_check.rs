//! Sends the caller's readable set to leaves, and verifies their responses against it (invariant
//! I9).

use crate::{
    grpc_error::{LeafError, is_request_error},
    peers::{Leaves, Peer, ShardNavigateRequest, ShardSearch},
};
use async_trait::async_trait;
use ax_access::Readable;
use ax_model::{Code, CodedError};
use ax_proto::{
    search as pb,
    search::{
        FileRequest, FileResponse, LeafRequest, ListRequest, ListResponse, NavigateRequest,
        NavigateResponse, ShardAnswer, Summary, navigate_request::Question,
    },
};
use ax_shard_cache::result_cache::ShardReply;
use std::{sync::Arc, time::Instant};

/// Sets up to this size are sent in full with every call.
const INLINE_BYTES: u64 = 2048;

/// A wrapper that restricts leaf calls to a readable set. A response that violates the set is
/// treated as a failure, so another replica is tried.
pub(super) struct Checked {
    pub leaves: Arc<dyn Leaves>,
    pub readable: Readable,
}

impl Checked {
    async fn call<T, F>(&self, call: impl Fn(Option<pb::Readable>) -> F) -> Result<T, LeafError>
    where
        F: Future<Output = Result<T, LeafError>>,
    {
        let with_ids = |has_ids| Some(self.readable.to_message(has_ids));
        // Send only the digest of a large set, and retry with the ids if the leaf has not cached
        // it.
        let mut answer = call(with_ids(self.readable.num_bytes() <= INLINE_BYTES)).await;
        if answer.as_ref().is_err_and(|error| error.fault.code == Code::UnknownSet) {
            answer = call(with_ids(true)).await;
        }
        // For a restricted caller, replace the message with the generic text for its code, unless
        // the error only describes the request. A wait timeout would reveal a position.
        answer.map_err(|error| {
            let code = error.fault.code;
            if self.readable.digest().is_none()
                || is_request_error(code) && code != Code::WaitTimedOut
            {
                return error;
            }
            tracing::debug!(%error, "a leaf call failed"); // the message may reveal positions and sizes
            LeafError { fault: CodedError::new(code, code.meaning()), ..error }
        })
    }

    fn check<'a>(
        &self,
        peer: &Peer,
        answer: &mut Option<ShardAnswer>,
        repos: impl Iterator<Item = &'a String>,
    ) -> Result<(), LeafError> {
        let Some(digest) = self.readable.digest() else { return Ok(()) };
        let sender = format!("node {}", peer.id);
        let older = || {
            CodedError::new(
                Code::ShardUnavailable,
                format!("{sender} runs an older release that does not support permissions"),
            )
        };
        // A leaf echoes the digest of the set that it applied. An older release ignores the set and
        // searches everything, so reject any response without the digest.
        let answer = answer.as_mut().filter(|answer| answer.readable == digest[..]);
        let answer = answer.ok_or_else(older)?;
        check_names(&self.readable, &sender, repos)?;
        answer.readable.clear();
        // The detailed reason includes stream positions, so replace it with generic text.
        if let Some(stale) = &mut answer.stale {
            let code = Code::parse(&stale.code);
            stale.reason = code.map_or("", |code| code.meaning()).to_owned();
        }
        Ok(())
    }
}

/// Checks the repository groups of a merged summary. Leaves send thousands of groups, so only the
/// few that survive the merge are checked.
pub(super) fn check_groups(readable: &Readable, summary: &Summary) -> Result<(), CodedError> {
    let nodes: Vec<_> = summary.shards.iter().map(|shard| shard.node.as_str()).collect();
    let sender = format!("one of the nodes {}", nodes.join(", "));
    check_names(readable, &sender, summary.groups.iter().map(|group| &group.name))
}

fn check_names<'a>(
    readable: &Readable,
    sender: &str,
    mut repos: impl Iterator<Item = &'a String>,
) -> Result<(), CodedError> {
    let Some(repo) = repos.find(|repo| !readable.has(repo)) else { return Ok(()) };
    let epoch = readable.epoch();
    let what =
        format!("{sender} returned {repo}, which is not in the readable set of epoch {epoch}");
    ax_telemetry::report_violation("I9", &what);
    Err(CodedError::new(Code::ShardUnavailable, format!("{sender} returned an invalid response")))
}

#[async_trait]
impl Leaves for Checked {
    async fn search(
        &self,
        peer: &Peer,
        search: ShardSearch,
        deadline: Instant,
        max_bytes: usize,
    ) -> Result<ShardReply, LeafError> {
        let with = |readable| ShardSearch {
            request: LeafRequest { readable, ..search.request.clone() },
            ..search.clone()
        };
        let mut reply = self
            .call(|readable| self.leaves.search(peer, with(readable), deadline, max_bytes))
            .await?;
        self.check(peer, &mut reply.summary.answer, reply.files.iter().map(|file| &file.repo))?;
        Ok(reply)
    }

    async fn list(
        &self,
        peer: &Peer,
        request: ListRequest,
        deadline: Instant,
    ) -> Result<ListResponse, LeafError> {
        let mut list = self
            .call(|readable| {
                self.leaves.list(peer, ListRequest { readable, ..request.clone() }, deadline)
            })
            .await?;
        let repos = list
            .repositories
            .iter()
            .map(|repo| &repo.name)
            .chain(list.skipped.first().map(|_| &request.repo));
        self.check(peer, &mut list.answer, repos)?;
        Ok(list)
    }

    async fn file(
        &self,
        peer: &Peer,
        request: FileRequest,
        deadline: Instant,
    ) -> Result<FileResponse, LeafError> {
        let mut file = self
            .call(|readable| {
                self.leaves.file(peer, FileRequest { readable, ..request.clone() }, deadline)
            })
            .await?;
        self.check(peer, &mut file.answer, file.found.then_some(&request.repo).into_iter())?;
        Ok(file)
    }

    async fn navigate(
        &self,
        peer: &Peer,
        question: ShardNavigateRequest,
        deadline: Instant,
    ) -> Result<NavigateResponse, LeafError> {
        let ShardNavigateRequest { query, request } = &question;
        let with = |readable| ShardNavigateRequest {
            query: query.clone(),
            request: NavigateRequest { readable, ..request.clone() },
        };
        let mut found =
            self.call(|readable| self.leaves.navigate(peer, with(readable), deadline)).await?;
        let of_place = match &request.question {
            Some(Question::Place(place)) if found.place.is_some() => Some(&place.repo),
            _ => None,
        };
        let repos = found
            .symbols
            .iter()
            .map(|symbol| &symbol.repo)
            .chain(found.files.iter().map(|file| &file.repo));
        let repos = repos.chain(found.owners.iter().map(|owners| &owners.repo));
        self.check(
            peer,
            &mut found.answer,
            repos.chain(found.paths.iter().map(|path| &path.repo)).chain(of_place),
        )?;
        Ok(found)
    }
}
