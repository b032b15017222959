"""Imports repositories and pushes commits, and measures the time until they are searchable."""

import contextlib
import random
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from . import bare_git
from .api import Api
from .console import BenchmarkError, Progress, format_bytes, say
from .deployment import Deployment, Node, total_cpu_seconds
from .processes import timed
from .report import Figures
from .workspace import disk_bytes

PUSHED_WORD = "axbenchpushedword"
STALL_SECONDS = 900


@dataclass
class Peaks:
    memory_bytes: int = 0
    disk_bytes: int = 0


@contextlib.contextmanager
def sample_peaks(node: Node) -> Iterator[Peaks]:
    """Samples memory ten times a second. Walking the data directory takes at most 5 % of the time."""
    peaks, finished = Peaks(), threading.Event()

    def sample() -> None:
        next_walk = 0.0
        # If the server exits, the main thread reports that.
        with contextlib.suppress(OSError):
            while not finished.wait(0.1):
                peaks.memory_bytes = max(peaks.memory_bytes, node.daemon.anonymous_bytes())
                if (started := time.monotonic()) >= next_walk:
                    peaks.disk_bytes = max(peaks.disk_bytes, disk_bytes(node.data))
                    next_walk = started + 20 * (time.monotonic() - started)

    thread = threading.Thread(target=sample)
    thread.start()
    try:
        yield peaks
    finally:
        finished.set()
        thread.join()


def serve(deployment: Deployment, repositories: Mapping[str, Path]) -> Api:
    """Starts a standalone server, and returns when it has imported the repositories and is idle."""
    node = deployment.start_node()
    import_repositories(deployment, node.api, repositories)
    deployment.wait_for_merges(node.api)
    deployment.settle([node.daemon])
    return node.api


def are_indexed(names: set[str], api: Api) -> bool:
    return names <= {entry["name"] for entry in api.call("repos")["repositories"] if entry["state"] == "indexed"}


def import_repositories(
    deployment: Deployment,
    api: Api,
    repositories: Mapping[str, Path],
    has_all_text: Callable[[Api], bool] | None = None,
) -> Figures:
    """Returns the time, and the CPU time of ax, until text and symbols are searchable. `api` must have all shards."""
    say(f"importing with {deployment.binary}; repositories: {len(repositories):,}")
    has_all_text = has_all_text or partial(are_indexed, set(repositories))
    daemons = [daemon for daemon in deployment.daemons if daemon.command[0] == deployment.binary]
    was_empty = not any(shard["live_docs"] for shard in api.shards())
    started, cpu_before, progress = time.monotonic(), total_cpu_seconds(daemons), Progress()
    figures: Figures = {}

    def reach(milestone: str) -> None:
        figures.setdefault(f"{milestone}, s", time.monotonic() - started)
        figures.setdefault(f"{milestone}, CPU-s", total_cpu_seconds(daemons) - cpu_before)

    for number, (name, source) in enumerate(repositories.items(), 1):
        api.call("repos", {"source": str(source), "name": name})
        deployment.check_health()
        progress.update(f"registered {number:,} of {len(repositories):,} repositories")
    last_state, last_failure, changed_at = "", "", time.monotonic()
    while time.monotonic() - changed_at < STALL_SECONDS:
        deployment.check_health()
        status = api.call("status", brief="true")
        # The status lists every waiting repository. Poll slowly enough that polling adds little to the server's CPU time.
        pause = min(10, max(0.25, 50 * api.last_seconds))
        # Ingest retries a failed import, so a failure only ends the benchmark if it stalls the import.
        failure = next((entry["failure"] for entry in status["repositories"] if entry["failure"]), "")
        if failure and failure != last_failure:
            last_failure = failure
            say(f"warning: an import failed and will be retried: {failure}")
        shards = [shard["here"] for shard in status["shards"] if shard["here"]]
        num_waiting = sum(entry["phase"] != "done" for entry in status["repositories"])
        num_done = len(status["repositories"]) + status.get("num_omitted", 0) - num_waiting
        num_unparsed = sum(shard["num_unparsed"] for shard in shards)
        if was_empty and any(shard["live_docs"] for shard in shards):
            reach("first results")
        if "all text, s" not in figures and not num_waiting and has_all_text(api):
            reach("all text")
            # The status above may be older than the last files, so read it again.
            continue
        if "all text, s" in figures and not num_unparsed:
            reach("all symbols")
            return figures
        text = format_bytes(sum(shard["text_bytes"] for shard in shards))
        state = f"{num_done:,} repositories read, {text} searchable, {num_unparsed:,} files without definitions"
        if state != last_state:
            last_state, changed_at = state, time.monotonic()
        progress.update(state)
        time.sleep(pause)
    raise BenchmarkError(f"the import made no progress for {STALL_SECONDS} s: {last_state}")


class Pusher:
    """Pushes to a repository of its own, so that the corpus never changes."""

    def __init__(self, deployment: Deployment, api: Api, files_per_push: int) -> None:
        self.deployment, self.api, self.files_per_push = deployment, Api(api.port, api.token), files_per_push
        self.repository, self.num_files, self.generator = deployment.directory / "pushes.git", 0, random.Random(1)
        bare_git.create(self.repository)
        self.commit()
        self.api.call("repos", {"source": str(self.repository), "name": "pushes"})
        self.wait_for_commit()

    def commit(self) -> None:
        paths = [f"{self.num_files + number}.txt" for number in range(self.files_per_push)]
        self.num_files += len(paths)
        bare_git.commit(self.repository, ((path, f"{PUSHED_WORD} {path}\n".encode()) for path in paths))

    def wait_for_commit(self, pause: float = 0.01) -> None:
        # Every push has the same word, so that polling does not trigger the suggestions for an empty result.
        query = f"{PUSHED_WORD} repo:^pushes$"
        self.deployment.wait_until("the push is found", lambda: self.api.count_files(query) == self.num_files, pause)

    def time_push(self) -> float:
        # Random pauses keep the pushes out of step with the server's timers.
        time.sleep(self.generator.uniform(0.5, 1.5))
        self.commit()
        return timed(self.wait_for_commit)[1]
