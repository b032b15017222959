"""Measure how often one search finds the files that a commit is going to change, compared with ripgrep.

The repository is searched as it was 300 commits ago. A task is the subject of a later commit that changes one to five
source files of that time. No model is involved: each tool gets the same words once.
"""

import argparse
import collections
import json
import math
import re
import statistics
from functools import partial
from pathlib import Path

from harness.api import Api
from harness.arguments import directory, positive_integer
from harness.console import BenchmarkError
from harness.deployment import Deployment
from harness.importing import serve
from harness.processes import run
from harness.report import Report

SOURCE = re.compile(r"\.(rs|go|py|c|h|cc|cpp|java|js|ts|tsx|rb)$")
FILLERS = "the and for that this with from when not are was but its into has have does should where how what which"
# The server uses the same estimate.
BYTES_PER_TOKEN = 3

# A tool's ranked paths, and its whole output.
Found = tuple[list[str], str]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("clone", metavar="CLONE", type=directory, help="a git repository")
    add("--commits", metavar="N", type=positive_integer, default=300, help="how far to go back (default: %(default)s)")


def measure(options: argparse.Namespace, report: Report) -> None:
    with Deployment(options.binary, options.env) as deployment:
        tree = deployment.directory / "tree"
        if not (wanted := tasks(options.clone, tree, options.commits)):
            raise BenchmarkError("none of the commits is suitable as a task\nhint: increase --commits")
        for name, tool in (
            ("search_code", partial(search_code, serve(deployment, {"tree": tree}))),
            ("rg -c, all words", partial(ripgrep_counts, tree)),
            ("rg -l for each word", partial(ripgrep_words, tree)),
        ):
            results = [(tool(words), files) for words, files in wanted]
            solved = 100 * statistics.fmean(not files.isdisjoint(paths[:10]) for (paths, _), files in results)
            tokens = statistics.median(len(text.encode()) / BYTES_PER_TOKEN for (_, text), _ in results)
            report.add(options.clone.name, name, {"tasks": len(wanted), "solved, %": solved, "median tokens": tokens})


def output(folder: Path, *command: str) -> str:
    return run(command, folder, is_grep=command[0] == "rg")


def tasks(source: Path, tree: Path, num_commits: int) -> list[tuple[list[str], set[str]]]:
    """Writes the old files to `tree`; returns the words and the files of each task."""
    base = output(source, "git", "rev-parse", f"HEAD~{num_commits}").strip()
    output(source, "git", "archive", "-o", f"{tree}.tar", base)
    tree.mkdir()
    output(tree, "tar", "-xf", f"{tree}.tar")
    log = output(source, "git", "log", "--no-merges", "--no-renames", "--name-only", "--format=%x00%s", f"{base}..")
    found = []
    for subject, *paths in (commit.split("\n") for commit in log.split("\0")[1:]):
        files = {path for path in paths if SOURCE.search(path) and (tree / path).is_file()}
        named = re.findall(r"\w{3,}", re.sub(r"#\d+", "", subject))
        words = list({word.lower(): word for word in named if word.lower() not in FILLERS.split()}.values())
        if 1 <= len(files) <= 5 and len(words) >= 3:
            found.append((words[:16], files))
    return found


def search_code(api: Api, words: list[str]) -> Found:
    call = {"name": "search_code", "arguments": {"query": " ".join(words), "mode": "keyword", "limit": 10}}
    response = api.request("/mcp", {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": call})
    text = json.loads(response)["result"]["content"][0]["text"]
    return [line.split(" (+")[0] for line in text.split("\n")[1:] if not re.match(r"\d+:|# |note:", line)], text


def ripgrep_counts(tree: Path, words: list[str]) -> Found:
    """One call; the files with most matching lines come first."""
    text = output(tree, "rg", "-ic", "|".join(words))
    counts = sorted((-int(count), path) for path, count in (line.rsplit(":", 1) for line in text.splitlines()))
    return [path for _, path in counts], text


def ripgrep_words(tree: Path, words: list[str]) -> Found:
    """A call for each word; the files with most of the rare words come first."""
    total = len(output(tree, "rg", "--files").splitlines())
    texts = [output(tree, "rg", "-il", word) for word in words]
    scores: dict[str, float] = collections.defaultdict(float)
    for paths in map(str.splitlines, texts):
        for path in paths:
            scores[path] += math.log(total / len(paths))
    return sorted(scores, key=lambda path: (-scores[path], path)), "".join(texts)
