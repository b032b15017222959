//! The protocol's life cycle: initialisation, dispatch, cancellation and shutdown.
//!
//! The calling thread reads messages and applies notifications in order. Each request runs as a
//! task, so a slow HTTP request never delays a later message.

use crate::{
    LspArgs,
    cache::Cache,
    protocol::{
        framing::{self, Frame, MAX_MESSAGE_BYTES},
        outbox::{ErrorCode, Outbox},
    },
    requests::Request,
    session::Session,
};
use futures::FutureExt;
use parking_lot::Mutex;
use serde_json::Value;
use std::{
    collections::HashMap,
    io::{self, BufRead, Write},
    panic::AssertUnwindSafe,
    path::PathBuf,
    process::ExitCode,
    sync::Arc,
};
use tokio::task::AbortHandle;

/// Maximum number of requests in progress.
const MAX_PENDING: usize = 64;

/// Serves one editor, and returns the exit status that the protocol prescribes.
pub fn serve(
    args: LspArgs,
    mut input: impl BufRead,
    output: impl Write + Send + 'static,
) -> io::Result<ExitCode> {
    let max_bytes = u64::from(args.cache_mib) << 20;
    let cache = Arc::new(Cache::new(cache_dir(&args)?, &args.server.server, max_bytes));
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let (outbox, writer) = Outbox::start(output);
    let (outbox, pending) = (Arc::new(outbox), Arc::default());
    let mut server = Server { args, cache, outbox, pending, state: State::Starting };
    let outcome = {
        let _context = runtime.enter();
        server.read_messages(&mut input)
    };
    server.outbox.close();
    let _ = writer.join();
    runtime.shutdown_background();
    outcome.map(|()| ExitCode::from(u8::from(!matches!(server.state, State::ShutDown))))
}

fn cache_dir(args: &LspArgs) -> io::Result<PathBuf> {
    let directory = args.cache_dir.clone();
    let directory = directory.or_else(|| Some(ax_client::logins::user_cache_dir()?.join("lsp")));
    let missing = || io::Error::other("cannot find the home directory; pass --cache-dir");
    let directory = std::path::absolute(directory.ok_or_else(missing)?)?;
    // Editors remove `..` from a URI, after which its path would not begin with this directory.
    Ok(directory.canonicalize().unwrap_or(directory))
}

enum State {
    Starting,
    Running(Arc<Session>),
    ShutDown,
}

struct Server {
    args: LspArgs,
    cache: Arc<Cache>,
    outbox: Arc<Outbox>,
    /// The requests in progress, by ID. The thread that removes a request sends its response, so
    /// there is exactly one response.
    pending: Arc<Mutex<HashMap<Value, AbortHandle>>>,
    state: State,
}

impl Server {
    fn read_messages(&mut self, input: &mut impl BufRead) -> io::Result<()> {
        while let Some(frame) = framing::read(input)? {
            let Some(mut message) = self.parse(frame) else { continue };
            let params = message.get_mut("params").map(Value::take).unwrap_or_default();
            match (message["method"].as_str(), message.get("id")) {
                (Some("exit"), _) => break,
                (Some(method), Some(id)) => self.request(id, method, params),
                (Some(method), None) => self.notification(method, params),
                (None, _) => {
                    let reason = "the message has no method";
                    self.outbox.refuse(&message["id"], ErrorCode::InvalidRequest, reason);
                }
            }
        }
        Ok(())
    }

    fn parse(&self, frame: Frame) -> Option<Value> {
        let Frame::Body(body) = frame else {
            let limit = ax_common::format_bytes(MAX_MESSAGE_BYTES);
            self.outbox.warn_once("too-large", &format!("files larger than {limit} are ignored"));
            return None;
        };
        let refuse = |error: serde_json::Error| {
            self.outbox.refuse(&Value::Null, ErrorCode::ParseError, &error.to_string());
        };
        serde_json::from_str(&String::from_utf8_lossy(&body)).map_err(refuse).ok()
    }

    fn request(&mut self, id: &Value, method: &str, params: Value) {
        let refuse = |code, reason: &str| self.outbox.refuse(id, code, reason);
        match (&self.state, method) {
            (State::Starting, "initialize") => {
                let (cache, outbox) = (self.cache.clone(), self.outbox.clone());
                let session = Session::new(self.args.clone(), &params, cache, outbox);
                self.outbox.respond(id, session.capabilities());
                session.prune_cache(Vec::new());
                self.state = State::Running(Arc::new(session));
            }
            (State::Starting, _) => {
                refuse(ErrorCode::ServerNotInitialized, "send initialize first")
            }
            (State::ShutDown, _) => refuse(ErrorCode::InvalidRequest, "the server has shut down"),
            (State::Running(_), "initialize") => {
                refuse(ErrorCode::InvalidRequest, "the server is already initialised");
            }
            (State::Running(_), "shutdown") => {
                let ids: Vec<Value> = self.pending.lock().keys().cloned().collect();
                ids.iter().for_each(|id| self.cancel(id));
                self.outbox.respond(id, Value::Null);
                self.state = State::ShutDown;
            }
            (State::Running(session), _) => match Request::parse(session, method, params) {
                Some(Ok(request)) => self.spawn(id, session.clone(), request),
                Some(Err(error)) => refuse(ErrorCode::InvalidParams, &error.to_string()),
                None => refuse(ErrorCode::MethodNotFound, "the method is not supported"),
            },
        }
    }

    fn spawn(&self, id: &Value, session: Arc<Session>, request: Request) {
        // The lock is held until the task is registered, because the task may finish at once.
        let mut pending = self.pending.lock();
        if pending.len() >= MAX_PENDING {
            drop(pending);
            return self.outbox.refuse(id, ErrorCode::RequestFailed, "too many pending requests");
        }
        let (own_id, all) = (id.clone(), self.pending.clone());
        let task = tokio::spawn(async move {
            let outcome = AssertUnwindSafe(request.run(&session)).catch_unwind().await;
            if all.lock().remove(&own_id).is_none() {
                return;
            }
            match outcome {
                Ok(result) => session.outbox.respond(&own_id, result),
                Err(_) => session.outbox.refuse(&own_id, ErrorCode::InternalError, "ax panicked"),
            }
        });
        pending.insert(id.clone(), task.abort_handle());
    }

    fn notification(&self, method: &str, params: Value) {
        match (&self.state, method) {
            (_, "$/cancelRequest") => self.cancel(&params["id"]),
            (State::Running(session), _) => session.workspace.apply(method, params),
            _ => {}
        }
    }

    /// Aborting the task also closes its HTTP requests.
    fn cancel(&self, id: &Value) {
        let Some(task) = self.pending.lock().remove(id) else { return };
        task.abort();
        self.outbox.refuse(id, ErrorCode::RequestCancelled, "the request was cancelled");
    }
}
