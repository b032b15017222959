//! The `Search` service: the gRPC equivalent of the HTTP search API.

use crate::{generations::OpenGenerations, leaf_service::grpc_span};
use ax_auth::{AuditEntry, Gate};
use ax_model::Code;
use ax_proto::search::{SearchEvent, SearchRequest, SearchResponse, search_server};
use ax_search::{grpc_error::to_status, response_budget::Reader, root::Root, search::Searcher};
use futures::{Stream, StreamExt};
use std::{pin::Pin, sync::Arc};
use tonic::{Request, Response, Status};
use tracing::Instrument;

/// The gRPC search service, backed by the root of the served generation.
pub(crate) struct SearchService(pub OpenGenerations, pub Arc<Gate>);

impl SearchService {
    /// Authenticates the caller from the request metadata, as HTTP does from headers, and returns a
    /// root restricted to their permissions.
    async fn root(&self, request: &Request<SearchRequest>) -> Result<Root, Status> {
        let (headers, peer) =
            (request.metadata().as_ref(), request.remote_addr().map(|address| address.ip()));
        let caller = self.1.authenticate(headers, peer).await;
        if let Err(fault) = &caller
            && fault.code == Code::TokenNeeded
            && self.1.rates.may_log_refusal(peer, "gRPC")
        {
            let [who, credential, action] = ["unknown", "none", "gRPC Search"].map(str::to_owned);
            let (code, outcome) = (fault.code.as_str(), "refused");
            self.1
                .audit
                .write(AuditEntry {
                    who,
                    credential,
                    action,
                    outcome,
                    code,
                    address: peer,
                    ..AuditEntry::default()
                })
                .await;
        }
        let caller = caller.map_err(|fault| to_status(&fault))?;
        self.1
            .rates
            .check(caller.bucket(), &mut http::HeaderMap::new())
            .map_err(|fault| to_status(&fault))?;
        Ok(self.0.served().root.with_visibility(caller.visibility))
    }
}

#[tonic::async_trait]
impl search_server::Search for SearchService {
    type SearchStreamStream = Pin<Box<dyn Stream<Item = Result<SearchEvent, Status>> + Send>>;

    async fn search(
        &self,
        request: Request<SearchRequest>,
    ) -> Result<Response<SearchResponse>, Status> {
        let span = grpc_span(&request, "search");
        let root = self.root(&request).await?;
        let answer = Searcher::new(&root).search(request.into_inner()).instrument(span).await;
        answer.map(Response::new).map_err(|fault| to_status(&fault))
    }

    async fn search_stream(
        &self,
        request: Request<SearchRequest>,
    ) -> Result<Response<Self::SearchStreamStream>, Status> {
        let span = grpc_span(&request, "search_stream");
        // The connection may be shared with other calls, so the stream needs its own timeout.
        let timeout = Some(self.0.served().root.limits().reader_timeout);
        let reader = Reader { timeout, ..Default::default() };
        let root = self.root(&request).await?;
        let started =
            Searcher::new(&root).search_stream(request.into_inner(), reader).instrument(span).await;
        let events = started.map_err(|fault| to_status(&fault))?;
        let events = events.map(|event| event.map_err(|fault| to_status(&fault)));
        Ok(Response::new(Box::pin(events)))
    }
}
