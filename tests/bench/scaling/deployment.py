"""The processes and data of one standalone server or cluster."""

import secrets
import shutil
import time
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Self

from builds import IDLE_SECONDS, cpu_seconds

from .api import Api
from .console import BenchmarkError, Progress, say
from .processes import Command, Daemon, run
from .workspace import require_space

WAIT_SECONDS = 1800
SETTLE_SECONDS = 300


def total_cpu_seconds(daemons: Iterable[Daemon]) -> float:
    return sum(cpu_seconds(daemon.pid) for daemon in daemons)


class Deployment:
    """A context manager that kills its processes and deletes its data on exit."""

    def __init__(self, binary: Path, directory: Path) -> None:
        self.binary, self.directory, self.token = binary, directory, secrets.token_hex(16)
        self.daemons: list[Daemon] = []
        self.settings = {
            "AX_CLUSTER__ADMIN_TOKEN": self.token,
            "AX_ACCESS__REQUIRED": "true",
            "AX_ACCESS__REQUESTS_PER_MINUTE": "0",
            "AX_QUERY__GRPC_LISTEN": "127.0.0.1:0",
            "AX_QUERY__DRAIN_MS": "0",
            "AX_TELEMETRY__LOG_FILTER": "warn",
        }

    def __enter__(self) -> Self:
        self.directory.mkdir()
        return self

    def __exit__(self, *_: object) -> None:
        for daemon in reversed(self.daemons):
            daemon.kill()
        shutil.rmtree(self.directory, ignore_errors=True)

    def start(self, name: str, command: Command, settings: Mapping[str, str] | None = None) -> Daemon:
        daemon = Daemon(command, self.directory / f"{name}.log", {**self.settings, **(settings or {})})
        self.daemons.append(daemon)
        return daemon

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

    def wait_until_ready(self, api: Api) -> None:
        self.wait_until("the server is ready", lambda: api.request("/readyz") is not None)

    def cores_used(self, daemons: list[Daemon], seconds: float) -> float:
        """Waits, and returns the average number of cores that the processes used meanwhile."""
        before = total_cpu_seconds(daemons)
        time.sleep(seconds)
        self.check_health()
        return (total_cpu_seconds(daemons) - before) / seconds

    def settle(self, daemons: list[Daemon], idle_cores: float = 0.1) -> None:
        """Waits for merges. Unlike builds.wait_until_idle, this gives up: a large server may never be that idle."""
        deadline, progress = time.monotonic() + SETTLE_SECONDS, Progress()
        while time.monotonic() < deadline:
            cores = self.cores_used(daemons, IDLE_SECONDS)
            if cores < idle_cores:
                return
            progress.update(f"waiting for background work, which uses {cores:.0%} of a core")
        say(f"warning: still busy after {SETTLE_SECONDS} s; the measurements include background work")
