//! A minimal LSP client. It shares no code with the server.

use super::WITHIN;
use percent_encoding::{CONTROLS, percent_decode_str, utf8_percent_encode};
use serde_json::{Value, json};
use std::{
    path::{Path, PathBuf},
    process::Stdio,
};
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    process::{Child, ChildStdout, Command},
    time::timeout,
};

pub struct Editor {
    process: Child,
    output: BufReader<ChildStdout>,
    last_id: u64,
    /// The messages that the server has shown to the user.
    pub warnings: Vec<String>,
}

impl Editor {
    pub fn spawn(command: &mut Command) -> Self {
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let output = BufReader::new(process.stdout.take().unwrap());
        Self { process, output, last_id: 0, warnings: Vec::new() }
    }

    /// Returns the server's capabilities.
    pub async fn initialize(&mut self, folder: &Path, capabilities: Value) -> Value {
        let params = json!({"rootUri": uri(folder), "capabilities": capabilities});
        let mut result = self.request("initialize", params).await;
        self.notify("initialized", json!({})).await;
        result["capabilities"].take()
    }

    pub async fn open(&mut self, path: &Path, text: &str) {
        let item = json!({"uri": uri(path), "languageId": "go", "version": 1, "text": text});
        self.notify("textDocument/didOpen", json!({"textDocument": item})).await;
    }

    pub async fn change(&mut self, path: &Path, text: &str) {
        let params =
            json!({"textDocument": {"uri": uri(path)}, "contentChanges": [{"text": text}]});
        self.notify("textDocument/didChange", params).await;
    }

    /// Sends a request about a position, such as `definition`, and returns its result.
    pub async fn at(&mut self, feature: &str, path: &Path, line: u32, character: u32) -> Value {
        let params = json!({
            "textDocument": {"uri": uri(path)},
            "position": {"line": line, "character": character},
            "context": {"includeDeclaration": false},
        });
        self.request(&format!("textDocument/{feature}"), params).await
    }

    pub async fn symbols(&mut self, query: &str) -> Value {
        self.request("workspace/symbol", json!({"query": query})).await
    }

    pub async fn request(&mut self, method: &str, params: Value) -> Value {
        let id = self.start(method, params).await;
        let mut response = self.response().await;
        assert!(response["id"] == id && response.get("result").is_some(), "{method}: {response}");
        response["result"].take()
    }

    /// Sends a request, and returns its ID.
    pub async fn start(&mut self, method: &str, params: Value) -> u64 {
        self.last_id += 1;
        let request =
            json!({"jsonrpc": "2.0", "id": self.last_id, "method": method, "params": params});
        self.send(&request.to_string()).await;
        self.last_id
    }

    pub async fn notify(&mut self, method: &str, params: Value) {
        self.send(&json!({"jsonrpc": "2.0", "method": method, "params": params}).to_string()).await;
    }

    pub async fn send(&mut self, body: &str) {
        let message = format!("Content-Length: {}\r\n\r\n{body}", body.len());
        self.process.stdin.as_mut().unwrap().write_all(message.as_bytes()).await.unwrap();
    }

    /// Returns the next response, and collects the warnings before it.
    pub async fn response(&mut self) -> Value {
        loop {
            let message = timeout(WITHIN, self.read()).await.unwrap();
            match message["params"]["message"].as_str() {
                Some(text) => self.warnings.push(text.to_owned()),
                None => return message,
            }
        }
    }

    /// Closes standard input, and returns the exit status.
    pub async fn close(mut self) -> Option<i32> {
        timeout(WITHIN, self.process.wait()).await.unwrap().unwrap().code()
    }

    async fn read(&mut self) -> Value {
        let mut header = String::new();
        for _ in 0..2 {
            self.output.read_line(&mut header).await.unwrap();
        }
        let length = header.trim().strip_prefix("Content-Length: ").expect(&header);
        let mut body = vec![0; length.parse().unwrap()];
        self.output.read_exact(&mut body).await.unwrap();
        serde_json::from_slice(&body).unwrap()
    }
}

fn uri(path: &Path) -> String {
    format!("file://{}", utf8_percent_encode(path.to_str().unwrap(), CONTROLS)).replace(' ', "%20")
}

/// Returns the file of a location.
pub fn path(location: &Value) -> PathBuf {
    let encoded = location["uri"].as_str().unwrap_or_else(|| panic!("no location: {location}"));
    percent_decode_str(&encoded["file://".len()..]).decode_utf8().unwrap().as_ref().into()
}

/// Describes locations as `DIRECTORY/FILE:LINE:START-END`, in sorted order.
pub fn describe(locations: &Value) -> Vec<String> {
    let describe = |item: &Value| {
        let location = item.get("location").unwrap_or(item);
        let path = path(location);
        let name = path.strip_prefix(path.ancestors().nth(2).unwrap()).unwrap().display();
        let (start, end) = (&location["range"]["start"], &location["range"]["end"]);
        format!("{name}:{}:{}-{}", start["line"], start["character"], end["character"])
    };
    let mut all: Vec<_> = locations.as_array().expect("a list").iter().map(describe).collect();
    all.sort();
    all
}
