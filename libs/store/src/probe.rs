//! Checks at start-up that a store provides the guarantees that the manifest chain needs.
//!
//! A store that ignores `If-None-Match` is detected as soon as an object is created twice. A store
//! that checks and then writes non-atomically is only detected when two writers overlap, so several
//! writers race to create the same object, over several rounds. Such a store can still pass by
//! chance.
//!
//! Even correct stores leave some writers without a response: MinIO closes the connection after a
//! 412, and SeaweedFS makes writers wait for a lock. Such a write is *undecided*, and a read after
//! the race determines the winner.

use crate::{
    StoreError, layout,
    objects::{Created, Objects},
};
use bytes::Bytes;
use futures::future::join_all;
use object_store::path::Path;
use std::time::Duration;
use tokio::time::Instant;
use uuid::Uuid;

const ROUNDS: usize = 6;
const RACERS: usize = 8;
/// No new round starts after this time, so that a store that is slow under contention does not
/// delay every start-up.
const ENOUGH: Duration = Duration::from_secs(5);

/// The result of a race to create one object.
#[derive(Default)]
struct Race {
    /// The writer whose create was confirmed.
    winner: Option<usize>,
    /// The error from a write that may still take effect.
    undecided: Option<StoreError>,
}

pub(crate) async fn run(objects: &Objects) -> Result<(), StoreError> {
    let started = Instant::now();
    for _ in (0..ROUNDS).take_while(|_| started.elapsed() < ENOUGH) {
        let path = layout::probe(Uuid::new_v4());
        let result = round(objects, &path).await;
        // Always delete the object, but report an error from the round before one from the
        // deletion.
        let removed = objects.delete(&path).await;
        let is_settled = result?;
        removed?;
        if is_settled && objects.read(&path, 1 << 10).await?.is_some() {
            return Err(not_safe("a deleted object is still readable"));
        }
    }
    Ok(())
}

/// Runs one round. Returns false if an undecided write could recreate the object after deletion.
async fn round(objects: &Objects, path: &Path) -> Result<bool, StoreError> {
    let bodies: Vec<_> = (0..RACERS).map(|_| Bytes::from(Uuid::new_v4().to_string())).collect();
    let racers = bodies.iter().map(|body| objects.create(path, body.clone()));
    let Race { winner, undecided } = judge(join_all(racers).await)?;
    let Some(first) = objects.read(path, 1 << 10).await? else {
        return Err(match winner {
            Some(_) => not_safe("a read did not return the newly created object"),
            None => undecided.unwrap_or_else(|| nobody(path)),
        });
    };
    // A client that retried its request can win without receiving a confirmation.
    let shown = bodies.iter().position(|body| *body == first);
    if shown.is_none() || winner.is_some() && shown != winner {
        return Err(not_safe("a read did not return the newly created object"));
    }
    let is_settled = create_again(objects, path).await? && undecided.is_none();
    if objects.read(path, 1 << 10).await? != Some(first) {
        return Err(not_safe("a rejected write overwrote the object"));
    }
    let listed = objects.list(&Path::from("probe"), None).await?;
    if listed.iter().any(|meta| meta.location == *path) {
        Ok(is_settled)
    } else {
        Err(not_safe("a listing did not include the newly created object"))
    }
}

/// Checks that the store refuses to create an existing object. Returns false if an attempt was left
/// undecided.
async fn create_again(objects: &Objects, path: &Path) -> Result<bool, StoreError> {
    let mut attempt = 0;
    loop {
        match objects.create(path, Bytes::from_static(b"second")).await {
            Created::Exists => return Ok(attempt == 0),
            Created::Yes => {
                return Err(not_safe("a conditional create succeeded for an existing object"));
            }
            // Each writer in the race may have left a closed connection in the client's pool.
            Created::Unknown(_) if attempt < RACERS as u32 => {
                objects.retry_policy.wait(attempt).await
            }
            Created::Unknown(error) | Created::No(error) => return Err(refused(error)),
        }
        attempt += 1;
    }
}

/// Checks the outcome of concurrent conditional writes. Fails if two writers won, or if a write failed permanently.
fn judge(outcomes: Vec<Created>) -> Result<Race, StoreError> {
    let mut race = Race::default();
    for (racer, outcome) in outcomes.into_iter().enumerate() {
        match outcome {
            Created::Yes if race.winner.replace(racer).is_some() => {
                return Err(not_safe(
                    "two of eight concurrent writers both created the same object",
                ));
            }
            Created::Yes | Created::Exists => {}
            Created::Unknown(error) => race.undecided = Some(error),
            Created::No(error) => return Err(refused(error)),
        }
    }
    Ok(race)
}

/// Creates the error for an overloaded store that told every writer that the object exists,
/// although it does not.
fn nobody(path: &Path) -> StoreError {
    let source = "all eight concurrent writes were rejected, and the object was not created".into();
    StoreError::Unavailable { path: path.to_string(), source }
}

/// Treats a store that does not support conditional creates as unsafe, like one that ignores them.
fn refused(error: StoreError) -> StoreError {
    use object_store::Error as E;
    match &error {
        StoreError::Refused { source, .. }
            if matches!(source.downcast_ref(), Some(E::NotImplemented { .. })) =>
        {
            not_safe("it does not support conditional writes")
        }
        _ => error,
    }
}

fn not_safe(reason: &str) -> StoreError {
    StoreError::Unsafe { reason: reason.to_owned() }
}
