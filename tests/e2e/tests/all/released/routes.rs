//! HTTP routes with their parameters, and MCP tools with their arguments.

use anyhow::Context as _;
use ax_e2e::standalone::Standalone;
use reqwest::Method;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Parameter names by route or tool, such as `GET /api/v1/search` or `MCP read_file`.
pub type Routes = BTreeMap<String, BTreeSet<String>>;

/// Returns the routes and tools of the build under test.
pub async fn offered() -> anyhow::Result<Routes> {
    let folder = tempfile::tempdir()?;
    let server = Standalone::start(folder.path(), &[]).await?;
    let mut routes = Routes::new();

    let description = server.api().get_ok("/api/v1/openapi.json", &[]).await?;
    for (path, methods) in description["paths"].as_object().context("no paths are described")? {
        for (method, operation) in methods.as_object().context("a path has no methods")? {
            routes.insert(format!("{} {path}", method.to_uppercase()), parameter_names(operation));
        }
    }

    let request = server
        .api()
        .request(Method::POST, "/mcp")
        .header("accept", "application/json, text/event-stream")
        .header("mcp-protocol-version", "2025-11-25")
        .json(&json!({ "jsonrpc": "2.0", "id": 1, "method": "tools/list" }));
    let listed: Value = request.send().await?.error_for_status()?.json().await?;
    for tool in listed["result"]["tools"].as_array().context("no MCP tools are listed")? {
        let name = tool["name"].as_str().context("an MCP tool has no name")?;
        let arguments = tool["inputSchema"]["properties"].as_object().into_iter().flatten();
        routes.insert(format!("MCP {name}"), arguments.map(|(key, _)| key.clone()).collect());
    }
    Ok(routes)
}

/// Leaves out path parameters, because they are part of the route's name.
fn parameter_names(operation: &Value) -> BTreeSet<String> {
    let parameters = operation["parameters"].as_array().into_iter().flatten();
    parameters
        .filter(|parameter| parameter["in"] != "path")
        .filter_map(|parameter| parameter["name"].as_str().map(str::to_owned))
        .collect()
}

/// Lists the routes, tools and parameters that are in `then` but not in `now`.
pub fn gone(then: &Routes, now: &Routes) -> Vec<String> {
    let mut gone = Vec::new();
    for (route, parameters) in then {
        let Some(offered) = now.get(route) else {
            gone.push(format!("route gone: {route}"));
            continue;
        };
        let missing = parameters.difference(offered);
        gone.extend(missing.map(|name| format!("parameter gone: {route} {name}")));
    }
    gone
}
