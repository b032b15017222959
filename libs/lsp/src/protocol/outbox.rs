//! Sends responses and notifications to the editor.

use super::framing;
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::{
    collections::HashSet,
    io::Write,
    sync::mpsc::{SyncSender, sync_channel},
    thread::JoinHandle,
};

/// Maximum number of queued messages. The queue lets the server go on reading while an editor
/// writes a large message without reading.
const QUEUE_LENGTH: usize = 1024;
/// Maximum number of distinct warnings that are shown in one session.
const MAX_WARNINGS: usize = 100;

/// The error codes of JSON-RPC and LSP.
#[derive(Debug, Clone, Copy)]
pub enum ErrorCode {
    ParseError = -32700,
    InvalidRequest = -32600,
    MethodNotFound = -32601,
    InvalidParams = -32602,
    InternalError = -32603,
    ServerNotInitialized = -32002,
    RequestCancelled = -32800,
    RequestFailed = -32803,
}

/// The queue of messages for the editor.
pub struct Outbox {
    /// `None` stops the writer.
    queue: SyncSender<Option<Value>>,
    shown: Mutex<HashSet<String>>,
}

impl Outbox {
    /// Starts a thread that writes to `output` until [`close`](Self::close) is called.
    pub fn start(mut output: impl Write + Send + 'static) -> (Self, JoinHandle<()>) {
        let (queue, messages) = sync_channel::<Option<Value>>(QUEUE_LENGTH);
        let writer = std::thread::spawn(move || {
            // A write fails only if the editor has exited, which also ends the input.
            let mut messages = messages.iter().map_while(|message| message);
            let _ = messages.try_for_each(|message| framing::write(&mut output, &message));
        });
        (Self { queue, shown: Mutex::default() }, writer)
    }

    /// Sends the result of a request.
    pub fn respond(&self, id: &Value, result: Value) {
        self.send(json!({"jsonrpc": "2.0", "id": id, "result": result}));
    }

    /// Sends an error response.
    pub fn refuse(&self, id: &Value, code: ErrorCode, message: &str) {
        let error = json!({"code": code as i32, "message": message});
        self.send(json!({"jsonrpc": "2.0", "id": id, "error": error}));
    }

    /// Shows a warning to the user. It has one line, because Vim waits for a key after several.
    pub fn warn(&self, text: &str) {
        let text = text.lines().collect::<Vec<_>>().join(". ");
        let message = format!("ax: {}", ax_terminal::out::visible(&text));
        let params = json!({"type": 2, "message": message});
        self.send(json!({"jsonrpc": "2.0", "method": "window/showMessage", "params": params}));
    }

    /// Shows a warning, unless a warning with the same cause has been shown. Editors send some
    /// requests on every key press or mouse movement.
    pub fn warn_once(&self, cause: &str, text: &str) {
        let is_new = {
            let mut shown = self.shown.lock();
            shown.len() < MAX_WARNINGS && shown.insert(cause.to_owned())
        };
        if is_new {
            self.warn(text);
        }
    }

    /// Stops the writer once it has written the queued messages.
    pub fn close(&self) {
        let _ = self.queue.send(None);
    }

    fn send(&self, message: Value) {
        let _ = self.queue.send(Some(message));
    }
}
