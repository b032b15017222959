"""Compare search times with another build of ax, or with Zoekt.

    tests/bench/bench.py search target/release/ax DIR --baseline target/dist/ax --only first-page
    tests/bench/bench.py search target/dist/ax DIR --zoekt ~/go/bin

Both servers index DIR, and then receive each query in turn, without the result cache. A query's time is the median of
its rounds. A ratio is the time of AX divided by the other server's time, so a ratio below 1 means that AX is faster.
"""

import argparse
import contextlib
import statistics
import time
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from functools import partial

from harness import searches, zoekt
from harness.api import MAX_LINES, SEARCHES, Api, search_path
from harness.arguments import absolute_path, directory, executable, positive_integer
from harness.console import BenchmarkError, Progress, say
from harness.deployment import Deployment
from harness.importing import serve
from harness.report import Report, percentiles

MIN_ROUNDS = {"first-page": 9, "counting": 3, "every-line": 3}
# A fast query is repeated for at least this long, because the median of nine rounds varies by a third at 1 ms.
MIN_SECONDS = 0.2
NUM_CLIENTS = 8
CLIENT_SECONDS = 5

# A path and a body.
Request = tuple[str, object]


@dataclass(frozen=True)
class Server:
    name: str
    api: Api
    request: Callable[[str, str], Request]

    def time_search(self, query: str, kind: str) -> float:
        self.api.request(*self.request(query, kind))
        return self.api.last_seconds


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add = parser.add_mutually_exclusive_group(required=True).add_argument
    add("--baseline", metavar="OTHER_AX", type=executable, help="compare with this build")
    add("--zoekt", metavar="BIN", type=directory, help="compare with zoekt-index and zoekt-webserver in this directory")
    add, kinds = parser.add_argument, [*SEARCHES, "clients"]
    add("folder", metavar="DIR", type=directory, help="a git repository or a folder")
    add("--only", nargs="+", choices=kinds, default=kinds, help="take only these measurements")
    add("--queries", metavar="FILE", type=absolute_path, help="one query per line (default: queries for Linux)")
    add("--shard-limit", metavar="N", type=positive_integer, help="limit Zoekt's first pages to N matches per shard")
    add("--verbose", action="store_true", help="print the times of each query")


def measure(options: argparse.Namespace, report: Report) -> None:
    queries = searches.read_queries(options.queries) if options.queries else searches.linux_queries()
    with contextlib.ExitStack() as stack:
        deployment = stack.enter_context(Deployment(options.binary, options.env))
        ours = Server("ax", serve(deployment, {"corpus": options.folder}), ax_request)
        if options.zoekt:
            api = zoekt.serve(deployment, options.zoekt, options.folder)
            theirs = Server("Zoekt", api, partial(zoekt.search_request, shard_limit=options.shard_limit))
        else:
            baseline = stack.enter_context(Deployment(options.baseline, options.env))
            theirs = Server("baseline", serve(baseline, {"corpus": options.folder}), ax_request)
        lines = comparable_queries(ours, theirs, queries, report)
        for kind in options.only:
            selected = [query for query, count in lines.items() if kind != "every-line" or count <= MAX_LINES]
            if not selected:
                raise BenchmarkError(f"no query has comparable results for {kind}\nhint: use --queries FILE")
            if kind == "clients":
                compare_throughput([ours, theirs], selected, report)
            else:
                compare_latency([ours, theirs], selected, kind, report, is_verbose=options.verbose)


def ax_request(query: str, kind: str) -> Request:
    return search_path(query, kind), None


def comparable_queries(ours: Server, theirs: Server, queries: list[str], report: Report) -> dict[str, int]:
    """Returns the queries on which the servers agree, with their numbers of lines. Zoekt may differ by 5 %."""
    lines = {}
    for query in queries:
        summary = ours.api.search(query, "counting")["summary"]
        num_files, num_lines = summary["num_files"], summary["num_lines"]
        if theirs.name == "Zoekt":
            if abs((count := zoekt.count_files(theirs.api, query)) - num_files) > 2 + num_files // 20:
                report.notes.append(f"`{query}` is left out: ax finds {num_files} files, and Zoekt {count}")
            else:
                lines[query] = num_lines
        elif (count := theirs.api.search(query, "counting")["summary"]["num_lines"]) != num_lines:
            report.differences.append(f"`{query}`: ax finds {num_lines} lines, and the baseline {count}")
        elif num_lines:
            lines[query] = num_lines
    return lines


def compare_latency(servers: list[Server], queries: list[str], kind: str, report: Report, *, is_verbose: bool) -> None:
    medians, progress = {}, Progress()
    for number, query in enumerate(queries, 1):
        rounds: list[list[float]] = []
        while len(rounds) < MIN_ROUNDS[kind] or sum(map(sum, rounds)) < MIN_SECONDS:
            rounds.append([server.time_search(query, kind) for server in servers])
        ours, theirs = medians[query] = [statistics.median(times) for times in zip(*rounds, strict=True)]
        if is_verbose:
            say(f"{kind} {1000 * ours:8.2f} {1000 * theirs:8.2f} ms {ours / theirs:5.2f}  {query}")
        progress.update(f"{kind}: {number} of {len(queries)} queries")
    for side, server in enumerate(servers):
        report.add("latency", kind, percentiles(server.name, [pair[side] for pair in medians.values()], (50, 95, 100)))
    ratios = {query: ours / theirs for query, (ours, theirs) in medians.items()}
    mean, worst = statistics.geometric_mean(ratios.values()), max(ratios, key=lambda query: ratios[query])
    report.add("latency", kind, {"queries": len(ratios), "ratio, geometric mean": mean, "ratio, worst": ratios[worst]})
    report.notes.append(f"the worst query for {kind} is `{worst}`")


def count_responses(port: int, requests: list[Request]) -> int:
    api, deadline, count = Api(port), time.monotonic() + CLIENT_SECONDS, 0
    while time.monotonic() < deadline:
        api.request(*requests[count % len(requests)])
        count += 1
    return count


def compare_throughput(servers: list[Server], queries: list[str], report: Report) -> None:
    rates = {server.name: 0.0 for server in servers}
    starts = [client * len(queries) // NUM_CLIENTS for client in range(NUM_CLIENTS)]
    with ProcessPoolExecutor(NUM_CLIENTS) as pool:
        # The symmetric order cancels a steady drift in the machine's speed.
        for server in [*servers, *reversed(servers)]:
            requests = [server.request(query, "first-page") for query in queries]
            rotated = [requests[start:] + requests[:start] for start in starts]
            rates[server.name] += sum(pool.map(partial(count_responses, server.api.port), rotated)) / CLIENT_SECONDS / 2
    report.add(f"{NUM_CLIENTS} clients", "first pages per second", rates)
