"""Decides what happens to a Rust test that is marked `#[ignore = "REASON"]`."""

import os
import subprocess
import tempfile
from functools import cache

# In a mount namespace, no mount outlives its test. With a user namespace, mounting does not need root.
MOUNT_NAMESPACE = ["unshare", "--mount", *([] if os.getuid() == 0 else ["--user", "--map-root-user"])]

# For each reason: a command that succeeds if this machine has the prerequisite, and a prefix for the test's command.
PREREQUISITES: dict[str, tuple[list[str], list[str]]] = {
    "needs AVX2": (["grep", "-qw", "avx2", "/proc/cpuinfo"], []),
    "needs a user other than root": (["test", str(os.getuid()), "!=", "0"], []),
    "needs a working perf": (["perf", "record", "-e", "cpu-clock:u", "-o", "/dev/null", "true"], []),
    "needs git 2.45 or newer": (["sh", "-c", "{ echo git version 2.45; git version; } | sort -CV"], []),
    "needs permission to mount a file system": (
        [*MOUNT_NAMESPACE, "mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", tempfile.gettempdir()],
        MOUNT_NAMESPACE,
    ),
}


def is_test(reason: str) -> bool:
    """Benchmarks and helper processes also use `#[ignore]`. They are not counted as skipped tests."""
    return not reason.startswith(("benchmark", "child process", "not a test"))


@cache
def command_prefix(reason: str, is_full: bool) -> list[str] | None:
    """Returns the prefix with which to run the test, or `None` if it has to be skipped."""
    if reason.startswith("repetition"):
        return [] if is_full else None
    if reason not in PREREQUISITES:
        return None
    probe, prefix = PREREQUISITES[reason]
    try:
        return prefix if subprocess.run(probe, capture_output=True, check=False).returncode == 0 else None
    except OSError:
        return None
