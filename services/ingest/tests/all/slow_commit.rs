//! A commit that takes long to compare does not delay pushes.

use crate::support::{Fixture, Repo, eventually};
use ax_content::{Filtered, TextFilter};
use ax_ingest::{Control, Worker};
use ax_model::CodedError;
use bytes::Bytes;
use std::sync::{
    Arc, Mutex,
    atomic::{AtomicBool, Ordering},
    mpsc,
};

const OLD_LINE: &str = "only in the history";

/// Signals a push when it first reads the old line. Later reads wait until the gate's sender is dropped.
struct SlowFilter {
    is_awaited: Arc<AtomicBool>,
    gate: Mutex<mpsc::Receiver<()>>,
}

impl TextFilter for SlowFilter {
    fn stamp(&self) -> u64 {
        4
    }

    fn require_ready(&self) -> Result<(), CodedError> {
        Ok(())
    }

    fn apply(&self, _: &str, files: Vec<(String, Bytes)>) -> Result<Vec<Filtered>, CodedError> {
        if files.iter().any(|(_, text)| text == OLD_LINE)
            && self.is_awaited.swap(true, Ordering::Relaxed)
        {
            self.gate.lock().unwrap().recv().unwrap_err();
        }
        Ok(files.into_iter().map(|(_, text)| Ok(text)).collect())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn push_is_emitted_while_an_earlier_commit_is_compared() {
    let repo = Repo::new();
    let mut fixture =
        Fixture::new(repo.write("a", OLD_LINE).commit("one").write("a", "").commit("two").path());
    let [interrupted, control] = [(); 2].map(|()| Control::alone(&fixture.name(), &fixture.config));
    let (release, gate) = mpsc::channel();
    let filter = SlowFilter { is_awaited: interrupted.is_awaited.clone(), gate: gate.into() };
    fixture.config.filter.plugins = Some(Arc::new(filter));
    fixture.config.filter.ever_installed = Arc::new(["slow".to_owned()].into());
    fixture.registration.history_depth = 100;
    let num_records_with = |text: &str| {
        let records = fixture.log.records();
        records.iter().filter(|record| format!("{record:?}").contains(text)).count()
    };
    let (deps, config) = (&fixture.deps, &fixture.config);
    let mut worker = Worker::new(fixture.registration.clone()).unwrap();
    worker.step(deps, config, &control).await.unwrap();
    worker.continue_history(deps, config, &interrupted).await.unwrap();

    repo.write("b", "pushed line").commit("three");
    worker.step(deps, config, &control).await.unwrap();
    assert!(num_records_with("pushed line") > 0 && worker.has_waiting_commits());
    assert_eq!(num_records_with(OLD_LINE), 0);

    drop(release);
    eventually("the end of the import", async || {
        worker.continue_history(deps, config, &control).await.unwrap();
        !worker.has_waiting_commits()
    })
    .await;
    assert_eq!(num_records_with(OLD_LINE), 2, "one commit adds the line, and one removes it");
}
