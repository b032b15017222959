"""Builds and lists the test programs."""

import json
import os
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

from .jobs import Job

# libtest has no stable way to report the time of each test. The variable enables the option in a compiled test program,
# and never reaches the compiler.
LIBTEST_OPTIONS = ["-Zunstable-options", "--format=json", "--report-time"]
LIBTEST_VARIABLES = {"RUSTC_BOOTSTRAP": "libtest"}

E2E = "tests/e2e:e2e"

OTHER_JOBS = [
    Job("browser", ["tests/browser/run.sh", "test"], variables={"REPORTER": "./tests/browser/reporter.js"}),
    Job("doctests", ["tools/cargo.sh", "test", "--locked", "--workspace", "--doc"], is_single_test=True),
    Job("prerequisites", ["tests/servers/prerequisites_test.sh"], is_single_test=True),
    Job("runner", [sys.executable, "-B", "-m", "unittest", "tests.runner.jobs_test"], is_single_test=True),
]


def build() -> list[Job]:
    """Compiles the workspace, sets AX_BIN, and returns a job for each Rust test program."""
    options = ["--locked", "--workspace", "--tests", "--no-run", "--timings", "--message-format=json-render-diagnostics"]
    cargo = subprocess.run(["tools/cargo.sh", "test", *options], stdout=subprocess.PIPE, text=True, check=False)
    if cargo.returncode != 0:
        sys.exit("The tests do not compile, so none has run.")
    jobs = []
    for artifact in map(json.loads, cargo.stdout.splitlines()):
        if not artifact.get("executable"):
            continue
        target, directory = artifact["target"], Path(artifact["manifest_path"]).parent
        if artifact["profile"]["test"]:
            name = f"{directory.relative_to(Path.cwd())}:{target['name'] if target['kind'] == ['test'] else 'unit'}"
            jobs.append(Job(name, [artifact["executable"], *LIBTEST_OPTIONS], directory, LIBTEST_VARIABLES))
        elif target["name"] == "ax":
            os.environ.setdefault("AX_BIN", artifact["executable"])
    return [part for job in jobs for part in split(job)]


def split(job: Job) -> list[Job]:
    """Tests start in alphabetical order, so the tutorials would otherwise run last and alone."""
    if job.name != E2E:
        return [job]
    return [
        replace(job, command=[*job.command, "--skip", "tutorials::"]),
        replace(job, name="tests/e2e:tutorials", command=[*job.command, "tutorials::"]),
    ]
