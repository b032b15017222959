//! Middleware that authenticates, rate-limits and audits requests, and the extractor that gives
//! handlers a state restricted to the caller's permissions.

use crate::{HttpError, HttpState, RequestId};
use ax_access::Scope;
use ax_api::endpoints::{DRAIN_MEMBER, SIGN_OUT, SUBMIT_JOB};
use ax_auth::{AdminToken, AuditEntry, Audited, Caller, Credential, Gate, bearer_token};
use ax_model::{Code, CodedError};
use axum::{
    extract::{ConnectInfo, FromRequestParts, MatchedPath, Request, State},
    middleware::Next,
    response::{IntoResponse, Response},
};
use http::{Extensions, HeaderMap, header::WWW_AUTHENTICATE, request::Parts};
use std::{
    net::{IpAddr, SocketAddr},
    ops::Deref,
    sync::Arc,
};
use tracing::Instrument as _;

/// The handler state for an authenticated request. Its `root` searches the repositories that the
/// caller may read, whereas the `root` of a plain [`HttpState`] finds nothing.
#[derive(Clone)]
pub struct CallerContext {
    state: HttpState,
    /// The caller's identity and permissions.
    pub caller: Arc<Caller>,
}

/// Request extension that marks a request for a generation other than the one being served.
#[derive(Clone)]
pub struct NotServed;

/// Request extension that holds the caller, or the error that rejected them.
#[derive(Clone)]
struct Identified(Result<Arc<Caller>, CodedError>);

impl CallerContext {
    /// Builds the context from a request's extensions. Fails if the caller was rejected.
    pub fn of(state: &HttpState, extensions: &Extensions) -> Result<Self, CodedError> {
        let caller = identified_caller(extensions)?;
        Ok(Self {
            state: HttpState {
                root: state.root.with_visibility(caller.visibility.clone()),
                ..state.clone()
            },
            caller,
        })
    }

    /// Switches to the repositories that the caller may add and remove. Use the result only for
    /// repository records, not for file contents.
    pub async fn with_managed_repos(mut self) -> Result<Self, CodedError> {
        if let Some(rights) = self.caller.rights.managed().filter(|_| self.gate.is_required()) {
            self.state.root =
                self.root.with_visibility(self.gate.visibility_for(&self.caller, &rights).await?);
        }
        Ok(self)
    }

    /// Returns a context with the same permissions and its own gaps.
    pub fn detached(&self) -> Self {
        self.with_root(self.root.detached())
    }

    pub(super) fn with_root(&self, root: ax_search::root::Root) -> Self {
        Self { state: HttpState { root, ..self.state.clone() }, caller: self.caller.clone() }
    }

    /// Marks a request that this process has created as coming from the same caller.
    pub(super) fn identify_in(&self, extensions: &mut Extensions) {
        extensions.insert(Identified(Ok(self.caller.clone())));
    }
}

impl Deref for CallerContext {
    type Target = HttpState;

    fn deref(&self) -> &HttpState {
        &self.state
    }
}

impl FromRequestParts<HttpState> for CallerContext {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, state: &HttpState) -> Result<Self, HttpError> {
        Ok(Self::of(state, &parts.extensions)?)
    }
}

fn identified_caller(extensions: &Extensions) -> Result<Arc<Caller>, CodedError> {
    let unasked = || {
        CodedError::new(
            Code::Internal,
            "the authentication middleware did not run for this request",
        )
    };
    extensions.get::<Identified>().ok_or_else(unasked)?.0.clone()
}

/// Rejects callers that lack the required scope. If sign-in is disabled, reads need no scope.
pub(super) async fn require(
    State((gate, needed)): State<(Arc<Gate>, Scope)>,
    request: Request,
    next: Next,
) -> Response {
    let is_open = !gate.is_required() && is_reading(&request);
    match identified_caller(request.extensions()).and_then(|caller| caller.require(needed)) {
        Err(fault) if !is_open => HttpError(fault).into_response(),
        _ => next.run(request).await,
    }
}

/// Rejects state-changing requests that lack the admin token.
pub(super) async fn refuse_without_token(
    State(token): State<AdminToken>,
    request: Request,
    next: Next,
) -> Response {
    match token.check(request.headers()) {
        Err(fault) if !request.method().is_safe() => HttpError(fault).into_response(),
        _ => next.run(request).await,
    }
}

/// Checks whether a request is read-only. MCP calls and plugin commands use `POST`, but only
/// search.
fn is_reading(request: &Request) -> bool {
    let path = request.uri().path();
    request.method().is_safe()
        || matches!(path, "/mcp" | "/ask" | "/api/v1/ask")
        || path.starts_with("/api/v1/x/")
}

/// Checks whether a standby region accepts a change, because it affects only a session or a
/// process. The handler for jobs accepts only a promotion.
fn is_allowed_in_standby(request: &Request) -> bool {
    let pages = ["/account/login", "/account/end-login", "/account/sign-out"];
    let mut allowed = [SIGN_OUT.path, DRAIN_MEMBER.path, SUBMIT_JOB.path].into_iter().chain(pages);
    let route = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
    allowed.any(|path| path == route)
}

/// Identifies the caller. Rejection is left to the route, because the web UI redirects to sign-in
/// instead.
pub(super) async fn identify(gate: Arc<Gate>, mut request: Request, next: Next) -> Response {
    let path = request.uri().path();
    if matches!(path, "/healthz" | "/readyz")
        || path == "/metrics" && !gate.is_required()
        || path.starts_with("/assets/")
    {
        return next.run(request).await;
    }
    if let Err(fault) = gate.check_host(request.headers()) {
        return HttpError(fault).into_response();
    }
    let (is_change, is_mcp) = (!is_reading(&request), path == "/mcp");
    let has_token = bearer_token(request.headers()).is_some();
    let peer = request.extensions().get::<ConnectInfo<SocketAddr>>().map(|address| address.ip());
    let (caller, mut headers) =
        (gate.authenticate_for(is_mcp, request.headers(), peer).await, HeaderMap::new());
    let entry = audit_entry(&request, caller.as_ref().ok(), peer);
    let caller = caller.and_then(|caller| {
        gate.rates.check(caller.bucket(), &mut headers).map(|()| Arc::new(caller))
    });
    // Only operators may query a generation that is not being served. It may contain purged files,
    // or an older repository whose name has been reused.
    let is_past = request.extensions().get::<NotServed>().is_some() && gate.is_required();
    let caller = caller.and_then(|caller| {
        if is_past { caller.require(Scope::Operator).map(|()| caller) } else { Ok(caller) }
    });
    let is_known =
        caller.as_ref().is_ok_and(|caller| !matches!(caller.credential, Credential::None(Some(_))));
    // `ax login` polls `/api/v1/me` every second until its key is active. Do not audit those polls.
    let has_tried = caller.is_ok()
        || has_token && request.uri().path() != "/api/v1/me"
        || caller.as_ref().is_err_and(|error| error.field != "authorization");
    let is_shared_change = is_change && !is_allowed_in_standby(&request);
    let caller = caller.and_then(|caller| {
        if is_shared_change { gate.standby.check_writable().map(|()| caller) } else { Ok(caller) }
    });
    if is_change && is_known {
        gate.audit.write(AuditEntry { outcome: "begun", ..entry.clone() }).await;
    }
    request.extensions_mut().insert(Identified(caller));
    let goes_on = is_change && is_known && gate.audit.is_on();
    let answer = async move {
        let mut response = next.run(request).await;
        response.headers_mut().extend(headers);
        let (audited, status) =
            (response.extensions_mut().remove::<Audited>(), response.status().as_u16());
        if is_mcp && status == 401 {
            response.headers_mut().insert(WWW_AUTHENTICATE, gate.mcp_challenge(has_token));
        }
        let is_refused = matches!(status, 401 | 403);
        if is_change || audited.is_some() || is_refused && has_tried {
            if is_known && is_change
                || status < 400
                || gate.rates.may_log_refusal(peer, audit_action(&entry))
            {
                gate.audit.write(ended(entry, audited.unwrap_or_default(), &response)).await;
            } else {
                metrics::counter!("ax_query_audit_missed_total", "reason" => "flood").increment(1);
            }
        }
        response
    };
    if !goes_on {
        return answer.await;
    }
    // Spawn a task, so that a client disconnect cancels neither the change nor its audit entry.
    tokio::spawn(answer.in_current_span()).await.unwrap_or_else(|_| {
        HttpError(CodedError::new(Code::Internal, "the change was aborted unexpectedly"))
            .into_response()
    })
}

/// Returns the action without its HTTP method, since a client can invent any number of methods.
fn audit_action(entry: &AuditEntry) -> &str {
    entry.action.rsplit(' ').next().unwrap_or_default()
}

fn audit_entry(request: &Request, caller: Option<&Caller>, address: Option<IpAddr>) -> AuditEntry {
    // Do not log a path that matches no route: it may contain anything, such as a pasted secret.
    let path = request.extensions().get::<MatchedPath>().map_or("unknown", MatchedPath::as_str);
    let forwarded = request
        .headers()
        .get("x-forwarded-for")
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default();
    let forwarded =
        forwarded.split(',').filter_map(|address| address.trim().parse::<IpAddr>().ok()).take(8);
    let unknown = || AuditEntry {
        who: "unknown".to_owned(),
        credential: "none".to_owned(),
        ..AuditEntry::default()
    };
    AuditEntry {
        action: format!("{} {path}", request.method()),
        target: caller.map(|_| audit_target(path, request.uri().path())).unwrap_or_default(),
        address,
        forwarded_for: forwarded.map(|address| address.to_string()).collect::<Vec<_>>().join(", "),
        request_id: request
            .extensions()
            .get::<RequestId>()
            .map(|id| id.0.clone())
            .unwrap_or_default(),
        ..caller.map_or_else(unknown, Caller::audit_entry)
    }
}

/// Returns the part of `path` that starts at the route's first parameter.
fn audit_target(route: &str, path: &str) -> String {
    let Some(rest) = route.find('{').and_then(|start| path.get(start..)) else {
        return String::new();
    };
    let rest = percent_encoding::percent_decode_str(rest).decode_utf8_lossy();
    format!("{:.512}", ax_telemetry::without_secrets(&rest))
}

fn ended(entry: AuditEntry, audited: Audited, response: &Response) -> AuditEntry {
    let outcome = match response.status().as_u16() {
        ..400 => "done",
        400..500 => "refused",
        _ => "failed",
    };
    let code = response.extensions().get::<Code>().map_or("", |code| code.as_str());
    let (who, person) = audited.person.unwrap_or((entry.who, entry.person));
    AuditEntry { who, person, outcome, code, details: audited.details, ..entry }
}
