"""The directory for temporary data, and checks of the free disk space."""

import contextlib
import fcntl
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

from .console import BenchmarkError, format_bytes

# The benchmark stops before it fills the disk for other programs.
RESERVE_BYTES = 1e9


def default_cache() -> Path:
    """Returns the cache that tests/servers/common.sh defines."""
    base = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    return Path(os.environ.get("AX_CACHE") or base / "automatosx")


def disk_bytes(folder: Path) -> int:
    """Returns the space that a folder occupies. Hard links count once."""
    sizes = {}
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                found = os.lstat(os.path.join(parent, name))
                sizes[found.st_ino] = found.st_blocks * 512
    return sum(sizes.values())


def require_space(directory: Path, size: float, purpose: str) -> None:
    free = shutil.disk_usage(directory).free
    if free < size + RESERVE_BYTES:
        raise BenchmarkError(
            f"not enough disk space for {purpose}: about {format_bytes(size + RESERVE_BYTES)} is needed, "
            f"and {directory} has {format_bytes(free)} free\n"
            "hint: free some space, use a smaller corpus, or choose another disk with TMPDIR or --cache"
        )


@contextlib.contextmanager
def temporary_directory(cache: Path) -> Iterator[Path]:
    """Locks the cache and yields an empty directory. The name is fixed, so that data left by SIGKILL is removed too."""
    cache.mkdir(parents=True, exist_ok=True)
    with open(cache / "bench-scale.lock", "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise BenchmarkError(f"another run is using {cache}\nhint: wait for it, or use --cache DIR") from None
        directory = cache / "bench-scale.tmp"
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
        try:
            yield directory
        finally:
            shutil.rmtree(directory, ignore_errors=True)
