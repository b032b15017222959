//! The Model Context Protocol (MCP) server, which offers agents read-only tools. Query nodes
//! serve it at `/mcp`, and `ax mcp` serves it over stdio. `docs/guides/agents.md` is the user reference.
//!
//! The server is stateless, so any node can handle any call. Each tool has its own module, which
//! defines its arguments.

mod answer;
mod blame_file;
mod discovery;
mod find_symbol;
mod list_commits;
mod list_files;
mod list_repos;
mod outline_file;
mod read_diff;
mod read_file;
mod resolve_symbol;
mod review_change;
mod scope;
mod search_code;
mod search_history;

use ax_access::Scope;
pub use ax_ask::ToolFuture;
use ax_http_api::{CallerContext, HttpState, ask::Toolbox, require_scope};
use ax_llm::ToolSpec;
use ax_model::{Code, CodedError};
use axum::{
    Router,
    routing::{MethodFilter, on_service},
};
use http::{Extensions, request::Parts};
use rmcp::{
    ErrorData, RoleServer, ServerHandler,
    model::{
        CacheScope, CallToolRequestParams, CallToolResponse, CallToolResult, ContentBlock,
        Implementation, JsonObject, ListToolsResult, PaginatedRequestParams, ServerCapabilities,
        ServerConfig, Tool, ToolAnnotations,
    },
    service::RequestContext,
    transport::streamable_http_server::{
        StreamableHttpServerConfig, StreamableHttpService, session::never::NeverSessionManager,
    },
};
use schemars::{JsonSchema, generate::SchemaSettings};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::sync::{Arc, LazyLock};

/// Maximum request size, which allows for a 64 KiB query after JSON escaping.
const MAX_BODY_BYTES: usize = 256 << 10;
/// How long clients may cache the tool list. It changes only with an upgrade.
const TOOLS_TTL_MS: u64 = 600_000;
/// Maximum size of an error message, which may quote an argument.
const MAX_ERROR_BYTES: usize = 600;

const INSTRUCTIONS: &str = "Searches and reads the code in all indexed repositories. The first \
                            line of each response gives the totals and shows whether the results \
                            are complete. If it includes a cursor, repeat the call with that \
                            cursor to get the next page.";

static TOOLS: LazyLock<[Tool; 12]> = LazyLock::new(|| {
    [
        tool::<search_code::Arguments>("search_code"),
        tool::<read_file::Arguments>("read_file"),
        tool::<find_symbol::Arguments>("find_symbol"),
        tool::<resolve_symbol::Arguments>("resolve_symbol"),
        tool::<outline_file::Arguments>("outline_file"),
        tool::<list_files::Arguments>("list_files"),
        tool::<list_repos::Arguments>("list_repos"),
        tool::<list_commits::Arguments>("list_commits"),
        tool::<read_diff::Arguments>("read_diff"),
        tool::<blame_file::Arguments>("blame_file"),
        tool::<search_history::Arguments>("search_history"),
        tool::<review_change::Arguments>("review_change"),
    ]
});

/// Executes tool calls, either on this node or by forwarding them to a node.
pub trait Tools: Send + Sync + 'static {
    /// Calls a tool, and returns the result or error text for the agent. Over HTTP, `of_request`
    /// holds the request extensions that identify the caller.
    fn call<'a>(
        &'a self,
        name: &'a str,
        arguments: Value,
        of_request: &'a Extensions,
    ) -> ToolFuture<'a>;
}

/// The MCP server, independent of the transport.
#[derive(Clone)]
pub struct Server(pub Arc<dyn Tools>);

/// Builds the `/mcp` route, and the routes through which clients discover how to authenticate.
///
/// Any `Host` is accepted, because a node does not know the hostnames of its load balancers.
/// Cross-site requests and DNS rebinding are blocked by checking `Origin` against `origins`
/// instead, since browsers send that header with every `POST`.
pub fn routes(state: HttpState, origins: &[String]) -> Router<HttpState> {
    let config = StreamableHttpServerConfig::default()
        .disable_allowed_hosts()
        .with_allowed_origins(origins.to_vec())
        .enforce_origin_validation()
        .with_legacy_session_mode(false)
        .with_json_response(true)
        .with_max_request_body_bytes(MAX_BODY_BYTES);
    let (server, sessions) =
        (Server(Arc::new(state.clone())), Arc::new(NeverSessionManager::default()));
    let service = StreamableHttpService::new(move || Ok(server.clone()), sessions, config);
    let methods = MethodFilter::GET.or(MethodFilter::POST).or(MethodFilter::DELETE);
    discovery::routes(&state)
        .route("/mcp", require_scope(on_service(methods, service), &state, Scope::Search))
}

impl ServerHandler for Server {
    fn get_info(&self) -> ServerConfig {
        ServerConfig::new(ServerCapabilities::builder().enable_tools().build())
            .with_server_info(Implementation::new("automatosx", env!("CARGO_PKG_VERSION")))
            .with_instructions(INSTRUCTIONS)
    }

    async fn list_tools(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListToolsResult, ErrorData> {
        Ok(ListToolsResult::with_all_items(TOOLS.to_vec())
            .with_ttl_ms(TOOLS_TTL_MS)
            .with_cache_scope(CacheScope::Public))
    }

    async fn call_tool(
        &self,
        request: CallToolRequestParams,
        context: RequestContext<RoleServer>,
    ) -> Result<CallToolResponse, ErrorData> {
        if TOOLS.iter().all(|tool| tool.name != request.name) {
            return Err(ErrorData::invalid_params("unknown tool", None));
        }
        let mut arguments = request.arguments.unwrap_or_default();
        arguments.retain(|_, value| !value.is_null()); // some clients send null if omitted
        let of_request = context
            .extensions
            .get::<Parts>()
            .map(|parts| parts.extensions.clone())
            .unwrap_or_default();
        let call = context.ct.run_until_cancelled(self.0.call(
            &request.name,
            arguments.into(),
            &of_request,
        ));
        Ok(match call.await.unwrap_or_else(|| Err("cancelled".to_owned())) {
            Ok(text) => CallToolResult::success(vec![ContentBlock::text(text)]).into(),
            Err(text) => CallToolResult::error(vec![ContentBlock::text(text)]).into(),
        })
    }
}

impl Tools for HttpState {
    fn call<'a>(
        &'a self,
        name: &'a str,
        arguments: Value,
        of_request: &'a Extensions,
    ) -> ToolFuture<'a> {
        Box::pin(async move {
            let state = &CallerContext::of(self, of_request).map_err(|fault| told(&fault))?;
            ReadOnlyTools.call(state, name, arguments).await
        })
    }
}

/// The tools themselves, which both MCP clients and the chat model call.
pub struct ReadOnlyTools;

impl Toolbox for ReadOnlyTools {
    fn specs(&self) -> Vec<ToolSpec> {
        let spec = |tool: &Tool| ToolSpec {
            name: tool.name.to_string(),
            description: tool.description.as_deref().unwrap_or_default().to_owned(),
            schema: JsonObject::clone(&tool.input_schema).into(),
        };
        TOOLS.iter().map(spec).collect()
    }

    fn call<'a>(
        &'a self,
        state: &'a CallerContext,
        name: &'a str,
        arguments: Value,
    ) -> ToolFuture<'a> {
        Box::pin(async move {
            // A chat model calls several tools, and each reports only its own gaps.
            let (caller, state) = (&state.root, &state.detached());
            let answer = match name {
                "search_code" => search_code::run(state, read(arguments)?).await,
                "read_file" => read_file::run(state, read(arguments)?).await,
                "find_symbol" => find_symbol::run(state, read(arguments)?).await,
                "resolve_symbol" => resolve_symbol::run(state, read(arguments)?).await,
                "outline_file" => outline_file::run(state, read(arguments)?).await,
                "list_files" => list_files::run(state, read(arguments)?).await,
                "list_repos" => list_repos::run(state, read(arguments)?).await,
                "search_history" => search_history::run(state, read(arguments)?).await,
                "review_change" => review_change::run(state, read(arguments)?).await,
                "list_commits" => list_commits::run(state, read(arguments)?).await,
                "read_diff" => read_diff::run(state, read(arguments)?).await,
                "blame_file" => blame_file::run(state, read(arguments)?).await,
                _ => Err(CodedError::new(Code::NotFound, "unknown tool")),
            };
            if let Err(fault) = &answer
                && state.root.gaps().is_empty()
            {
                caller.record_failure(fault);
            }
            caller.record(state.root.gaps());
            answer.map_err(|fault| told(&fault))
        })
    }
}

fn read<T: DeserializeOwned>(arguments: Value) -> Result<T, String> {
    serde_path_to_error::deserialize(arguments)
        .map_err(|error| told(&CodedError::new(Code::BadRequest, error.to_string())))
}

fn told(fault: &CodedError) -> String {
    answer::cut(
        format!("{}: {}\n{}", fault.code, fault.message, fault.hint).trim_end(),
        MAX_ERROR_BYTES,
    )
}

/// Builds a tool definition, using the doc comment of `T` as its description. Subschemas are
/// inlined, because some models do not follow `$ref`.
fn tool<T: JsonSchema>(name: &'static str) -> Tool {
    let settings =
        SchemaSettings::draft2020_12().with(|settings| settings.inline_subschemas = true);
    let schema = settings.into_generator().into_root_schema_for::<T>();
    let mut schema: JsonObject = schema.as_object().cloned().unwrap_or_default();
    let description = schema["description"].as_str().unwrap_or_default().replace('\n', " ");
    schema.retain(|key, _| !["$schema", "title", "description"].contains(&key.as_str()));
    let properties = schema.get_mut("properties").and_then(Value::as_object_mut);
    for property in
        properties.into_iter().flat_map(|all| all.values_mut()).filter_map(Value::as_object_mut)
    {
        property.retain(|key, _| !["default", "format", "minimum"].contains(&key.as_str()));
    }
    Tool::new(name, description, schema)
        .annotate(ToolAnnotations::new().read_only(true).open_world(false))
}
