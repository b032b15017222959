//! Settings shared by the HTTP backends: retries, TLS, and a timeout for each type of request.
//!
//! | request | timeout |
//! |---|---|
//! | completing a multipart upload | `completion`: the server may have to assemble gigabytes, and only some servers send whitespace in the meantime |
//! | any other request with a body | `silence`, plus one second per 256 KiB |
//! | everything else | `silence` until the response starts, and again between chunks |
//!
//! No request takes longer than `completion`. A single timeout would be either too short to
//! complete a large upload, or too long to detect an unanswered small request.

use crate::StoreConfig;
use async_trait::async_trait;
use object_store::{
    BackoffConfig, ClientOptions, Result, RetryConfig,
    client::{
        HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse,
        HttpService, ReqwestConnector,
    },
};
use std::time::Duration;

/// Minimum upload rate in bytes per second. Three concurrent parts need 6 Mbit/s.
const SLOWEST: usize = 256 << 10;

/// Returns the client options. TLS is required unless the endpoint starts with `http://`.
pub(super) fn options(config: &StoreConfig, endpoint: Option<&str>) -> ClientOptions {
    let allow_http = endpoint.is_some_and(|endpoint| endpoint.starts_with("http://"));
    ClientOptions::new().with_connect_timeout(config.connect_timeout).with_allow_http(allow_http)
}

/// Returns the retry settings for individual requests.
pub(super) fn retries(config: &StoreConfig) -> RetryConfig {
    RetryConfig {
        backoff: BackoffConfig {
            init_backoff: Duration::from_millis(50),
            max_backoff: Duration::from_secs(2),
            base: 2.0,
        },
        max_retries: config.max_retries,
        retry_timeout: config.retry_timeout,
    }
}

/// A protocol-specific check for whether a request completes a multipart upload.
pub(super) type EndsUpload = fn(&HttpRequest) -> bool;

/// A connector whose clients enforce the timeouts in the module documentation.
#[derive(Debug, Clone, Copy)]
pub(super) struct Deadlines {
    silence: Duration,
    completion: Duration,
    ends_upload: EndsUpload,
}

impl Deadlines {
    pub(super) fn new(config: &StoreConfig, ends_upload: EndsUpload) -> Self {
        let (silence, completion) = (config.request_timeout, config.completion_timeout);
        Self { silence, completion, ends_upload }
    }
}

impl HttpConnector for Deadlines {
    fn connect(&self, options: &ClientOptions) -> Result<HttpClient> {
        let connect = |options| ReqwestConnector::default().connect(&options);
        let bounded = options.clone().with_timeout(self.completion);
        // The read timeout also runs while the request body is being sent, so requests with a body
        // use a separate client without it.
        let asking = connect(bounded.clone().with_read_timeout(self.silence))?;
        let sending = connect(bounded)?;
        let Self { silence, ends_upload, .. } = *self;
        Ok(HttpClient::new(Client { asking, sending, silence, ends_upload }))
    }
}

#[derive(Debug)]
struct Client {
    asking: HttpClient,
    sending: HttpClient,
    silence: Duration,
    ends_upload: EndsUpload,
}

#[async_trait]
impl HttpService for Client {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        metrics::counter!("ax_store_requests_total", "kind" => request_kind(&request)).increment(1);
        if (self.ends_upload)(&request) {
            return self.sending.execute(request).await;
        }
        let num_bytes = request.body().content_length();
        if num_bytes == 0 {
            return self.asking.execute(request).await;
        }
        let deadline = self.silence + Duration::from_secs((num_bytes / SLOWEST) as u64);
        let answer = tokio::time::timeout(deadline, self.sending.execute(request)).await;
        answer.map_err(|late| HttpError::new(HttpErrorKind::Timeout, late))?
    }
}

/// Classifies a request as providers bill it. S3 and Google list with `list-type`, and Azure with `comp`.
fn request_kind(request: &HttpRequest) -> &'static str {
    let has = |wanted| {
        request.uri().query().unwrap_or_default().split('&').any(|parameter| parameter == wanted)
    };
    match request.method().as_str() {
        "GET" if has("list-type=2") || has("comp=list") => "list",
        "GET" | "HEAD" => "read",
        "DELETE" => "delete",
        "POST" if has("delete") || has("comp=batch") => "delete",
        _ => "write",
    }
}
