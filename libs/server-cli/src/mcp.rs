//! The `ax mcp` command, which exposes a server's tools to agents over stdio. Each tool call is a
//! separate HTTP request, so the server can restart while this command runs.

use ax_cli::ServerArgs;
use ax_client::{ApiError, Client};
use ax_mcp::{Server, ToolFuture, Tools};
use ax_terminal::out;
use rmcp::ServiceExt as _;
use serde_json::{Value, json};
use std::{io::IsTerminal as _, process::ExitCode, sync::Arc};

/// Serves MCP requests until standard input is closed.
pub async fn run(args: ServerArgs) -> ExitCode {
    if std::io::stdin().is_terminal() {
        eprintln!(
            "ax: waiting for an MCP client on standard input; see docs/guides/agents.md for client \
             settings"
        );
    }
    serve(&args.server).await.map_or_else(out::fail, |()| ExitCode::SUCCESS)
}

async fn serve(server: &str) -> Result<(), Box<dyn std::error::Error>> {
    let running =
        Server(Arc::new(RemoteTools(Client::new(server)?))).serve(rmcp::transport::stdio()).await?;
    running.waiting().await?;
    Ok(())
}

/// Forwards tool calls to the `/mcp` endpoint of a server.
struct RemoteTools(Client);

impl RemoteTools {
    async fn send(&self, message: &Value) -> Result<Value, ApiError> {
        let request = self.0.call_path(ax_api::Method::Post, "/mcp");
        // The protocol requires a client to accept both forms of response.
        let request = request.header("accept", "application/json, text/event-stream");
        Ok(request.send_body(message).await?.body)
    }
}

impl Tools for RemoteTools {
    fn call<'a>(
        &'a self,
        name: &'a str,
        arguments: Value,
        _: &'a axum::http::Extensions,
    ) -> ToolFuture<'a> {
        Box::pin(async move {
            let params = json!({"name": name, "arguments": arguments});
            let message =
                json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
            let answer = match self.send(&message).await {
                // The node may have died mid-request. A retry is safe, because all tools are read-only.
                Err(ApiError::Unreachable { .. }) => self.send(&message).await,
                answer => answer,
            };
            let answer = answer.map_err(|error| error.to_string())?;
            let text = answer["result"]["content"][0]["text"]
                .as_str()
                .ok_or_else(|| answer.to_string())?;
            if answer["result"]["isError"] == true {
                Err(text.to_owned())
            } else {
                Ok(text.to_owned())
            }
        })
    }
}
