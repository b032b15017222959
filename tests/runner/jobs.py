"""Runs one test program, and turns its output into results."""

import contextlib
import json
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal

Status = Literal["passed", "failed", "skipped"]
STATUS_BY_EVENT: dict[str, Status] = {"ok": "passed", "failed": "failed", "ignored": "skipped"}

# A program that hangs is stopped, so that the run still ends with a summary.
DEADLINE_SECONDS = 3600


@dataclass(frozen=True)
class Job:
    """A test program. It prints libtest's JSON events, unless the whole program is a single test."""

    name: str
    command: list[str]
    directory: Path = Path()
    variables: dict[str, str] = field(default_factory=dict)
    is_single_test: bool = False


@dataclass(frozen=True)
class Result:
    """The outcome of a test. `detail` is the output of a failed test, or the reason for skipping one."""

    program: str
    test: str
    status: Status
    seconds: float = 0
    detail: str = ""


def parse_event(line: str) -> dict[str, Any] | None:
    """Returns the event in a line, which may start with the output of a test's child process."""
    start = line.find('{ "type":')
    with contextlib.suppress(ValueError):
        event = json.loads(line[max(start, 0) :])
        if isinstance(event, dict) and event.get("type") in ("test", "suite") and "event" in event:
            return event
    return None


def kill_group(process: subprocess.Popen[str]) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


class Executor:
    """Runs jobs on the calling threads, and can stop them all."""

    def __init__(self, logs: Path) -> None:
        self.logs = logs
        self.running: dict[str, subprocess.Popen[str]] = {}
        self.cpu_seconds: dict[str, float] = {}

    def stop(self) -> None:
        for process in list(self.running.values()):
            kill_group(process)

    def run(self, job: Job, report: Callable[[Result], None]) -> None:
        """Reports each test of the job. A program that crashes or exits early is reported as a further failure."""
        started = time.monotonic()
        unfinished: set[str] = set()
        output: list[str] = []
        has_finished, has_failures = job.is_single_test, False

        def read(line: str) -> None:
            nonlocal has_finished, has_failures
            event = parse_event(line)
            if event is None:
                output.append(line)
            elif event["type"] == "suite":
                has_finished = event["event"] != "started"
            elif status := STATUS_BY_EVENT.get(event["event"]):
                unfinished.discard(event["name"])
                has_failures |= status == "failed"
                detail = event.get("stdout", "") + event.get("message", "")
                report(Result(job.name, event["name"], status, event.get("exec_time", 0), detail))
            else:
                unfinished.add(event["name"])

        exit_status = self.follow(job, read)
        seconds = time.monotonic() - started
        if not has_finished or unfinished or (exit_status != 0 and not has_failures):
            lines = [*output[-60:], *(f"did not finish: {test}\n" for test in sorted(unfinished))]
            detail = f"{''.join(lines)}The program exited with status {exit_status} after {seconds:.0f} s."
            report(Result(job.name, "(whole program)", "failed", seconds, detail))
        elif job.is_single_test:
            report(Result(job.name, "(whole program)", "passed", seconds))

    def follow(self, job: Job, read: Callable[[str], None]) -> int:
        """Passes each line of the job's output to `read` and to its log, and returns the exit status."""
        # Linux shares the CPU between sessions first. In its own session, a server's low-priority threads compete only
        # with the tests of the same program.
        process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", *job.command],
            cwd=job.directory,
            env=os.environ | job.variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            errors="replace",
            start_new_session=True,
        )
        self.running[job.name] = process

        def copy_output() -> None:
            assert process.stdout
            with process.stdout, (self.logs / f"{job.name.replace('/', '.')}.log").open("a", buffering=1) as log:
                for line in process.stdout:
                    log.write(line)
                    read(line)

        reader = threading.Thread(target=copy_output)
        deadline = threading.Timer(DEADLINE_SECONDS, kill_group, [process])
        for thread in (reader, deadline):
            thread.daemon = True
            thread.start()
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        deadline.cancel()
        # A process that a test has left behind would keep the pipe open.
        kill_group(process)
        reader.join(timeout=60)
        del self.running[job.name]
        self.cpu_seconds[job.name] = self.cpu_seconds.get(job.name, 0) + usage.ru_utime + usage.ru_stime
        return process.returncode
