//! Writers of large texts and collectors that delete them. Each is stopped between any two steps for any time, or
//! killed there.

use ax_model::StoredBlob;
use ax_store::{BlobSweep, BlobWriter, RetryPolicy, Store, StoreError};
use bytes::Bytes;
use object_store::memory::InMemory;
use rand::{Rng, SeedableRng, rngs::StdRng};
use std::sync::Arc;

const STEPS: usize = 250;
const KEYS: u8 = 3;
const TEXTS: u8 = 4;

struct Record {
    key: u8,
    blob: StoredBlob,
    /// Its writer has noted it as emitted, and will not emit it again.
    is_noted: bool,
}

impl Record {
    /// As ingest writes it: the hash is the first field of a message within others.
    fn value(&self) -> Vec<u8> {
        [&[0x22, 0x26, 0x0a, 0x20][..], &self.blob.hash, &[0x10, 0x01]].concat()
    }
}

/// Where a writer stands in its emission.
enum Step {
    Put,
    Append(StoredBlob),
    Check(usize),
}

struct Writer {
    blobs: BlobWriter,
    step: Step,
    key: u8,
    text: u8,
}

enum Collector {
    Idle,
    Began(BlobSweep),
    Read(BlobSweep),
}

struct Fixture {
    store: Store,
    rng: StdRng,
    /// A record that was compacted away is `None`.
    stream: Vec<Option<Record>>,
    num_swept: u64,
}

fn text(number: u8) -> Bytes {
    Bytes::from(vec![number; 40])
}

impl Fixture {
    fn new(seed: u64) -> Self {
        let store = Store::over(Arc::new(InMemory::new()), RetryPolicy::without_waits(2));
        let rng = StdRng::seed_from_u64(seed);
        Self { store, rng, stream: Vec::new(), num_swept: 0 }
    }

    fn writer(&mut self) -> Writer {
        let (key, text) = (self.rng.random_range(0..KEYS), self.rng.random_range(0..TEXTS));
        Writer { blobs: self.store.blob_writer(), step: Step::Put, key, text }
    }

    async fn write(&mut self, writer: &mut Writer) {
        match &writer.step {
            Step::Put => {
                writer.step = Step::Append(writer.blobs.put(text(writer.text)).await.unwrap());
            }
            Step::Append(blob) => {
                let record = Record { key: writer.key, blob: blob.clone(), is_noted: false };
                self.stream.push(Some(record));
                writer.step = Step::Check(self.stream.len() - 1);
            }
            Step::Check(at) => match writer.blobs.check_not_collected().await {
                Ok(()) => {
                    if let Some(record) = &mut self.stream[*at] {
                        record.is_noted = true;
                    }
                    *writer = self.writer();
                }
                Err(StoreError::Unavailable { .. }) => self.begin_again(writer),
                Err(error) => panic!("{error}"),
            },
        }
    }

    /// What a new process does after a kill, since nothing was noted.
    fn begin_again(&self, writer: &mut Writer) {
        writer.blobs = self.store.blob_writer();
        writer.step = Step::Put;
    }

    async fn collect(&mut self, collector: &mut Collector) {
        *collector = match std::mem::replace(collector, Collector::Idle) {
            Collector::Idle => Collector::Began(self.store.sweep_blobs().await.unwrap()),
            Collector::Began(mut sweep) => {
                self.stream.iter().flatten().for_each(|record| sweep.note(&record.value()));
                Collector::Read(sweep)
            }
            Collector::Read(sweep) => {
                self.num_swept += sweep.finish().await.unwrap().num_copies;
                Collector::Idle
            }
        }
    }

    /// Forgets some records that have a successor.
    fn compact(&mut self) {
        for at in 0..self.stream.len() {
            let Some(record) = &self.stream[at] else { continue };
            let key = record.key;
            if self.stream[at + 1..].iter().flatten().any(|later| later.key == key) {
                self.stream[at] = None;
            }
        }
    }

    async fn check(&self, seed: u64) {
        for record in self.stream.iter().flatten().filter(|record| record.is_noted) {
            let found = self.store.get_blob(&record.blob).await;
            assert!(found.is_ok(), "seed {seed}: a record names what is gone: {found:?}");
        }
    }
}

#[tokio::test]
async fn no_blob_goes_that_a_record_names() {
    let (num_seeds, mut num_swept) = (ax_harness::quick_or_full(15, 60), 0);
    for seed in ax_harness::seeds(num_seeds) {
        let mut fixture = Fixture::new(seed);
        let mut writers = [fixture.writer(), fixture.writer()];
        let mut collectors = [Collector::Idle, Collector::Idle];
        for _ in 0..STEPS {
            let who = fixture.rng.random_range(0..2);
            match fixture.rng.random_range(0..20) {
                0 => fixture.begin_again(&mut writers[who]),
                1 => collectors[who] = Collector::Idle,
                2 => fixture.compact(),
                3..8 => fixture.write(&mut writers[who]).await,
                // One writer and one collector are much slower than the others.
                8..12 => fixture.write(&mut writers[0]).await,
                12..14 => fixture.collect(&mut collectors[who]).await,
                _ => fixture.collect(&mut collectors[0]).await,
            }
            fixture.check(seed).await;
        }
        num_swept += fixture.num_swept;
    }
    assert!(num_swept > num_seeds, "{num_swept}");
}

#[tokio::test]
async fn in_the_end_one_copy_is_left_of_what_is_named() {
    let mut fixture = Fixture::new(0);
    let named = fixture.store.put_blob(text(0)).await.unwrap();
    let other = fixture.store.put_blob(text(1)).await.unwrap();
    fixture.stream.push(Some(Record { key: 0, blob: named.clone(), is_noted: true }));
    let mut copies = 2;
    for _ in 0..6 {
        assert_eq!(fixture.store.put_blob(text(0)).await.unwrap(), named, "one hash in each era");
        copies += 1;
        let mut collector = Collector::Idle;
        for _ in 0..3 {
            fixture.collect(&mut collector).await;
        }
    }
    assert!(matches!(fixture.store.get_blob(&other).await, Err(StoreError::NotFound { .. })));
    assert_eq!(fixture.store.get_blob(&named).await.unwrap(), text(0));
    assert!(fixture.num_swept + 3 >= copies - 1, "{} of {copies}", fixture.num_swept);
}
