//! A scripted endpoint for failures and hostile replies. `tests/integrations` uses a real one.

use axum::{Json, Router, http::StatusCode};
use serde_json::{Value, json};
use std::{
    collections::VecDeque,
    sync::{Arc, Mutex},
};

#[derive(Clone, Default)]
pub struct Model {
    pub url: String,
    replies: Arc<Mutex<VecDeque<(u16, String)>>>,
    requests: Arc<Mutex<Vec<Value>>>,
}

impl Model {
    /// Starts an endpoint that never responds once its script has run out.
    pub async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let model =
            Self { url: format!("http://{}", listener.local_addr().unwrap()), ..Self::default() };
        let shared = model.clone();
        let routes = Router::new().fallback(move |Json(body): Json<Value>| {
            shared.requests.lock().unwrap().push(body);
            let reply = shared.replies.lock().unwrap().pop_front();
            async move {
                let Some((status, body)) = reply else { return std::future::pending().await };
                (StatusCode::from_u16(status).unwrap(), [("retry-after", "0")], body)
            }
        });
        tokio::spawn(async { axum::serve(listener, routes).await });
        model
    }

    pub fn script(&self, replies: impl IntoIterator<Item = (u16, String)>) {
        *self.replies.lock().unwrap() = replies.into_iter().collect();
        self.requests.lock().unwrap().clear();
    }

    pub fn requests(&self) -> Vec<Value> {
        self.requests.lock().unwrap().clone()
    }
}

pub fn stream(events: &[Value]) -> (u16, String) {
    (200, events.iter().map(|event| format!("data: {event}\r\n\r\n")).collect())
}

pub fn says(text: &str) -> (u16, String) {
    let pieces = text.chars().map(|c| json!({"choices": [{"delta": {"content": c}}]}));
    stream(&pieces.chain([json!({"choices": [{"finish_reason": "stop"}]})]).collect::<Vec<_>>())
}

pub fn calls(name: &str, arguments: Value) -> (u16, String) {
    let function = json!({"name": name, "arguments": arguments.to_string()});
    let delta = json!({"tool_calls": [{"index": 0, "id": "1", "function": function}]});
    stream(&[json!({"choices": [{"delta": delta, "finish_reason": "tool_calls"}]})])
}
