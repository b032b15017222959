"""Changes the number of shards of a running cluster, in the way that docs/guides/reindex.md describes."""

import contextlib
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait

from .api import Api
from .console import Progress
from .deployment import Deployment

# An indexer starts its last merges after 10 s without changes.
QUIET_SECONDS = 12


@contextlib.contextmanager
def resharded(deployment: Deployment, api: Api, num_shards: int) -> Iterator[None]:
    """Serves a copy of the index with more shards. The switch fails if the copy's results differ."""
    deployment.run_client(api, "generation", "start", "--shards", str(num_shards), "--from-segments")
    pool, progress = ThreadPoolExecutor(), Progress()
    switch = pool.submit(deployment.run_client, api, "generation", "switch")
    # After a failure, the command ends with the cluster, so the cleanup must not wait for it.
    pool.shutdown(wait=False)
    while not wait([switch], timeout=1).done:
        deployment.check_health()
        progress.update(f"waiting until the {num_shards} shards are built and compared")
    switch.result()
    yield
    deployment.run_client(api, "generation", "back")
    deployment.run_client(api, "generation", "drop")


def wait_for_merges(deployment: Deployment, api: Api, num_shards: int) -> int:
    """Waits until no shard has changed for a while, and returns the number of segments. `api` must have all shards."""
    segments: list[int] = []
    changed_at = time.monotonic()

    def is_quiet() -> bool:
        nonlocal segments, changed_at
        current = [shard["here"]["num_segments"] for shard in api.call("status?brief=true")["shards"] if shard["here"]]
        if current != segments or len(current) != num_shards:
            segments, changed_at = current, time.monotonic()
        return time.monotonic() - changed_at > QUIET_SECONDS

    deployment.wait_until("the merges have finished", is_quiet, 1)
    return sum(segments)
