//! Cloud Storage's limit of one write per second to a name.

use crate::contract::places;
use std::time::{Duration, Instant};

/// `Place` writes without the store's own retries, so only the HTTP client's retries apply.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn request_retries_outlast_the_write_limit() {
    let place = places::google().await;
    let started = Instant::now();
    place.write("name", b"first".to_vec()).await;
    place.write("name", b"second".to_vec()).await;
    place.remove("name").await;
    place.write("name", b"third".to_vec()).await;
    assert_eq!(place.read("name").await, b"third");
    // A busy machine cannot break a lower bound.
    assert!(started.elapsed() >= Duration::from_secs(3), "the server did not enforce the limit");
}
