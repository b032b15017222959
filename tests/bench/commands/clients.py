"""Compare the results page, MCP and `ax search` with the JSON API.

    tests/bench/bench.py clients target/release/ax DIR --zoekt ~/go/bin --file kernel/sched/core.c

Each identifier is searched in every way in turn, without the result cache. Its time is the median of its rounds, and
the table has the median of those times. `ax search` is timed as a whole process.
"""

import argparse
import json
import statistics
import urllib.parse
from collections.abc import Callable
from functools import partial

from harness import searches, zoekt
from harness.api import Api, search_path
from harness.arguments import absolute_path, directory, positive_integer
from harness.console import BenchmarkError, Progress
from harness.deployment import Deployment
from harness.importing import serve
from harness.processes import timed
from harness.report import Report

NUM_IDENTIFIERS = 40
# Zoekt's page shows as many files as ours.
FILES_PER_PAGE = 25


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("folder", metavar="DIR", type=directory, help="a git repository or a folder")
    add("--zoekt", metavar="BIN", type=directory, help="also time the results page of zoekt-webserver in this directory")
    add("--queries", metavar="FILE", type=absolute_path, help="one identifier per line (default: identifiers of Linux)")
    add("--file", metavar="PATH", help="also time the page of this file")
    add("--rounds", metavar="N", type=positive_integer, default=7, help="searches per identifier (default: %(default)s)")


def time_request(api: Api, path: str, expected: bytes, body: object = None) -> float:
    if expected not in api.request(path, body):
        raise BenchmarkError(f"the response to {path} {json.dumps(body) if body else ''} has no results")
    return api.last_seconds


def page_path(path: str, /, **parameters: object) -> str:
    return f"{path}?{urllib.parse.urlencode(parameters)}"


def time_tool(api: Api, word: str) -> float:
    call = {"name": "search_code", "arguments": {"query": word}}
    return time_request(api, "/mcp", b"corpus", {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": call})


def measure(options: argparse.Namespace, report: Report) -> None:
    words = searches.read_queries(options.queries) if options.queries else searches.linux_queries()
    with Deployment(options.binary, [("AX_QUERY__RESULT_CACHE_BYTES", "0"), *options.env]) as deployment:
        api = serve(deployment, {"corpus": options.folder})
        ways: dict[str, Callable[[str], float]] = {
            "API": lambda word: time_request(api, search_path(word, "first-page"), b'"lines"'),
            "results page": lambda word: time_request(api, page_path("/", q=word), b"<mark>"),
            "MCP search_code": partial(time_tool, api),
            "ax search": lambda word: timed(lambda: deployment.run_client(api, "search", word))[1],
        }
        if options.zoekt:
            other = zoekt.serve(deployment, options.zoekt, options.folder)
            ways["Zoekt's results page"] = lambda word: time_request(
                other, page_path("/search", q=word, num=FILES_PER_PAGE), b"Found"
            )
        words = [word for word in words if word.isidentifier() and api.count_files(f"content:{word}") > 1]
        if not words:
            raise BenchmarkError("no identifier is in more than one file\nhint: use --queries FILE")
        medians, progress = [], Progress()
        for number, word in enumerate(words[:NUM_IDENTIFIERS], 1):
            rounds = [[way(word) for way in ways.values()] for _round in range(options.rounds)]
            medians.append([statistics.median(times) for times in zip(*rounds, strict=True)])
            progress.update(f"searched for {number} identifiers")
        seconds = dict(zip(ways, map(statistics.median, zip(*medians, strict=True)), strict=True))
        title = f"{len(medians)} identifiers"
        report.add(title, "ms", {name: 1000 * time for name, time in seconds.items()})
        report.add(title, "relative to the API", {name: time / seconds["API"] for name, time in seconds.items()})
        if options.file:
            path = page_path("/file", repo="corpus", path=options.file)
            first, *later = (time_request(api, path, b'id="L1"') for _round in range(1 + options.rounds))
            report.add(options.file, "ms", {"first view": 1000 * first, "later views": 1000 * statistics.median(later)})
