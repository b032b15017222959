//! Code navigation in one shard.

use super::{DEFAULT_TIMEOUT, Leaf, engine_fault, owners};
use crate::{
    navigate_proto::{origin_from_proto, place_to_wire, references_to_wire, symbols_to_wire},
    peers::ShardNavigateRequest,
    query_parsing,
};
use ax_engine::{EngineError, PlaceQuery, ReferenceQuery, Snapshot, Stop, SymbolQuery};
use ax_model::{Code, CodedError, DocKey, Offset, RepoName, ShardId};
use ax_proto::search::{
    NavigateResponse, PathQuestion, PlaceQuestion, ReferenceQuestion, SymbolQuestion,
    navigate_request::Question,
};
use ax_query::Query;
use bytes::Bytes;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// A navigation request with its document key and query parsed.
enum ParsedQuestion {
    Place(DocKey, PlaceQuestion),
    /// A symbol lookup, with its optional query.
    Symbols(SymbolQuestion, Option<Arc<Query>>),
    References(ReferenceQuestion),
    Paths(PathQuestion),
    CodeOwners(Arc<Query>),
}

impl Leaf {
    /// Handles one navigation request. Dropping the future cancels it.
    pub async fn navigate(
        &self,
        question: ShardNavigateRequest,
    ) -> Result<NavigateResponse, CodedError> {
        let ShardNavigateRequest { query, request } = question;
        let (started, readable) = (Instant::now(), self.masks.readable(request.readable.as_ref())?);
        let timeout = match request.timeout_ms {
            0 => DEFAULT_TIMEOUT,
            ms => Duration::from_millis(ms.into()),
        };
        let deadline = started + timeout;
        let (shard, position) = (ShardId(request.shard), Offset(request.min_position));
        let question =
            ParsedQuestion::of(request.question, query, request.owners, deadline).await?;
        let question = Arc::new(question);
        for attempt in 0.. {
            let view = self.shards.view_at(shard, position, deadline).await?;
            let permit = self.admission.enter(deadline).await?;
            let question = question.clone();
            let work = move |snapshot: &Snapshot, stop: &Stop| {
                let _permit = permit; // held until the engine finishes
                question.answer(snapshot, stop)
            };
            match self.run_engine(&view, &readable, Some(deadline), None, work).await? {
                Ok((response, of_set)) => {
                    metrics::histogram!("ax_query_navigate_seconds").record(started.elapsed());
                    let answer = Some(self.origin(&view, of_set));
                    return Ok(NavigateResponse { answer, ..response });
                }
                Err(error) if attempt == 0 && self.recover(&view, &error).await => {}
                Err(error) => return Err(engine_fault(&error)),
            }
        }
        unreachable!("the loop only exits by returning")
    }
}

impl ParsedQuestion {
    /// Parses a request. `parsed` is the request's query, if the root has already parsed it.
    async fn of(
        question: Option<Question>,
        parsed: Option<Arc<Query>>,
        owner_rules: Option<Bytes>,
        deadline: Instant,
    ) -> Result<Self, CodedError> {
        match question {
            Some(Question::Place(place)) => {
                let repo = RepoName::new(place.repo.as_str());
                let key = repo.and_then(|repo| DocKey::new(repo, place.path.as_str()));
                let key =
                    key.map_err(|error| CodedError::new(Code::BadRequest, error.to_string()))?;
                Ok(Self::Place(key, place))
            }
            Some(Question::Symbols(symbols)) if symbols.query.is_empty() => {
                Ok(Self::Symbols(symbols, None))
            }
            Some(Question::Symbols(symbols)) => {
                let query = match parsed {
                    Some(query) => query,
                    None => query_parsing::parse(&symbols.query, deadline).await?,
                };
                if SymbolQuery::of(&query).is_none() {
                    let message = "the query must consist of one sym: term and optional filters";
                    return Err(CodedError::new(Code::BadRequest, message).in_field("query"));
                }
                let query = owners::attach_rules(query, owner_rules).await?;
                Ok(Self::Symbols(symbols, Some(query)))
            }
            Some(Question::References(references)) => Ok(Self::References(references)),
            Some(Question::Paths(paths)) => Ok(Self::Paths(paths)),
            Some(Question::CodeOwners(question)) => Ok(Self::CodeOwners(match parsed {
                Some(query) => query,
                None => query_parsing::parse(&question.query, deadline).await?,
            })),
            None => Err(CodedError::new(Code::BadRequest, "unknown navigation request type")),
        }
    }

    fn answer(&self, snapshot: &Snapshot, stop: &Stop) -> Result<NavigateResponse, EngineError> {
        match self {
            Self::Paths(question) => Ok(super::paths::answer(question, snapshot, stop)),
            Self::CodeOwners(query) => owners::answer(query, snapshot, stop),
            Self::Place(key, place) => {
                let query = PlaceQuery {
                    key,
                    branch: non_empty(&place.branch),
                    blob: non_empty(&place.blob),
                    line: place.line,
                    column: place.column,
                };
                let place = snapshot.place(&query)?.map(place_to_wire);
                Ok(NavigateResponse { place, ..Default::default() })
            }
            Self::Symbols(symbols, query) => {
                let in_repo = non_empty(&symbols.repo)
                    .and_then(ax_query::Matcher::whole)
                    .map(ax_query::Atom::Repo);
                let unparsable = match query.as_deref() {
                    Some(query) => {
                        snapshot.unparsed_with_symbol(&query.clone().and(in_repo), stop)?
                    }
                    None => Vec::new(),
                };
                let query = query.as_deref().and_then(SymbolQuery::of);
                let mut query = query.unwrap_or_else(|| SymbolQuery::exact(&symbols.name));
                if let Some(language) = non_empty(&symbols.language) {
                    query = query.in_language(language);
                }
                if let Some(repo) = non_empty(&symbols.repo) {
                    query = query.in_repository(repo);
                }
                let origin = origin_from_proto(symbols.origin.clone());
                let found = snapshot.symbols(&query, &origin, symbols.limit as usize, stop)?;
                Ok(NavigateResponse { unparsable, ..symbols_to_wire(found) })
            }
            Self::References(references) => {
                let query = ReferenceQuery {
                    repo: non_empty(&references.repo),
                    branch: references.branch.as_deref(),
                    name: &references.name,
                    language: non_empty(&references.language),
                    limit: references.limit as usize,
                    max_per_file: references.max_per_file as usize,
                };
                let origin = origin_from_proto(references.origin.clone());
                Ok(references_to_wire(snapshot.references(&query, &origin, stop)?))
            }
        }
    }
}

pub(super) fn non_empty(text: &str) -> Option<&str> {
    Some(text).filter(|text| !text.is_empty())
}
