//! A live copy of all records of one type.

use crate::{Cluster, ClusterError, Cursor, Record, cluster::decode, journal::Journal};
use ax_coordination::{Coordination, CoordinationError, Entry, Event, Listing};
use bytes::Bytes;
use parking_lot::Mutex;
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::{sync::watch, time::Instant};
use tokio_util::sync::{CancellationToken, DropGuard};

/// Records, keyed by the part of the key after the prefix.
pub type Rows<R> = Arc<BTreeMap<String, R>>;

/// A value that a [`Table`] can hold: a whole record, or only the part that a reader needs.
pub trait Row: Clone + PartialEq + Send + Sync + 'static {
    /// The prefix of the keys.
    const KEY_PREFIX: &'static str;

    /// Parses the value of a key.
    fn parse(key: &str, value: &Bytes) -> Result<Self, ClusterError>;
}

impl<R: Record> Row for R {
    const KEY_PREFIX: &'static str = R::PREFIX;

    fn parse(key: &str, value: &Bytes) -> Result<Self, ClusterError> {
        decode(key, value)
    }
}

/// Delay before retrying after the store fails to respond.
const RETRY_AFTER: Duration = Duration::from_millis(300);

/// A copy of all records of a type, updated in the background. The last known rows remain readable
/// while the store is unavailable, so queries do not depend on it. Cheap to clone. The background
/// task stops when the last clone is dropped.
pub struct Table<R> {
    rows: watch::Receiver<Option<Rows<R>>>,
    /// Changed only while `rows` is locked for writing, so that a reader sees both in one state.
    journal: Arc<Mutex<Journal>>,
    lost_at: Arc<LostAt>,
    stop: Arc<DropGuard>,
}

/// When the watch was lost, or `None` while it is working.
type LostAt = Mutex<Option<Instant>>;

impl Cluster {
    /// Returns a live copy of all records of a type.
    pub fn table<R: Record>(&self) -> Table<R> {
        Table::follow(self.store().clone(), self.key::<R>(""))
    }

    /// Like [`Self::table`], for rows that are not records, and do not belong to a generation.
    pub fn view<R: Row>(&self) -> Table<R> {
        Table::follow(self.store().clone(), R::KEY_PREFIX.to_owned())
    }
}

impl<R> Clone for Table<R> {
    fn clone(&self) -> Self {
        Self {
            rows: self.rows.clone(),
            journal: self.journal.clone(),
            lost_at: self.lost_at.clone(),
            stop: self.stop.clone(),
        }
    }
}

impl<R: Row> Table<R> {
    /// Starts watching the keys under `prefix`.
    fn follow(store: Arc<dyn Coordination>, prefix: String) -> Self {
        let (publish, rows) = watch::channel(None);
        let stop = CancellationToken::new();
        let (journal, lost_at) = (Arc::<Mutex<Journal>>::default(), Arc::<LostAt>::default());
        spawn_follower(
            store,
            prefix,
            Box::new(publish),
            journal.clone(),
            lost_at.clone(),
            stop.clone(),
        );
        Self { rows, journal, lost_at, stop: Arc::new(stop.drop_guard()) }
    }

    /// Returns the current rows, which are empty until the first listing. Drop them soon: a change
    /// that arrives while they are held has to copy all rows.
    pub fn rows(&self) -> Rows<R> {
        self.rows.borrow().clone().unwrap_or_default()
    }

    /// Returns the current rows and the keys that have changed since `cursor`, which it advances.
    /// The keys are `None` if any row may have changed.
    pub fn changes(&self, cursor: &mut Cursor) -> (Rows<R>, Option<Vec<String>>) {
        let rows = self.rows.borrow();
        (rows.clone().unwrap_or_default(), self.journal.lock().advance(cursor))
    }

    /// Checks whether the first listing has completed.
    pub fn is_loaded(&self) -> bool {
        self.rows.borrow().is_some()
    }

    /// Returns how long the watch has been down: zero while it works, `None` before the first
    /// listing.
    pub fn lost_for(&self) -> Option<Duration> {
        self.is_loaded().then(|| self.lost_at.lock().map_or(Duration::ZERO, |at| at.elapsed()))
    }

    /// Checks whether the rows have been loaded, and the watch works.
    pub fn is_live(&self) -> bool {
        self.is_loaded() && self.lost_at.lock().is_none()
    }

    /// Waits for the first listing, and returns the rows.
    pub async fn loaded(&self) -> Rows<R> {
        let mut rows = self.rows.clone();
        match rows.wait_for(Option::is_some).await {
            Ok(rows) => rows.clone().unwrap_or_default(),
            Err(_) => Rows::default(), // the background task exits only at shutdown
        }
    }

    /// Waits until the rows have changed since the previous call on this clone.
    pub async fn changed(&mut self) {
        if self.rows.changed().await.is_err() {
            std::future::pending::<()>().await; // the task has exited: no more changes
        }
    }
}

/// Receives the changes of a table. It hides the type of the records, so that the background task
/// is compiled only once.
trait RowSink: Send + Sync {
    fn replace(&self, journal: &Mutex<Journal>, entries: Vec<Entry>);
    fn apply(&self, journal: &Mutex<Journal>, events: Vec<Event>);
}

impl<R: Row> RowSink for watch::Sender<Option<Rows<R>>> {
    fn replace(&self, journal: &Mutex<Journal>, entries: Vec<Entry>) {
        let mut rows = BTreeMap::new();
        for entry in entries {
            set_row::<R>(&mut rows, entry.key, &entry.value);
        }
        self.send_if_modified(|known| {
            let differs = known.as_deref() != Some(&rows);
            if differs {
                *known = Some(Arc::new(rows));
                journal.lock().record_all();
            }
            differs
        });
    }

    fn apply(&self, journal: &Mutex<Journal>, events: Vec<Event>) {
        apply(self, journal, events);
    }
}

fn spawn_follower(
    store: Arc<dyn Coordination>,
    prefix: String,
    sink: Box<dyn RowSink>,
    journal: Arc<Mutex<Journal>>,
    lost_at: Arc<LostAt>,
    stop: CancellationToken,
) {
    tokio::spawn(async move {
        tokio::select! {
            () = stop.cancelled() => {}
            () = follow(store, &prefix, &*sink, &journal, &lost_at) => {}
        }
    });
}

/// Lists the keys, then watches them. Starts over whenever the watch fails.
async fn follow(
    store: Arc<dyn Coordination>,
    prefix: &str,
    sink: &dyn RowSink,
    journal: &Mutex<Journal>,
    lost_at: &LostAt,
) {
    loop {
        if let Err(error) = follow_once(&*store, prefix, sink, journal, lost_at).await {
            lost_at.lock().get_or_insert_with(Instant::now);
            tracing::debug!(prefix, %error, "restarting the watch");
        }
        tokio::time::sleep(RETRY_AFTER).await;
    }
}

async fn follow_once(
    store: &dyn Coordination,
    prefix: &str,
    sink: &dyn RowSink,
    journal: &Mutex<Journal>,
    lost_at: &LostAt,
) -> Result<(), CoordinationError> {
    let Listing { entries, revision } = store.list(prefix).await?;
    sink.replace(journal, entries);
    *lost_at.lock() = None;
    let mut changes =
        store.watch(prefix, ax_coordination::Revision(revision.0.saturating_add(1))).await?;
    loop {
        sink.apply(journal, changes.next().await?);
    }
}

/// Applies events to the published rows. Copies the rows only if a reader still holds them.
fn apply<R: Row>(
    publish: &watch::Sender<Option<Rows<R>>>,
    journal: &Mutex<Journal>,
    events: Vec<Event>,
) {
    let current: Option<Rows<R>> = publish.borrow().clone();
    // The channel and `current` hold two references. Copy before `send_modify`, which blocks
    // readers. If a reader arrives in between, `make_mut` copies instead.
    let held = current.filter(|rows| Arc::strong_count(rows) > 2);
    let copy = held.map(|rows| Arc::new(BTreeMap::clone(&rows)));
    publish.send_modify(|known| {
        if copy.is_some() {
            *known = copy;
        }
        let rows = Arc::make_mut(known.get_or_insert_default());
        let mut journal = journal.lock();
        for event in events {
            match event {
                Event::Put(entry) => {
                    journal.record(record_id::<R>(&entry.key));
                    set_row::<R>(rows, entry.key, &entry.value);
                }
                Event::Deleted { key, .. } => {
                    journal.record(record_id::<R>(&key));
                    rows.remove(record_id::<R>(&key));
                }
            }
        }
    });
}

/// Sets a row. A row that cannot be decoded is skipped with a warning, so that it does not block
/// the others.
fn set_row<R: Row>(rows: &mut BTreeMap<String, R>, key: String, value: &Bytes) {
    match R::parse(&key, value) {
        Ok(row) => {
            rows.insert(record_id::<R>(&key).to_owned(), row);
        }
        Err(error) => {
            tracing::warn!(%error, "skipping an unreadable record");
            rows.remove(record_id::<R>(&key));
        }
    }
}

fn record_id<R: Row>(key: &str) -> &str {
    key.split_once(R::KEY_PREFIX).map_or(key, |(_, id)| id)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Registration;
    use ax_coordination::{Entry, Revision};
    use prost::Message as _;

    fn put(name: &str) -> Vec<Event> {
        let row = Registration { name: name.to_owned(), ..Registration::default() };
        let (at, value) = (Revision(1), row.encode_to_vec().into());
        vec![Event::Put(Entry { key: row.key(), value, created: at, modified: at, lease: None })]
    }

    #[test]
    fn rows_are_copied_only_while_a_reader_holds_them() {
        let (publish, receiver) = watch::channel(None::<Rows<Registration>>);
        let rows = || receiver.borrow().clone().unwrap();
        apply(&publish, &Mutex::default(), put("a"));
        let address = rows()["a"].name.as_ptr();
        apply(&publish, &Mutex::default(), put("b"));
        assert_eq!(rows()["a"].name.as_ptr(), address);

        let held = rows();
        apply(&publish, &Mutex::default(), put("c"));
        assert_eq!((held.len(), rows().len()), (2, 3));
    }

    /// Caches use a weak reference to detect changes without forcing a copy.
    #[test]
    fn weak_reference_does_not_match_changed_rows() {
        let (publish, receiver) = watch::channel(None::<Rows<Registration>>);
        let weak = || Arc::downgrade(&receiver.borrow().clone().unwrap());
        apply(&publish, &Mutex::default(), put("a"));
        let before = weak();
        assert!(before.ptr_eq(&weak()));
        apply(&publish, &Mutex::default(), put("b"));
        assert!(!before.ptr_eq(&weak()));
    }
}
