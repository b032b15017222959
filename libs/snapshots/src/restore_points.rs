//! Finds the times nearest to a refused point-in-time restore at which every shard can be restored.

use ax_common::time;
use ax_model::{CodedError, Sharding, now_ms};
use ax_store::{ShardStore, Store};
use futures::{StreamExt, TryStreamExt, stream};

/// Number of shards searched concurrently.
const AT_ONCE: usize = 16;
/// Maximum number of gaps that a search crosses in each direction.
const MAX_GAPS: usize = 200;

#[derive(Clone, Copy)]
enum Direction {
    Earlier,
    Later,
}

/// Returns the nearest whole seconds before and after `at_ms` at which all shards have a manifest.
pub(crate) async fn nearest(
    store: &Store,
    sharding: Sharding,
    at_ms: i64,
) -> Result<[Option<i64>; 2], CodedError> {
    let shards: Vec<_> =
        sharding.all().map(|shard| store.shard(sharding.generation, shard)).collect();
    Ok([
        search(&shards, at_ms, Direction::Earlier).await?,
        search(&shards, at_ms, Direction::Later).await?,
    ])
}

/// Describes the times that can be restored, or returns `None` if there are none.
pub(crate) fn describe(times: &[i64]) -> Option<String> {
    match &Vec::from_iter(times.iter().map(|at_ms| time::format(*at_ms)))[..] {
        [] => None,
        [only] => Some(format!("the nearest time that works for all shards is {only}")),
        all => {
            Some(format!("the nearest times that work for all shards are {}", all.join(" and ")))
        }
    }
}

/// Leaving one shard's gap can enter another's, so this repeats until no shard moves the time.
async fn search(
    shards: &[ShardStore],
    mut at_ms: i64,
    direction: Direction,
) -> Result<Option<i64>, CodedError> {
    for _ in 0..MAX_GAPS {
        // Times are printed and typed in whole seconds.
        at_ms = match direction {
            Direction::Earlier => at_ms - at_ms.rem_euclid(1000),
            Direction::Later => at_ms + (-at_ms).rem_euclid(1000),
        };
        let searches: Vec<_> =
            shards.iter().map(|shard| restore_point(shard, at_ms, direction)).collect();
        let found: Vec<_> = stream::iter(searches).buffer_unordered(AT_ONCE).try_collect().await?;
        let found: Option<Vec<i64>> = found.into_iter().collect();
        match found.and_then(|all| all.into_iter().max_by_key(|time| time.abs_diff(at_ms))) {
            Some(farthest) if farthest != at_ms => at_ms = farthest,
            farthest => return Ok(farthest.filter(|at_ms| *at_ms <= now_ms())),
        }
    }
    Ok(None)
}

async fn restore_point(
    shard: &ShardStore,
    at_ms: i64,
    direction: Direction,
) -> Result<Option<i64>, CodedError> {
    Ok(match direction {
        Direction::Earlier => shard.last_restore_point(at_ms).await?,
        Direction::Later => shard.next_restore_point(at_ms).await?,
    })
}
