"""Creates the directory for the tests' temporary files."""

import os
import tempfile

MEMORY_DIRECTORY = "/dev/shm"
MIN_FREE_BYTES = 6 << 30


def is_memory_usable() -> bool:
    """The tests run scripts from the directory, and the S3 server needs extended attributes."""
    try:
        with tempfile.NamedTemporaryFile(dir=MEMORY_DIRECTORY) as probe:
            os.setxattr(probe.name, "user.probe", b"1")
    except OSError:
        return False
    status = os.statvfs(MEMORY_DIRECTORY)
    return status.f_bavail * status.f_frsize >= MIN_FREE_BYTES and not status.f_flag & os.ST_NOEXEC


def create() -> tempfile.TemporaryDirectory[str]:
    """Prefers memory, where `fsync` costs nothing, unless TMPDIR is set. Tests kill processes, but never the machine."""
    parent = MEMORY_DIRECTORY if "TMPDIR" not in os.environ and is_memory_usable() else None
    directory = tempfile.TemporaryDirectory(prefix="ax-", dir=parent, ignore_cleanup_errors=True)
    os.chmod(directory.name, 0o711)  # Some servers switch to another user.
    return directory
