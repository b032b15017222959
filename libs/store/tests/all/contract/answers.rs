//! Answers of a real S3 server that come late or never, and of one that pads them with white space.

use crate::{
    contract::places,
    support::{Writer, check_chain, segment_file, shard},
};
use ax_harness::{AnswerProxy, Harm, S3};
use ax_model::{Epoch, OffsetRange, SegmentEntry};
use ax_store::{Backend, RetryPolicy, S3Config, Secret, Store, StoreConfig, StoreError};
use std::{path::PathBuf, time::Duration};
use tempfile::TempDir;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
};

/// What only the end of an upload says.
const COMPLETION: &str = "<CompleteMultipartUpload";
/// What only a conditional write says.
const CONDITIONAL: &str = "if-none-match: *";
const SILENCE: Duration = Duration::from_secs(2);
const LATE: Duration = Duration::from_millis(4_800);

struct Behind {
    proxy: AnswerProxy,
    /// Through the proxy, with short time-outs.
    store: Store,
    /// Past it.
    sound: Store,
    dir: TempDir,
    _server: S3,
}

async fn behind_a_proxy() -> Behind {
    let server = S3::start().await.unwrap();
    server.create_bucket("bucket").unwrap();
    let target = server.endpoint().trim_start_matches("http://");
    let proxy = AnswerProxy::start(target).await.unwrap();
    let sound = places::s3_config(&server, server.endpoint());
    let behind = format!("http://{}", proxy.address());
    let config = StoreConfig { request_timeout: SILENCE, ..places::s3_config(&server, &behind) };
    let (store, sound) = (Store::open(&config).unwrap(), Store::open(&sound).unwrap());
    Behind { proxy, store, sound, dir: tempfile::tempdir().unwrap(), _server: server }
}

impl Behind {
    /// A segment that goes up in two parts.
    fn segment(&self, seed: u64) -> (PathBuf, SegmentEntry) {
        segment_file(self.dir.path(), Epoch(1), seed, 9 << 20, OffsetRange::default())
    }

    async fn check(&self, entry: &SegmentEntry) {
        let dest = self.dir.path().join("back");
        shard(&self.sound).fetch_segment(entry, &dest).await.unwrap();
    }
}

/// Regression: each request had the same ten seconds, after which the upload was ended, each time again.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn what_takes_long_by_its_nature_is_waited_for() {
    let place = behind_a_proxy().await;
    let (source, entry) = place.segment(1);
    place.proxy.harm(COMPLETION, 2, Harm::Late(LATE));
    place.proxy.harm("partNumber=1", 2, Harm::Late(LATE));
    let entry = shard(&place.store).put_segment(&source, &entry).await.unwrap();
    assert_eq!(place.proxy.left(), 2, "each was asked once");
    place.check(&entry).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn an_upload_whose_end_was_not_answered_is_found() {
    let place = behind_a_proxy().await;
    for times in [1, 2, 20] {
        let (source, entry) = place.segment(times.into());
        place.proxy.harm(COMPLETION, times, Harm::Lost);
        let entry = shard(&place.store).put_segment(&source, &entry).await.unwrap();
        place.check(&entry).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_conditional_write_without_an_answer_is_read_back() {
    let place = behind_a_proxy().await;
    let mut writer = Writer::take_over(&place.store, 1, "w").await.unwrap();
    for times in [1, 2, 3, 5] {
        place.proxy.harm(CONDITIONAL, times, Harm::Lost);
        let link = writer.step(1, 100).await.unwrap();
        assert_eq!(check_chain(&place.sound).await.last(), Some(&*link));
        let text = format!("text {times}").repeat(1_000);
        place.proxy.harm(CONDITIONAL, times, Harm::Lost);
        let blob = place.store.put_blob(text.clone().into()).await.unwrap();
        assert_eq!(place.sound.get_blob(&blob).await.unwrap(), text);
    }
}

/// As Amazon's documentation describes it: 200 at once, white space while it works, and the outcome after
/// that, which may be an error. No server of the tests does it, hence a small one here.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn an_outcome_after_white_space_is_the_outcome() {
    let done =
        r#"<CompleteMultipartUploadResult><ETag>"tag"</ETag></CompleteMultipartUploadResult>"#;
    let failed = "<Error><Code>InternalError</Code></Error>";
    for (outcome, is_done) in [(done, true), (failed, false)] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let s3 = S3Config {
            endpoint: Some(format!("http://{}", listener.local_addr().unwrap())),
            access_key: Some("key".into()),
            secret_key: Some(Secret("secret".into())),
            ..S3Config::new("bucket")
        };
        let config = StoreConfig {
            request_timeout: SILENCE,
            max_retries: 1,
            retry_policy: RetryPolicy::without_waits(1),
            ..StoreConfig::new(Backend::S3(s3))
        };
        let server = tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(answer(client, outcome));
            }
        });
        let dir = tempfile::tempdir().unwrap();
        let (source, entry) =
            segment_file(dir.path(), Epoch(1), 1, 9 << 20, OffsetRange::default());
        let store = Store::open(&config).unwrap();
        let result = shard(&store).put_segment(&source, &entry).await;
        match is_done {
            true => drop(result.unwrap()),
            false => assert!(matches!(result, Err(StoreError::Unavailable { .. })), "{result:?}"),
        }
        server.abort();
    }
}

/// One request and its answer.
async fn answer(mut client: TcpStream, outcome: &str) -> Option<()> {
    let mut request = Vec::new();
    let head = loop {
        client.read_buf(&mut request).await.ok().filter(|n| *n > 0)?;
        if let Some(end) = request.windows(4).position(|bytes| bytes == b"\r\n\r\n") {
            break String::from_utf8_lossy(&request[..end + 4]).to_lowercase();
        }
    };
    let length = head.split("content-length: ").nth(1).and_then(|rest| rest.lines().next());
    let length: usize = length.and_then(|length| length.parse().ok()).unwrap_or(0);
    while request.len() < head.len() + length {
        client.read_buf(&mut request).await.ok().filter(|n| *n > 0)?;
    }
    let started =
        "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>";
    let (status, body) = match head.lines().next()? {
        line if line.starts_with("head") => ("404 Not Found", ""),
        line if line.contains("?uploads") => ("200 OK", started),
        line if line.starts_with("post") => ("200 OK", outcome),
        _ => ("200 OK", ""),
    };
    let head = format!("HTTP/1.1 {status}\r\nconnection: close\r\netag: \"tag\"\r\n\r\n");
    client.write_all(head.as_bytes()).await.ok()?;
    if body == outcome {
        client.write_all(b"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n").await.ok()?;
        // Longer than the silence that is allowed.
        for _ in 0..24 {
            // tidy: sleep: a server that works for a while is what this stands for
            tokio::time::sleep(SILENCE / 16).await;
            client.write_all(b" \n").await.ok()?;
        }
    }
    client.write_all(body.as_bytes()).await.ok()
}
