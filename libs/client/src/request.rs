//! A typed request and its response.

use crate::{ApiError, Client, client::fill_path, tolerant};
use ax_api::{Endpoint, Method};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::{marker::PhantomData, ops::Deref};

/// A request that has not been sent yet. Create one with [`Client::call`].
#[must_use]
pub struct Request<'a, Body, Response> {
    untyped: UntypedRequest<'a>,
    bodies: PhantomData<fn(Body) -> Response>,
}

/// The part of a request that does not depend on its types, so that it is compiled only once.
struct UntypedRequest<'a> {
    client: &'a Client,
    method: Method,
    path: String,
    query: Vec<(&'static str, String)>,
    headers: Vec<(&'static str, String)>,
}

/// A successful response. It dereferences to its typed body.
#[derive(Debug, Clone)]
pub struct Reply<T> {
    /// The typed body.
    pub body: T,
    /// The body as the server sent it, including any fields that this client does not recognise.
    pub json: Value,
}

impl Client {
    /// Starts a request to an endpoint. `path` holds the values of its path parameters.
    pub fn call<Body, Response, const N: usize>(
        &self,
        endpoint: Endpoint<Body, Response, N>,
        path: [&str; N],
    ) -> Request<'_, Body, Response> {
        Request::new(self, endpoint.method, fill_path(endpoint.path, &path))
    }

    /// Starts a request to a path that is not part of the versioned API, such as `/debug/heap`.
    pub fn call_path<Body, Response>(
        &self,
        method: Method,
        path: &str,
    ) -> Request<'_, Body, Response> {
        Request::new(self, method, path.to_owned())
    }
}

impl<'a, Body, Response> Request<'a, Body, Response> {
    fn new(client: &'a Client, method: Method, path: String) -> Self {
        let untyped =
            UntypedRequest { client, method, path, query: Vec::new(), headers: Vec::new() };
        Self { untyped, bodies: PhantomData }
    }

    /// Adds a query parameter.
    pub fn query(self, name: &'static str, value: impl ToString) -> Self {
        self.query_opt(name, Some(value))
    }

    /// Adds a query parameter if it has a value.
    pub fn query_opt(mut self, name: &'static str, value: Option<impl ToString>) -> Self {
        self.untyped.query.extend(value.map(|value| (name, value.to_string())));
        self
    }

    /// Adds a header.
    pub fn header(mut self, name: &'static str, value: impl ToString) -> Self {
        self.untyped.headers.push((name, value.to_string()));
        self
    }
}

impl<Body: Serialize, Response: DeserializeOwned> Request<'_, Body, Response> {
    /// Sends the request with a JSON body.
    pub async fn send_body(self, body: &Body) -> Result<Reply<Response>, ApiError> {
        let body =
            serde_json::to_value(body).map_err(|error| ApiError::Unusable(error.to_string()))?;
        Reply::from_json(self.untyped.json(body).await?)
    }

    /// Sends the request with a body, and returns the response without reading it.
    pub async fn stream_body(self, body: &Body) -> Result<reqwest::Response, ApiError> {
        self.untyped.client.send(self.untyped.without_body()?.json(body)).await
    }
}

impl<Response: DeserializeOwned> Request<'_, (), Response> {
    /// Sends a request that has no body.
    pub async fn send(self) -> Result<Reply<Response>, ApiError> {
        Reply::from_json(self.untyped.json(json!({})).await?)
    }

    /// Sends a request whose body is not JSON.
    pub async fn send_bytes(
        self,
        media_type: &'static str,
        body: Vec<u8>,
    ) -> Result<Reply<Response>, ApiError> {
        let request = self.header("content-type", media_type).untyped;
        Reply::from_json(request.client.json(request.without_body()?.body(body)).await?)
    }

    /// Sends the request and returns the unread response, for an event stream or a body that is
    /// not JSON.
    pub async fn stream(self) -> Result<reqwest::Response, ApiError> {
        self.untyped.client.send(self.untyped.build(&json!({}))?).await
    }
}

impl UntypedRequest<'_> {
    fn without_body(&self) -> Result<reqwest::RequestBuilder, ApiError> {
        let mut request = self.client.start(self.method, &self.path, &self.query)?;
        for (name, value) in &self.headers {
            request = request.header(*name, value);
        }
        Ok(request)
    }

    fn build(&self, body: &Value) -> Result<reqwest::RequestBuilder, ApiError> {
        let request = self.without_body()?;
        // The server requires JSON in every POST, to prevent cross-site request forgery.
        Ok(if self.method == Method::Post { request.json(body) } else { request })
    }

    async fn json(self, body: Value) -> Result<Value, ApiError> {
        self.client.json(self.build(&body)?).await
    }
}

impl<T: DeserializeOwned> Reply<T> {
    /// Decodes a response body, or the data of an event. Unknown fields are ignored.
    pub fn from_json(json: Value) -> Result<Self, ApiError> {
        let body =
            tolerant::from_value(&json).map_err(|error| ApiError::Unreadable(error.to_string()))?;
        Ok(Self { body, json })
    }
}

impl<T> Reply<T> {
    /// Returns the items of a list field as the server sent them, to pass them on unchanged.
    pub fn json_items(&self, field: &str) -> &[Value] {
        self.json[field].as_array().map_or(&[], Vec::as_slice)
    }
}

impl<T> Deref for Reply<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.body
    }
}
