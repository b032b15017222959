//! Makes the request of a row, and classifies the response.

use super::rows::Request;
use crate::insight::model::{Model, calls, says};
use ax_e2e::Api;
use reqwest::Method;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The claim that a response makes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Claim {
    Complete,
    /// A gap, or an error that names an outage, a timeout or a limit.
    Gap,
    /// Any other error, such as "not found".
    Refused,
}

#[derive(Clone)]
pub struct Reader {
    pub api: Api,
    pub model: Model,
    /// The path and the description of each operation, by its ID.
    pub operations: BTreeMap<String, (String, Value)>,
    /// Sent to each operation that has a `timeout` parameter.
    pub timeout: Option<&'static str>,
}

impl Reader {
    pub async fn new(api: Api, model: Model) -> Self {
        let operations = operations(&api).await;
        Self { api, model, operations, timeout: None }
    }

    pub async fn mcp(&self, method: &str, params: Value) -> Value {
        let request = self
            .api
            .request(Method::POST, "/mcp")
            .header("accept", "application/json, text/event-stream");
        let body = json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params});
        request.json(&body).send().await.unwrap().json::<Value>().await.unwrap()["result"].take()
    }

    /// Returns the claim and the text of the response. For `ask`, the text includes the model's input.
    pub async fn read(&self, request: Request) -> (Claim, String) {
        match request {
            Request::Api(id, input) => {
                self.model.script([
                    calls("search_code", json!({"query": "charge rev:v1", "mode": "query"})),
                    says("Done."),
                ]);
                let (is_success, text) = self.operation(id, input).await;
                let claim = if is_success && !text.contains("event: error") {
                    api_claim(&text)
                } else {
                    error_claim(&text)
                };
                (claim, format!("{text}{}", json!(self.model.requests())))
            }
            Request::Tool(name, arguments) => {
                let arguments: Value = serde_json::from_str(arguments).unwrap();
                let result =
                    self.mcp("tools/call", json!({"name": name, "arguments": arguments})).await;
                let text = result["content"][0]["text"].as_str().unwrap().to_owned();
                let has_gap = text.contains("complete=no") && text.contains("may be incomplete");
                (claim(result["isError"] != true, has_gap, &text), text)
            }
            Request::Page(address) => {
                let (is_success, text) = send(self.api.request(Method::GET, address)).await;
                let has_gap =
                    text.contains("are incomplete") || text.contains("results-incomplete");
                (claim(is_success, has_gap, &text), text)
            }
        }
    }

    pub async fn operation(&self, id: &str, input: &str) -> (bool, String) {
        let (path, operation) = &self.operations[id];
        let path = path.replace("{id}", "pay").replace("{plugin}", "lister");
        if let Ok(body) = serde_json::from_str::<Value>(input) {
            return send(self.api.request(Method::POST, &path).json(&body)).await;
        }
        let timeout =
            self.timeout.filter(|_| operation["parameters"].to_string().contains("timeout"));
        let timeout = timeout.map(|time| format!("&timeout={time}")).unwrap_or_default();
        send(self.api.request(Method::GET, &format!("{path}?{input}{timeout}"))).await
    }
}

/// Returns the path and the description of each operation, by its ID.
pub async fn operations(api: &Api) -> BTreeMap<String, (String, Value)> {
    let (description, mut operations) =
        (api.get_ok("/api/v1/openapi.json", &[]).await.unwrap(), BTreeMap::new());
    for (path, methods) in description["paths"].as_object().unwrap() {
        for operation in methods.as_object().unwrap().values() {
            operations.insert(
                operation["operationId"].as_str().unwrap().to_owned(),
                (path.clone(), operation.clone()),
            );
        }
    }
    operations
}

/// Returns whether the request succeeded, and the body followed by the name of a download.
async fn send(request: reqwest::RequestBuilder) -> (bool, String) {
    let response = request.send().await.unwrap();
    let (status, headers) = (response.status(), response.headers().clone());
    assert!(status != 503 || headers.contains_key("retry-after"), "{response:?}");
    let name = headers.get("content-disposition").map_or("", |value| value.to_str().unwrap());
    (status.is_success(), response.text().await.unwrap() + name)
}

fn api_claim(text: &str) -> Claim {
    let last = text.trim_end().lines().last().unwrap().trim_start_matches("data:");
    let body: Value = serde_json::from_str(last).unwrap();
    if body["code"].is_string() {
        return error_claim(text);
    }
    let holder = if body["summary"].is_object() { &body["summary"] } else { &body };
    let has_gap = !holder["coverage"]["gaps"].as_array().expect(text).is_empty();
    assert_eq!(holder["coverage"]["complete"], !has_gap, "{text}");
    assert_ne!(holder["partial"], !has_gap, "{text}");
    claim(true, has_gap, text)
}

fn claim(is_success: bool, has_gap: bool, text: &str) -> Claim {
    match (is_success, has_gap) {
        (false, _) => error_claim(text),
        (true, true) => Claim::Gap,
        (true, false) => Claim::Complete,
    }
}

fn error_claim(text: &str) -> Claim {
    use ax_model::Code;
    let code = text.find("AX-").and_then(|at| Code::parse(&text[at..at + 7])).expect(text);
    let is_limit = matches!(code, Code::QueryTooLarge | Code::RewriteRefused);
    let is_late_command =
        code == Code::CommandRefused && text.contains(Code::QueryDeadline.as_str());
    let is_fault = code.is_temporary() || code == Code::SegmentCorrupt;
    if is_fault || is_limit || is_late_command || text.contains("shallow clone") {
        Claim::Gap
    } else {
        Claim::Refused
    }
}
