#!/usr/bin/env python3
"""Measures the build times of the last commit in a fresh clone, and compares them with the build budget.

Machines differ in speed by a factor of two. The script therefore first compiles a fixed crate, and scales all times to
the reference machine. It exits with 1 if a scaled time is over its budget. Leave the machine idle while it runs.
"""

import argparse
import contextlib
import json
import os
import resource
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]

# The budget, in seconds on the reference machine. CONTRIBUTING.md explains it.
FIRST_RESULT_CPU_SECONDS = 2520
ENGINE_EDIT_SECONDS = 180
HANDLER_EDIT_SECONDS = 90

# The CPU time that the reference machine needs to compile CALIBRATION_MANIFEST.
CALIBRATION_CPU_SECONDS = 47.0
CALIBRATION_MANIFEST = """
[package]
name = "calibration"
edition = "2024"
[workspace]
[lib]
path = "lib.rs"
[dependencies]
regex-automata = "=0.4.18"
regex-syntax = "=0.8.11"
"""

# Each edit changes a value, so that the compiler has to generate new code.
ENGINE_EDIT = ("libs/engine/src/search/candidates.rs", "const UNITS_PER_CHECK: usize = ", "const UNITS_PER_CHECK: usize = 1")
HANDLER_EDIT = ("libs/http-api/src/health.rs", "charset=utf-8", "charset=UTF-8")
HANDLER_TEST = "api::health_metrics_and_status_are_served"

FIRST_RESULT_DEADLINE_SECONDS = 2 * 3600


@dataclass(frozen=True)
class Duration:
    seconds: float
    cpu_seconds: float


@dataclass(frozen=True)
class Row:
    name: str
    measured: Duration
    scaled: float
    budget: float
    unit: str


def measure(action: Callable[[], None]) -> Duration:
    """Times an action. The CPU time is that of the child processes which end during the action."""

    def cpu_seconds() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    started, cpu_before = time.monotonic(), cpu_seconds()
    action()
    return Duration(time.monotonic() - started, cpu_seconds() - cpu_before)


def run(folder: Path, *command: str) -> None:
    if subprocess.run(command, cwd=folder, stdout=sys.stderr, check=False).returncode != 0:
        sys.exit(f"`{' '.join(command)}` failed")


def calibrate(folder: Path) -> float:
    """Returns the factor that converts this machine's times to those of the reference machine."""
    folder.mkdir()
    (folder / "Cargo.toml").write_text(CALIBRATION_MANIFEST)
    (folder / "lib.rs").touch()
    run(folder, "cargo", "fetch", "--quiet")
    build = measure(partial(run, folder, "cargo", "build", "--quiet", "--release"))
    return CALIBRATION_CPU_SECONDS / build.cpu_seconds


def has_results(address: str) -> bool:
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with without_proxy.open(f"http://{address}/api/v1/search?q=return", timeout=10) as response:
            return bool(json.load(response)["files"])
    except OSError:
        return False


def run_until_first_result(clone: Path) -> None:
    """Starts `make run` on the clone's own repository, and stops it when a search returns a result."""
    with socket.create_server(("127.0.0.1", 0)) as unused:
        address = f"127.0.0.1:{unused.getsockname()[1]}"
    make = subprocess.Popen(
        ["make", "run", "REPOS=.", f"LISTEN={address}"], cwd=clone, stdout=sys.stderr, process_group=0
    )
    deadline = time.monotonic() + FIRST_RESULT_DEADLINE_SECONDS
    try:
        while not has_results(address):
            if make.poll() is not None or time.monotonic() > deadline:
                sys.exit("`make run` did not answer a search")
            time.sleep(0.5)
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(make.pid, signal.SIGINT)
        make.wait()


def edit(clone: Path, path: str, old: str, new: str) -> None:
    text = (clone / path).read_text()
    if old not in text:
        sys.exit(f"{path} does not contain `{old}`; choose another edit in tools/build_budget.py")
    (clone / path).write_text(text.replace(old, new, 1))


def measure_all(work: Path, with_tests: bool) -> tuple[float, list[Row]]:
    print("Measuring the speed of this machine.", file=sys.stderr)
    scale = calibrate(work / "calibration")
    clone = work / "clone"
    run(work, "git", "clone", "--quiet", str(ROOT), str(clone))

    first = measure(partial(run_until_first_result, clone))
    rows = [Row("clone to first result", first, first.cpu_seconds * scale, FIRST_RESULT_CPU_SECONDS, "CPU-s")]

    edit(clone, *ENGINE_EDIT)
    engine = measure(partial(run, clone, "make", "build"))
    rows.append(Row("engine edit, make build", engine, engine.seconds * scale, ENGINE_EDIT_SECONDS, "s"))

    if with_tests:
        test = partial(run, clone, "tools/cargo.sh", "test", "--workspace", "--test", "all", HANDLER_TEST)
        test()
        edit(clone, *HANDLER_EDIT)
        handler = measure(test)
        rows.append(Row("handler edit, its test", handler, handler.seconds * scale, HANDLER_EDIT_SECONDS, "s"))
    return scale, rows


def print_table(scale: float, rows: list[Row]) -> None:
    print(f"\nThe reference machine needs {scale:.2f} times as long as this one.\n")
    print(f"{'':26}{'time':>8}{'CPU time':>10}{'scaled':>14}{'budget':>14}")
    for row in rows:
        measured = f"{row.measured.seconds:6.0f} s{row.measured.cpu_seconds:8.0f} s"
        scaled, budget = f"{row.scaled:.0f} {row.unit}", f"{row.budget:.0f} {row.unit}"
        print(f"{row.name:26}{measured}{scaled:>14}{budget:>14}  {'ok' if row.scaled <= row.budget else 'OVER BUDGET'}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tests", action="store_true", help="also build tests, and time the edit of an HTTP handler")
    parser.add_argument("--json", action="store_true", help="print the results as JSON")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="work in this new directory, and do not delete it")
    options = parser.parse_args()
    # These variables would let the clone reuse earlier builds, or change how it is built.
    overrides = ("CARGO_TARGET_DIR", "CARGO_INCREMENTAL", "CARGO_PROFILE_", "RUSTC_WRAPPER", "RUSTFLAGS", "MAKEFLAGS")
    for name in [name for name in os.environ if name.startswith(overrides)]:
        del os.environ[name]
    # The budget is for two cores.
    os.sched_setaffinity(0, sorted(os.sched_getaffinity(0))[:2])
    with tempfile.TemporaryDirectory(prefix="ax-build-budget.") as temporary:
        if options.keep:
            options.keep.mkdir()
        scale, rows = measure_all((options.keep or Path(temporary)).resolve(), options.tests)
    if options.json:
        print(json.dumps({"scale": scale, "rows": [asdict(row) for row in rows]}, indent=2))
    else:
        print_table(scale, rows)
    sys.exit(any(row.scaled > row.budget for row in rows))


if __name__ == "__main__":
    main()
