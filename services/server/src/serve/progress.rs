//! Shows import progress for `ax serve`: a progress bar per repository on a terminal, and otherwise
//! a log line for each phase change.

use ax_cluster::{Cluster, Cursor, IngestProgress};
use ax_common::{format_age, format_bytes};
use ax_terminal::import_progress::describe_files;
use indicatif::{MultiProgress, ProgressBar, ProgressStyle};
use std::{collections::BTreeMap, io::IsTerminal, time::Duration};
use tokio_util::sync::CancellationToken;

/// Minimum time between two updates.
const PAUSE: Duration = Duration::from_millis(10);

/// Shows import progress until `shutdown` is cancelled.
pub(crate) async fn show(cluster: Cluster, shutdown: CancellationToken) {
    let mut table = cluster.table::<IngestProgress>();
    let mut screen: Box<dyn Screen> = match std::io::stderr().is_terminal() {
        true => Box::new(Bars::default()),
        false => Box::new(Lines::default()),
    };
    let mut cursor = Cursor::default();
    loop {
        match table.changes(&mut cursor) {
            (rows, Some(changed)) => {
                changed.iter().filter_map(|name| rows.get(name)).for_each(|it| screen.update(it));
            }
            (rows, None) => rows.values().for_each(|progress| screen.update(progress)),
        }
        let next_update = async {
            tokio::time::sleep(PAUSE).await;
            table.changed().await;
        };
        tokio::select! {
            () = shutdown.cancelled() => return,
            () = next_update => {}
        }
    }
}

/// An output for progress updates.
trait Screen: Send {
    fn update(&mut self, progress: &IngestProgress);
}

/// One progress bar per running import. A finished import is replaced by a summary line.
#[derive(Default)]
struct Bars {
    all: MultiProgress,
    bars: BTreeMap<String, ProgressBar>,
    finished: BTreeMap<String, i64>,
}

impl Screen for Bars {
    fn update(&mut self, progress: &IngestProgress) {
        let name = &progress.name;
        if is_over(progress) {
            if let Some(bar) = self.bars.remove(name) {
                bar.finish_and_clear();
            }
            let first_time = self.finished.insert(name.clone(), progress.started_at_ms)
                != Some(progress.started_at_ms);
            if first_time {
                let _ = self.all.println(summary(progress)); // the terminal may be closed
            }
            return;
        }
        let bar = self.bars.entry(name.clone()).or_insert_with(|| self.all.add(new_bar()));
        bar.set_length(progress.files_total.max(1));
        bar.set_position(progress.files_done);
        bar.set_message(format!("{name}: {}", details(progress)));
    }
}

/// One log line per phase change.
#[derive(Default)]
struct Lines {
    phases: BTreeMap<String, String>,
}

impl Screen for Lines {
    fn update(&mut self, progress: &IngestProgress) {
        let phase = format!("{}{}", progress.phase, progress.failure);
        if self.phases.insert(progress.name.clone(), phase.clone()) != Some(phase) {
            tracing::info!(
                repo = progress.name,
                phase = progress.phase,
                files = progress.files_done,
                bytes = progress.bytes_done,
                failure = progress.failure,
                "import"
            );
        }
    }
}

fn is_over(progress: &IngestProgress) -> bool {
    matches!(progress.phase.as_str(), "done" | "failed")
}

fn summary(progress: &IngestProgress) -> String {
    if !progress.failure.is_empty() {
        return format!("{}: {}", progress.name, progress.failure);
    }
    let took = ax_model::now_ms() - progress.started_at_ms;
    let files = ax_common::plural(progress.files_done, "file");
    let bytes = format_bytes(progress.bytes_done);
    format!("{}: {files}, {bytes} read in {}", progress.name, format_age(took))
}

fn details(progress: &IngestProgress) -> String {
    let IngestProgress { phase, files_done, files_total, bytes_done, remaining_ms, .. } = progress;
    let mut said = vec![phase.clone(), describe_files(phase, *files_done, *files_total)];
    if *bytes_done > 0 {
        said.push(format_bytes(*bytes_done));
    }
    if *remaining_ms > 0 {
        said.push(format!("about {} left", format_age(*remaining_ms)));
    }
    said.retain(|part| !part.is_empty());
    said.join(", ")
}

fn new_bar() -> ProgressBar {
    let style = ProgressStyle::with_template("{bar:24} {msg}");
    let bar = ProgressBar::new(1);
    style.map(|style| bar.set_style(style)).unwrap_or_default();
    bar
}
