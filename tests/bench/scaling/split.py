"""Selects the text files of a source tree, and divides them into repositories."""

import itertools
import os
import random
from dataclasses import dataclass
from pathlib import Path

from harness.console import Progress, format_bytes

# The default of ingest.max_file_bytes.
MAX_FILE_BYTES = 64 << 20
# Target sizes are log-normal. With a mean of 1 MB, the median is 135 KB and the largest of 10,000 is about 300 MB.
SIZE_SIGMA = 2.0


@dataclass(frozen=True, slots=True)
class File:
    path: str
    size: int


def is_plain_text(content: bytes) -> bool:
    """Rejects files that ax skips or converts, because ripgrep would search different text."""
    # The escape sequence is from ISO-2022-JP, and the prefix is from Git LFS pointers.
    if b"\0" in content or b"\x1b$" in content or content.startswith(b"version https://"):
        return False
    if content.count(b"\r") != content.count(b"\r\n"):
        return False
    try:
        content.decode()
    except UnicodeDecodeError:
        return False
    return True


def text_files(tree: Path, max_bytes: float) -> list[File]:
    """Returns text files in depth-first order, until their total size reaches `max_bytes`."""
    files, total, progress = [], 0, Progress()
    for parent, directories, names in os.walk(tree):
        directories[:] = sorted(name for name in directories if name.lower() != ".git")
        for name in sorted(names):
            file = Path(parent, name)
            path = str(file.relative_to(tree))
            # .gitattributes can change a file's encoding, and .git is not a valid name in a repository.
            if name.lower() in (".git", ".gitattributes") or not path.isprintable():
                continue
            if file.is_symlink() or not file.is_file():
                continue
            size = file.stat().st_size
            if 0 < size <= MAX_FILE_BYTES and is_plain_text(file.read_bytes()):
                files.append(File(path, size))
                total += size
                if total >= max_bytes:
                    return files
        progress.update(f"found {len(files):,} text files, {format_bytes(total)}")
    return files


def split(files: list[File], count: int, seed: str) -> list[list[File]]:
    """Divides the files into `count` runs of adjacent directories. `count` must not exceed the number of files."""
    units = [list(group) for _, group in itertools.groupby(files, lambda file: os.path.dirname(file.path))]
    if len(units) < 3 * count:
        # With so few directories, most repositories would be a single directory, whatever their target size.
        units = [[file] for file in files]
    sizes = [sum(file.size for file in unit) for unit in units]
    generator = random.Random(seed)
    weights = [generator.lognormvariate(0, SIZE_SIGMA) for _ in range(count)]
    remaining_bytes, remaining_weight, start = sum(sizes), sum(weights), 0
    repositories = []
    for number, weight in enumerate(weights, 1):
        target, size, end = remaining_bytes * weight / remaining_weight, sizes[start], start + 1
        # Leave at least one unit for each later repository.
        while end < len(units) - (count - number) and (number == count or size + sizes[end] / 2 <= target):
            size, end = size + sizes[end], end + 1
        repositories.append([file for unit in units[start:end] for file in unit])
        remaining_bytes, remaining_weight, start = remaining_bytes - size, remaining_weight - weight, end
    return repositories
