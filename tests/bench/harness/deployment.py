"""The processes and data of one standalone server or cluster."""

import secrets
import shutil
import tempfile
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from .api import Api
from .console import BenchmarkError, Progress, say
from .processes import Command, Daemon, free_port, is_listening, run
from .workspace import require_space

SERVERS = Path(__file__).resolve().parents[2] / "servers"
WAIT_SECONDS = 1800
SETTLE_SECONDS = 300
IDLE_SECONDS = 2
# An indexer starts its last merges after 10 s without changes.
QUIET_SECONDS = 12


@dataclass(frozen=True)
class Node:
    """A process of ax."""

    daemon: Daemon
    api: Api
    data: Path


def total_cpu_seconds(daemons: Iterable[Daemon]) -> float:
    return sum(daemon.cpu_seconds() for daemon in daemons)


class Deployment:
    """A context manager that kills its processes and deletes its data on exit."""

    def __init__(self, binary: Path, settings: Iterable[tuple[str, str]], parent: Path | None = None) -> None:
        self.binary, self.directory = binary, Path(tempfile.mkdtemp(prefix="ax-bench-", dir=parent))
        self.daemons: list[Daemon] = []
        self.settings = {
            "AX_ACCESS__REQUESTS_PER_MINUTE": "0",
            "AX_INGEST__LISTEN": "127.0.0.1:0",
            "AX_QUERY__GRPC_LISTEN": "127.0.0.1:0",
            "AX_QUERY__DRAIN_MS": "0",
            "AX_TELEMETRY__LOG_FILTER": "warn",
            **dict(settings),
        }

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for daemon in reversed(self.daemons):
            daemon.kill()
        shutil.rmtree(self.directory, ignore_errors=True)

    def start(self, name: str, command: Command, settings: Mapping[str, str] | None = None) -> Daemon:
        daemon = Daemon(command, self.directory / f"{name}.log", {**self.settings, **(settings or {})})
        self.daemons.append(daemon)
        return daemon

    def require_sign_in(self) -> None:
        self.settings |= {"AX_CLUSTER__ADMIN_TOKEN": secrets.token_hex(16), "AX_ACCESS__REQUIRED": "true"}

    def start_node(self, role: str = "serve", number: int = 1) -> Node:
        """Starts a standalone server, or one role of a cluster, and waits until it is ready."""
        name, port = f"{role}-{number}", free_port()
        settings = {
            "AX_CLUSTER__NODE": name,
            "AX_CLUSTER__DATA": str(self.directory / name),
            f"AX_{'QUERY' if role == 'serve' else role.upper()}__LISTEN": f"127.0.0.1:{port}",
        }
        daemon = self.start(name, [self.binary, role], settings)
        api = Api(port, self.settings.get("AX_CLUSTER__ADMIN_TOKEN", ""))
        self.wait_until(f"{name} is ready", lambda: api.request("/readyz") is not None)
        return Node(daemon, api, self.directory / name)

    def remove_node(self, node: Node) -> None:
        node.daemon.stop()
        self.daemons.remove(node.daemon)
        shutil.rmtree(node.data)

    def start_backend(self, name: str, *arguments: str) -> str:
        """Starts a server from tests/servers, and returns its address."""
        port = free_port()
        self.start(name, [SERVERS / f"{name}.sh", "--data", self.directory / name, "--port", str(port), *arguments])
        self.wait_until(f"{name} has started", lambda: is_listening(port))
        return f"127.0.0.1:{port}"

    def start_cluster(self, num_shards: int, num_indexers: int, *, with_s3: bool) -> list[Node]:
        """Starts etcd, Kafka, and every role except the query nodes. Without S3, the store is a directory."""
        say(f"starting a cluster with {num_shards} shards")
        bucket = self.directory / "s3/buckets/bench"
        bucket.mkdir(parents=True)
        self.settings |= {
            "AX_CLUSTER__SHARDS": str(num_shards),
            # On a busy machine, a short lease could expire and move shards during a measurement.
            "AX_CLUSTER__LEASE_TTL_MS": "30000",
            "AX_CHANGES__BACKEND": "kafka",
            "AX_CHANGES__BOOTSTRAP": self.start_backend("kafka", "--controller-port", str(free_port())),
            "AX_COORDINATION__BACKEND": "etcd",
            "AX_COORDINATION__ENDPOINTS": "http://" + self.start_backend("etcd", "--peer-port", str(free_port())),
            "AX_STORE__URL": "s3://bench" if with_s3 else f"file://{bucket}",
        }
        if with_s3:
            key = f"bench-{secrets.token_hex(8)}"
            endpoint = "http://" + self.start_backend("s3", "--access-key", key, "--secret-key", key)
            self.settings |= {"AX_STORE__ENDPOINT": endpoint, "AX_STORE__ACCESS_KEY": key, "AX_STORE__SECRET_KEY": key}
        roles = ["coordinator", *["indexer"] * num_indexers, "ingest"]
        return [self.start_node(role, number) for number, role in enumerate(roles)]

    def run_client(self, api: Api, *arguments: str) -> str:
        """Runs an `ax` command against a server, and returns its standard output."""
        settings = {"AX_SERVER": f"http://127.0.0.1:{api.port}", "AX_TOKEN": api.token, "no_proxy": "*"}
        return run([self.binary, *arguments], settings=settings)

    def check_health(self) -> None:
        for daemon in self.daemons:
            daemon.require_running()
        require_space(self.directory, 0, "the benchmark to continue")

    def wait_until(self, event: str, condition: Callable[[], object], pause: float = 0.05) -> None:
        """Polls a condition. A failed request is retried, because the server may still be starting."""
        deadline, progress, detail = time.monotonic() + WAIT_SECONDS, Progress(), ""
        while time.monotonic() < deadline:
            try:
                if condition():
                    return
                detail = ""
            except BenchmarkError as error:
                detail = f" ({error})"
            self.check_health()
            progress.update(f"waiting until {event}{detail}")
            time.sleep(pause)
        raise BenchmarkError(f"timed out after {WAIT_SECONDS} s while waiting until {event}{detail}")

    def cores_used(self, daemons: list[Daemon], seconds: float) -> float:
        """Waits, and returns the average number of cores that the processes used meanwhile."""
        before = total_cpu_seconds(daemons)
        time.sleep(seconds)
        self.check_health()
        return (total_cpu_seconds(daemons) - before) / seconds

    def settle(self, daemons: list[Daemon], idle_cores: float = 0.1) -> None:
        """Waits for background work. It gives up after a while, because a large server may never be that idle."""
        deadline, progress = time.monotonic() + SETTLE_SECONDS, Progress()
        while time.monotonic() < deadline:
            cores = self.cores_used(daemons, IDLE_SECONDS)
            if cores < idle_cores:
                return
            progress.update(f"waiting for background work, which uses {cores:.0%} of a core")
        say(f"warning: still busy after {SETTLE_SECONDS} s; the measurements include background work")

    def wait_for_merges(self, api: Api) -> int:
        """Waits until none of a node's shards has changed for a while, and returns the number of segments."""
        segments: list[int] = []
        changed_at = time.monotonic()

        def is_quiet() -> bool:
            nonlocal segments, changed_at
            if (current := [shard["num_segments"] for shard in api.shards()]) != segments:
                segments, changed_at = current, time.monotonic()
            return time.monotonic() - changed_at > QUIET_SECONDS

        self.wait_until("the merges have finished", is_quiet, 1)
        return sum(segments)
