//! The state that the requests of one editor share.

use crate::{
    LspArgs, cache::Cache, connection::Connection, protocol::outbox::Outbox, text::Encoding,
    workspace::Workspace,
};
use serde_json::{Value, json};
use std::{path::PathBuf, sync::Arc};

/// An initialised session.
pub struct Session {
    pub args: LspArgs,
    pub encoding: Encoding,
    /// Whether the editor renders Markdown in hovers.
    pub has_markdown: bool,
    /// Whether the editor supports the symbol kinds that the first protocol version lacked.
    pub has_all_kinds: bool,
    pub workspace: Workspace,
    pub connection: Arc<Connection>,
    pub cache: Arc<Cache>,
    pub outbox: Arc<Outbox>,
}

impl Session {
    /// Creates a session from the parameters of `initialize`. It does not contact the server.
    pub fn new(args: LspArgs, params: &Value, cache: Arc<Cache>, outbox: Arc<Outbox>) -> Self {
        let list = |path: &str| params["capabilities"].pointer(path).and_then(Value::as_array);
        let strings = |path: &str| list(path).into_iter().flatten().filter_map(Value::as_str);
        Self {
            encoding: Encoding::negotiate(strings("/general/positionEncodings")),
            has_markdown: strings("/textDocument/hover/contentFormat").any(|it| it == "markdown"),
            has_all_kinds: list("/workspace/symbol/symbolKind/valueSet").is_some(),
            workspace: Workspace::new(params, cache.clone()),
            connection: Arc::new(Connection::new(&args, outbox.clone())),
            args,
            cache,
            outbox,
        }
    }

    /// Returns the result of `initialize`.
    pub fn capabilities(&self) -> Value {
        json!({
            "serverInfo": {"name": "ax", "version": env!("CARGO_PKG_VERSION")},
            "capabilities": {
                "positionEncoding": self.encoding.name(),
                "textDocumentSync": {"openClose": true, "change": 1},
                "definitionProvider": true,
                "referencesProvider": true,
                "implementationProvider": true,
                "hoverProvider": true,
                "workspaceSymbolProvider": true,
                "workspace": {"workspaceFolders": {"supported": true, "changeNotifications": true}},
            },
        })
    }

    /// Prunes the cache in the background. Open files and the files `in_use` are not deleted.
    pub fn prune_cache(&self, mut in_use: Vec<PathBuf>) {
        in_use.extend(self.workspace.open_paths());
        let cache = self.cache.clone();
        tokio::task::spawn_blocking(move || cache.prune(&in_use));
    }
}
