//! Checks at start-up that a store can carry a chain of manifests.
//!
//! A store that ignores `If-None-Match` fails as soon as a name is created twice. A store that checks first and then
//! writes fails only when two writers meet in between. So several writers race for a name, in several rounds. Such a
//! store may still pass by luck.
//!
//! Sound stores leave some racers without a response: MinIO closes the connection after a 412, and SeaweedFS makes racers wait
//! for a lock. Such a racer is undecided, and the read after the race decides.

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
/// No further round starts after this time, so that a store that is slow under contention does not delay every start.
const ENOUGH: Duration = Duration::from_secs(5);

/// The result of a race for one name.
#[derive(Default)]
struct Race {
    /// The racer that was told that it created the name.
    winner: Option<usize>,
    /// The error of a racer whose write may still take effect.
    undecided: Option<StoreError>,
}

pub(crate) async fn run(objects: &Objects) -> Result<(), StoreError> {
    let started = Instant::now();
    for _ in (0..ROUNDS).take_while(|_| started.elapsed() < ENOUGH) {
        let path = layout::probe(Uuid::new_v4());
        let result = round(objects, &path).await;
        // The name is removed whatever the outcome, which is reported first.
        let removed = objects.delete(&path).await;
        let is_settled = result?;
        removed?;
        if is_settled && objects.read(&path, 1 << 10).await?.is_some() {
            return Err(not_safe("an object is still there after its deletion"));
        }
    }
    Ok(())
}

/// Returns false if an undecided write could still create the name again after its deletion.
async fn round(objects: &Objects, path: &Path) -> Result<bool, StoreError> {
    let bodies: Vec<_> = (0..RACERS).map(|_| Bytes::from(Uuid::new_v4().to_string())).collect();
    let racers = bodies.iter().map(|body| objects.create(path, body.clone()));
    let Race { winner, undecided } = judge(join_all(racers).await)?;
    let Some(first) = objects.read(path, 1 << 10).await? else {
        return Err(match winner {
            Some(_) => not_safe("reading does not show what was created"),
            None => undecided.unwrap_or_else(|| nobody(path)),
        });
    };
    // A client that had to send its request twice may not know that it won.
    let shown = bodies.iter().position(|body| *body == first);
    if shown.is_none() || winner.is_some() && shown != winner {
        return Err(not_safe("reading does not show what was created"));
    }
    let is_settled = create_again(objects, path).await? && undecided.is_none();
    if objects.read(path, 1 << 10).await? != Some(first) {
        return Err(not_safe("a write that was refused has replaced the object"));
    }
    let listed = objects.list(&Path::from("probe"), None).await?;
    if listed.iter().any(|meta| meta.location == *path) {
        Ok(is_settled)
    } else {
        Err(not_safe("listing does not show what was created"))
    }
}

/// Checks that the store refuses to create an existing name. Returns false if an attempt was left undecided.
async fn create_again(objects: &Objects, path: &Path) -> Result<bool, StoreError> {
    let mut attempt = 0;
    loop {
        match objects.create(path, Bytes::from_static(b"second")).await {
            Created::Exists => return Ok(attempt == 0),
            Created::Yes => return Err(not_safe("a name that exists was created again")),
            // Each racer may have left a closed connection in the client's pool.
            Created::Unknown(_) if attempt < RACERS as u32 => {
                objects.retry_policy.wait(attempt).await
            }
            Created::Unknown(error) | Created::No(error) => return Err(refused(error)),
        }
        attempt += 1;
    }
}

/// Fails if two racers have won, or if the store has refused one for good.
fn judge(outcomes: Vec<Created>) -> Result<Race, StoreError> {
    let mut race = Race::default();
    for (racer, outcome) in outcomes.into_iter().enumerate() {
        match outcome {
            Created::Yes if race.winner.replace(racer).is_some() => {
                return Err(not_safe("two of eight writers created the same name"));
            }
            Created::Yes | Created::Exists => {}
            Created::Unknown(error) => race.undecided = Some(error),
            Created::No(error) => return Err(refused(error)),
        }
    }
    Ok(race)
}

/// The failure of a store that told every racer that the name exists, though it does not: it was too busy.
fn nobody(path: &Path) -> StoreError {
    let source = "each of eight writers was refused, and none had won".into();
    StoreError::Unavailable { path: path.to_string(), source }
}

/// A store that does not know conditional creation is as unsafe as one that ignores it.
fn refused(error: StoreError) -> StoreError {
    use object_store::Error as E;
    match &error {
        StoreError::Refused { source, .. }
            if matches!(source.downcast_ref(), Some(E::NotImplemented { .. })) =>
        {
            not_safe("it does not know conditional creation")
        }
        _ => error,
    }
}

fn not_safe(reason: &str) -> StoreError {
    StoreError::Unsafe { reason: reason.to_owned() }
}
