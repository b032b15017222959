"""Runs all tests, and exits with 1 if one fails. A failure does not stop the run."""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import asdict, replace
from pathlib import Path

from . import ignored, programs, report, scratch
from .jobs import Executor, Job, Result

CORES = len(os.sched_getaffinity(0))
# Tests spend part of their time waiting for servers, so there are more programs than cores.
PROGRAMS_AT_ONCE = max(3, CORES // 2)
# These programs take longest, so they start first.
LONGEST = [programs.E2E, "browser"]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/run.sh", description=__doc__)
    parser.add_argument("only", nargs="*", metavar="PROGRAM", help="part of a program's name, such as libs/engine")
    parser.add_argument("--full", action="store_true", help="also run the further seeds, sizes and backends")
    seed = os.environ.get("AX_SEED") or os.environ.get("PROPTEST_RNG_SEED") or "1"
    parser.add_argument("--seed", type=int, default=seed, help="seed of the randomised tests (default: 1)")
    options = parser.parse_args()
    if not 0 <= options.seed < 2**63:
        parser.error("--seed must be between 0 and 2^63 - 1")
    return options


def prepare(only: list[str]) -> list[Job]:
    """Installs the servers while the tests compile, and returns the selected jobs in starting order."""
    if subprocess.call(["tests/servers/install.sh", "prerequisites"]) != 0:
        sys.exit(1)
    with subprocess.Popen(["tests/servers/install.sh", "all"]) as installer:
        jobs = programs.build() + programs.OTHER_JOBS
    if installer.returncode != 0:
        sys.exit("The test servers could not be installed. Run `make install` to see why.")
    for part in only:
        if not any(part in job.name for job in jobs):
            sys.exit(f"No test program matches `{part}`. Choose from: {' '.join(sorted(job.name for job in jobs))}")
    jobs = [job for job in jobs if not only or any(part in job.name for part in only)]
    return sorted(jobs, key=lambda job: (job.name not in LONGEST, job.name.endswith(":unit"), job.name))


def run_program(executor: Executor, job: Job, is_full: bool, results: list[Result]) -> None:
    """Runs a program, and then those of its ignored tests that can run here."""
    deferred: dict[tuple[str, ...], list[str]] = {}

    def record(result: Result) -> None:
        if result.status != "skipped":
            results.append(result)
        elif (prefix := ignored.command_prefix(result.detail, is_full)) is not None:
            deferred.setdefault(tuple(prefix), []).append(result.test)
        elif ignored.is_test(result.detail):
            results.append(result)

    executor.run(job, record)
    for prefix, tests in deferred.items():
        executor.run(replace(job, command=[*prefix, *job.command, "--ignored", "--exact", *tests]), results.append)
        # libtest succeeds if a name matches no test.
        missing = set(tests) - {result.test for result in results if result.program == job.name}
        results += [Result(job.name, test, "failed", detail="The test did not run.") for test in sorted(missing)]


def run_all(executor: Executor, jobs: list[Job], is_full: bool) -> list[Result]:
    """Runs the jobs. A terminal gets one line of progress that is rewritten, and a log gets two lines a minute."""
    results: list[Result] = []
    started, num_seen = time.monotonic(), 0
    is_terminal = sys.stdout.isatty()
    clear = "\r\x1b[K" if is_terminal else ""
    pool = ThreadPoolExecutor(PROGRAMS_AT_ONCE)
    futures = [pool.submit(run_program, executor, job, is_full, results) for job in jobs]
    while pending := wait(futures, timeout=1 if is_terminal else 30).not_done:
        for result in results[num_seen:]:
            num_seen += 1
            if result.status == "failed":
                print(f"{clear}FAILED: {result.program} {result.test}")
        totals = report.totals(results, time.monotonic() - started)
        line = f"[{len(jobs) - len(pending)}/{len(jobs)} programs] {totals}; running {', '.join(executor.running)}"
        print(clear + line[: shutil.get_terminal_size().columns - 1] if is_terminal else line + "\n", end="", flush=True)
    print(clear, end="")
    for future in futures:
        future.result()
    return results


def stop_on_signal(executor: Executor, temporary: str) -> None:
    """The programs run in their own sessions, so Ctrl-C does not reach them."""

    def stop(number: int, _frame: object) -> None:
        executor.stop()
        shutil.rmtree(temporary, ignore_errors=True)
        os._exit(128 + number)

    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, stop)


def main() -> None:
    options = parse_options()
    jobs = prepare(options.only)
    os.environ.update(AX_SEED=str(options.seed), PROPTEST_RNG_SEED=str(options.seed), AX_FULL=str(int(options.full)))
    os.environ.setdefault("RUST_BACKTRACE", "0")
    os.environ.setdefault("RUST_TEST_THREADS", "4" if CORES < 4 else "8")
    logs = Path(os.environ.get("CARGO_TARGET_DIR", "target")) / "test-results"
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)

    print(f"Running the tests with seed {options.seed}.", flush=True)
    executor, started = Executor(logs), time.monotonic()
    with scratch.create() as temporary:
        os.environ["TMPDIR"] = temporary
        stop_on_signal(executor, temporary)
        results = run_all(executor, jobs, options.full)

    record = {"seed": options.seed, "cpu_seconds": executor.cpu_seconds, "tests": [asdict(result) for result in results]}
    (logs / "results.json").write_text(json.dumps(record, indent=1))
    print(report.summary(results), f"\nLogs and results.json are in {logs}.", sep="\n")
    failed = sorted({result.program for result in results if result.status == "failed"})
    if failed:
        print(f"To repeat: tests/run.sh --seed {options.seed}{' --full' if options.full else ''}", *failed)
    print(report.totals(results, time.monotonic() - started))
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
