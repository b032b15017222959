#!/usr/bin/env python3
"""Compares searches of unindexed commits, and trends, with `git grep`, and prints a Markdown table.

    tests/bench/revisions.py CLONE --repo NAME [--server HOST:PORT] [--sample 20] [--json]

The server must have indexed the clone's HEAD. Restart it before each run, so that its trend cache is empty.
Commits and words are sampled with a fixed seed. Each difference is named on standard error, and the exit status is then 1.
"""

import argparse
import random
import re
import statistics
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

from builds import get
from imports import Figures, print_figures

T = TypeVar("T")
# The numbers of matching files and lines.
Counts = tuple[int, int]
RECENT_COMMITS = 200
NUM_TRENDS = 5


@dataclass(frozen=True)
class Repository:
    clone: Path
    server: str
    name: str

    def git(self, *arguments: str) -> str:
        result = subprocess.run(["git", "-C", self.clone, *arguments], stdout=subprocess.PIPE, check=False)
        if result.returncode > 1:  # git grep exits with 1 if it finds nothing
            sys.exit(f"git {arguments[0]} failed")
        return result.stdout.decode(errors="replace")

    def request(self, route: str, word: str, revision: str, **parameters: str) -> Any:
        query = f"content:{word} case:yes repo:/^{re.escape(self.name)}$/ rev:{revision} timeout:300s"
        return get(self.server, f"/api/v1/{route}?{urllib.parse.urlencode({'q': query, **parameters})}")

    def our_count(self, word: str, commit: str) -> Counts:
        summary = self.request("search", word, commit, count="true")["summary"]
        if summary["partial"]:
            sys.exit(f"the search of {commit} is partial: {summary['missing']}")
        return summary["num_files"], summary["num_lines"]

    def git_count(self, word: str, commit: str) -> Counts:
        lines = self.git("grep", "-c", "-I", "-F", "-e", word, commit).splitlines() if commit else []
        return len(lines), sum(int(line.rpartition(":")[2]) for line in lines)

    def our_trend(self, word: str, until: str) -> dict[str, Counts]:
        since = f"{int(until[:4]) - 3}{until[4:7]}-28"
        trend = self.request("trend", word, "HEAD", since=since, until=until, interval="month")
        if trend["partial"]:
            sys.exit(f"the trend of {word} is partial")
        points = trend["repositories"][0]["points"]
        return {date: (it["num_files"], it["num_lines"]) for date, it in zip(trend["dates"], points, strict=True)}

    def git_trend(self, word: str, dates: list[str]) -> dict[str, Counts]:
        def commit(date: str) -> str:
            return self.git("rev-list", "-1", "--first-parent", f"--before={date}T23:59:59Z", "HEAD").strip()

        return {date: self.git_count(word, commit(date)) for date in dates}


class Comparison:
    def __init__(self, name: str) -> None:
        self.name, self.num_compared, self.num_different = name, 0, 0
        self.seconds: list[tuple[float, float]] = []

    def check(self, subject: str, ours: Counts, expected: Counts) -> None:
        self.num_compared += 1
        if ours != expected:
            self.num_different += 1
            print(f"{self.name}: {subject}: {ours} files and lines, but git has {expected}", file=sys.stderr)

    def figures(self) -> Figures:
        return {
            f"{self.name}, counts compared": self.num_compared,
            f"{self.name}, counts that differ": self.num_different,
            f"{self.name}, median, ms": 1000 * statistics.median(ours for ours, _ in self.seconds),
            f"{self.name}, maximum, ms": 1000 * max(ours for ours, _ in self.seconds),
            f"{self.name}, relative to git": statistics.geometric_mean(ours / git for ours, git in self.seconds),
        }


def timed(work: Callable[[], T]) -> tuple[T, float]:
    started = time.monotonic()
    return work(), time.monotonic() - started


def compare_searches(repo: Repository, name: str, cases: list[tuple[str, str]]) -> Comparison:
    print(f"searching {len(cases)} {name}s", file=sys.stderr)
    comparison = Comparison(name)
    for word, commit in cases:
        ours, our_seconds = timed(partial(repo.our_count, word, commit))
        expected, git_seconds = timed(partial(repo.git_count, word, commit))
        comparison.check(f"{word} at {commit}", ours, expected)
        comparison.seconds.append((our_seconds, git_seconds))
    return comparison


def compare_trends(repo: Repository, words: list[str]) -> Comparison:
    print(f"counting {len(words)} trends", file=sys.stderr)
    comparison, until = Comparison("monthly trend of three years"), repo.git("log", "-1", "--format=%cs").strip()
    for word in words:
        ours, our_seconds = timed(partial(repo.our_trend, word, until))
        expected, git_seconds = timed(partial(repo.git_trend, word, list(ours)))
        for date, counts in ours.items():
            comparison.check(f"{word} on {date}", counts, expected[date])
        comparison.seconds.append((our_seconds, git_seconds))
    return comparison


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("clone", type=Path, help="a clone with full history")
    parser.add_argument("--repo", required=True, help="the clone's name on the server")
    parser.add_argument("--server", default="127.0.0.1:7080", help="the server's address (default: %(default)s)")
    parser.add_argument("--sample", type=int, default=20, help="number of commits of each kind (default: %(default)s)")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    options = parser.parse_args()
    repo, rng = Repository(options.clone, options.server, options.repo), random.Random(1)
    commits = repo.git("rev-list", "--first-parent", "HEAD").split()
    # Each word is as likely as its share of the text, so that both common and rare ones are searched for.
    words = repo.git("grep", "-h", "-o", "-I", "-E", "[A-Za-z_]{5,30}", "HEAD").split()

    def sample(candidates: list[str]) -> list[tuple[str, str]]:
        return [(rng.choice(words), rng.choice(candidates)) for _ in range(options.sample)]

    comparisons = [
        compare_searches(repo, "recent commit", sample(commits[:RECENT_COMMITS])),
        compare_searches(repo, "random commit", sample(commits)),
        compare_trends(repo, rng.sample(words, NUM_TRENDS)),
    ]
    print_figures({name: value for it in comparisons for name, value in it.figures().items()}, as_json=options.json)
    sys.exit(any(it.num_different for it in comparisons))


if __name__ == "__main__":
    main()
