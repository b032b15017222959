#!/usr/bin/env python3
"""Compares structural search with a full scan by ast-grep, which must be on the PATH.

    tests/bench/structural.py REPO DIR EXTENSION

A running local server must have indexed DIR as REPO. The patterns for EXTENSION are in workloads/structural.txt.
Both programs must mark the same bytes. Otherwise the exit status is 1.
"""

import argparse
import json
import statistics
import subprocess
import sys
import time
import urllib.parse
from pathlib import Path
from typing import Any

from builds import get
from imports import print_figures

LANGUAGES = {"c": "c", "go": "go", "py": "python", "rs": "rust", "java": "java", "ts": "typescript"}
# ast-grep finds a call in these languages only if it is given the surrounding code.
CALL_FRAMES = {"c": "void f() { %s; }", "go": "func f() { %s }"}
Marks = set[tuple[str, int, int]]


def search(options: argparse.Namespace, pattern: str, **more: str) -> tuple[Any, float]:
    filters = f"repo:^{options.repo}$ file:*.{options.extension} lang:{LANGUAGES[options.extension]}"
    parameters = {"q": f"type:structural {json.dumps(pattern)} {filters}", "cache": "false", "timeout": "300s", **more}
    began = time.perf_counter()
    answer = get(options.address, f"/api/v1/search?{urllib.parse.urlencode(parameters)}")
    return answer, time.perf_counter() - began


def our_marks(answer: Any) -> Marks:
    lines = [(file["path"], line) for file in answer["files"] for line in file["lines"]]
    return {(path, it["number"], at) for path, it in lines for span in it["ranges"] for at in range(*span)}


def scan(options: argparse.Namespace, pattern: str) -> tuple[Marks, int, float]:
    command = ["ast-grep", "run", "--json=stream", "--lang", LANGUAGES[options.extension]]
    frame = CALL_FRAMES.get(options.extension)
    if frame and pattern.endswith(")") and " " not in pattern.split("(")[0]:
        pattern = frame % pattern
        command += ["--selector", "call_expression"]
    elif frame and pattern.endswith("== 0"):
        pattern = frame % pattern
        command += ["--selector", "binary_expression"]
    command += ["--globs", f"*.{options.extension}", "--no-ignore", "hidden", "--pattern", pattern, "."]
    began = time.perf_counter()
    output = subprocess.run(command, cwd=options.folder, stdout=subprocess.PIPE, check=False).stdout.splitlines()
    seconds = time.perf_counter() - began
    marks: Marks = set()
    for match in map(json.loads, output):
        start, path = match["range"]["start"], match["file"].removeprefix("./")
        offset = len(match["lines"][: start["column"]].encode())
        for number, line in enumerate(match["text"].encode().split(b"\n"), start["line"] + 1):
            marks.update((path, number, offset + at) for at in range(len(line.removesuffix(b"\r"))))
            offset = 0
    return marks, len(output), seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("repo")
    parser.add_argument("folder")
    parser.add_argument("extension", choices=LANGUAGES)
    parser.add_argument("--address", default="127.0.0.1:7080")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    workload = Path(__file__).parent / "workloads/structural.txt"
    rows = [line.split(" ", 1) for line in workload.read_text().splitlines()]
    first_page, everything, num_different = [], [], 0
    for pattern in [pattern for extension, pattern in rows if extension == options.extension]:
        expected, num_matches, seconds = scan(options, pattern)
        first_page.append(seconds / search(options, pattern)[1])
        answer, own_seconds = search(options, pattern, all="true", lines="100000")
        everything.append(seconds / own_seconds)
        different = sorted({mark[:2] for mark in expected ^ our_marks(answer)})
        num_different += bool(different) or answer["summary"]["partial"]
        speed = f"{seconds:.2f} s, speed-up {first_page[-1]:.1f} and {everything[-1]:.1f}"
        print(f"{pattern}: {num_matches} matches, {speed}", *different[:3], file=sys.stderr)
    figures = {
        "patterns": len(first_page),
        "patterns that differ": num_different,
        "first page, median speed-up": statistics.median(first_page),
        "all matches, median speed-up": statistics.median(everything),
        "all matches, lowest speed-up": min(everything),
    }
    print_figures(figures, as_json=options.json)
    sys.exit(num_different > 0)


if __name__ == "__main__":
    main()
