"""Compare structural search with a full scan by ast-grep, which must be on the PATH.

The patterns for each file extension are in workloads/structural.txt. Both programs must match the same bytes.
"""

import argparse
import json
import statistics
from functools import partial
from typing import Any

from harness.arguments import directory
from harness.deployment import Deployment
from harness.importing import serve
from harness.processes import run, timed
from harness.report import Report
from harness.searches import WORKLOADS

LANGUAGES = {"c": "c", "go": "go", "py": "python", "rs": "rust", "java": "java", "ts": "typescript"}
# ast-grep finds a call in these languages only if it is given the surrounding code.
CALL_FRAMES = {"c": "void f() { %s; }", "go": "func f() { %s }"}
Marks = set[tuple[str, int, int]]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("folder", metavar="DIR", type=directory, help="a folder of source files")
    parser.add_argument("extension", choices=LANGUAGES, help="search the files with this extension")


def measure(options: argparse.Namespace, report: Report) -> None:
    rows = [line.split(" ", 1) for line in (WORKLOADS / "structural.txt").read_text().splitlines()]
    filters = f"file:*.{options.extension} lang:{LANGUAGES[options.extension]}"
    speed_ups: dict[str, list[float]] = {"first-page": [], "every-line": []}
    with Deployment(options.binary, options.env) as deployment:
        api = serve(deployment, {"corpus": options.folder})
        for pattern in [pattern for extension, pattern in rows if extension == options.extension]:
            expected, scan_seconds = scan(options, pattern)
            query = f"type:structural {json.dumps(pattern)} {filters}"
            for kind, values in speed_ups.items():
                results, seconds = timed(partial(api.search, query, kind, timeout="300s"))
                values.append(scan_seconds / seconds)
            if different := sorted({mark[:2] for mark in expected ^ our_marks(results)}):
                report.differences.append(f"`{pattern}`: {len(different)} lines, such as {different[0]}")
    for kind, values in speed_ups.items():
        figures = {"patterns": len(values), "median": statistics.median(values), "lowest": min(values)}
        report.add("speed-up", kind, figures)


def our_marks(results: Any) -> Marks:
    lines = [(file["path"], line) for file in results["files"] for line in file["lines"]]
    return {(path, line["number"], at) for path, line in lines for span in line["ranges"] for at in range(*span)}


def scan(options: argparse.Namespace, pattern: str) -> tuple[Marks, float]:
    command = ["ast-grep", "run", "--json=stream", "--lang", LANGUAGES[options.extension]]
    frame = CALL_FRAMES.get(options.extension)
    if frame and pattern.endswith(")") and " " not in pattern.split("(")[0]:
        pattern = frame % pattern
        command += ["--selector", "call_expression"]
    elif frame and pattern.endswith("== 0"):
        pattern = frame % pattern
        command += ["--selector", "binary_expression"]
    command += ["--globs", f"*.{options.extension}", "--no-ignore", "hidden", "--pattern", pattern, "."]
    output, seconds = timed(lambda: run(command, options.folder, is_grep=True))
    marks: Marks = set()
    for match in map(json.loads, output.encode().splitlines()):
        start, path = match["range"]["start"], match["file"].removeprefix("./")
        offset = len(match["lines"][: start["column"]].encode())
        for number, line in enumerate(match["text"].encode().split(b"\n"), start["line"] + 1):
            marks.update((path, number, offset + at) for at in range(len(line.removesuffix(b"\r"))))
            offset = 0
    return marks, seconds
