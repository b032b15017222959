#!/usr/bin/env python3
"""Compares a server's logs, diffs and blame with git's, and prints a Markdown table.

    tests/bench/history.py CLONE --repo NAME [--server HOST:PORT] [--sample 40] [--json]

The server must have indexed the clone's HEAD. Restart it before each run, so that its blame cache is empty.
Files and commits are sampled with a fixed seed, and each difference is named on standard error.
"""

import argparse
import random
import re
import statistics
import subprocess
import sys
import time
import urllib.error
import urllib.parse
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from builds import get
from imports import Figures, print_figures

IGNORE_FILE = ".git-blame-ignore-revs"


@dataclass(frozen=True)
class Repository:
    clone: Path
    server: str
    name: str

    def git(self, *arguments: str) -> str:
        return subprocess.check_output(["git", "-C", self.clone, *arguments]).decode(errors="replace")

    def items(self, route: str, field: str, **parameters: str) -> list[Any]:
        """Returns a list in the response, from all pages."""
        found = []
        while True:
            page = get(self.server, f"/api/v1/{route}?{urllib.parse.urlencode({'repo': self.name, **parameters})}")
            found += page[field]
            if not page.get("next"):
                return found
            parameters["cursor"] = page["next"]

    def our_blame(self, path: str) -> list[str]:
        ranges = self.items("blame", "ranges", path=path)
        return [f"{it['commit']['id']} {it['line'] + offset}" for it in ranges for offset in range(it["num_lines"])]

    def git_blame(self, path: str) -> list[str]:
        options = ["--ignore-revs-file", IGNORE_FILE] if (self.clone / IGNORE_FILE).exists() else []
        text = self.git("blame", "--porcelain", *options, "HEAD", "--", path)
        return [f"{commit} {line}" for commit, line in re.findall(r"^([0-9a-f]{40,}) \d+ (\d+)", text, re.MULTILINE)]

    def our_log(self, path: str) -> list[str]:
        return [it["id"] for it in self.items("commits", "commits", path=path, limit="500")]

    def git_log(self, path: str) -> list[str]:
        return self.git("log", "--format=%H", "--", path).split()

    def our_diff(self, commit: str) -> list[str]:
        files = self.items("diff", "files", rev=commit)
        return [f"{it['num_added']} {it['num_removed']} {it['new_path'] or it['old_path']}" for it in files]

    def git_diff(self, commit: str) -> list[str]:
        text = self.git("show", "--format=", "--numstat", "-z", "-M", "--diff-merges=first-parent", commit)
        rows = re.findall(r"(\d*)-?\t(\d*)-?\t(?:\0[^\0]+\0)?([^\0]+)\0", text)
        return [f"{added or 0} {removed or 0} {path}" for added, removed, path in rows]


def timed(read: Callable[[], list[str]]) -> tuple[list[str], float]:
    started = time.perf_counter()
    return read(), time.perf_counter() - started


def compare(name: str, cases: list[str], *readers: Callable[[str], list[str]]) -> Figures:
    print(f"comparing {name}", file=sys.stderr)
    equal, total, seconds, ratios = 0, 0, [], []
    for case in cases:
        (ours, our_seconds), (theirs, git_seconds) = (timed(partial(read, case)) for read in readers)
        shared, count = len(set(ours) & set(theirs)), max(len(ours), len(theirs))
        if shared < count:
            print(f"  {case}: {count - shared} of {count} differ", file=sys.stderr)
        equal, total = equal + shared, total + count
        seconds.append(our_seconds)
        ratios.append(our_seconds / git_seconds)
    return {
        f"{name}, results": total,
        f"{name}, results that differ": total - equal,
        f"{name}, median, ms": 1000 * statistics.median(seconds),
        f"{name}, maximum, ms": 1000 * max(seconds),
        f"{name}, time relative to git": statistics.geometric_mean(ratios),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("clone", type=Path, help="a git repository with a working tree")
    parser.add_argument("--repo", required=True, help="the repository's name on the server")
    parser.add_argument("--server", default="127.0.0.1:7080", help="the server's address (default: %(default)s)")
    parser.add_argument("--sample", type=int, default=40, help="cases of each kind (default: %(default)s)")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    options = parser.parse_args()
    repo = Repository(options.clone, options.server, options.repo)

    def sample(values: list[str]) -> list[str]:
        return random.Random(1).sample(values, min(options.sample, len(values)))

    listed = (entry.split("\t", 1) for entry in repo.git("ls-files", "--eol", "-z").split("\0")[:-1])
    files = sample([path for endings, path in listed if endings.startswith(("i/lf", "i/crlf"))])
    directories = sorted({str(Path(path).parent) for path in files} - {"."}) or ["."]
    figures = compare("blame", files, repo.our_blame, repo.git_blame)
    figures |= compare("cached blame", files, repo.our_blame, repo.git_blame)
    figures |= compare("directory log", directories, repo.our_log, repo.git_log)
    figures |= compare("diff", sample(repo.git("rev-list", "HEAD").split()), repo.our_diff, repo.git_diff)
    print_figures(figures, as_json=options.json)


if __name__ == "__main__":
    try:
        main()
    except urllib.error.HTTPError as error:
        sys.exit(f"{error.url} failed: {error.read().decode()}")
