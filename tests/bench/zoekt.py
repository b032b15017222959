"""zoekt.py AX_URL ZOEKT_URL [--only MEASURE...]: our time as a share of Zoekt's, for the same queries in one run.

Both servers run on this machine and have the same text indexed whole; Zoekt serves its JSON interface (`-rpc`). Each query
is asked of both in turn, and the median of its rounds counts. Nothing comes from a cache of results. Prints a table in
Markdown."""

import argparse
import io
import json
import socket
import statistics
import sys
import time
import tomllib
import urllib.parse
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from pathlib import Path

WORKLOADS = Path(__file__).parent / "workloads"
# Of `words.txt`. With the lists of `first-page.toml` they are 102 queries.
NUM_WORDS = 88
CLIENTS = 8
CLIENT_SECONDS = 5
NO_LIMIT = 1_000_000_000
# Every line is asked for only where both can return it in one answer.
MAX_LINES = 100_000

# Quick queries get further rounds, until they have taken so long: the median of nine varies by a third at 1 ms.
LEAST_SECONDS = 0.2

# For each measure: our parameters, Zoekt's options, and the least rounds.
MEASURES: dict[str, tuple[dict[str, str], dict[str, int], int]] = {
    "first-page": ({}, {"MaxDocDisplayCount": 50}, 9),
    "counting": ({"count": "true"}, {"MaxDocDisplayCount": 1, "ShardMaxMatchCount": NO_LIMIT}, 3),
    "every-line": ({"all": "true", "lines": str(MAX_LINES)}, {"ShardMaxMatchCount": NO_LIMIT}, 3),
}


@dataclass(frozen=True)
class Request:
    server: str
    method: str
    path: str
    body: bytes = b""


class Client:
    """Keeps its connections, and reads no more of a header than its length. `http.client` takes 0.2 ms for each answer."""

    def __init__(self) -> None:
        self.connections: dict[str, tuple[socket.socket, io.BufferedReader]] = {}

    def ask(self, request: Request) -> tuple[float, bytes]:
        """The seconds until the last byte of the answer, and the answer."""
        if request.server not in self.connections:
            host, port = request.server.split(":")
            opened = socket.create_connection((host, int(port)), timeout=120)
            opened.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.connections[request.server] = opened, io.BufferedReader(socket.SocketIO(opened, "rb"), 1 << 16)
        connection, reader = self.connections[request.server]
        head = f"{request.method} {request.path} HTTP/1.1\r\nHost: {request.server}\r\nContent-Length: {len(request.body)}\r\n\r\n"
        began = time.perf_counter()
        connection.sendall(head.encode() + request.body)
        status, length, parts = reader.readline(), None, []
        while len(line := reader.readline()) > 2:
            if line[:15].lower() == b"content-length:":
                length = int(line[15:])
        if length is not None or not status:
            parts.append(reader.read(length))
        else:
            while size := int(reader.readline(), 16):
                parts.append(reader.read(size))
                reader.readline()
            reader.readline()
        seconds, body = time.perf_counter() - began, b"".join(parts)
        if b" 200 " not in status:
            sys.exit(f"zoekt.py: {request.server} answers {status!r}: {body[:300]!r}")
        return seconds, body


Requests = Callable[[str, str], tuple[Request, Request]]


def requests_to(ours: str, theirs: str, shard_limit: int | None = None) -> Requests:
    def requests(measure: str, query: str) -> tuple[Request, Request]:
        parameters, options, _ = MEASURES[measure]
        if shard_limit is not None and measure == "first-page":
            options = {**options, "ShardMaxMatchCount": shard_limit}
        encoded = urllib.parse.urlencode({"q": query, "cache": "false", "timeout": "60s", **parameters})
        body = json.dumps({"Q": query, "Opts": {**options, "MaxWallTime": 60 * 10**9}}).encode()
        return Request(ours, "GET", f"/api/v1/search?{encoded}"), Request(theirs, "POST", "/api/search", body)

    return requests


def all_queries() -> list[str]:
    classes = tomllib.loads((WORKLOADS / "first-page.toml").read_text())["queries"]
    listed: list[str] = [query for one in classes for query in one.get("list", [])]
    words = (WORKLOADS / "words.txt").read_text().split()[:NUM_WORDS]
    return words + [query.replace("lang:make ", "lang:makefile ") for query in listed]


def read_queries(file: Path) -> list[str]:
    lines = (line.strip() for line in file.read_text(encoding="utf-8-sig").splitlines())
    return [line for line in lines if line and not line.startswith("# ")]


def comparable(queries: list[str], requests: Requests) -> dict[str, int]:
    """The queries for which both find about as many files, with their numbers of lines."""
    client, lines = Client(), {}
    for query in queries:
        ours, theirs = (json.loads(client.ask(it)[1]) for it in requests("counting", query))
        num_ours, num_theirs = ours["summary"]["num_files"], theirs["Result"]["FileCount"]
        if ours["summary"]["partial"] or abs(num_ours - num_theirs) > 2 + num_ours // 20:
            print(f"left out: {query}: {num_ours} files here, {num_theirs} there", file=sys.stderr)
        else:
            lines[query] = ours["summary"]["num_lines"]
    return lines


def row(measure: str, queries: list[str], requests: Requests, is_verbose: bool) -> str:
    client, times = Client(), {}
    for number, query in enumerate(queries, 1):
        rounds: list[list[float]] = []
        while len(rounds) < MEASURES[measure][2] or sum(map(sum, rounds)) < LEAST_SECONDS:
            rounds.append([client.ask(it)[0] for it in requests(measure, query)])
        ours, theirs = times[query] = [1000 * statistics.median(of_one) for of_one in zip(*rounds, strict=True)]
        if is_verbose:
            print(f"{measure} {ours:8.2f} {theirs:8.2f} ms {ours / theirs:5.2f}  {query}", file=sys.stderr)
        elif sys.stderr.isatty():
            print(f"{measure}: {number} of {len(queries)}", end="\r", file=sys.stderr)
    shares = {query: ours / theirs for query, (ours, theirs) in times.items()}
    worst = max(shares, key=lambda query: shares[query])
    spreads = [sorted(of_one) for of_one in zip(*times.values(), strict=True)]
    cells = [" / ".join(f"{it[int(at * (len(it) - 1))]:.1f}" for at in (0.5, 0.95, 1)) + " ms" for it in spreads]
    mean = statistics.geometric_mean(shares.values())
    return f"| {measure}, {len(queries)} queries | {' | '.join(cells)} | {mean:.2f} | {shares[worst]:.2f} `{worst}` |"


def answers_of_one_client(requests: list[Request]) -> int:
    client, until, num = Client(), time.monotonic() + CLIENT_SECONDS, 0
    while time.monotonic() < until:
        client.ask(requests[num % len(requests)])
        num += 1
    return num


def row_of_clients(queries: list[str], requests: Requests) -> str:
    pairs, rates = [requests("first-page", query) for query in queries], [0.0, 0.0]
    with ProcessPoolExecutor(CLIENTS) as pool:
        for side in (0, 1, 1, 0):
            own = [pair[side] for pair in pairs]
            starts = [client * len(own) // CLIENTS for client in range(CLIENTS)]
            answers = pool.map(answers_of_one_client, [own[start:] + own[:start] for start in starts])
            rates[side] += sum(answers) / CLIENT_SECONDS / 2
    return f"| first pages to eight clients | {rates[0]:.0f}/s | {rates[1]:.0f}/s | {rates[0] / rates[1]:.2f} times | |"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("servers", nargs=2, metavar="URL", help="ours, then Zoekt's")
    parser.add_argument("--only", nargs="+", choices=[*MEASURES, "clients"], default=[*MEASURES, "clients"])
    parser.add_argument("--verbose", action="store_true", help="print the times of each query")
    parser.add_argument("--shard-limit", type=int, metavar="N", help="limit Zoekt's first pages to N matches per shard")
    parser.add_argument("--queries", type=Path, metavar="FILE", help="one query per line (default: queries for Linux)")
    arguments = parser.parse_args()
    addresses = [urllib.parse.urlsplit(url) for url in arguments.servers]
    if any(it.hostname not in ("127.0.0.1", "localhost") for it in addresses):
        parser.error("both servers must be on this machine, as in http://127.0.0.1:7080")
    requests = requests_to(addresses[0].netloc, addresses[1].netloc, arguments.shard_limit)
    lines = comparable(read_queries(arguments.queries) if arguments.queries else all_queries(), requests)
    print("| measure | AutomatosX: p50 / p95 / max | Zoekt | share, geometric mean | at worst |\n|---|---|---|---|---|")
    for measure in arguments.only:
        queries = [query for query, num in lines.items() if measure != "every-line" or num <= MAX_LINES]
        is_load = measure == "clients"
        print(row_of_clients(queries, requests) if is_load else row(measure, queries, requests, arguments.verbose), flush=True)


if __name__ == "__main__":
    main()
