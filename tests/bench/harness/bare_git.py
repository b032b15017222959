"""Writes bare git repositories without a work tree."""

import subprocess
from collections.abc import Iterable
from pathlib import Path

from .console import BenchmarkError
from .processes import environment

# A fixed date makes the corpus reproducible.
COMMITTER = b"committer bench <bench@example.org> 1700000000 +0000\n"
# Write one pack for each commit, with fast compression and without deltas.
FAST_IMPORT = ["-c", "fastimport.unpackLimit=0", "-c", "pack.compression=1", "fast-import", "--quiet", "--depth=0"]


def create(repository: Path) -> None:
    """Writes the minimum that git needs. `git init` would add a process and sample hooks for each repository."""
    for name in ("objects", "refs/heads"):
        (repository / name).mkdir(parents=True)
    (repository / "HEAD").write_text("ref: refs/heads/main\n")
    (repository / "config").write_text("[core]\n\trepositoryformatversion = 0\n\tbare = true\n")


def commit(repository: Path, files: Iterable[tuple[str, bytes]]) -> None:
    """Adds a commit with the given paths and contents to the main branch."""
    has_parent = (repository / "refs/heads/main").exists()
    command = ["git", f"--git-dir={repository}", *FAST_IMPORT]
    with subprocess.Popen(command, stdin=subprocess.PIPE, env=environment()) as git:
        assert git.stdin
        git.stdin.write(b"commit refs/heads/main\n" + COMMITTER + b"data 10\nAdd files\n")
        if has_parent:
            git.stdin.write(b"from refs/heads/main^0\n")
        for path, content in files:
            quoted = path.replace("\\", "\\\\").replace('"', '\\"').encode()
            git.stdin.write(b'M 100644 inline "%s"\ndata %d\n%s\n' % (quoted, len(content), content))
    if git.returncode:
        raise BenchmarkError(f"git fast-import failed for {repository}")
