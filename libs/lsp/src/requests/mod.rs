//! The requests that the server supports.
//!
//! To add one, add it to [`Request::parse`] and to the capabilities in `session.rs`.

mod cursor;
mod hover;
mod locations;
mod navigation;
mod symbols;

use crate::{
    protocol::{
        types::{PositionParams, SymbolParams},
        uri,
    },
    session::Session,
    workspace::Document,
};
use ax_api::navigate::NamesBody;
use ax_cli::checkout::Checkout;
use ax_client::{ApiError, Client};
use ax_model::Code;
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

/// Upper limit on the timeout that is passed to the server.
const MAX_SERVER_TIMEOUT: Duration = Duration::from_secs(60);

/// A request with valid parameters.
pub enum Request {
    Symbols(SymbolParams),
    /// The document is captured on arrival, because later changes would move the position.
    AtPosition(Feature, Box<PositionParams>, Option<Document>),
}

/// The requests about a position.
#[derive(Clone, Copy)]
pub enum Feature {
    Definition,
    Implementation,
    References,
    Hover,
}

impl Request {
    /// Parses a request. Returns `None` if the method is not supported.
    pub fn parse(
        session: &Session,
        method: &str,
        params: Value,
    ) -> Option<serde_json::Result<Self>> {
        let feature = match method {
            "workspace/symbol" => return Some(serde_json::from_value(params).map(Self::Symbols)),
            "textDocument/definition" => Feature::Definition,
            "textDocument/implementation" => Feature::Implementation,
            "textDocument/references" => Feature::References,
            "textDocument/hover" => Feature::Hover,
            _ => return None,
        };
        Some(serde_json::from_value(params).map(|params: Box<PositionParams>| {
            let path = uri::to_path(&params.text_document.uri);
            let document = path.and_then(|path| session.workspace.open_document(&path));
            Self::AtPosition(feature, params, document)
        }))
    }

    /// Returns the result. A failure gives a warning and a null result instead of an error
    /// response, which editors would show on every attempt.
    pub async fn run(self, session: &Session) -> Value {
        if session.connection.is_down() {
            return Value::Null;
        }
        self.try_run(session).await.unwrap_or_else(|error| {
            // The cursor may be on a word that is not an identifier.
            if !error.is(Code::NoName) {
                session.connection.report(&error);
            }
            Value::Null
        })
    }

    async fn try_run(self, session: &Session) -> Result<Value, ApiError> {
        let api = session.connection.client()?;
        let checkouts = session.workspace.folder_checkouts(&api).await?;
        let mut context = Context { session, api, checkouts };
        let (feature, params, document) = match self {
            Self::Symbols(params) => return Ok(json!(context.symbols(&params.query).await?)),
            Self::AtPosition(feature, params, document) => (feature, params, document),
        };
        let Some(cursor) = context.cursor(&params, document).await? else { return Ok(Value::Null) };
        Ok(match feature {
            Feature::Definition => json!(context.definitions(&cursor).await?),
            Feature::Implementation => json!(context.implementations(&cursor).await?),
            Feature::References => {
                json!(context.references(&cursor, params.context.include_declaration).await?)
            }
            Feature::Hover => json!(context.hover(&cursor).await?),
        })
    }
}

/// The state of one request.
struct Context<'a> {
    session: &'a Session,
    api: Arc<Client>,
    /// The open checkouts, beginning with that of the request's document.
    checkouts: Vec<Checkout>,
}

impl Context<'_> {
    fn checkout(&self, repo: &str) -> Option<&Checkout> {
        self.checkouts.iter().find(|checkout| checkout.repo == repo)
    }

    /// Checks whether results in a repository are left to the editor's own language server.
    fn is_excluded(&self, repo: &str) -> bool {
        !self.session.args.include_checkout && self.checkout(repo).is_some()
    }

    /// Returns the `timeout` parameter, which leaves the server time to send partial results.
    fn server_timeout_ms(&self) -> u128 {
        (self.session.args.timeout.min(MAX_SERVER_TIMEOUT) * 3 / 4).as_millis().max(1)
    }

    fn warn_if_partial(&self, summary: &NamesBody) {
        let coverage = summary.coverage.or_missing(&summary.missing);
        if let Some(gap) = coverage.gaps.first() {
            let text = format!("results may be incomplete: {}", coverage.notices().join("; "));
            self.session.outbox.warn_once(&gap.code, &text);
        }
    }
}
