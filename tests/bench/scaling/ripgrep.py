"""Records ripgrep's matches while a source tree is unpacked, and later compares the server's results with them."""

import subprocess
import zlib
from collections import defaultdict
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NamedTuple

from harness.api import MAX_LINES, Api
from harness.console import BenchmarkError

# These regexes have the same meaning for ax and ripgrep. Changing the list invalidates the cached corpus.
PATTERNS = [
    "Copyright",
    "spin_lock_irqsave",
    "nsIObserverService",
    "SmallVectorImpl",
    "btrfs_search_slot",
    "should never happen",
    "(?i)deadlock",
    r"\bmem(cpy|move)\(&",
    r"^#include <std[a-z]+\.h>",
    r"0x[0-9a-f]{16}ULL",
    "[äöü]",
]


class Matches(NamedTuple):
    """The matches of one pattern in one repository. The checksum covers paths and line numbers, in any order."""

    num_files: int
    num_lines: int
    checksum: int


def summarise(files: Iterable[tuple[str, str, list[int]]]) -> dict[str, Matches]:
    """Takes the repository, path and line numbers of each matching file."""
    totals: dict[str, Matches] = {}
    for repository, path, lines in files:
        total = totals.get(repository, Matches(0, 0, 0))
        checksum = zlib.crc32(f"{path}:{sorted(lines)}".encode())
        totals[repository] = Matches(total.num_files + 1, total.num_lines + len(lines), total.checksum + checksum)
    return totals


def record(tree: Path, pattern: str, repository_by_path: Mapping[str, str]) -> dict[str, Matches]:
    """Returns ripgrep's matches by repository. Files that are not in the corpus are ignored."""
    command = ["rg", "--no-config", "--no-ignore", "--hidden", "--null", "--line-number", "--max-columns=1"]
    lines = defaultdict(list)
    with subprocess.Popen([*command, "-e", pattern, "."], cwd=tree, stdout=subprocess.PIPE) as process:
        assert process.stdout
        for row in process.stdout:
            name, _, rest = row.partition(b"\0")
            if (path := name.decode(errors="replace").removeprefix("./")) in repository_by_path:
                lines[path].append(int(rest.partition(b":")[0]))
    # Status 1 means that nothing matched.
    if process.returncode not in (0, 1):
        raise BenchmarkError(f"ripgrep failed for `{pattern}` in {tree}")
    return summarise((repository_by_path[path], path, numbers) for path, numbers in lines.items())


def compare(api: Api, pattern: str, expected: Mapping[str, Matches]) -> str | None:
    """Describes the difference from ripgrep, if any. Beyond MAX_LINES lines, only the counts are compared."""
    query = f"case:yes content:/{pattern}/"
    summary = api.search(query, "counting")["summary"]
    num_files = sum(matches.num_files for matches in expected.values())
    num_lines = sum(matches.num_lines for matches in expected.values())
    problems = []
    if (summary["num_files"], summary["num_lines"]) != (num_files, num_lines):
        problems.append(
            f"ax counts {summary['num_lines']:,} lines in {summary['num_files']:,} files, "
            f"and ripgrep counts {num_lines:,} in {num_files:,}"
        )
    if num_lines <= MAX_LINES:
        files = api.search(query, "every-line")["files"]
        found = summarise((file["repo"], file["path"], [line["number"] for line in file["lines"]]) for file in files)
        if names := sorted(name for name in {*found, *expected} if found.get(name) != expected.get(name)):
            problems.append(f"the matching lines differ in {', '.join(names[:5])} ({len(names):,} in total)")
    return f"`{query}`: {'; '.join(problems)}" if problems else None
