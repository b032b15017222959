//! Sends one read, and reduces its response to the part that pushes to other files cannot change.

use super::{
    reads::{Read, Route},
    subject::Subject,
};
use ax_api::Method;
use ax_client::{ApiError, Client, Request, sse::SseParser};
use ax_model::Code;
use serde_json::{Map, Value, json};

/// Fields that depend on the responding node, on the time, or on other files.
const VARYING: [&str; 11] = [
    "summary",
    "coverage",
    "shard",
    "stale",
    "score",
    "branch",
    "branches",
    "committed_at_ms",
    "limited",
    "copies",
    "other_versions",
];

/// The reason why a response is not acceptable.
#[derive(Debug, Clone, PartialEq)]
pub enum Problem {
    /// The request failed, or the response is marked as incomplete.
    Failed(String),
    /// The response claims to be complete, but has other content than expected.
    Wrong(String),
}

impl Problem {
    /// A lasting error such as "not found" is a statement about the content, so it counts as wrong.
    fn from_error(code: &str, message: String) -> Self {
        match Code::parse(code) {
            Some(Code::Internal | Code::RewriteRefused) => Self::Failed(message),
            Some(code) if !code.is_temporary() => Self::Wrong(message),
            _ => Self::Failed(message),
        }
    }

    pub fn into_message(self) -> String {
        let (Self::Failed(message) | Self::Wrong(message)) = self;
        message
    }
}

impl From<ApiError> for Problem {
    fn from(error: ApiError) -> Self {
        let code = if let ApiError::Refused(refusal) = &error { &refusal.code } else { "" };
        Self::from_error(code, error.to_string())
    }
}

/// Returns the content of a complete response that has the expected text.
pub async fn fetch(
    api: &Client,
    read: &Read,
    subject: &Subject,
    closes_connection: bool,
) -> Result<String, Problem> {
    let pairs = read.parameters.split('&').filter_map(|pair| pair.split_once('='));
    let parameters = pairs.map(|(name, value)| (name, subject.fill(value)));
    let connection = if closes_connection { "close" } else { "keep-alive" };
    let content = match read.route {
        Route::Api(path) | Route::Page(path) => {
            let path = path.replace("{id}", &encode_segment(&subject.repo));
            let request = api.call_path(Method::Get, &path).header("connection", connection);
            let request = parameters.fold(request, |all, (name, value)| all.query(name, value));
            let text = download(api, request).await?;
            if let Route::Api(_) = read.route {
                api_content(&text, subject)?
            } else {
                page_content(text)?
            }
        }
        Route::Tool(name) => {
            let request = api.call_path(Method::Post, "/mcp").header("connection", connection);
            call_tool(request, name, parameters.collect()).await?
        }
    };
    let expected = subject.fill(read.expects);
    if !content.contains(&expected) {
        return Err(Problem::Wrong(format!("the response lacks `{expected}`: {content:.200}")));
    }
    Ok(content)
}

async fn download(api: &Client, request: Request<'_, (), Value>) -> Result<String, Problem> {
    let response = request.stream().await?;
    let name = response.headers().get("content-disposition").and_then(|name| name.to_str().ok());
    if name.is_some_and(|name| name.contains("-incomplete")) {
        return Err(Problem::Failed("the download is incomplete".to_owned()));
    }
    Ok(response.text().await.map_err(|error| api.connection_error(&error))?)
}

async fn call_tool(
    request: Request<'_, Value, Value>,
    name: &str,
    parameters: Vec<(&str, String)>,
) -> Result<String, Problem> {
    let argument = |(name, value): (&str, String)| match value.parse::<u64>() {
        Ok(number) if name.ends_with("line") => (name.to_owned(), json!(number)),
        _ => (name.to_owned(), json!(value)),
    };
    let arguments: Map<_, _> = parameters.into_iter().map(argument).collect();
    let call = json!({"name": name, "arguments": arguments});
    let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": call});
    let request = request.header("accept", "application/json, text/event-stream");
    tool_content(&request.send_body(&call).await?.body)
}

/// Returns the text of a tool's result, unless the call failed or is incomplete.
pub fn tool_content(reply: &Value) -> Result<String, Problem> {
    let Some(text) = reply["result"]["content"][0]["text"].as_str() else {
        return Err(Problem::Failed(format!("the tool call failed: {:.200}", reply.to_string())));
    };
    if reply["result"]["isError"] == true {
        let code = text.find("AX-").and_then(|start| text.get(start..start + 7));
        return Err(Problem::from_error(code.unwrap_or_default(), text.to_owned()));
    }
    match text.lines().find(|line| line.starts_with("note: Results may be incomplete")) {
        Some(note) => Err(Problem::Failed(note.to_owned())),
        None => Ok(text.to_owned()),
    }
}

/// Returns a page, unless it is incomplete.
pub fn page_content(html: String) -> Result<String, Problem> {
    match html.split_once("<b>Results are incomplete:</b>") {
        Some((_, why)) => Err(Problem::Failed(format!("the page is incomplete:{why:.200}"))),
        None => Ok(html),
    }
}

/// Reads a JSON response, or an event stream whose last event is the summary.
pub(super) fn api_content(text: &str, subject: &Subject) -> Result<String, Problem> {
    let mut body = serde_json::from_str(text).unwrap_or_else(|_| events(text));
    let summary = if body["summary"].is_object() { &body["summary"] } else { &body };
    if let Some(code) = summary["code"].as_str() {
        return Err(Problem::from_error(code, format!("{code}: {}", summary["message"])));
    }
    if let Some(gap) = summary["coverage"]["gaps"].get(0) {
        let [code, message] = ["code", "message"].map(|key| gap[key].as_str().unwrap_or_default());
        return Err(Problem::Failed(format!("the response is incomplete: {code}: {message}")));
    }
    // An older server reports no coverage.
    if summary["partial"] == true {
        return Err(Problem::Failed(format!("the response is partial: {}", summary["missing"])));
    }
    retain_stable(&mut body, subject);
    Ok(body.to_string())
}

fn events(stream: &str) -> Value {
    let mut events = SseParser::default().push(stream.as_bytes());
    let parse = |data: &str| serde_json::from_str::<Value>(data).ok();
    let summary = events.pop_if(|last| last.name != "file").and_then(|last| parse(&last.data));
    let summary = summary.unwrap_or(json!({"code": "", "message": "the response has no summary"}));
    let files: Vec<_> = events.iter().map(|event| parse(&event.data)).collect();
    json!({"files": files, "summary": summary})
}

fn retain_stable(value: &mut Value, subject: &Subject) {
    match value {
        Value::Object(fields) => {
            // A `commit` that is only an ID names the head of a branch.
            fields.retain(|key, field| {
                let is_head = key == "commit" && field.is_string();
                !is_head && !VARYING.contains(&key.as_str())
            });
            fields.values_mut().for_each(|field| retain_stable(field, subject));
        }
        Value::Array(items) => {
            let is =
                |field: &Value, own| field.as_str().is_none_or(|it| it.is_empty() || it == own);
            items.retain(|item| {
                is(&item["repo"], &subject.repo) && is(&item["path"], &subject.path)
            });
            items.iter_mut().for_each(|item| retain_stable(item, subject));
        }
        _ => {}
    }
}

fn encode_segment(name: &str) -> String {
    percent_encoding::utf8_percent_encode(name, percent_encoding::NON_ALPHANUMERIC).to_string()
}
