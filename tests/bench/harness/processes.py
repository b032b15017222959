"""Runs commands and servers, and makes sure that none of them outlives the benchmark."""

import os
import re
import resource
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from types import FrameType
from typing import TypeVar

from .console import BenchmarkError, say

Command = Sequence[str | Path]
T = TypeVar("T")

EXIT_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
STOP_SECONDS = 60


def exit_on_signals() -> None:
    """Turns the first signal into an exception, and ignores later signals so that the cleanup can finish."""

    def handle(number: int, _: FrameType | None) -> None:
        for ignored in EXIT_SIGNALS:
            signal.signal(ignored, signal.SIG_IGN)
        say("interrupted; cleaning up")
        sys.exit(128 + number)

    for number in EXIT_SIGNALS:
        # `nohup` has set SIGHUP to be ignored.
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, handle)


def environment(settings: Mapping[str, str] | None = None) -> dict[str, str]:
    """Drops the caller's settings for ax and git, which could point to a real cluster or repository."""
    inherited = {
        name: value for name, value in os.environ.items() if name == "AX_CACHE" or not name.startswith(("AX_", "GIT_"))
    }
    return {**inherited, **(settings or {})}


def run(
    command: Command, directory: Path | None = None, settings: Mapping[str, str] | None = None, *, is_grep: bool = False
) -> str:
    """Runs a command to completion, and returns its standard output. For a grep, status 1 only means no match."""
    result = subprocess.run(
        command, cwd=directory, env=environment(settings), stdin=subprocess.DEVNULL, capture_output=True, check=False
    )
    if result.returncode and not (is_grep and result.returncode == 1):
        message = result.stderr.decode(errors="replace").strip()
        raise BenchmarkError(f"`{' '.join(map(str, command))}` failed:\n{message}")
    return result.stdout.decode(errors="replace")


def timed(work: Callable[[], T], clock: Callable[[], float] = time.perf_counter) -> tuple[T, float]:
    started = clock()
    return work(), clock() - started


def children_cpu_seconds() -> float:
    """A clock for `timed`, which counts the CPU time of the commands that have finished."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as unused:
        return int(unused.getsockname()[1])


class Daemon:
    """A server process with a log file."""

    def __init__(self, command: Command, log: Path, settings: Mapping[str, str] | None = None) -> None:
        self.command, self.log, self.settings = command, log, settings
        self.start()

    def start(self) -> None:
        # With --pdeathsig, the kernel kills the server even if the benchmark has no chance to clean up.
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *self.command],
                env=environment(self.settings),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    @property
    def pid(self) -> int:
        return self.process.pid

    def cpu_seconds(self) -> float:
        # This is the ID that clock_getcpuclockid(3) returns on Linux. /proc has a resolution of only 10 ms.
        return time.clock_gettime(~self.pid << 3 | 2)

    def read_bytes(self) -> int:
        """Returns the bytes that the process has read from files. Mapped files are not included."""
        return int(Path(f"/proc/{self.pid}/io").read_text().split()[1])

    def anonymous_bytes(self) -> int:
        found = re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{self.pid}/status").read_text())
        return int(found[1]) * 1024 if found else 0

    def require_running(self) -> None:
        if (status := self.process.poll()) is not None:
            tail = "\n".join(self.log.read_text(errors="replace").splitlines()[-20:])
            raise BenchmarkError(f"{self.log.stem} exited with status {status}. Its log ends with:\n{tail}")

    def stop(self) -> None:
        self.process.terminate()
        try:
            self.process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            raise BenchmarkError(f"{self.log.stem} did not exit within {STOP_SECONDS} s of SIGTERM") from None

    def kill(self) -> None:
        if self.process.poll() is None:
            os.killpg(self.pid, signal.SIGKILL)
            self.process.wait()
