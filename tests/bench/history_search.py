#!/usr/bin/env python3
"""Compares history search with `git log`, and prints a Markdown table.

    tests/bench/history_search.py AX CLONE [--queries 100] [--json]

The server indexes the history of the clone's HEAD. The queries are sampled from its changed lines and messages with a
fixed seed: two thirds search diffs, and one third messages. Each search returns all commits, without the result cache.
Each difference from git is named on standard error, and the exit status is then 1.
"""

import argparse
import random
import re
import resource
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.parse
from collections.abc import Iterator

from builds import Server, cpu_seconds, get, serve, wait_until_idle
from imports import Figures, print_figures

WORD = re.compile(r"[A-Za-z_][A-Za-z0-9_]{5,40}")


def git(clone: str, *arguments: str) -> str:
    return subprocess.run(["git", "-C", clone, *arguments], stdout=subprocess.PIPE, check=True).stdout.decode("latin-1")


def sample(lines: list[str], count: int) -> Iterator[str]:
    """Yields regexes that mean the same to git: a word, two words on a line, or either of two words."""
    chance = random.Random(1)
    for number in range(count):
        words: list[str] = []
        while len(words) < 2:
            words = WORD.findall(chance.choice(lines))
        yield [chance.choice(words), max(words, key=len), f"{words[0]}.*{words[1]}", "|".join(words[-2:])][number % 4]


def search(server: Server, query: str) -> tuple[set[str], float]:
    parameters = urllib.parse.urlencode({"q": query, "all": "true", "lines": 1, "cache": "false"})
    began = time.perf_counter()
    answer = get(server.address, f"/api/v1/search?{parameters}")
    seconds = time.perf_counter() - began
    if answer["summary"]["partial"] or answer["summary"]["more"]:
        sys.exit(f"the results of {query} are incomplete")
    return {found["commit"] for found in answer["files"]}, seconds


def compare(server: Server, clone: str, kind: str, patterns: list[str]) -> Figures:
    option = {"diff": "-G", "commit": "--grep="}[kind]
    ours, theirs, num_different, num_commits = [], [], 0, 0
    for number, pattern in enumerate(patterns, 1):
        print(f"type:{kind} {number} of {len(patterns)}", file=sys.stderr)
        found, seconds = search(server, f"type:{kind} case:yes /{pattern}/")
        began = time.perf_counter()
        wanted = set(git(clone, "log", "--format=%H", "-E", option + pattern).split())
        theirs.append(time.perf_counter() - began)
        ours.append(seconds)
        num_commits += len(wanted)
        if found != wanted:
            num_different += 1
            for label, commits in [("missing", wanted - found), ("extra", found - wanted)]:
                print(f"/{pattern}/: {len(commits)} {label}", *sorted(commits)[:3], file=sys.stderr)
    return {
        f"type:{kind} queries": len(patterns),
        f"type:{kind} commits that git found": num_commits,
        f"type:{kind} queries that differ": num_different,
        f"type:{kind} median, ms": statistics.median(ours) * 1000,
        f"type:{kind} median of git, ms": statistics.median(theirs) * 1000,
        f"type:{kind} median speed-up": statistics.median(slow / fast for slow, fast in zip(theirs, ours, strict=True)),
    }


def index_history(binary: str, server: Server, clone: str, depth: str) -> None:
    command = [binary, "repos", "add", clone, "--name", "corpus", "--history", depth, "--wait"]
    subprocess.run([*command, "--server", f"http://{server.address}"], stdout=sys.stderr, check=True)


def measure(binary: str, clone: str, num_queries: int) -> Figures:
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    patches = git(clone, "log", "-p", "--format=")
    figures = {"git log -p, CPU-s": sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before}
    changed = re.findall(r"^[-+](?!--|\+\+)(.*)", patches, re.MULTILINE)
    messages = git(clone, "log", "--format=%B").splitlines()
    with serve(binary, clone) as server:
        before, began = cpu_seconds(server.pid), time.perf_counter()
        index_history(binary, server, clone, "all")
        figures["indexing, s"] = time.perf_counter() - began
        time.sleep(12)  # an idle shard starts its last merge after 10 s
        wait_until_idle(server.pid)
        figures["indexing with merges, CPU-s"] = cpu_seconds(server.pid) - before
        figures |= compare(server, clone, "diff", list(sample(changed, num_queries - num_queries // 3)))
        return figures | compare(server, clone, "commit", list(sample(messages, num_queries // 3)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary")
    parser.add_argument("clone")
    parser.add_argument("--queries", type=int, default=100)
    parser.add_argument("--json", action="store_true")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        clone = f"{folder}/history"
        git(".", "clone", "--quiet", "--bare", "--single-branch", "--no-tags", arguments.clone, clone)
        figures = measure(arguments.binary, clone, arguments.queries)
    print_figures(figures, as_json=arguments.json)
    sys.exit(any(value for name, value in figures.items() if name.endswith("differ")))


if __name__ == "__main__":
    main()
