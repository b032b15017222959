#!/usr/bin/env python3
"""Compares the import and search speed of two builds of ax on one repository, and prints a Markdown table.

    tests/bench/builds.py target/release/ax target/dist/ax REPOSITORY

Each build imports the repository into a new data directory, one after the other. Then the queries of zoekt.py go to
both servers in turn, without the result cache. A ratio is the first build's time divided by the second build's.
"""

import argparse
import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
import urllib.parse
import urllib.request
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import zoekt

POLL_SECONDS = 0.2
# The server counts as idle when it has used less than a tenth of a core for this long.
IDLE_SECONDS = 2
IMPORT_DEADLINE_SECONDS = 3600


@dataclass(frozen=True)
class Server:
    address: str
    import_seconds: float
    import_cpu_seconds: float
    pid: int


def get(address: str, path: str) -> Any:
    with urllib.request.urlopen(f"http://{address}{path}", timeout=60) as response:
        return json.load(response)


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def is_imported(address: str) -> bool:
    """Whether the text and the definitions of the repository are searchable."""
    try:
        repositories = get(address, "/api/v1/repos")["repositories"]
        shards = get(address, "/api/v1/status")["shards"]
    except OSError:
        return False
    is_indexed = bool(repositories) and all(repository["state"] == "indexed" for repository in repositories)
    return is_indexed and all(shard.get("here") and not shard["here"]["num_unparsed"] for shard in shards)


def wait_until_idle(pid: int) -> None:
    """Waits for the merges that follow an import."""
    while True:
        before = cpu_seconds(pid)
        time.sleep(IDLE_SECONDS)
        if cpu_seconds(pid) - before < IDLE_SECONDS / 10:
            return


@contextlib.contextmanager
def serve(binary: str, repository: str) -> Iterator[Server]:
    """Starts a server, and yields it when it has imported the repository."""
    with socket.create_server(("127.0.0.1", 0)) as unused:
        address = f"127.0.0.1:{unused.getsockname()[1]}"
    print(f"importing {repository} with {binary}", file=sys.stderr)
    with tempfile.TemporaryDirectory() as data:
        command = [binary, "serve", "--data", data, "--listen", address, "--repo", f"corpus={repository}"]
        started = time.monotonic()
        process = subprocess.Popen(command, env={**os.environ, "AX_TELEMETRY__LOG_FILTER": "warn"})
        try:
            while not is_imported(address):
                if process.poll() is not None or time.monotonic() - started > IMPORT_DEADLINE_SECONDS:
                    sys.exit(f"{binary} did not finish the import")
                time.sleep(POLL_SECONDS)
            seconds = time.monotonic() - started
            wait_until_idle(process.pid)
            yield Server(address, seconds, cpu_seconds(process.pid), process.pid)
        finally:
            process.terminate()
            process.wait()


def compare_searches(first: Server, second: Server) -> None:
    def requests(measure: str, query: str) -> tuple[zoekt.Request, zoekt.Request]:
        parameters = {"q": query, "cache": "false", "timeout": "60s", **zoekt.MEASURES[measure][0]}
        path = f"/api/v1/search?{urllib.parse.urlencode(parameters)}"
        return zoekt.Request(first.address, "GET", path), zoekt.Request(second.address, "GET", path)

    client, lines = zoekt.Client(), {}
    for query in zoekt.all_queries():
        counts = [json.loads(client.ask(request)[1])["summary"]["num_lines"] for request in requests("counting", query)]
        if counts[0] != counts[1]:
            sys.exit(f"the builds disagree on `{query}`: {counts[0]} and {counts[1]} lines")
        if counts[0]:
            lines[query] = counts[0]
    for measure in zoekt.MEASURES:
        queries = [query for query, count in lines.items() if measure != "every-line" or count <= zoekt.MAX_LINES]
        print(zoekt.row(measure, queries, requests, is_verbose=False), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binaries", nargs=2, metavar="AX")
    parser.add_argument("repository", help="a git repository or a folder")
    options = parser.parse_args()
    with contextlib.ExitStack() as servers:
        first, second = (servers.enter_context(serve(binary, options.repository)) for binary in options.binaries)
        print("| measure | first build | second build | ratio | worst query |\n|---|---|---|---|---|")
        for name, ours, theirs in (
            ("import", first.import_seconds, second.import_seconds),
            ("import, CPU time", first.import_cpu_seconds, second.import_cpu_seconds),
        ):
            print(f"| {name} | {ours:.1f} s | {theirs:.1f} s | {ours / theirs:.2f} | |", flush=True)
        compare_searches(first, second)


if __name__ == "__main__":
    main()
